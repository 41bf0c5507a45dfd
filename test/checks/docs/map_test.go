package docs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheMapOfTheTestsListsEveryFolder(t *testing.T) {
	entries, err := os.ReadDir(filepath.Join(root, "test"))
	if err != nil {
		t.Fatal(err)
	}
	page := text(t, "test/README.md")
	for _, entry := range entries {
		if entry.IsDir() && !strings.Contains(page, "\n| ["+entry.Name()+"](") {
			t.Errorf("test/README.md has no row for %s", entry.Name())
		}
	}
}
