package mutations

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/etcdroll/etcdroll/test/measure"
)

var update = flag.Bool("update", false, "write README.md, and the number of mutations into docs/evidence.md")

// Each test must pass with the unchanged product, and fail without its rule. A crash or a build
// error does not count as a failure.
func TestEveryRemovedRuleIsNoticed(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the product once for each mutation")
	}
	t.Run("unchanged", func(t *testing.T) {
		for _, pkg := range packages() {
			t.Run(pkg, func(t *testing.T) { t.Parallel(); checkPasses(t, pkg) })
		}
	})
	results := make([]string, len(All))
	t.Run("mutated", func(t *testing.T) {
		for i, m := range All {
			t.Run(fmt.Sprintf("%s %d", m.Case, i), func(t *testing.T) { t.Parallel(); results[i] = runMutated(t, m) })
		}
	})
	logResults(t, results)
}

// packages returns the packages of all tests in the list.
func packages() []string {
	var list []string
	for _, m := range All {
		if !slices.Contains(list, m.TestPackage) {
			list = append(list, m.TestPackage)
		}
	}
	return list
}

// checkPasses runs the tests of one package with the unchanged product.
func checkPasses(t *testing.T, pkg string) {
	var patterns, names []string
	for _, m := range All {
		if m.TestPackage == pkg && !slices.Contains(names, m.testName()) {
			patterns, names = append(patterns, m.pattern()), append(names, m.testName())
		}
	}
	r, err := run(t.Context(), pkg, strings.Join(patterns, "|"), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if !r.passed[name] {
			t.Errorf("%s %s fails with the unchanged product:\n%s", pkg, name, r.output)
		}
	}
}

// runMutated runs the test of a mutation. It returns the result as words for the table.
func runMutated(t *testing.T, m Mutation) string {
	overlay, err := Overlay(Root, t.TempDir(), m.Edit)
	if err != nil {
		t.Error(err)
		return unnoticed
	}
	r, err := run(t.Context(), m.TestPackage, m.pattern(), overlay)
	switch {
	case err != nil:
		t.Error(err)
	case !r.built || strings.Contains(r.output, "[build failed]"):
		t.Errorf("%s: the mutation does not compile:\n%s", m.Rule, r.output)
	case strings.Contains("\n"+r.output, "\npanic: "):
		t.Errorf("%s: the test crashes instead of failing:\n%s", m.Rule, r.output)
	case !r.failed[m.testName()]:
		t.Errorf("%s %s passes without this rule: %s\n%s", m.TestPackage, m.Test, m.Rule, r.output)
	default:
		return "noticed by"
	}
	return unnoticed
}

// unnoticed is the bad result of a mutation in the table.
const unnoticed = "NOT noticed by"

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
// to the case in test/cases.
func TestEveryNamedCaseHasAMutationThatCanBeMade(t *testing.T) {
	cases, err := os.ReadFile(filepath.Join(Root, "test", "cases", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	covered := map[string]bool{}
	for _, m := range All {
		covered[m.Case] = true
		if _, err := Overlay(Root, t.TempDir(), m.Edit); err != nil {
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
	number := fmt.Sprintf("Yes. We remove %d safety rules from etcdroll, one at a time. Each time, a test must fail.\n", len(All))
	if err := measure.CheckFigures(filepath.Join(Root, "docs", "evidence.md"), "mutations", number, *update); err != nil {
		t.Error(err)
	}
}

const documentHead = `# Which test fails if a safety rule is missing

<!-- Generated from mutations.go by ` + "`make generate`" + `; do not edit. -->

These rules of etcdroll prevent the most important [known problems](../cases/README.md). ` + "`make test-mutations`" + ` removes one rule at a
time. To do this, it inserts a statement at the beginning of a function. The test in the last column must pass with the rule, and fail without it.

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
