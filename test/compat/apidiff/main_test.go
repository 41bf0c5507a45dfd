package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	declared = "type T struct{ F int }\nfunc (T) M() {}\ntype I interface{ M() }\nconst C = 1\n"
	aliases  = "import \"example.com/m/internal/moved\"\ntype T = moved.T\ntype I = moved.I\nconst C = moved.C\n"
)

func TestAnAliasIsAsCompatibleAsItsType(t *testing.T) {
	baseline := filepath.Join(t.TempDir(), "pkg.api")
	if err := save(checkout(t, declared, ""), baseline); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, old, new, want string }{
		{name: "only moved"},
		{"a new field", "F int", "F, G int", ""},
		{"a removed field", "F int", "", "pkg/a.T.F: removed"},
		{"a removed method", "func (T) M() {}", "", "M: removed"},
		{"a larger interface", "{ M() }", "{ M(); N() }", "N: added"},
		{"another value", "C = 1", "C = 2", "pkg/a.C: value changed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := ""
			if err := compare(checkout(t, aliases, strings.Replace(declared, c.old, c.new, 1)), baseline); err != nil {
				got = err.Error()
			}
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// checkout makes a module in which pkg/b uses a type of pkg/a.
func checkout(t *testing.T, public, internal string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":                  {Data: []byte("module example.com/m\ngo 1.26\n")},
		"pkg/a/a.go":              {Data: []byte("package a\n" + public)},
		"pkg/b/b.go":              {Data: []byte("package b\nimport \"example.com/m/pkg/a\"\nfunc Use(*a.T) {}\n")},
		"internal/moved/moved.go": {Data: []byte("package moved\n" + internal)},
	}); err != nil {
		t.Fatal(err)
	}
	return dir
}
