package main

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runAsTrigger is an environment variable. If it is set, the test program behaves like the trigger.
const runAsTrigger = "TEST_RUN_AS_TRIGGER"

// TestMain lets the tests start the trigger as a process, without building it.
func TestMain(m *testing.M) {
	if os.Getenv(runAsTrigger) != "" {
		os.Exit(run())
	}
	os.Exit(m.Run())
}

// runTrigger runs the trigger until it ends.
func runTrigger(t *testing.T, args ...string) (exitCode int, stdout, stderr string) {
	t.Helper()
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = []string{runAsTrigger + "=1", "HOME=" + t.TempDir()}
	var out, errorOutput bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errorOutput
	err := cmd.Run()
	isExitCode := errors.As(err, new(*exec.ExitError))
	if err != nil && !isExitCode {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errorOutput.String()
}

func TestHelpGoesToStdoutAndSucceeds(t *testing.T) {
	code, stdout, stderr := runTrigger(t, "--help")
	if code != 0 || stderr != "" || !strings.Contains(stdout, "--max-rolling") {
		t.Errorf("exit code %d, stdout:\n%s\nstderr:\n%s", code, stdout, stderr)
	}
}

func TestWrongSettingsGiveOneLineAndANonZeroExitCode(t *testing.T) {
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig") // names an API server that does not exist
	text := `{"apiVersion":"v1","kind":"Config","current-context":"c","contexts":[{"name":"c","context":{"cluster":"c"}}],` +
		`"clusters":[{"name":"c","cluster":{"server":"https://127.0.0.1:1"}}]}`
	if err := os.WriteFile(kubeconfig, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		code int
		want string // part of stderr
	}{
		"unknown flag":        {[]string{"--wrong"}, 2, "-wrong"},
		"invalid sink":        {[]string{"--sink", "not a url"}, 2, "--sink"},
		"no kubeconfig":       {[]string{"--sink", "http://127.0.0.1:1", "--listen", "127.0.0.1:0"}, 1, "KUBECONFIG"},
		"no API server there": {[]string{"--sink", "http://127.0.0.1:1", "--listen", "127.0.0.1:0", "--kubeconfig", kubeconfig}, 1, "127.0.0.1:1"},
	} {
		t.Run(name, func(t *testing.T) {
			code, stdout, stderr := runTrigger(t, c.args...)
			if code != c.code || stdout != "" || strings.Count(stderr, "\n") != 1 || !strings.Contains(stderr, c.want) {
				t.Errorf("exit code %d, stdout %q, stderr:\n%s", code, stdout, stderr)
			}
		})
	}
}
