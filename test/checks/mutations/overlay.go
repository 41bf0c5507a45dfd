package mutations

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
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
	var insertions []insertion
	for _, e := range edits {
		f, err := e.find(root)
		if err != nil {
			return "", err
		}
		insertions = append(insertions, insertion{f, "\n" + e.First + "\n"})
	}
	return writeOverlay(dir, changedFiles(insertions))
}

// A function is the place of an edit.
type function struct {
	packageName string

	// source is the text of the whole file.
	source string

	// start is the position after the opening brace, with the absolute path of the file.
	start token.Position

	// results and body are source text. The body lacks its braces.
	results, body string
}

// An insertion is code for the beginning of a function.
type insertion struct {
	function
	code string
}

// changedFiles returns the new text of each file, by its path.
func changedFiles(insertions []insertion) map[string]string {
	// From the end of each file to its beginning, so that no insertion moves the place of the next.
	slices.SortStableFunc(insertions, func(a, b insertion) int { return b.start.Offset - a.start.Offset })
	changed := map[string]string{}
	for _, in := range insertions {
		text := cmp.Or(changed[in.start.Filename], in.source)
		changed[in.start.Filename] = text[:in.start.Offset] + in.code + text[in.start.Offset:]
	}
	return changed
}

func writeOverlay(dir string, changed map[string]string) (string, error) {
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

// find returns the function of the edit. root is the directory of the module.
func (e Edit) find(root string) (function, error) {
	dir, name := e.split()
	root, err := filepath.Abs(root)
	if err != nil {
		return function{}, err
	}
	files, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(dir), "*.go"))
	if err != nil {
		return function{}, err
	}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		if f, found, err := findIn(file, name); found || err != nil {
			return f, err
		}
	}
	return function{}, fmt.Errorf("%s: there is no such function", e.Func)
}

func findIn(file, name string) (f function, found bool, err error) {
	raw, err := os.ReadFile(file)
	source, withoutReceiver := string(raw), name[strings.LastIndex(name, ".")+1:]
	if err != nil || !strings.Contains(source, withoutReceiver) {
		return function{}, false, err
	}
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, source, parser.SkipObjectResolution)
	if err != nil {
		return function{}, false, err
	}
	between := func(from, to token.Pos) string {
		return source[positions.Position(from).Offset:positions.Position(to).Offset]
	}
	for _, d := range parsed.Decls {
		if declared, ok := d.(*ast.FuncDecl); ok && nameOf(declared) == name {
			body := declared.Body
			return function{
				packageName: parsed.Name.Name,
				source:      source,
				start:       positions.Position(body.Lbrace + 1),
				results:     strings.TrimSpace(between(declared.Type.Params.End(), body.Lbrace)),
				body:        between(body.Lbrace+1, body.Rbrace),
			}, true, nil
		}
	}
	return function{}, false, nil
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
