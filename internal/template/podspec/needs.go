package podspec

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// Need is a file without which a part of a container fails.
type Need struct {
	script.Need
	By string // the field of the container, such as livenessProbe, or a flag of etcd
}

// ContainersOf lists the containers of a pod, and then its init containers.
func ContainersOf(spec *corev1.PodSpec) []*corev1.Container {
	return append(pointersTo(spec.Containers), pointersTo(spec.InitContainers)...)
}

// pointersTo is needed because the container of etcd is told from the others by its address.
func pointersTo(containers []corev1.Container) (list []*corev1.Container) {
	for i := range containers {
		list = append(list, &containers[i])
	}
	return list
}

// ContainerNamed returns the container or init container with this name, or nil.
func ContainerNamed(spec *corev1.PodSpec, name string) *corev1.Container {
	isIt := func(c corev1.Container) bool { return c.Name == name }
	return cmp.Or(lookup.Find(spec.Containers, isIt), lookup.Find(spec.InitContainers, isIt))
}

// Containers lists the init containers too.
func (m Member) Containers() []*corev1.Container { return ContainersOf(m.Spec()) }

// Container is ContainerNamed for the pod of the member.
func (m Member) Container(name string) *corev1.Container { return ContainerNamed(m.Spec(), name) }

// Line is a command line that the kubelet runs in a container.
type Line struct {
	Field string // of the container, such as livenessProbe
	Words []string
}

// MayFail says that nothing depends on the result: the container stops without its hook too.
func (l Line) MayFail() bool { return l.Field == "preStop" }

// LinesOf lists the command of a container, and its hooks and probes that run one.
func LinesOf(c *corev1.Container) (lines []Line) {
	add := func(field string, exec *corev1.ExecAction) {
		if exec != nil && len(exec.Command) > 0 {
			lines = append(lines, Line{field, exec.Command})
		}
	}
	add("command", &corev1.ExecAction{Command: commandLine(c)})
	hooks := ptr.Deref(c.Lifecycle, corev1.Lifecycle{})
	add("postStart", ptr.Deref(hooks.PostStart, corev1.LifecycleHandler{}).Exec)
	add("startupProbe", ptr.Deref(c.StartupProbe, corev1.Probe{}).Exec)
	add("livenessProbe", ptr.Deref(c.LivenessProbe, corev1.Probe{}).Exec)
	add("readinessProbe", ptr.Deref(c.ReadinessProbe, corev1.Probe{}).Exec)
	add("preStop", ptr.Deref(hooks.PreStop, corev1.LifecycleHandler{}).Exec)
	return lines
}

// systemProgram matches a name for the PATH, or a file in one of its usual directories.
var systemProgram = regexp.MustCompile(`^((/usr(/local)?)?/s?bin/)?[^-/$][^/$]*$`)

// IsOfSystem is false for a program in a directory at which admission may mount a volume.
func IsOfSystem(program string) bool { return systemProgram.MatchString(program) }

// ToolFor returns the program that the image must have for this line, unless that is one of etcd's; "" if none is known.
// For a mounted script, it is the interpreter.
func (m Member) ToolFor(c *corev1.Container, line Line) string {
	program := line.Words[0]
	if text, _ := m.Pod.mountedFile(c, program); strings.HasPrefix(text, "#!") {
		first, _, _ := strings.Cut(text[len("#!"):], "\n")
		program, _, _ = strings.Cut(strings.TrimSpace(first), " ")
	}
	isOfEtcd := strings.HasPrefix(path.Base(program), "etcd")
	isKnown := IsOfSystem(program) || path.IsAbs(program) && !strings.Contains(program, "$")
	if isOfEtcd || !isKnown || mayLieOnVolume(c, program, m.Pod.Environment(c)["PATH"]) {
		return ""
	}
	return safetext.Name(program)
}

// StrayFlags lists the flags that a script of this line has in place of a program.
func (m Member) StrayFlags(c *corev1.Container, line Line) []string {
	return m.Pod.simulate(c, line.Words).StrayFlags
}

// Needs lists the files that etcd opens for its clients, and those that the lines of a container name.
func (m Member) Needs(c *corev1.Container) (needs []Need) {
	if c == m.Etcd.Container {
		needs = m.Etcd.filesForClients()
	}
	for _, line := range LinesOf(c) {
		for _, need := range m.Pod.simulate(c, line.Words).Needs {
			need.Path, need.Optional = m.withoutArguments(c, need.Path), need.Optional || line.MayFail()
			needs = append(needs, Need{need, line.Field})
		}
	}
	return slices.DeleteFunc(needs, func(need Need) bool { // the runtime creates the directories above a mount
		return slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool {
			return strings.HasPrefix(path.Clean(m.MountPath), need.Path+"/")
		})
	})
}

// withoutArguments is for a whole command that stands in one word by mistake. No volume has such a file, and none has
// the result, which a message may show.
func (m Member) withoutArguments(c *corev1.Container, file string) string {
	program, _, hasSpace := strings.Cut(file, " ")
	if !hasSpace {
		return file
	}
	if key := m.SupplyOf(c, file).Key.Key; key != "" && !strings.Contains(key, " ") {
		return file
	}
	return program + " ..."
}

// filesForClients knows that etcd opens no certificate for a listener without TLS.
func (p Process) filesForClients() (needs []Need) {
	add := func(flag, file string) {
		if path.IsAbs(file) && !script.IsUnknown(file) {
			needs = append(needs, Need{script.Need{Path: path.Clean(file)}, flag})
		}
	}
	if slices.ContainsFunc(p.ClientURLs(), ClientURL.UsesTLS) {
		for _, flag := range []string{"cert-file", "key-file", "trusted-ca-file"} {
			add(flag, p.settings[flag].value)
		}
	}
	if options := strings.Split(p.settings["auth-token"].value, ","); options[0] == "jwt" {
		for _, option := range options {
			if name, file, _ := strings.Cut(option, "="); name == "priv-key" || name == "pub-key" {
				add("auth-token", file)
			}
		}
	}
	return needs
}

// Supply says from where a container gets a file.
type Supply struct {
	Volume string // "" if the file could only come from the image
	Key    KeyRef // zero unless exactly this key must exist

	IsFilled      bool // the volume gets files from outside the container
	IsLeftOut     bool // the items of the volume do not list the file
	NotExecutable bool
	Mode          int32 // only with a Key
}

// SupplyOf finds the volume behind a path of the container.
func (m Member) SupplyOf(c *corev1.Container, file string) Supply {
	mount, rest, isMounted := mountOf(c, file)
	if !isMounted {
		return Supply{}
	}
	volume := volumeNamed(m.Spec(), mount.Name)
	isShared := slices.ContainsFunc(m.Containers(), func(other *corev1.Container) bool {
		return other.Name != c.Name && Mounts(*other, mount.Name)
	})
	s := Supply{Volume: mount.Name, IsFilled: volume == nil || volume.EmptyDir == nil || isShared}

	inVolume := strings.Trim(path.Join(mount.SubPath, rest), "/")
	isOfKubelet := strings.HasPrefix(inVolume, "..") // such as ..data
	sources := projections(volume)
	if len(sources) == 0 || inVolume == "" || isOfKubelet || mount.SubPathExpr != "" {
		return s
	}
	var mode *int32
	for _, source := range sources {
		for _, item := range source.items {
			if strings.HasPrefix(path.Clean(item.Path), inVolume+"/") { // the file is a directory
				return s
			}
			if path.Clean(item.Path) == inVolume {
				s.Key, mode = KeyRef{source.kind, source.name, item.Key}, item.Mode
			}
		}
	}
	hasOneSource := volume.Projected == nil || len(volume.Projected.Sources) == 1
	if s.Key == (KeyRef{}) && hasOneSource {
		if key, has := keyOf(sources[0].items, inVolume); has {
			s.Key = KeyRef{sources[0].kind, sources[0].name, key}
		} else {
			s.IsLeftOut = true
		}
	}
	if s.Key != (KeyRef{}) {
		s.Mode = ptr.Deref(cmp.Or(mode, sources[0].mode), corev1.ConfigMapVolumeSourceDefaultMode)
		s.NotExecutable = !m.mayExecute(c, s.Mode)
	}
	return s
}

// mayExecute is for a file of a Secret or ConfigMap, which belongs to root. An fsGroup adds only the right to read it.
func (m Member) mayExecute(c *corev1.Container, mode int32) bool {
	const byOwner, byOthers = 0o100, 0o011
	mayBeRoot := ptr.Deref(m.userOf(c), 0) == 0
	return mode&byOthers != 0 || mayBeRoot && mode&byOwner != 0
}

// createsFiles matches the commands that put files into a directory, with their arguments.
var createsFiles = regexp.MustCompile(`(\b(cp|mv|ln|install|mkdir|tar|tee|openssl|cfssljson)\s|>)[^\n;&|]*`)

// MayCreate says that the start script of the container may put the file there itself, for example as a copy.
func (m Member) MayCreate(c *corev1.Container, file string) bool {
	result := m.Pod.simulate(c, commandLine(c))
	if _, isWritten := result.Files[file]; isWritten {
		return true
	}
	isNear := func(word string) bool {
		word = path.Clean(word)
		return word == file || word == path.Dir(file) || path.Dir(word) == path.Dir(file)
	}
	commands := createsFiles.FindAllString(strings.Join(result.Scripts, "\n"), -1)
	return slices.ContainsFunc(strings.FieldsFunc(strings.ReplaceAll(strings.Join(commands, " "), ">", " "), isSeparator), isNear)
}

// ShowsItsStart says that no program runs before the container's own of which etcdroll cannot know what it does.
func (m Member) ShowsItsStart(c *corev1.Container) bool {
	return len(c.Command) > 0 && !slices.ContainsFunc(m.Pod.calls(c, commandLine(c)), isUnknownProgram)
}

// ComesWithImage says that a well-known image has this file, so a volume at its path only replaces it.
func ComesWithImage(c *corev1.Container, file string) bool {
	return ImageOf(c).IsOfBitnami() && strings.HasPrefix(file, bitnamiScripts)
}
