package kubectl

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// runExplain returns the output and the error of the command.
func runExplain(t *testing.T, args ...string) (out, failure string) {
	t.Helper()
	cluster := newTestCluster()
	_, text := cluster.run(t, append([]string{"explain"}, args...)...)
	return cluster.out.String(), text
}

func TestEveryReasonAndGateIsExplained(t *testing.T) {
	for _, r := range roll.Reasons {
		out, _ := runExplain(t, strings.ToLower(string(r.Reason)))
		if !strings.Contains(out, r.Meaning) || !strings.Contains(out, r.Remedy) {
			t.Errorf("%s: %s", r.Reason, out)
		}
	}
	for _, g := range guard.Gates() {
		out, _ := runExplain(t, string(g.Gate))
		if !strings.Contains(out, g.Passes) || !strings.Contains(out, g.Advice.String()) {
			t.Errorf("%s: %s", g.Gate, out)
		}
	}
	for _, c := range guard.Causes() {
		if out, _ := runExplain(t, string(c.Code)); !strings.Contains(out, c.Meaning) || !strings.Contains(out, c.SafeWay) ||
			!strings.Contains(out, `override="gate=`+string(c.Gate)+",finding=") {
			t.Errorf("%s: %s", c.Code, out)
		}
	}
	if out, failure := runExplain(t, string(rollout.RehearsalGate)); !strings.Contains(out, "Rehearsal (gate)") || !strings.Contains(out, "rehearse: false") {
		t.Errorf("the gate of an override: %s%s", out, failure)
	}
}

func TestTheListOfExplainHasEachNameOnceInASortedGroup(t *testing.T) {
	list, _ := runExplain(t)
	listed := 0
	for group := range strings.SplitSeq(strings.TrimSpace(list), "\n\n") {
		lines, before := strings.Split(group, "\n"), ""
		for _, line := range lines[1:] {
			name, _, _ := strings.Cut(strings.ToLower(line), ":")
			if name <= before {
				t.Errorf("%s: %q follows %q", lines[0], name, before)
			}
			before, listed = name, listed+1
		}
	}
	if all := jsonOf(t, newStatefulSet(), "explain")["items"].([]any); listed != len(all) {
		t.Errorf("the text has %d of %d names", listed, len(all))
	}
}

func TestTermsAndSettingsAreExplained(t *testing.T) {
	for word, kind := range map[string]string{
		"lock": "term", "gate": "term", "trigger": "term", "function": "term", "cool-down": "term", "rehearsal": "term",
		"hook": "term", "cooldownSeconds": "setting", "hooks.before": "setting",
	} {
		if out, failure := runExplain(t, word); !strings.Contains(out, word+" ("+kind+"): ") {
			t.Errorf("%s: %s%s", word, out, failure)
		}
	}
}

func TestSimilarNamesAreSuggested(t *testing.T) {
	for _, name := range []string{
		"Unschedulabel",
		"PodBrokn",
		"caughtUpp",
		"sched",
		"quorum",
		"zzzzzzzz",
	} {
		if _, text := runExplain(t, name); !golden.Matches(t, name, text) {
			t.Errorf("%s: %s", name, text)
		}
	}
}
