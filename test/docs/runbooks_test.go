package docs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// text returns the text of a file in the repository.
func text(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(name)))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// These documents name some reasons. If a reason gets another name, the documents must change too.
func TestReasonsInTheDocumentsExist(t *testing.T) {
	documents := text(t, "docs/runbooks.md") + text(t, "docs/adopt.md")
	for _, reason := range []roll.Reason{roll.ReasonPartitionContention, roll.ReasonStatusStale, roll.ReasonRevisionNotCurrent} {
		if !strings.Contains(documents, string(reason)) {
			t.Errorf("no document mentions %s", reason)
		}
	}
}
