package docs

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheMapOfTheTestsListsEveryFolder(t *testing.T) {
	page := text(t, "test/README.md")
	for _, group := range []string{"", "checks", "lib"} {
		entries, err := os.ReadDir(filepath.Join(root, "test", group))
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			folder := path.Join(group, entry.Name())
			isGroup := folder == "checks" || folder == "lib"
			if entry.IsDir() && !isGroup && !strings.Contains(page, "\n| ["+entry.Name()+"]("+folder+")") {
				t.Errorf("test/README.md has no row for %s", folder)
			}
		}
	}
}
