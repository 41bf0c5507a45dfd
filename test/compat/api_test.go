package compat

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestTheGoAPIOfEachReleaseIsKept(t *testing.T) {
	// go test caches a result until a file changes that the test itself has looked at. It does not see what apidiff reads.
	for _, dir := range []string{root + "/pkg", root + "/internal", "apidiff"} {
		must(t, fs.WalkDir(os.DirFS(dir), ".", func(_ string, _ fs.DirEntry, err error) error { return err }))
	}
	tool := filepath.Join(t.TempDir(), "apidiff")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", "apidiff", "-o", tool, ".").CombinedOutput(); err != nil {
		t.Fatalf("build apidiff: %v\n%s", err, out)
	}
	for _, baseline := range ofEachRelease(t, "pkg.api") {
		if out, err := exec.CommandContext(t.Context(), tool, root, baseline).CombinedOutput(); err != nil {
			t.Errorf("pkg/ is not compatible with %s: %v\n%s", baseline, err, out)
		}
	}
}
