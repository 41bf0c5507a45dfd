// Package docs checks the links, commands and references in the documents.
package docs

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
)

const root = "../../.."

// text returns the text of a file in the repository.
func text(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(name)))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// documents returns all Markdown files of the repository by their path.
func documents(t *testing.T) map[string]blocks.Document {
	t.Helper()
	all, err := blocks.All(root)
	if err != nil {
		t.Fatal(err)
	}
	byPath := map[string]blocks.Document{}
	for _, d := range all {
		byPath[d.Path] = d
	}
	if len(byPath["README.md"].Links) == 0 || len(byPath) < 20 {
		t.Fatalf("only %d documents were found", len(byPath))
	}
	return byPath
}

// This test does not follow links to other sites.
func TestLinksResolve(t *testing.T) {
	all := documents(t)
	checked := 0
	for _, d := range all {
		for _, link := range d.Links {
			if strings.Contains(link, "://") || strings.HasPrefix(link, "mailto:") {
				continue
			}
			checked++
			file, anchor, _ := strings.Cut(link, "#")
			target := d.Path
			if file != "" {
				target = path.Join(path.Dir(d.Path), file)
			}
			if _, err := os.Stat(filepath.Join(root, filepath.FromSlash(target))); err != nil {
				t.Errorf("%s links to %s, which does not exist", d.Path, link)
				continue
			}
			if anchor != "" && !all[target].Anchors[anchor] {
				t.Errorf("%s links to %s, and %s has no such heading", d.Path, link, target)
			}
		}
	}
	if checked < 100 { // the test would also pass if it found no links
		t.Errorf("only %d links were checked", checked)
	}
}

// This includes the pages in docs/reference and docs/design.
func TestTheIndexListsEveryDocument(t *testing.T) {
	all := documents(t)
	listed := map[string]bool{"docs/README.md": true}
	for _, index := range []string{"docs/README.md", "docs/adr/README.md"} {
		for _, link := range all[index].Links {
			file, _, _ := strings.Cut(link, "#")
			listed[path.Join(path.Dir(index), file)] = true
		}
	}
	for name := range all {
		if strings.HasPrefix(name, "docs/") && !listed[name] {
			t.Errorf("docs/README.md and docs/adr/README.md do not list %s", name)
		}
	}
}
