package mutations

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

var update = flag.Bool("update", false, "write README.md, and the number of mutations into docs/evidence.md")

func TestEveryRemovedRuleIsNoticed(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the product and its tests once more")
	}
	r, err := newRunner(t.Context(), Root, t.TempDir(), All)
	if err != nil {
		t.Fatal(err)
	}
	results := make([]string, len(All))
	t.Run("mutated", func(t *testing.T) {
		for i, m := range All {
			t.Run(fmt.Sprintf("%s %d", m.Case, i), func(t *testing.T) {
				t.Parallel()
				results[i] = "noticed by"
				if err := r.try(t.Context(), i); err != nil {
					results[i] = "NOT noticed by"
					t.Errorf("%s\n%v", m.Rule, err)
				}
			})
		}
	})
	logResults(t, results)
}

// logResults prints a table with the result of each mutation.
func logResults(t *testing.T, results []string) {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for i, m := range All {
		if results[i] != "" {
			fmt.Fprintf(w, "%s\t%s\t%s %s\n", m.Case, m.Rule, results[i], m.Test)
		}
	}
	_ = w.Flush()
	t.Logf("results without each rule:\n%s", b.String())
}

// This quick test checks the list without running the mutated product: each function exists, and each test belongs
// to the case in test/checks/cases.
func TestEveryNamedCaseHasAMutationThatCanBeMade(t *testing.T) {
	cases, err := os.ReadFile(filepath.Join(Root, "test", "checks", "cases", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	covered := map[string]bool{}
	for _, m := range All {
		covered[m.Case] = true
		if _, err := m.find(Root); err != nil {
			t.Errorf("%s: %v", m.Case, err)
		}
		test, subtest, hasSubtest := strings.Cut(m.Test, "/")
		testedBy := regexp.MustCompile(`(?m)^\| ` + m.Case + ` \|.*: ` + test + `\b`)
		if !testedBy.Match(cases) || hasSubtest && !strings.HasPrefix(subtest, m.Case) {
			t.Errorf("%s: this test does not belong to the case: %s", m.Case, m.Test)
		}
	}
	for _, id := range Cases {
		if !covered[id] {
			t.Errorf("%s has no mutation", id)
		}
	}
}

func TestTheDocumentsAreGeneratedFromTheList(t *testing.T) {
	text := document()
	if *update {
		if err := os.WriteFile("README.md", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if written, err := os.ReadFile("README.md"); err != nil || string(written) != text {
		t.Errorf("README.md is outdated (%v): run make generate", err)
	}
	number := fmt.Sprintf("We remove %d safety rules from etcdroll, one at a time. Each time, a test must fail.\n", len(All))
	if err := measure.CheckFigures(filepath.Join(Root, "docs", "evidence.md"), "mutations", number, *update); err != nil {
		t.Error(err)
	}
}

const documentHead = `# Which test fails if a safety rule is missing

<!-- Generated from mutations.go by ` + "`make generate`" + `; do not edit. -->

These rules of etcdroll prevent the most important [known problems](../cases/README.md). ` + "`make test-mutations`" + ` removes one rule at a
time. To do this, it inserts a statement at the beginning of a function. The test in the last column must pass with the rule, and fail without it.
All mutations are compiled together, each behind a switch. This command tries only those of one case:
` + "`go test ./test/checks/mutations -run 'TestEveryRemovedRuleIsNoticed/mutated/SS-04'`" + `

| case | rule | function | inserted statement | test |
|---|---|---|---|---|
`

// document returns the text of README.md.
func document() string {
	var b strings.Builder
	b.WriteString(documentHead)
	for _, m := range All {
		fmt.Fprintf(&b, "| %s | %s | `%s` | %s | `%s`: %s |\n", m.Case, m.Rule, m.Func, code(m.First), strings.TrimPrefix(m.TestPackage, "./"), m.Test)
	}
	return b.String()
}

// code formats source code for a cell of a table.
func code(text string) string { return "`" + strings.ReplaceAll(text, "|", `\|`) + "`" }
