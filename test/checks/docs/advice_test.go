package docs

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// procedureFiles make the commands that can stop a member or lose data, each after a check of the cluster.
var procedureFiles = []string{
	"internal/deletion/command.go",
	"internal/diagnosis/deletion.go",
	"internal/diagnosis/procedures.go",
	"pkg/kubectl/internal/install/revert.go",
	"pkg/kubectl/internal/command/replace/command.go",
	"pkg/kubectl/internal/command/replace/refusal.go",
	"pkg/kubectl/internal/situation/after_replacement.go",
	"pkg/kubectl/internal/situation/flag_commands.go",
	"pkg/kubectl/internal/situation/pinned.go",
}

// harmless has the words that only look risky, by file.
var harmless = map[string]string{
	// For a new member that serves, the command only makes etcdroll accept its ID.
	"pkg/guard/gates_members.go": "kubectl etcdroll replace-member",
	"pkg/roll/way_out.go":        "kubectl etcdroll replace-member",
	// This is about a Deployment of etcdroll.
	"pkg/kubectl/internal/install/findings.go": "scale it up",
	// These describe, and advise nothing.
	"pkg/kubectl/internal/install/rehearsal.go":    "stop a member: ",
	"pkg/kubectl/internal/install/safeguards.go":   "is deleted with --cascade=orphan",
	"pkg/kubectl/internal/command/plan/against.go": "would delete it, and stop all members",
	"pkg/roll/decision.go":                         "delete the pod at index",
	"pkg/roll/rules_space.go":                      "as etcdctl alarm disarm does",
}

var (
	riskyCommand = regexp.MustCompile(`(?:kubectl (?:-n \S+ )?|X|%\S*s)` +
		`(?:delete|scale|patch|edit|replace|taint|set \w+|rollout undo|rollout restart) ` +
		`(?:statefulset|sts|pod|pvc?|persistentvolume|node|namespace)|kubectl (?:-n \S+ )?drain \S*[A-Z%]|` +
		`etcdctl (?:member (?:add|remove|promote|update)|alarm disarm)|snapshot restore|` +
		`kubectl etcdroll replace-member|--cascade=`)

	// An order begins a sentence or a clause. "Kubernetes restarts the pod" and "do not delete the pod" are none.
	riskyOrder = regexp.MustCompile(`(?i)(?:^|[.:;,] |\b(?:or|and|then|first|otherwise) )` +
		`(?:(?:delete|restart|remove|replace|stop|promote) (?:(?:the|its|their|an?|all|each|this|that|these|those|both|one|of|other|old) )+` +
		`(?:pod|member|learner|node|statefulset|claim|volume|two)s?\b|delete (?:its |the )?files|` +
		`scale (?:it|the statefulset|to)\b|restore (?:it|that|an?|the) (?:or a )?(?:snapshot|member|into))`)
)

func TestOnlyProceduresAdviseWhatCanStopAMemberOrLoseData(t *testing.T) {
	found := map[string]sourceText{}
	for _, s := range productTexts(t) {
		words := strings.ReplaceAll(s.words, harmless[s.file], "")
		what := riskyCommand.FindString(words) + riskyOrder.FindString(words)
		if what != "" && !slices.Contains(procedureFiles, s.file) {
			found[s.file+": "+what] = s
		}
	}
	for _, what := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("%s\nneeds a procedure, or a link to a runbook in its place: %s", what, found[what])
	}
}

func TestRiskyAdviceIsToldFromHarmlessText(t *testing.T) {
	for words, isRisky := range map[string]bool{
		"kubectl -n X delete pod X":                        true,
		"%[1]sscale statefulset %[2]s --replicas=0":        true,
		"kubectl drain NODE":                               true,
		"run etcdctl member update ID for each":            true,
		"Bring the node back, or delete its Node object.":  true,
		"renew the CA, and then restart the members":       true,
		"Save the data, and restore that or a snapshot.":   true,
		"Do not delete the pod.":                           false,
		"Kubernetes restarts the pod":                      false,
		"kubectl describe pod POD":                         false,
		"kubectl rollout restart deployment/etcdroll-roll": false,
	} {
		if got := riskyCommand.MatchString(words) || riskyOrder.MatchString(words); got != isRisky {
			t.Errorf("%q counts as risky: %t", words, got)
		}
	}
}

// A longer remedy belongs into a runbook. Its command and its risk are separate texts.
func TestARemedyHasAtMostFortyWords(t *testing.T) {
	remedies := map[string]string{}
	for _, s := range productTexts(t) {
		if s.isRemedy {
			remedies[s.String()] = s.words
		}
	}
	if len(remedies) < 100 {
		t.Fatalf("only %d remedies were found in the source, so perhaps their form has changed", len(remedies))
	}
	maps.Copy(remedies, shownRemedies(t))
	for _, r := range roll.Reasons {
		remedies["the reason "+string(r.Reason)] = r.Advice.Text
	}
	for _, g := range guard.Gates() {
		remedies["the gate "+string(g.Gate)] = g.Advice.Text
	}
	for _, c := range guard.Causes() {
		remedies["the cause "+string(c.Code)] = c.SafeWay
	}
	for _, where := range slices.Sorted(maps.Keys(remedies)) {
		if words := len(strings.Fields(remedies[where])); words > 40 {
			t.Errorf("%d words: %s", words, where)
		}
	}
}

// shownRemedies are those in the golden files of the plugin, where a remedy is complete with all that is added to it.
func shownRemedies(t *testing.T) map[string]string {
	t.Helper()
	line := regexp.MustCompile(`(?m)\bwhat to do: (.*)$`)
	// A setting in YAML is pasted as a command is.
	commandOrRisk := regexp.MustCompile(`[^.]*, run:.*|\bRisk: .*|\w+: \{.*\}|` + "`[^`]*`")
	remedies := map[string]string{}
	for _, pattern := range []string{"*.golden", "*/*.golden"} {
		files, _ := filepath.Glob(filepath.Join(root, "pkg/kubectl/testdata", pattern))
		for _, path := range files {
			file, _ := filepath.Rel(root, path)
			for _, found := range line.FindAllStringSubmatch(text(t, file), -1) {
				remedies[file+": "+found[1]] = commandOrRisk.ReplaceAllString(found[1], "")
			}
		}
	}
	return remedies
}
