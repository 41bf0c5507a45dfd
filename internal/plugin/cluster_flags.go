package plugin

import (
	"fmt"
	"strings"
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

// AddTo adds the user's flags, such as --context, to every kubectl command in the text. So a pasted command
// goes to the same cluster. The flags of a plugin must come after its name.
func (f ClusterFlags) AddTo(text string) string {
	return strings.NewReplacer("kubectl etcdroll ", "kubectl etcdroll"+string(f)+" ", "kubectl ", "kubectl"+string(f)+" ").Replace(text)
}

// Kubectl returns a kubectl command for a namespace.
func (f ClusterFlags) Kubectl(namespace, format string, args ...any) string {
	return f.AddTo("kubectl -n ") + namespace + " " + fmt.Sprintf(format, args...)
}

// PluginCommand returns a command of this plugin for one StatefulSet.
func (f ClusterFlags) PluginCommand(verb, namespace, name string) string {
	return f.AddTo(fmt.Sprintf("kubectl etcdroll %s %s -n %s", verb, name, namespace))
}

// DoctorCommand returns the command that checks the installation of etcdroll for a namespace.
func (f ClusterFlags) DoctorCommand(namespace string) string {
	return f.AddTo("kubectl etcdroll doctor -n ") + namespace
}

// ForHelm returns the flags with the names that Helm gives them. Helm has no flag --cluster.
func (f ClusterFlags) ForHelm() string {
	return strings.NewReplacer(" --context=", " --kube-context=", " --server=", " --kube-apiserver=").Replace(string(f))
}

// ShellQuoted returns the text in single quotes, in which the shell replaces nothing. A single
// quote in the text must stand outside of them, after a backslash.
func ShellQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
