package docs

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
)

// Most tests that run blocks need a cluster. This test finds a lost block without one.
func TestEachBlockOfCommandsIsTestedOrSaysWhyNot(t *testing.T) {
	var pages []blocks.Document
	for path, d := range documents(t) {
		if isForUsers(path) {
			pages = append(pages, d)
		}
	}
	suites := sourceOfTests(t, "test")
	for _, problem := range markerProblems(pages, suites, suites+sourceOfTests(t, "cmd", "internal", "pkg", "tools")) {
		t.Error(problem)
	}
}

func TestAWrongMarkerIsFound(t *testing.T) {
	const block, takesA = "```sh\ntrue\n```\n", `blocks.Text(t, "a")`
	const runA, likeX = "<!-- run: a -->\n", "<!-- like: TestX -->\n"
	for _, c := range []struct{ page, tests, want string }{
		{runA + block + runA + block, takesA, ""},
		{runA + "```yaml\na: b\n```\n", takesA, ""},
		{likeX + block, "func TestX(t *testing.T) {", ""},
		{block, "", "0 markers"},
		{runA + "text\n" + block, "", "0 markers"},
		{runA + block + block, takesA, "0 markers"},
		{runA + likeX + block, "", "2 markers"},
		{runA + block + runA + "```\nfalse\n```\n", takesA, "another text"},
		{runA + block, "", "no test takes"},
		{"", `p.follows("a", "POD", pod)`, "no page has"},
		{"", `p.follows(fromATable)`, "string literal"},
		{likeX + block, "func TestXY(t *testing.T) {", "does not exist"},
	} {
		got := strings.Join(markerProblems([]blocks.Document{blocks.Read("page.md", c.page)}, c.tests, c.tests), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// isForUsers says whether a document is for users of etcdroll, and not for its developers.
func isForUsers(path string) bool {
	return !strings.HasPrefix(path, "test/") && path != "CONTRIBUTING.md" && path != "CHANGELOG.md" && !strings.HasPrefix(path, "pulumi/")
}

// takesBlock finds the calls of blocks.Text, and of the methods that pass their parameter "name" on to it.
var takesBlock = regexp.MustCompile(`(?:blocks\.Text\([\w.]+, |\.(?:block|runBlock|follows)\()([^,)]+)`)

// markerProblems takes the source of the tests that can take blocks, and that of all tests.
func markerProblems(pages []blocks.Document, suites, tests string) (problems []string) {
	report := func(format string, values ...any) { problems = append(problems, fmt.Sprintf(format, values...)) }
	taken := map[string]bool{}
	for _, call := range takesBlock.FindAllStringSubmatch(suites, -1) {
		if strings.HasPrefix(call[1], `"`) {
			taken[strings.Trim(call[1], `"`)] = true
		} else if call[1] != "name" {
			report("%s: give the name of the block as a string literal", call[0])
		}
	}
	texts := map[string]string{}
	for _, page := range pages {
		for _, b := range page.Commands {
			if len(b.Markers) != 1 {
				report("%s: this block has %d markers, and needs one:\n%s", page.Path, len(b.Markers), b.Text)
				continue
			}
			switch name := b.Markers[0].Value; b.Markers[0].Kind {
			case "like":
				if !strings.Contains(tests, "func "+name+"(t *testing.T)") {
					report("%s: the test %s does not exist", page.Path, name)
				}
			case "run":
				if !taken[name] {
					report("%s: no test takes the block %s", page.Path, name)
				}
				if other, seen := texts[name]; seen && other != b.Text {
					report("%s: the block %s has another text elsewhere:\n%s", page.Path, name, other)
				}
				texts[name] = b.Text
			}
		}
	}
	for name := range taken {
		if _, exists := texts[name]; !exists {
			report("a test takes the block %s, which no page has", name)
		}
	}
	slices.Sort(problems)
	return problems
}

// sourceOfTests joins the test files below the folders, all but this one, whose examples would count as calls.
func sourceOfTests(t *testing.T, folders ...string) string {
	t.Helper()
	var all strings.Builder
	read := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") || filepath.Base(path) == "markers_test.go" {
			return err
		}
		source, err := os.ReadFile(path)
		all.Write(source)
		return err
	}
	for _, folder := range folders {
		if err := filepath.WalkDir(filepath.Join(root, folder), read); err != nil {
			t.Fatal(err)
		}
	}
	return all.String()
}
