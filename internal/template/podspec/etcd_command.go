package podspec

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// Command is the part of etcd's command line that is known for certain.
type Command struct {
	Program string            // "" if it is not known, or if it lies on a volume
	Direct  bool              // the container runs Program from its image, with no script or entry point before it
	Env     map[string]string // the variables whose values are known
	Flags   []Argument
	LeftOut []string // names of flags that are not certain; "" stands for words that may be any flags
}

// usualPath is the PATH of most images.
const usualPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Command returns how the member starts etcd. Addresses that only a started pod has are taken from the running one.
func (m Member) Command(running *corev1.Pod) Command {
	if len(m.Etcd.starts) == 0 {
		return Command{}
	}
	c, starts := m.Etcd.Container, m.withHiddenVariables().Etcd.starts
	if len(starts) == 0 {
		return Command{}
	}
	call := starts[0]
	arguments, _ := call.EtcdArguments()
	program := call.Words[len(call.Words)-len(arguments)-1]
	direct := len(c.Command) > 0 && c.Command[0] == program
	if strings.Contains(program, "/") && !path.IsAbs(program) && call.Dir != "" {
		program = path.Join(call.Dir, program)
	}
	if script.IsUnknown(program) || mayLieOnVolume(c, program, call.Env["PATH"]) {
		return Command{}
	}
	command := Command{Program: program, Direct: direct, Env: maps.Clone(call.Env)}
	maps.DeleteFunc(command.Env, func(_, value string) bool { return script.IsUnknown(value) })
	command.addFlags(starts, addressesOf(c, running, direct))
	return command
}

// addFlags takes the flags that all commands have, because it is not known which of them runs.
func (c *Command) addFlags(starts []script.Call, addresses *strings.Replacer) {
	lists := make([][]Argument, len(starts))
	commandsWith := map[string]int{}
	key := func(flag []string) string { return strings.Join(flag, "\x00") }
	for i, call := range starts {
		arguments, _ := call.EtcdArguments()
		lists[i] = argumentsIn(arguments)
		for _, flag := range lists[i] {
			if commandsWith[key(flag)] == i {
				commandsWith[key(flag)]++
			}
		}
	}
	for i, flags := range lists {
		for _, flag := range flags {
			inAll := commandsWith[key(flag)] == len(starts)
			for j := range flag {
				flag[j] = addresses.Replace(flag[j])
			}
			if !inAll || slices.ContainsFunc(flag, script.IsUnknown) {
				c.LeftOut = append(c.LeftOut, safetext.Name(flag.Flag()))
			} else if i == 0 {
				c.Flags = append(c.Flags, flag)
			}
		}
	}
}

var variableInScript = regexp.MustCompile(`\$\{?([A-Za-z_]\w*)`)

// withHiddenVariables counts a variable that a script reads and the template does not set as unknown, and not as
// empty. The image or a Secret may set it.
func (m Member) withHiddenVariables() Member {
	c := m.Etcd.Container
	env := m.Pod.Environment(c)
	var hidden []corev1.EnvVar
	for _, text := range m.Pod.simulate(c, commandLine(c)).Scripts {
		for _, match := range variableInScript.FindAllStringSubmatch(text, -1) {
			name := match[1]
			if _, has := env[name]; !has && name != "IFS" { // a shell does not inherit IFS
				env[name] = script.UnknownValue(name)
				hidden = append(hidden, corev1.EnvVar{Name: name, Value: env[name]})
			}
		}
	}
	if len(hidden) == 0 {
		return m
	}
	set := m.Set.DeepCopy()
	again := lookup.Find(set.Spec.Template.Spec.Containers, func(other corev1.Container) bool { return other.Name == c.Name })
	again.Env = append(again.Env, hidden...)
	if member := MemberOf(set, m.index, m.Pod.configMaps); member.Etcd.Container == again {
		return member
	}
	return Member{}
}

func mayLieOnVolume(c *corev1.Container, program, searchPath string) bool {
	dirs := []string{""}
	if !strings.Contains(program, "/") {
		dirs = strings.Split(cmp.Or(searchPath, usualPath), ":")
	}
	return slices.ContainsFunc(dirs, func(dir string) bool {
		_, _, mounted := mountOf(c, path.Join(dir, program))
		return mounted
	})
}

// addressesOf replaces the variables that hold an address of the pod or of its node.
func addressesOf(c *corev1.Container, running *corev1.Pod, direct bool) *strings.Replacer {
	if !direct && strings.Contains(running.Status.PodIP, ":") { // a script may put IPv6 addresses in brackets
		return strings.NewReplacer()
	}
	fields := map[string]string{
		"status.podIP": running.Status.PodIP, "status.hostIP": running.Status.HostIP, "spec.nodeName": running.Spec.NodeName,
	}
	var pairs []string
	for _, e := range c.Env {
		if e.ValueFrom != nil && e.ValueFrom.FieldRef != nil && fields[e.ValueFrom.FieldRef.FieldPath] != "" {
			pairs = append(pairs, script.UnknownValue(e.Name), fields[e.ValueFrom.FieldRef.FieldPath])
		}
	}
	return strings.NewReplacer(pairs...)
}

// RunsOnlyEtcd says that no other program can listen at the address of the pod.
func (m Member) RunsOnlyEtcd() bool {
	c := m.Etcd.Container
	if len(m.Pod.longRunningContainers()) != 1 || m.Spec().HostNetwork || len(c.Command) == 0 && !ImageOf(c).IsOfficial() {
		return false
	}
	return (c.Lifecycle == nil || c.Lifecycle.PostStart == nil) && !slices.ContainsFunc(m.Pod.calls(c, commandLine(c)), func(call script.Call) bool {
		return call.Background || call.UnreadProgram() != ""
	})
}
