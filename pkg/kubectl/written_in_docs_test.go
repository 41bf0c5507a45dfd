package kubectl

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// example finds an output in a document, and the name of its golden file.
var example = regexp.MustCompile("(?s)<!-- output: (\\S+) -->\n```text\n.*?```\n")

// Each marked output in these documents is a golden file of this package. With UPDATE_GOLDEN=1, this test copies the files into the
// document. It must run after the tests that write them, so the name of its file is the last one in the alphabet.
func TestTheReferenceShowsRealOutput(t *testing.T) {
	for _, page := range []string{"kubectl.md", "pull-requests.md", "../README.md"} {
		checkExamples(t, filepath.Join("..", "..", "docs", page))
	}
}

func checkExamples(t *testing.T, path string) {
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	examples := 0
	text := example.ReplaceAllStringFunc(string(have), func(block string) string {
		examples++
		name := example.FindStringSubmatch(block)[1]
		output, err := os.ReadFile(filepath.Join("testdata", name+".golden"))
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("<!-- output: %s -->\n```text\n%s```\n", name, output)
	})
	if golden.Updating() {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(have) != text || examples == 0 {
		t.Errorf("the %d examples in %s are out of date: run make generate", examples, path)
	}
}
