package settings

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestAMistakeInConfigYAMLIsNamed(t *testing.T) {
	for name, text := range map[string]string{
		"twice":                   "steps:\n  attempts: 2\n  attempts: 4",
		"dotted and nested":       "steps: {attempts: 2}\nsteps.attempts: 4",
		"half dotted":             "gates: {caughtUp.maxLag: 1, caughtUp: {maxLag: 2}}",
		"twice in another case":   "allowDowntime: true\nallowdowntime: false",
		"another case":            "AllowDowntime: true",
		"a third document":        "clientPort: 1\n---\n---\nclientPort: 2",
		"a tab":                   "steps:\n\tattempts: 2",
		"a tab after a value":     "steps:\n  attempts: 2\n\tmoveTries: 2",
		"no space":                "clientPort:2379",
		"no space in a group":     "steps:\n  attempts:2",
		"a list":                  "- clientPort: 2379",
		"a list as a value":       "clientPort: [{a: 1}]",
		"a large number":          "gates.caughtUp.maxLag: 3000000000",
		"infinity":                "clientPort: .inf",
		"an empty key":            "~: 1",
		"a space at the end":      "tls.secretName: 'client '",
		"a no-break space":        "steps:\n\u00a0\u00a0attempts: 2",
		"a typo in a group":       "gates: {caughtUp: {maxLga: 2}}",
		"a typo in a dotted path": "gates.cuaghtUp.maxLag: 2",
		"not indented":            "steps:\nattempts: 2",
		"a short digest":          "gates.templateSafe.acceptScripts: [sha256-01]",
		"true as a digest":        "gates.templateSafe.acceptScripts: true",
		"too large":               "a: [" + strings.Repeat("1,", maxSettingsBytes) + "]",
		"too many comments":       strings.Repeat("#\n", MaxConfigBytes),
		"too deep":                "a: " + strings.Repeat("[", 200) + strings.Repeat("]", 200),
		"too deep for the parser": "a: " + strings.Repeat("[", 20000),
		"an alias of itself":      "a: &a [*a]",
		"a long text repeated":    "a: &a " + strings.Repeat("x", 1000) + "\nb: [" + strings.Repeat("*a,", 100) + "]",
		"aliases of aliases":      aliasBomb(),
	} {
		_, problem := readConfig(text)
		if problem == nil || problem.Reason != rollout.ReasonConfigInvalid || !golden.Matches(t, name, problem.Message) {
			t.Errorf("%s: %+v", name, problem)
		}
	}
}

// aliasBomb stands for 10^20 values.
func aliasBomb() string {
	text := "a0: &a0 []\n"
	for i := range 20 {
		text += fmt.Sprintf("a%d: &a%[1]d [%s]\n", i+1, strings.Repeat(fmt.Sprintf("*a%d,", i), 10))
	}
	return text
}

func TestAnAliasInConfigYAMLMeansItsValue(t *testing.T) {
	for aliased, plain := range map[string]string{
		"cooldownSeconds: &t 61\nhealthTimeoutSeconds: *t":                                            "cooldownSeconds: 61\nhealthTimeoutSeconds: 61",
		"gates: {databaseBelowQuota: &q {stop: 0.99}}\ngates.databaseBelowQuota: {<<: *q, note: 0.1}": "gates.databaseBelowQuota: {stop: 0.99, note: 0.1}",
	} {
		got, problem := readConfig(aliased)
		want, _ := readConfig(plain)
		if problem != nil || got.Limits != want.Limits || got.Limits == Defaults().Limits {
			t.Errorf("%q: %+v, %v", aliased, got.Limits, problem)
		}
	}
}

func TestHarmlessFormsOfConfigYAMLAreRead(t *testing.T) {
	for _, text := range []string{
		"steps: {attempts: 7}\nsteps.attempts: 7",
		"\ufeffsteps:\r\n  attempts: 7\r\n---\r\n",
		strings.Repeat("# a comment\n", 20000) + "steps.attempts: 7",
	} {
		if s, problem := readConfig(text); problem != nil || s.Limits.Attempts != 7 {
			t.Errorf("%.40q: %+v", text, problem)
		}
	}
}

func TestAcceptedScriptsAreStoredWithCommas(t *testing.T) {
	const a, b = "sha256-0123456789abcdef01234567", "sha256-ffffffffffffffffffffffff"
	for value, want := range map[string]string{"[]": "", a: a, "[" + a + ", " + b + ", " + a + "]": a + "," + b, a + ", " + b: a + "," + b} {
		s, problem := readConfig("gates.templateSafe.acceptScripts: " + value)
		if problem != nil || s.Limits.AcceptedScripts != want {
			t.Errorf("%s: got %q, %+v", value, s.Limits.AcceptedScripts, problem)
		}
	}
}
