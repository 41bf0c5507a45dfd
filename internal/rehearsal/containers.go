package rehearsal

import (
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/etcdroll/etcdroll/internal/podspec"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// PullOnly is a program that no image can have. The kubelet pulls the image and resolves the variables before it finds
// that out, and no code of the image runs.
const PullOnly = "/proc/etcdroll-pull-only"

// mountDir has all volumes, because their own paths may lie on a volume that the pod leaves out.
const mountDir = "/etcdroll/"

// pullOnly returns a container that needs the same image, Secrets and ConfigMaps as c, and runs nothing.
func (b *builder) pullOnly(c corev1.Container, volumes []corev1.Volume) corev1.Container {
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
	for _, v := range volumes {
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

func hasHostPort(c corev1.Container) bool {
	return slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.HostPort != 0 })
}

// versionFlag could undo --version, and etcd would then start a member.
var versionFlag = regexp.MustCompile(`^--?version(=|$)`)

// tryFlags lets etcd parse its flags. --version is the first argument, so that it cannot be the value of another flag.
func (b *builder) tryFlags(pod *corev1.PodTemplateSpec) {
	command := b.member.Command(b.Pod)
	if command.Program == "" {
		b.skip("etcd's flags (the template does not show how the image's etcd is started)")
		return
	}
	c := runner(b.member.Etcd.Container, command)
	for slices.ContainsFunc(pod.Spec.Containers, func(other corev1.Container) bool { return other.Name == c.Name }) {
		c.Name += "-2"
	}
	// A program with file capabilities does not start without them.
	if command.Direct && equality.Semantic.DeepEqual(c.SecurityContext, b.member.Etcd.Container.SecurityContext) {
		pod.Annotations[annotationMustStart] = c.Name
	}
	for _, flag := range command.Flags {
		if slices.ContainsFunc(flag, versionFlag.MatchString) {
			command.LeftOut = append(command.LeftOut, "version")
			continue
		}
		for _, word := range flag {
			c.Args = append(c.Args, literal(word))
		}
	}
	b.askVersion(&c)
	pod.Spec.Containers = append(pod.Spec.Containers, c)
	b.skipFlags(command.LeftOut)
	b.skipOtherSettings()
}

// runner returns the only container that runs code. It gets no Secret and no privilege, so the admission policy can
// allow it with any image.
func runner(etcd *corev1.Container, command podspec.Command) corev1.Container {
	c := corev1.Container{
		Name: "etcd-flags", Image: etcd.Image, ImagePullPolicy: etcd.ImagePullPolicy,
		Command: []string{literal(command.Program)}, Args: []string{"--version"},
		SecurityContext: etcd.SecurityContext.DeepCopy(), Resources: forVersion(etcd.Resources),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	for _, name := range []string{"PATH", "LD_LIBRARY_PATH", "ETCD_UNSUPPORTED_ARCH"} { // all that --version depends on
		if value := command.Env[name]; value != "" {
			c.Env = append(c.Env, corev1.EnvVar{Name: name, Value: literal(value)})
		}
	}
	if s := c.SecurityContext; s != nil {
		s.ProcMount = nil
		if s.Privileged != nil {
			s.Privileged = new(false)
		}
		if s.Capabilities != nil {
			s.Capabilities.Add = nil
		}
	}
	return c
}

// literal keeps the kubelet from expanding the word a second time.
func literal(word string) string { return strings.ReplaceAll(word, "$", "$$") }

func (b *builder) skipFlags(names []string) {
	var flags []string
	for _, name := range names {
		if name == "" {
			b.skip("arguments of etcd that are known only at its start")
		} else if !slices.Contains(flags, "--"+name) {
			flags = append(flags, "--"+name)
		}
	}
	if len(flags) > 0 {
		b.skip("etcd's " + safetext.OneLine(strings.Join(flags, ", "), 200))
	}
}

// skipOtherSettings reports what etcd reads only after it has handled --version.
func (b *builder) skipOtherSettings() {
	etcd := b.member.Etcd
	hasOthers := b.member.Value("config-file") != podspec.Value{Known: true}
	for flag := range etcd.Values() {
		_, from := etcd.Setting(flag)
		hasOthers = hasOthers || !strings.HasPrefix(string(from), "argument ")
	}
	if hasOthers {
		b.skip("etcd's variables and configuration file")
	}
}
