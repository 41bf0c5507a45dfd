//go:build unix

package main

import (
	"bytes"
	"os"
	"os/exec"
	"runtime/debug"
	"syscall"
	"testing"
)

func TestASignalEndsThePluginWhileItReads(t *testing.T) {
	if os.Getenv("RUN_AS_PLUGIN") != "" {
		os.Args = []string{"kubectl-etcdroll", "adopt", "-f", "-"}
		main()
	}
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		plugin := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		plugin.Env = append(os.Environ(), "RUN_AS_PLUGIN=1", "KUBECONFIG="+os.DevNull)
		input, err := plugin.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := plugin.Start(); err != nil {
			t.Fatal(err)
		}
		// This is more than a pipe holds, so the plugin is reading when Write returns. The input never ends.
		if _, err := input.Write(bytes.Repeat([]byte("# a comment\n"), 20000)); err != nil {
			t.Fatal(err)
		}
		if err := plugin.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		if err := plugin.Wait(); err == nil || !plugin.ProcessState.Exited() {
			t.Errorf("%s: got %v", signal, err)
		}
	}
}

func TestGoInstallGivesTheVersionOfTheModule(t *testing.T) {
	for module, want := range map[string]string{"v1.2.3": "v1.2.3", "(devel)": "dev unknown"} {
		if got := describe(&debug.BuildInfo{Main: debug.Module{Version: module}}); got != want {
			t.Errorf("%s: %q, want %q", module, got, want)
		}
	}
}
