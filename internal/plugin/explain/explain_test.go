package explain

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/golden"
)

func TestEachNameOfTheDiagnosisIsExplained(t *testing.T) {
	files, _ := filepath.Glob("../../diagnosis/*.go")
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
	const path = "../../../docs/names.md"
	text := "# Names in the output\n\n<!-- written by `make generate`, do not edit -->\n\n" +
		"`kubectl etcdroll explain WORD` explains each of these, and also each [reason](reasons.md), [gate](gates.md), " +
		"phase and alert,\nand each code of `adopt` and `doctor`.\n"
	for _, section := range []struct{ kind, title, where string }{
		{"health", "Health", "The first line of `status` begins with what the clients of etcd have."},
		{"role", "Roles", "`status NAME` shows the role of each member."},
		{"cause", "Causes", "`status NAME -o json` has one in `faults[].cause` for each fault. `status NAME` prints the command for the first."},
		{"action", "Actions", "`faults[].action` is the kind of the remedy. Only these procedures have a command that changes something: " +
			procedures() + "."},
		{"risk", "Risks", "`faults[].risk` is the worst that the remedy can do."},
	} {
		rows := slices.DeleteFunc(explanations(), func(e explanation) bool { return e.Kind != section.kind })
		head := " | meaning |\n|---|---|\n"
		if rows[0].Remedy != "" {
			head = " | meaning | what to do |\n|---|---|---|\n"
		}
		text += "\n## " + section.title + "\n\n" + section.where + "\n\n| " + section.kind + head
		for _, e := range rows {
			if text += "| " + e.Name + " | " + e.Meaning + " |"; e.Remedy != "" {
				text += " " + e.advice.Text + " |"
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
