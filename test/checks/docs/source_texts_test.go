package docs

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
)

// This file reads the texts that the product can print from its source, because no test reaches all of them.

// A sourceText is a string literal, joined with those that are added to it.
type sourceText struct {
	file string
	line int
	// words has X for each part that is only known at run time.
	words string
	// isRemedy says that the text is given to advice.Say, or to a field with the name Remedy.
	isRemedy bool
}

func (s sourceText) String() string { return fmt.Sprintf("%s:%d: %q", s.file, s.line, s.words) }

func productTexts(t *testing.T) (all []sourceText) {
	t.Helper()
	positions, packages := token.NewFileSet(), map[string][]*ast.File{}
	read := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		packages[filepath.Dir(path)] = append(packages[filepath.Dir(path)], file)
		return err
	}
	for _, folder := range []string{"cmd", "internal", "pkg"} {
		if err := filepath.WalkDir(filepath.Join(root, folder), read); err != nil {
			t.Fatal(err)
		}
	}
	for _, files := range packages {
		all = append(all, textsOf(positions, files)...)
	}
	return all
}

// textsOf takes the files of one package.
func textsOf(positions *token.FileSet, files []*ast.File) (texts []sourceText) {
	known, remedies := constantsOf(files), map[ast.Node]bool{}
	sections := map[ast.Node]bool{} // these are added to runbook.Address at run time
	visit := func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.CallExpr:
			name := lastName(n.Fun)
			if name == "Say" {
				remedies[n.Args[0]] = true
			}
			if name == "seeRunbook" {
				sections[n.Args[1]] = true
			}
			return name != "MustCompile" // a pattern is read, and not printed
		case *ast.KeyValueExpr:
			remedies[n.Value] = lastName(n.Key) == "Remedy"
			sections[n.Value] = lastName(n.Key) == "Runbook"
		case *ast.AssignStmt:
			_, isLiteral := n.Rhs[0].(*ast.BasicLit)
			sections[n.Rhs[0]] = isLiteral && lastName(n.Lhs[0]) == "section"
		case *ast.BasicLit, *ast.BinaryExpr:
			at := positions.Position(n.Pos())
			file, _ := filepath.Rel(root, at.Filename)
			words := known.join(n)
			if sections[n] {
				words = runbook.Address + words
			}
			texts = append(texts, sourceText{filepath.ToSlash(file), at.Line, words, remedies[n]})
		}
		return true
	}
	for _, file := range files {
		ast.Inspect(file, visit)
	}
	return texts
}

func lastName(e ast.Expr) string {
	switch name := e.(type) {
	case *ast.Ident:
		return name.Name
	case *ast.SelectorExpr:
		return name.Sel.Name
	}
	return ""
}

type constants map[string]ast.Expr

func constantsOf(files []*ast.File) constants {
	known := constants{}
	for _, file := range files {
		for _, declaration := range file.Decls {
			group, isGroup := declaration.(*ast.GenDecl)
			if !isGroup || group.Tok != token.CONST {
				continue
			}
			for _, spec := range group.Specs {
				if constant, _ := spec.(*ast.ValueSpec); len(constant.Values) > 0 {
					known[constant.Names[0].Name] = constant.Values[0]
				}
			}
		}
	}
	return known
}

func (known constants) join(node ast.Node) string {
	switch n := node.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(n.Value); err == nil {
			return text
		}
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return known.join(n.X) + known.join(n.Y)
		}
	case *ast.Ident:
		if value, isConstant := known[n.Name]; isConstant {
			return known.join(value)
		}
	case *ast.SelectorExpr:
		if lastName(n.X)+"."+n.Sel.Name == "runbook.Address" {
			return runbook.Address
		}
	case *ast.CallExpr:
		if lastName(n.Fun) == "Sprintf" {
			return known.join(n.Args[0])
		}
	}
	return "X"
}
