package mutations

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var smallModule = map[string]string{
	"go.mod": "module small\n\ngo 1.27\n",
	"rule/rule.go": `package rule

const limit = 3

func allows(n int) (ok bool) { return n < limit }

type counter int

func (c *counter) add() { *c++ }
`,
	"rule/rule_test.go": `package rule

import "testing"

func TestLimit(t *testing.T) {
	t.Run("too many", func(t *testing.T) {
		if allows(3) {
			t.Fail()
		}
	})
}

func TestCounter(t *testing.T) {
	var c counter
	if c.add(); c != 1 {
		t.Fail()
	}
}

func TestBroken(t *testing.T) { t.Fail() }
`,
}

func smallRunner(t *testing.T, list ...Mutation) *runner {
	t.Helper()
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "rule"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range smallModule {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r, err := newRunner(t.Context(), root, t.TempDir(), list)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func smallMutation(function, first, test string) Mutation {
	return Mutation{Edit: Edit{Func: "rule." + function, First: first}, TestPackage: "./rule", Test: test}
}

func TestOnlyATestThatFailsBecauseOfItsMutationNoticesIt(t *testing.T) {
	const noticed = "<nil>"
	cases := []struct{ function, first, test, want string }{
		{"allows", "return true", "TestLimit/too many", noticed},
		{"allows", "const limit = 4", "TestLimit", noticed},
		{"counter.add", "return", "TestCounter", noticed},
		{"counter.add", "return", "TestLimit", "passes without this rule"},
		{"allows", "n++", "TestLimit", "passes without this rule"},
		{"allows", "panic(n)", "TestLimit", "crashes instead of failing"},
		{"allows", "return true", "TestBroken", "does not pass with the unchanged product"},
		{"allows", "return true", "TestLimit/renamed", "does not exist"},
		{"renamed", "return true", "TestLimit", "rule.renamed: there is no such function"},
	}
	var list []Mutation
	for _, c := range cases {
		list = append(list, smallMutation(c.function, c.first, c.test))
	}
	r := smallRunner(t, list...)
	for i, c := range cases {
		if got := fmt.Sprint(r.try(t.Context(), i)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestAMutationThatDoesNotCompileIsNamedAndNotNoticed(t *testing.T) {
	r := smallRunner(t, smallMutation("counter.add", "return", "TestCounter"), smallMutation("allows", "return gone", "TestLimit"))
	got := fmt.Sprint(r.try(t.Context(), 1))
	if !strings.Contains(got, "do not compile") || !strings.Contains(got, "mutation 1 of rule.allows") {
		t.Error(got)
	}
}
