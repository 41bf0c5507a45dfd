// Package blocks finds the headings, links and blocks of commands in the documents.
//
// A marker on the line above a block says how the block is tested:
//
//	<!-- run: NAME -->      a test takes the block with Text
//	<!-- like: TestName --> that test runs the same commands with its own arguments
//	<!-- untested: why -->
package blocks

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Document is a Markdown file.
type Document struct {
	Path     string // from the top directory of the repository
	Anchors  map[string]bool
	Links    []string
	Commands []Block
}

// Block is a code block that has shell commands, no language, or a marker.
type Block struct {
	Markers []Marker
	Text    string // without the fences
}

// Marker is a comment above a block.
type Marker struct {
	Kind  string // run, like or untested
	Value string
}

// skippedFolders have no documents of this repository.
var skippedFolders = []string{".git", "node_modules", "dist", "bin"}

// All reads every Markdown file below root.
func All(root string) (all []Document, err error) {
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains(skippedFolders, d.Name()) {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(path, ".md") {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, path)
		all = append(all, Read(filepath.ToSlash(name), string(text)))
		return err
	})
	return all, err
}

var (
	heading = regexp.MustCompile(`^#{1,6} +(.+?) *$`)
	link    = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	code    = regexp.MustCompile("`[^`]*`")
	marker  = regexp.MustCompile(`^ *<!-- (run|like|untested): (.+) -->$`)
	fence   = regexp.MustCompile("^(```+)\\s*(\\w*)") // begins or ends a code block; the language is optional
)

// Read parses the text of a document.
func Read(path, text string) Document {
	d := Document{Path: path, Anchors: map[string]bool{}}
	var (
		openFence string // the fence that has begun the current code block; empty outside of code blocks
		language  string
		block     []string
		markers   []Marker // directly above the current line or code block
	)
	for _, line := range strings.Split(text, "\n") {
		f := fence.FindStringSubmatch(strings.TrimLeft(line, " "))
		switch {
		case openFence == "" && f != nil:
			openFence, language, block = f[1], f[2], nil
		case openFence != "" && f != nil && f[1] == openFence && f[2] == "":
			if language == "" || language == "sh" || language == "console" || len(markers) > 0 {
				d.Commands = append(d.Commands, Block{Markers: markers, Text: strings.Join(block, "\n")})
			}
			openFence, markers = "", nil
		case openFence != "":
			block = append(block, line)
		case marker.MatchString(line):
			m := marker.FindStringSubmatch(line)
			markers = append(markers, Marker{Kind: m[1], Value: m[2]})
		default:
			markers = nil
			if h := heading.FindStringSubmatch(line); h != nil {
				d.addAnchor(h[1])
			}
			withoutCode := code.ReplaceAllString(line, "`")
			for _, l := range link.FindAllStringSubmatch(withoutCode, -1) {
				d.Links = append(d.Links, l[1])
			}
		}
	}
	return d
}

// The first finds links, code and emphasis in a heading. The second finds characters that GitHub leaves out of
// anchors.
var (
	markup      = regexp.MustCompile("\\[([^\\]]*)\\]\\([^)]*\\)|[`*]")
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// addAnchor adds the anchor that GitHub makes from a heading. If several headings are the same,
// GitHub numbers their anchors.
func (d *Document) addAnchor(title string) {
	plain := markup.ReplaceAllString(title, "$1")
	base := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(plain), ""), " ", "-")
	anchor := base
	for n := 1; d.Anchors[anchor]; n++ {
		anchor = fmt.Sprintf("%s-%d", base, n)
	}
	d.Anchors[anchor] = true
}

var manual = sync.OnceValues(func() ([]Document, error) { return All("../../..") })

// Text returns the block with the marker "run: name", from whichever document has it. It is for tests in the folders
// directly below test/.
func Text(t testing.TB, name string) string {
	t.Helper()
	documents, err := manual()
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range documents {
		for _, b := range d.Commands {
			if slices.Contains(b.Markers, Marker{Kind: "run", Value: name}) {
				return b.Text
			}
		}
	}
	t.Fatalf("no document has a block with the marker <!-- run: %s -->", name)
	return ""
}
