package cases

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write README.md")

const root = "../../.."

// caseID finds the id of a case, such as SS-04.
var caseID = regexp.MustCompile(`\b(SS|ET|KN|CG|PU|GO)-\d\d\b`)

// testsByCase finds the tests of each case in all test files of the repository.
func testsByCase(t *testing.T) map[string][]string {
	found := map[string][]string{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		dir, _ := filepath.Rel(root, filepath.Dir(path))
		return collect(found, dir, string(text))
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// collect adds the tests of one file. A test belongs to a case if its comment or its code
// contains the id.
func collect(found map[string][]string, dir, text string) error {
	file, err := parser.ParseFile(token.NewFileSet(), dir, text, parser.ParseComments)
	if err != nil {
		return err
	}
	for _, d := range file.Decls {
		test, ok := d.(*ast.FuncDecl)
		if !ok || !strings.HasPrefix(test.Name.Name, "Test") {
			continue
		}
		place := "`" + dir + "`: " + test.Name.Name
		code := text[test.Pos()-file.FileStart : test.End()-file.FileStart]
		for _, id := range caseID.FindAllString(test.Doc.Text()+code, -1) {
			if !slices.Contains(found[id], place) {
				found[id] = append(found[id], place)
			}
		}
	}
	return nil
}

// head is the text above the table in README.md.
const head = `# Known problems, and the tests for them

<!-- Generated from cases.go and the comments of the tests by ` + "`make generate`" + `; do not edit. -->

These are problems that occur when people update etcd on Kubernetes, with what etcdroll does in each case. For the most important ones, [we
check](../mutations/README.md) that a test fails if etcdroll lacks the rule.

| id | situation | what is guaranteed | tested by |
|---|---|---|---|
`

// This test also writes README.md, with the flag -update.
func TestEveryCaseIsTestedAndDocumented(t *testing.T) {
	found := testsByCase(t)
	var b strings.Builder
	b.WriteString(head)
	known := map[string]bool{}
	for _, c := range All {
		known[c.ID] = true
		if len(found[c.ID]) == 0 {
			t.Errorf("%s has no test: %s", c.ID, c.Situation)
		}
		slices.Sort(found[c.ID])
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", c.ID, c.Situation, c.Guarantee, strings.Join(found[c.ID], "<br>"))
	}
	for id := range found {
		if !known[id] {
			t.Errorf("a test names %s, which is no known case", id)
		}
	}
	if *update {
		if err := os.WriteFile("README.md", []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if written, err := os.ReadFile("README.md"); err != nil || string(written) != b.String() {
		t.Errorf("README.md is outdated (%v): run make generate", err)
	}
}
