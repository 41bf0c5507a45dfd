package main

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/nodes/binaries"
)

// breakProgram gives the test a cache in which this program reports its version, and otherwise fails with the message.
func breakProgram(t *testing.T, name, message string) {
	t.Helper()
	builder, err := binaries.NewBuilder(io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	set, err := findPrograms(builder)
	if err != nil {
		t.Fatal(err)
	}
	cache := t.TempDir()
	t.Setenv("ETCDROLL_CACHE", cache)
	broken := filepath.Join(cache, "bin", strings.TrimPrefix(set.paths[name], builder.Cache))
	script := "#!/bin/sh\n[ \"$1\" != --version ] || exec '" + set.paths[name] + "' --version\necho " + message + "\nexit 1\n"
	linked := runAll(cmd("cp", "--recursive", "--symbolic-link", builder.Cache, cache), cmd("rm", broken))
	if linked != nil {
		t.Fatal(linked)
	}
	if err := os.WriteFile(broken, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
}

func TestAFailedStartShowsTheErrorItself(t *testing.T) {
	for _, program := range []string{"containerd", "ctr", "kubelet", "kube-apiserver"} {
		t.Run(program, func(t *testing.T) {
			n := newTestCluster(t)
			const message = "this machine does not suit me"
			breakProgram(t, program, message)
			out, err := n.command("up", "--nodes=1", "true").CombinedOutput()
			if err == nil || !strings.Contains(string(out), message) || strings.Contains(string(out), "no pod could be created") {
				t.Errorf("want the program's error instead of a timeout: %v\n%s", err, out)
			}
			if left := append(n.leftovers(), n.cgroups()...); len(left) > 0 {
				t.Errorf("left after the failure: %q", left)
			}
		})
	}
}

// make test-vm makes the same comparison on a machine that no kubelet has touched before.
func TestNoSysctlOfTheMachineChangesWhileANodeRuns(t *testing.T) {
	n := newTestCluster(t)
	before, err := exec.Command("./sysctls.sh").Output()
	if err != nil {
		t.Fatal(err)
	}
	up := n.up("--nodes=1")
	compare := exec.Command("./sysctls.sh", "compare")
	compare.Stdin = strings.NewReader(string(before))
	if out, err := compare.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	if err := errors.Join(up.Process.Signal(os.Interrupt), up.Wait()); err != nil {
		t.Error(err)
	}
}
