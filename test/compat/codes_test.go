package compat

import (
	"fmt"
	"go/ast"
	goparser "go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestTheDiagnosisKeepsItsCodes(t *testing.T) {
	declared := typedConstants(t, filepath.Join(root, "internal", "diagnosis"))
	checkNames(t, "diagnosisCodes", "Risk DataDamaged", func(words []string) error {
		if !slices.Contains(declared[words[0]], words[1]) {
			return fmt.Errorf("no constant of the type %s has this value", words[0])
		}
		return nil
	})
}

func TestEachCodeOfAFindingIsStillExplained(t *testing.T) {
	checkNames(t, "findingCodes", "Invented", func(words []string) error { return pluginExits("0", "explain", words[0]) })
}

// typedConstants returns the values of the constants of a package, by the names of their types. It reads the source,
// so that the constants may get other names and files.
func typedConstants(t *testing.T, dir string) map[string][]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	must(t, err)
	values := map[string][]string{}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := goparser.ParseFile(token.NewFileSet(), name, nil, goparser.SkipObjectResolution)
		must(t, err)
		for node := range ast.Preorder(file) {
			if spec, isValue := node.(*ast.ValueSpec); isValue && len(spec.Values) == 1 {
				kind, hasType := spec.Type.(*ast.Ident)
				if value, isLiteral := spec.Values[0].(*ast.BasicLit); hasType && isLiteral {
					values[kind.Name] = append(values[kind.Name], strings.Trim(value.Value, `"`))
				}
			}
		}
	}
	return values
}
