// Package golden keeps the wording of messages out of the source of tests.
//
// Each top-level test has one file, testdata/messages/TEST.golden, with its texts sorted by
// key. UPDATE_GOLDEN=1 go test writes the texts instead of comparing them. It keeps the other
// keys of a file, so delete the file first to lose the keys that no test uses any more.
package golden

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// files is held while a file is read and written, because subtests share it.
var files sync.Mutex

// Updating reports whether tests write their golden files and generated documents instead of
// comparing them.
func Updating() bool { return os.Getenv("UPDATE_GOLDEN") == "1" }

// Matches reports whether got is the text that is recorded for the running test or subtest
// under the key. If it is not, Matches logs both texts, and the caller fails the test. The key
// can be empty if the test or subtest has only one text.
func Matches(t testing.TB, key, got string) bool {
	t.Helper()
	test, subtest, _ := strings.Cut(t.Name(), "/")
	file := filepath.Join("testdata", "messages", test+".golden")
	title := "== " + strconv.Quote(strings.TrimSpace(subtest+" "+key)) + "\n"
	body := indent(got)

	files.Lock()
	defer files.Unlock()
	bodies, err := read(file)
	if err != nil {
		t.Fatal(err)
	}
	if Updating() {
		bodies[title] = body
		if err := write(file, bodies); err != nil {
			t.Fatal(err)
		}
	}
	if bodies[title] != body {
		t.Logf("%s %swant:\n%sgot:\n%sIf the new text is right, run the test with UPDATE_GOLDEN=1.", file, title, bodies[title], body)
		return false
	}
	return true
}

// indent marks each line of the text, so that none looks like a title. The result is never
// empty, so an empty text differs from a missing one.
func indent(text string) string {
	var b strings.Builder
	for line := range strings.SplitSeq(text, "\n") {
		if line != "" {
			line = " " + line
		}
		b.WriteString("|" + line + "\n")
	}
	return b.String()
}

// read returns the indented texts of the file by their titles. A missing file has none.
func read(file string) (map[string]string, error) {
	content, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	bodies := map[string]string{}
	var title string
	for line := range strings.Lines(string(content)) {
		if strings.HasPrefix(line, "|") {
			bodies[title] += line
		} else {
			title = line
		}
	}
	return bodies, nil
}

func write(file string, bodies map[string]string) error {
	var b strings.Builder
	for _, title := range slices.Sorted(maps.Keys(bodies)) {
		b.WriteString(title + bodies[title])
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(b.String()), 0o644)
}
