package roll

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// These lines are around the generated part of a document.
const beginOfTable, endOfTable = "<!-- table: written by `make generate`, do not edit -->\n\n", "\n<!-- end of table -->\n"

// The tables in docs/gates.md, docs/reasons.md and docs/repairs.md must match the lists in the code.
func TestDocumentsAreGeneratedFromTheLists(t *testing.T) {
	for name, table := range map[string]string{"gates.md": gatesTable(), "reasons.md": reasonsTables(), "repairs.md": waitsTable() + revisionsTable()} {
		path := filepath.Join("..", "..", "docs", name)
		old, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		before, rest, hasBegin := strings.Cut(string(old), beginOfTable)
		_, after, hasEnd := strings.Cut(rest, endOfTable)
		if !hasBegin || !hasEnd {
			t.Fatalf("docs/%s has no place for the table", name)
		}
		text := before + beginOfTable + table + endOfTable + after
		if golden.Updating() {
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		} else if string(old) != text {
			t.Errorf("docs/%s is not what the code says; run make generate", name)
		}
	}
}

// waitsTable has a row for each cause.
func waitsTable() string {
	causes := [...]string{
		routine: "routine: the member serves, or its pod may still start", space: "space: etcd has the alarm NOSPACE",
		move:            "move: the pod has no node, and the new template changes its placement and keeps the minor version",
		pureMove:        "[pure move](node-pools.md#if-a-hold-meets-a-drain): the same, and it changes only the choice of nodes",
		upgradingRepair: "repair that may raise the minor version, or of a pod without a node whose old placement is not recorded",
		repair:          "repair: the pod is broken", eviction: "eviction: Kubernetes would give it the new template",
	}
	text := "| cause | halt | pause | approval | flaw | wave | limit | last member | window | Jobs |\n|---|---|---|---|---|---|---|---|---|---|\n"
	for c, row := range table {
		text += "| " + causes[c] + " |"
		for w := forHalt; w <= forJobs; w++ {
			switch {
			case slices.Contains(row, w):
				text += " waits |"
			case w == forHalt && slices.Contains(row, forFailure):
				text += " if the template has failed |"
			case w == forFlaw && slices.Contains(row, forJobs):
				text += " gates and Jobs stop it |"
			default:
				text += " |"
			}
		}
		text += "\n"
	}
	return text
}

// revisionsTable has the rows of revisionTable.
func revisionsTable() string {
	choices := [...]string{keepCurrent: "stays", useTarget: "becomes the new one", useWorking: "becomes that member's template"}
	text := "\n## Which template a deleted pod gets\n\n" +
		"A deleted pod gets the **current** template, `status.currentRevision`. In an ordinary rollout, that is the old one until the end.\n" +
		"Around a repair, a revert or a failure, etcdroll chooses it by the first row that applies:\n\n" +
		"| situation | the current template |\n|---|---|\n"
	for _, row := range revisionTable {
		text += fmt.Sprintf("| %s | %s |\n", row.when, choices[row.choice])
	}
	return text + "| otherwise | stays |\n"
}

// gatesTable has a row for each gate.
// holdsADrainInPart has the gates that eviction_gates.go narrows for a drain, or adds.
var holdsADrainInPart = map[snapshot.Gate]string{
	guard.PodsReady:         "not for a pod whose member serves",
	guard.MembershipMatches: "not for a replaced member, or a learner without a pod",
	guard.NoAlarms:          "not for NOSPACE",
	guard.UpgradeSupported:  "if the pod gets another template",
	guard.TemplateSafe:      "for the template that the pod gets",
	guard.ChangeSafe:        "for the template that the pod gets",
	guard.OthersReachable:   "only until its wait is over",
}

func gatesTable() string {
	var b strings.Builder
	b.WriteString("| gate | passes when | if it does not pass | can be overridden | holds a drain |\n|---|---|---|---|---|\n")
	for _, g := range guard.Gates() {
		overridden := "no"
		if g.Kind == guard.Soft {
			overridden = "yes"
		}
		if g.Gate == guard.NoAlarms {
			overridden = "only NOSPACE"
		}
		holdsADrain := map[bool]string{true: "yes", false: "no"}[g.Sets&guard.ForDrain != 0]
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", g.Gate, g.Passes, asMarkdown(g.Advice.String()), overridden, cmp.Or(holdsADrainInPart[g.Gate], holdsADrain))
	}
	b.WriteString("\n## Findings\n\nTwo gates can fail for several causes. Each one is a finding with its own code.\n\n")
	b.WriteString("| finding | gate | what it means | the safe way |\n|---|---|---|---|\n")
	for _, c := range guard.Causes() {
		if c.Code == snapshot.CodeObjectUnknown { // no gate reports it: the name only keeps older overrides valid
			continue
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", c.Code, c.Gate, c.Meaning, withLinks(c.SafeWay))
	}
	return b.String()
}

// reasonsTables has a table of the reasons for which a person must do something, and one of the others. People
// look for a name, so the names are in alphabetical order.
func reasonsTables() string {
	sorted := slices.SortedFunc(slices.Values(Reasons), func(a, b Explanation) int { return cmp.Compare(a.Reason, b.Reason) })
	withRemedy := "| reason | what has happened | what to do |\n|---|---|---|\n"
	others := "For these reasons, there is nothing to do:\n\n| reason | what happens |\n|---|---|\n"
	for _, r := range sorted {
		if r.Remedy == nothing {
			others += fmt.Sprintf("| %s | %s |\n", r.Reason, r.Meaning)
		} else {
			withRemedy += fmt.Sprintf("| %s | %s | %s |\n", r.Reason, r.Meaning, asMarkdown(r.Remedy))
		}
	}
	return withRemedy + "\n" + others
}

var (
	commandAtEnd  = regexp.MustCompile(`(kubectl|etcdctl) .*$`)
	linkToRunbook = regexp.MustCompile(`https://\S+/docs/(runbooks\.md#[\w-]+)`)
)

// asMarkdown marks the command at the end of a remedy as code, and shortens a link to the runbooks.
func asMarkdown(remedy string) string {
	return withLinks(commandAtEnd.ReplaceAllString(remedy, "`$0`"))
}

func withLinks(text string) string { return linkToRunbook.ReplaceAllString(text, "[these steps]($1)") }

// The source of reasons.go is read, so that a new constant cannot be forgotten in
// Reasons.
func TestEveryReasonIsExplainedOnce(t *testing.T) {
	seen := map[rollout.Reason]bool{}
	for _, r := range Reasons {
		if seen[r.Reason] || !strings.HasSuffix(r.Meaning, ".") || r.Remedy == "" {
			t.Errorf("%s is listed twice, or its meaning is not a sentence, or its remedy is missing", r.Reason)
		}
		seen[r.Reason] = true
	}
	source, err := os.ReadFile("../../internal/rollout/reasons.go")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(string(source), "\n") {
		fields := strings.Fields(line)
		if len(fields) == 4 && fields[1] == "Reason" && fields[2] == "=" {
			if r := rollout.Reason(strings.Trim(fields[3], `"`)); !seen[r] {
				t.Errorf("%s is not explained", r)
			}
		}
	}
}
