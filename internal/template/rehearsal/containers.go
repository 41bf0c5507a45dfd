package rehearsal

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// PullOnly is a program that no image can have. The kubelet pulls the image and resolves the variables before it finds
// that out, and no code of the image runs.
const PullOnly = "/proc/etcdroll-pull-only"

// mountDir has all volumes, because their own paths may lie on a volume that the pod leaves out.
const mountDir = "/etcdroll/"

// pullOnly returns a container that needs the same image, Secrets and ConfigMaps as c, and runs nothing.
func (b *builder) pullOnly(c corev1.Container) corev1.Container {
	tried := corev1.Container{
		Name: c.Name, Image: c.Image, ImagePullPolicy: c.ImagePullPolicy, Command: []string{PullOnly},
		EnvFrom: c.EnvFrom, SecurityContext: c.SecurityContext, Resources: c.Resources,
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	for _, e := range c.Env {
		if e.ValueFrom != nil && e.ValueFrom.FileKeyRef != nil { // an init container would write the file
			b.skip("variable " + e.Name)
			continue
		}
		tried.Env = append(tried.Env, e)
	}
	for _, v := range b.extra.Spec.Volumes {
		if podspec.Mounts(c, v.Name) {
			mount := corev1.VolumeMount{Name: v.Name, MountPath: mountDir + v.Name, ReadOnly: true}
			tried.VolumeMounts = append(tried.VolumeMounts, mount)
		}
	}
	if hasHostPort(c) {
		b.skip("host ports")
	}
	return tried
}

func runsCode(c *corev1.Container) bool { return !slices.Equal(c.Command, []string{PullOnly}) }

func hasHostPort(c corev1.Container) bool {
	return slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.HostPort != 0 })
}

// versionFlag could undo --version, and etcd would then start a member.
var versionFlag = regexp.MustCompile(`^--?version(=|$)`)

// tryFlags lets etcd parse all its flags, also those that the trial replaces. --version is the first argument, so that it
// cannot be the value of another flag.
func (b *builder) tryFlags() {
	command := b.member.Command(b.Pod)
	if command.Program == "" {
		return
	}
	c := b.addRunner("etcd-flags", b.member.Etcd.Container, command)
	c.Args = []string{"--version"}
	// A program with file capabilities does not start without them.
	if command.Direct && equality.Semantic.DeepEqual(c.SecurityContext, b.member.Etcd.Container.SecurityContext) {
		b.extra.Annotations[annotationMustStart] = c.Name
	}
	for _, flag := range command.Flags {
		if slices.ContainsFunc(flag, versionFlag.MatchString) {
			b.skip("etcd's --version")
			continue
		}
		for _, word := range flag {
			c.Args = append(c.Args, literal(word))
		}
	}
	b.askVersion(c)
	b.flags, b.main, b.extra.Annotations[annotationEtcd] = c.Name, c.Name, b.member.Etcd.Container.Name
}

// addRunner adds a container that runs code, with a name that is free in the pod. It gets no Secret and no privilege, so
// the admission policy can allow it with any image. The result points into the pod, until the next one is added.
func (b *builder) addRunner(name string, of *corev1.Container, command podspec.Command) *corev1.Container {
	c := corev1.Container{
		Name: name, Image: of.Image, ImagePullPolicy: of.ImagePullPolicy, Command: []string{literal(command.Program)},
		SecurityContext: of.SecurityContext.DeepCopy(), Resources: *of.Resources.DeepCopy(),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	for n := 2; b.container(c.Name) != nil; n++ {
		c.Name = name + "-" + strconv.Itoa(n)
	}
	for _, name := range []string{"PATH", "LD_LIBRARY_PATH", "ETCD_UNSUPPORTED_ARCH"} { // all that the program needs to run
		if value := command.Env[name]; value != "" && !script.IsUnknown(value) {
			c.Env = append(c.Env, corev1.EnvVar{Name: name, Value: literal(value)})
		}
	}
	if s := c.SecurityContext; s != nil {
		takeUnconfined(s)
		s.ProcMount = nil
		if s.Privileged != nil {
			s.Privileged = new(false)
		}
		if s.Capabilities != nil {
			s.Capabilities.Add = nil
		}
	}
	b.extra.Spec.Containers = append(b.extra.Spec.Containers, c)
	return b.container(c.Name)
}

// literal keeps the kubelet from expanding the word a second time.
func literal(word string) string { return strings.ReplaceAll(word, "$", "$$") }
