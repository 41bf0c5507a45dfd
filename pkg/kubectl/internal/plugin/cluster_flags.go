package plugin

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
)

// ClusterFlags are the flags that chose the cluster, such as " --context='prod'". Every
// printed kubectl command repeats them. Otherwise a pasted command could change another
// cluster.
type ClusterFlags string

// ClusterFlags returns the flags that chose the cluster, for the kubectl commands that the output suggests.
func (c *CLI) ClusterFlags() ClusterFlags {
	given := func(name string, value *string) ClusterFlags {
		if *value == "" {
			return ""
		}
		return ClusterFlags(" --" + name + "=" + ShellQuoted(*value))
	}
	f := c.Flags
	return given("kubeconfig", f.KubeConfig) + given("context", f.Context) + given("cluster", f.ClusterName) + given("server", f.APIServer)
}

// oneCommand matches up to the next && that the shell takes as such. One in quotes is part of a user's text.
var oneCommand = regexp.MustCompile(`(?s)(?:'[^']*'|"[^"]*"|\\.|.)+?(?: && |$)`)

// Command adds the flags to each kubectl command of a line that lacks them. The flags of a plugin must come after its
// name.
func (f ClusterFlags) Command(line string) string {
	return oneCommand.ReplaceAllStringFunc(line, func(command string) string {
		for _, program := range []string{"kubectl etcdroll", "kubectl"} {
			withFlags := program + string(f) + " "
			if strings.HasPrefix(command, withFlags) {
				break
			}
			if arguments, runsIt := strings.CutPrefix(command, program+" "); runsIt {
				return withFlags + arguments
			}
		}
		return command
	})
}

// InMessage adds the flags to each command in a text of the function, which knows no flags. Such a text can quote an
// earlier message, so a command may also stand in its middle.
func (f ClusterFlags) InMessage(message string) string {
	const before = "run: "
	parts := strings.Split(message, before)
	for i := 1; i < len(parts); i++ {
		parts[i] = f.Command(parts[i])
	}
	return strings.Join(parts, before)
}

// Advice returns the advice as text, with the flags in its command.
func (f ClusterFlags) Advice(a advice.Advice) string {
	a.Command = f.Command(a.Command)
	return a.String()
}

// Kubectl returns a kubectl command for a namespace.
func (f ClusterFlags) Kubectl(namespace, format string, args ...any) string {
	return "kubectl" + string(f) + " -n " + namespace + " " + fmt.Sprintf(format, args...)
}

// PluginCommand returns a command of this plugin for one StatefulSet.
func (f ClusterFlags) PluginCommand(verb, namespace, name string) string {
	return fmt.Sprintf("kubectl etcdroll%s %s %s -n %s", f, verb, name, namespace)
}

// DoctorCommand returns the command that checks the installation of etcdroll for a namespace.
func (f ClusterFlags) DoctorCommand(namespace string) string {
	return f.Command("kubectl etcdroll doctor -n " + namespace)
}

// ForHelm returns the flags with the names that Helm gives them. Helm has no flag --cluster.
func (f ClusterFlags) ForHelm() string {
	return strings.NewReplacer(" --context=", " --kube-context=", " --server=", " --kube-apiserver=").Replace(string(f))
}

// ShellWord quotes a name that may come from an annotation, unless it is plain.
func ShellWord(name string) string {
	if advice.IsPlainName(name) {
		return name
	}
	return ShellQuoted(name)
}

// ShellQuoted returns the text in single quotes, in which the shell replaces nothing. A single
// quote in the text must stand outside of them, after a backslash.
func ShellQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
