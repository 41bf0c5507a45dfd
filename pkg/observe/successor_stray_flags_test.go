package observe_test

import "testing"

func TestALineOfAScriptThatBeginsWithAFlagGetsAWarning(t *testing.T) {
	for name, test := range map[string]struct{ lines, want string }{
		"no backslash":               {"backup --all\n  --password=sesame \\\n  --now", "begins with --password, so"},
		"a space after it":           {"backup \\ \n  --now", "begins with --now"},
		"an empty line":              {"backup \\\n\n  --now", "begins with --now"},
		"in quotes":                  {"backup\n  \"--to=$DIR\"", "begins with --to"},
		"after the script has ended": {"if false; then\n  exec backup\n  --now\nfi", "begins with --now"},

		"a backslash":     {"backup \\\n  --now", ""},
		"an array":        {"FLAGS=(\n  --now\n)", ""},
		"a quoted text":   {"FLAGS=\"\n  --now\n\"", ""},
		"a here-document": {"cat <<END\n--now\nEND", ""},
		"a case":          {"case $1 in\n  --now) true;;\nesac", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, nil, inScript(test.lines))
			c.expectWarning(test.want)
			c.expect()
		})
	}
}
