package podspec

import (
	"cmp"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/pkg/observe/script"
)

// Command is the part of etcd's command line that is known for certain.
type Command struct {
	Program string     // "" if it is not known, or if it lies on a volume
	Direct  bool       // the container runs Program from its image, with no script or entry point before it
	Flags   [][]string // each is one word, or a flag and its value
	LeftOut []string   // names of flags that are not certain; "" stands for words that may be any flags
}

// usualPath is the PATH of most images.
const usualPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Command returns how the member starts etcd. Addresses that only a started pod has are taken from the running one.
func (m Member) Command(running *corev1.Pod) Command {
	if len(m.Etcd.starts) == 0 {
		return Command{}
	}
	c, call := m.Etcd.Container, m.Etcd.starts[0]
	arguments, _ := call.EtcdArguments()
	program := call.Words[len(call.Words)-len(arguments)-1]
	direct := len(c.Command) > 0 && c.Command[0] == program
	if strings.Contains(program, "/") && !path.IsAbs(program) && call.Dir != "" {
		program = path.Join(call.Dir, program)
	}
	if script.IsUnknown(program) || mayLieOnVolume(c, program, call.Env["PATH"]) {
		return Command{}
	}
	command := Command{Program: program, Direct: direct}
	addresses := addressesOf(c, running)
	for _, flag := range groupFlags(arguments) {
		inEachCommand := !slices.ContainsFunc(m.Etcd.starts[1:], func(other script.Call) bool {
			return !slices.ContainsFunc(groupFlags(other.Words), func(f []string) bool { return slices.Equal(f, flag) })
		})
		flag = slices.Clone(flag)
		for i := range flag {
			flag[i] = addresses.Replace(flag[i])
		}
		if inEachCommand && !slices.ContainsFunc(flag, script.IsUnknown) {
			command.Flags = append(command.Flags, flag)
		} else {
			command.LeftOut = append(command.LeftOut, flagName(flag[0]))
		}
	}
	return command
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
func addressesOf(c *corev1.Container, running *corev1.Pod) *strings.Replacer {
	if running == nil {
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

// groupFlags keeps each word together with the next one if that may be its value. Leaving out a group then does not
// change the meaning of the others.
func groupFlags(words []string) (groups [][]string) {
	takesValue := false
	for _, word := range words {
		if takesValue && isValue(word) {
			groups[len(groups)-1] = append(groups[len(groups)-1], word)
		} else {
			groups = append(groups, []string{word})
		}
		takesValue = !isValue(word) && !strings.Contains(word, "=") || script.IsUnknown(word) && flagName(word) == ""
	}
	return groups
}

// flagName returns "" if the word is no flag, or if its name is not known.
func flagName(word string) string {
	name, _, _ := strings.Cut(word, "=")
	if isValue(word) || script.IsUnknown(name) {
		return ""
	}
	return strings.TrimLeft(name, "-")
}
