package explain

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestEachNameOfTheDiagnosisIsExplained(t *testing.T) {
	files, _ := filepath.Glob("../../../../../internal/diagnosis/*.go")
	kinds := map[string]string{"Cause": "cause", "Action": "action", "Risk": "risk"}
	constant, known, count := regexp.MustCompile(`\b(Cause|Action|Risk) += "(\w+)"`), explanations(), 0
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range constant.FindAllStringSubmatch(string(source), -1) {
			count++
			if !slices.ContainsFunc(known, func(e explanation) bool { return e.Kind == kinds[found[1]] && e.Name == found[2] }) {
				t.Errorf("explain lacks the %s %s", kinds[found[1]], found[2])
			}
		}
	}
	if count == 0 {
		t.Error("the test has found no constant")
	}
}

func procedures() string {
	var names []string
	for action := range diagnosis.Procedures {
		names = append(names, string(action))
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

func TestTheDocumentOfNamesIsGenerated(t *testing.T) {
	const path = "../../../../../docs/names.md"
	text := "# Names in the output\n\n<!-- written by `make generate`, do not edit -->\n\n" +
		"This page lists the names that the kubectl plugin prints. [Reasons](reasons.md) and [gates](gates.md) have their own pages.\n" +
		"`kubectl etcdroll explain WORD` explains any of these names in your terminal.\n"
	runbookLink := regexp.MustCompile(`see https://\S+/docs/(runbooks\.md#[\w-]+)`)
	for _, section := range []struct{ kind, title, where string }{
		{"health", "Health", "The first line of `status` begins with the health of etcd, as its clients experience it."},
		{"phase", "Phases", "The second line of `status NAME` shows the phase of the rollout."},
		{"role", "Roles", "`status NAME` shows the role of each member."},
		{"cause", "Causes", "`status NAME -o json` names the cause of each fault in `faults[].cause`. `status NAME` shows the most urgent fault."},
		{"action", "Actions", "`faults[].action` is the kind of the remedy. Only these procedures have a command that changes something: " +
			procedures() + "."},
		{"risk", "Risks", "`faults[].risk` is the worst that the remedy can do."},
		{"code", "Codes", "`adopt`, `doctor` and other commands report each problem with a code, which is `code` in their JSON."},
	} {
		rows := slices.DeleteFunc(explanations(), func(e explanation) bool { return e.Kind != section.kind })
		head := " | meaning |\n|---|---|\n"
		if rows[0].Remedy != "" {
			head = " | meaning | what to do |\n|---|---|---|\n"
		}
		text += "\n## " + section.title + "\n\n" + section.where + "\n\n| " + section.kind + head
		for i, e := range rows {
			if slices.ContainsFunc(rows[:i], func(earlier explanation) bool { return earlier.Name == e.Name }) {
				t.Errorf("the %s %s is explained twice", e.Kind, e.Name)
			}
			if text += "| " + e.Name + " | " + e.Meaning + " |"; e.Remedy != "" {
				text += " " + runbookLink.ReplaceAllString(e.advice.Text, "[runbook]($1)") + " |"
			}
			text += "\n"
		}
	}
	if golden.Updating() {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if old, _ := os.ReadFile(path); string(old) != text {
		t.Error("docs/names.md is not what the glossary says; run make generate")
	}
}
