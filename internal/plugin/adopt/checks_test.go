package adopt

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// A cluster of one or two members can only be rolled with downtime. To allow it, adopt prints a command that
// adds allowDowntime to config.yaml, in whatever form the user has written this file.
func TestAllowDowntimeIsAddedToEveryFormOfConfiguration(t *testing.T) {
	for _, c := range []struct {
		config, want string
		appended     bool // one line at the end is enough, so comments stay
	}{
		{"", "allowDowntime: true\n", true},
		{"# why\ncooldownSeconds: 60\n", "# why\ncooldownSeconds: 60\nallowDowntime: true\n", true},
		{"{cooldownSeconds: 60}", "allowDowntime: true\ncooldownSeconds: 60\n", false},
		{"  cooldownSeconds: 60\n", "allowDowntime: true\ncooldownSeconds: 60\n", false},
		{"{}", "allowDowntime: true\n", false},
		{"~", "allowDowntime: true\n", false}, // null in YAML
	} {
		if got, appended := withDowntime(c.config); got != c.want || appended != c.appended {
			t.Errorf("%q becomes %q, appended %t", c.config, got, appended)
		}
	}
}

// In a probe with a shell, only the word after -c decides whether the probe needs a quorum.
func TestAShellRunsOnlyTheWordAfterItsFlag(t *testing.T) {
	for _, c := range []struct {
		command []string
		want    bool
	}{
		{[]string{"sh", "-ec", "ETCDCTL_API=3 etcdctl get foo"}, true},
		{[]string{"sh", "-ec", "ETCDCTL_API=3", "etcdctl", "get", "foo"}, false}, // this only sets the variable
	} {
		probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: c.command}}}
		if got := needsQuorum(probe); got != c.want {
			t.Errorf("%q needs a quorum: %t", c.command, got)
		}
	}
}
