package adopt

import "testing"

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
