package measure

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheMachineIsDescribed(t *testing.T) {
	if text := Machine(); !strings.Contains(text, " cores (") || !strings.Contains(text, "GiB of memory") || !strings.Contains(text, "go1.") {
		t.Errorf("%q", text)
	}
}

// Only changes of the measured file count, and not those of other files.
func TestACommitWithChangesIsMarked(t *testing.T) {
	root := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	runGit := func(args ...string) {
		t.Helper()
		cmd := exec.Command("git", append([]string{"-c", "user.name=t", "-c", "user.email=t@example.com"}, args...)...)
		cmd.Dir = root
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %v: %v\n%s", args, err, out)
		}
	}
	write("measured", "old")
	runGit("init", "-q")
	runGit("add", ".")
	runGit("commit", "-q", "--no-gpg-sign", "-m", "first")
	clean, err := Commit(t.Context(), root, "measured")
	if err != nil || len(clean) != 12 {
		t.Fatalf("%q, %v", clean, err)
	}
	write("another", "new")
	if got, err := Commit(t.Context(), root, "measured"); err != nil || got != clean {
		t.Errorf("a change elsewhere gives %q, %v; want %q", got, err, clean)
	}
	write("measured", "new")
	if got, err := Commit(t.Context(), root, "measured"); err != nil || got != clean+"+" {
		t.Errorf("a change gives %q, %v; want %s+", got, err, clean)
	}
	if got, err := Commit(t.Context(), filepath.Join(root, "nowhere")); err == nil {
		t.Errorf("no checkout gives %q", got)
	}
}

func TestOnlyTheFiguresWithTheNameAreReplaced(t *testing.T) {
	file := filepath.Join(t.TempDir(), "document.md")
	begin, end := "above\n<!-- chaos: do not edit -->\n", "<!-- end of chaos -->\n<!-- scale: do not edit -->\n1 GB\n<!-- end of scale -->\n"
	if err := os.WriteFile(file, []byte(begin+"old figures\n"+end), 0o600); err != nil {
		t.Fatal(err)
	}
	if CheckFigures(file, "chaos", "new\n", false) == nil {
		t.Error("other figures cause no error")
	}
	for range 2 { // the second time, the new figures are there already
		if err := CheckFigures(file, "chaos", "new\n", true); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != begin+"\nnew\n\n"+end {
		t.Errorf("%s (%v)", text, err)
	}
	for _, part := range []string{"ew\n", "ne"} {
		if CheckFigures(file, "chaos", part, false) == nil {
			t.Errorf("a document that has more than %q causes no error", part)
		}
	}
	if ReplaceFigures(file, "footprint", "new\n") == nil {
		t.Error("a document without a place for the figures causes no error")
	}
}
