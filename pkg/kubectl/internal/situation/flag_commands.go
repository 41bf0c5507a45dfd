package situation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// flag is a setting of etcd.
type flag struct{ name, value string }

func (f flag) String() string { return "--" + f.name + "=" + safetext.OneLine(f.value, 2000) }

func (f flag) variable() string { return podspec.VariableOf(f.name) }

func (f flag) isSetIn(m podspec.Member) bool { return m.Value(f.name).Text == f.value }

func (f flag) variableOf(c *corev1.Container) *corev1.EnvVar {
	return lookup.Find(c.Env, func(v corev1.EnvVar) bool { return v.Name == f.variable() })
}

// plainValue needs no escape in a shell or in JSON. The names and addresses of members are foreign text.
var plainValue = regexp.MustCompile(`^[\w=:/.,-]+$`)

// flagCommand sets the flags in the template. It is "" unless a trial on a copy shows that etcd would get them, which
// a script or a configuration file can prevent.
func flagCommand(m podspec.Member, index int, flags ...flag) string {
	set := m.Set.DeepCopy()
	containers := set.Spec.Template.Spec.Containers
	at := slices.IndexFunc(containers, func(c corev1.Container) bool { return m.IsExact() && c.Name == m.Etcd.Container.Name })
	if at < 0 {
		return ""
	}
	var commands []string
	for _, f := range flags {
		command := f.setIn(&containers[at], at)
		if command == "" || !plainValue.MatchString(f.value) || !f.isSetIn(podspec.MemberOf(set, index, podspec.NoConfigMaps)) {
			return ""
		}
		commands = append(commands, command)
	}
	return strings.Join(commands, " && ")
}

// setIn changes the container at this position, and returns the command that does the same.
func (f flag) setIn(c *corev1.Container, position int) string {
	field, words := "args", c.Args
	isFlag := func(word string) bool { return strings.HasPrefix(word, "--"+f.name+"=") }
	if !slices.ContainsFunc(words, isFlag) {
		field, words = "command", c.Command
	}
	if i := slices.IndexFunc(words, isFlag); i >= 0 {
		words[i] = f.String()
		const command = `kubectl patch statefulset NAME --type=json -p '[{"op":"replace","path":"%s","value":"%s"}]'`
		return fmt.Sprintf(command, fmt.Sprintf("/spec/template/spec/containers/%d/%s/%d", position, field, i), f)
	}
	switch v := f.variableOf(c); {
	case v == nil:
		c.Env = append(c.Env, corev1.EnvVar{Name: f.variable(), Value: f.value})
	case v.ValueFrom != nil: // no command would bring the reference back
		return ""
	default:
		v.Value = f.value
	}
	return envCommand(c, f.variable()+"="+f.value)
}

func envCommand(c *corev1.Container, change string) string {
	return "kubectl set env statefulset NAME -c " + c.Name + " " + change
}

// flagRevertCommand undoes flagCommand, and keeps all other changes of the template. It is "" if the result would differ
// from the earlier template, because all members would restart for that.
func flagRevertCommand(now, before podspec.Member, name string) string {
	if !now.IsExact() || !before.IsExact() {
		return ""
	}
	old, container := flag{name, before.Value(name).Text}, before.Etcd.Container
	switch v := old.variableOf(container); {
	case v == nil && old.variableOf(now.Etcd.Container) != nil:
		return envCommand(now.Etcd.Container, old.variable()+"-")
	case v != nil && v.Value == old.value, slices.Contains(slices.Concat(container.Command, container.Args), old.String()):
		return flagCommand(now, 0, old)
	}
	return ""
}
