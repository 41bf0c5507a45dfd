package mutations

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// Edit removes a rule from the product. It inserts a statement at the beginning of a function.
type Edit struct {
	Func  string // "pkg/roll.failedGates", or "pkg/roll.view.needsLeaderMove" for a method
	First string // the statement, for example "return false"
}

// Of returns the edit that removes the rule with this sentence in All. If there is no such rule,
// Overlay fails with the result.
func Of(rule string) Edit {
	for _, m := range All {
		if m.Rule == rule {
			return m.Edit
		}
	}
	return Edit{}
}

// Package returns the changed package as an argument for the Go command.
func (e Edit) Package() string {
	dir, _ := e.split()
	return "./" + dir
}

func (e Edit) split() (dir, function string) {
	parent, last := path.Split(e.Func)
	name, function, _ := strings.Cut(last, ".")
	return parent + name, function
}

// Overlay writes the changed files into dir. It returns the file for the flag -overlay of the Go
// command. root is the directory of the module.
func Overlay(root, dir string, edits ...Edit) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	changed := map[string]string{} // new text by path
	for _, e := range edits {
		if err := e.apply(root, changed); err != nil {
			return "", fmt.Errorf("%s: %w", e.Func, err)
		}
	}
	replaced := map[string]string{}
	for file, text := range changed {
		replaced[file] = filepath.Join(dir, fmt.Sprintf("changed%d.go", len(replaced)))
		if err := os.WriteFile(replaced[file], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": replaced})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, overlay, 0o600)
}

// apply finds the file with the function, and adds its new text to changed. If another edit has changed the
// same file, both changes stay.
func (e Edit) apply(root string, changed map[string]string) error {
	dir, function := e.split()
	files, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(dir), "*.go"))
	if err != nil {
		return err
	}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, known := changed[file]
		if !known {
			raw, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			text = string(raw)
		}
		start, err := bodyStart(text, function)
		if err != nil {
			return err
		}
		if start > 0 {
			changed[file] = text[:start] + "\n" + e.First + "\n" + text[start:]
			return nil
		}
	}
	return errors.New("there is no such function")
}

// bodyStart returns the offset of the function's body, or 0 if the file does not have the function.
func bodyStart(text, function string) (int, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, parser.SkipObjectResolution)
	if err != nil {
		return 0, err
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && nameOf(f) == function {
			return positions.Position(f.Body.Lbrace).Offset + 1, nil
		}
	}
	return 0, nil
}

// nameOf returns the name of a function, such as "view.needsLeaderMove" for a method.
func nameOf(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	receiver := f.Recv.List[0].Type
	if pointer, ok := receiver.(*ast.StarExpr); ok {
		receiver = pointer.X
	}
	name, _ := receiver.(*ast.Ident)
	return fmt.Sprintf("%v.%s", name, f.Name.Name)
}
