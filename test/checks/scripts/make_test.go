package scripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// standIns writes a shell script for each program, and returns their folder. It leaves out those without a script.
func standIns(t *testing.T, programs map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, script := range programs {
		if script == "" {
			continue
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// makeWith runs make with these stand-ins. Like Apple's make 3.81, it ignores .SHELLFLAGS.
func makeWith(t *testing.T, programs map[string]string, args ...string) (string, error) {
	t.Helper()
	c := exec.CommandContext(t.Context(), "make", append([]string{"-s", "-C", "../../..", ".SHELLFLAGS=-c"}, args...)...)
	c.Env = []string{"PATH=" + standIns(t, programs) + ":" + os.Getenv("PATH"), "HOME=" + t.TempDir()}
	out, err := c.CombinedOutput()
	return string(out), err
}

func TestOneFailedBuildFailsItsTarget(t *testing.T) {
	programs := map[string]string{"go": `case "$*" in build*roll-fn) echo does not compile >&2; exit 1 ;; esac`}
	for _, target := range []string{"build", "image"} {
		out, err := makeWith(t, programs, target, "COMMANDS=roll-fn trigger", "BIN="+t.TempDir(), "DIST="+t.TempDir())
		if err == nil || !strings.Contains(out, "does not compile") {
			t.Errorf("make %s: %v\n%s", target, err, out)
		}
	}
}

func TestImagesAreBuiltInAFolderWithASpace(t *testing.T) {
	dist := filepath.Join(t.TempDir(), "my checkout")
	out, err := makeWith(t, map[string]string{"go": `[ "$1" = env ] || printf '[%s]' "$@"`}, "image-push", "DIST="+dist)
	for _, file := range []string{"trigger-linux-amd64", "trigger.oci"} {
		if err != nil || !strings.Contains(out, "["+filepath.Join(dist, file)+"]") {
			t.Errorf("%s is not one argument: %v\n%s", file, err, out)
		}
	}
}
