package main

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/nodes/binaries"
)

// The machine can use version 1 or 2 of cgroups. /proc/self/cgroup shows which.
func TestCgroupDirOfBothVersions(t *testing.T) {
	for name, c := range map[string]struct {
		procSelfCgroup string
		hierarchies    []hierarchy
		firstDir       string // of the node's cgroup in the first hierarchy
	}{
		"version 2 has one hierarchy": {
			procSelfCgroup: "0::/user.slice/session-3.scope\n",
			hierarchies:    []hierarchy{{controllers: "", own: "/user.slice/session-3.scope"}},
			firstDir:       "/sys/fs/cgroup/etcdroll-node-1",
		},
		"version 1 has several": {
			procSelfCgroup: "4:cpu,cpuacct:/limited\n1:name=systemd:/\n0::/\n",
			hierarchies:    []hierarchy{{controllers: "cpu,cpuacct", own: "/limited"}, {controllers: "name=systemd", own: "/"}},
			firstDir:       "/sys/fs/cgroup/cpu,cpuacct/limited/etcdroll-node-1",
		},
	} {
		got := hierarchies(c.procSelfCgroup)
		if !slices.Equal(got, c.hierarchies) || got[0].cgroupDir("node-1") != c.firstDir {
			t.Errorf("%s: %v, first at %s", name, got, got[0].cgroupDir("node-1"))
		}
	}
}

// testCluster has the compiled program and the directory of its cluster.
type testCluster struct {
	*testing.T
	program, dir string
}

// newTestCluster skips the test if Kubernetes would have to be built first.
func newTestCluster(t *testing.T) testCluster {
	t.Helper()
	builder, err := binaries.NewBuilder(os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	set, err := findPrograms(builder)
	switch {
	case err != nil:
		t.Fatal(err)
	case len(set.missing()) > 0:
		t.Skipf("%v are missing: run make test-nodes", set.missing())
	case !exists(set.paths["runc"]) && !onMachine("runc") || !onMachine("nft"):
		t.Skip("runc or nft is missing: run apt-get install runc nftables")
	case os.Geteuid() != 0:
		t.Skip("nodes need root: sudo make test-nodes")
	}
	n := testCluster{t, filepath.Join(t.TempDir(), "nodes"), t.TempDir()}
	if out, err := exec.Command("go", "build", "-o", n.program, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return n
}

func onMachine(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

// command returns a call of the program nodes for this cluster.
func (n testCluster) command(args ...string) *exec.Cmd {
	c := exec.Command(n.program, args...)
	c.Env = append(os.Environ(), "ETCDROLL_NODES_DIR="+n.dir)
	return c
}

// up starts a cluster in the background and waits until pods can be created.
func (n testCluster) up(flags ...string) *exec.Cmd {
	n.Helper()
	c := n.command(append([]string{"up", "--nodes=2"}, flags...)...)
	var stderr bytes.Buffer
	c.Stderr = &stderr
	if err := c.Start(); err != nil {
		n.Fatal(err)
	}
	n.Cleanup(func() { _ = c.Process.Signal(syscall.SIGINT); _ = c.Wait() })
	n.waitUntil("the cluster is ready", func() bool { return exists(filepath.Join(n.dir, "ready")) })
	return c
}

func (n testCluster) waitUntil(what string, holds func() bool) {
	n.Helper()
	for end := time.Now().Add(startTimeout); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if holds() {
			return
		}
	}
	n.Fatalf("not within %s: %s", startTimeout, what)
}

// kubectl runs in the cluster.
func (n testCluster) kubectl(stdin string, args ...string) string {
	n.Helper()
	c := n.command(append([]string{"in", "kubectl"}, args...)...)
	c.Stdin = strings.NewReader(stdin)
	out, err := c.Output()
	if err != nil {
		n.Fatalf("kubectl %v: %v\n%s", args, err, err.(*exec.ExitError).Stderr)
	}
	return string(out)
}

// leftovers returns the processes, mounts and network devices of the cluster that still
// exist.
func (n testCluster) leftovers() (all []string) {
	processes, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range processes {
		if line, err := os.ReadFile(file); err == nil && bytes.Contains(line, []byte(n.dir)) {
			all = append(all, strings.ReplaceAll(string(line), "\x00", " "))
		}
	}
	mounts, _ := os.ReadFile("/proc/mounts")
	links, _ := exec.Command("ip", "-brief", "link").Output()
	for line := range strings.Lines(string(mounts) + string(links)) {
		if strings.Contains(line, n.dir) || strings.HasPrefix(line, "cable") || strings.HasPrefix(line, "br0") {
			all = append(all, line)
		}
	}
	return all
}

// cgroups returns the cgroups of all nodes on this machine, for both versions of cgroups.
func (n testCluster) cgroups() []string {
	version1, _ := filepath.Glob("/sys/fs/cgroup/*/etcdroll-node-*")
	version2, _ := filepath.Glob("/sys/fs/cgroup/etcdroll-node-*")
	return append(version1, version2...)
}

// pod is a pod with a volume, which only waits.
const pod = `{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "waits"}, "spec": {
  "nodeName": "node-1", "terminationGracePeriodSeconds": 0,
  "containers": [{"name": "waits", "image": "registry.local/pause:dev", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}],
  "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}`

const claim = `{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {
  "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}`

func TestAPodSurvivesTheCrashOfItsNode(t *testing.T) {
	n := newTestCluster(t)
	up := n.up()
	n.kubectl(claim, "apply", "-f", "-")
	n.kubectl(pod, "apply", "-f", "-")
	n.kubectl("", "wait", "pod/waits", "--for=condition=Ready", "--timeout=60s")
	started := n.kubectl("", "get", "pod", "waits", "-o", "jsonpath={.status.containerStatuses[0].containerID}")

	for _, command := range []string{"power-off", "power-on"} {
		if out, err := n.command(command, "1").CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	n.waitUntil("the pod runs in a new container", func() bool {
		now := n.kubectl("", "get", "pod", "waits", "-o", "jsonpath={.status.containerStatuses[0].containerID} {.status.containerStatuses[0].ready}")
		return !strings.HasPrefix(now, started) && strings.HasSuffix(now, " true")
	})

	// Ctrl-C removes everything.
	if err := up.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := up.Wait(); err != nil {
		t.Errorf("after Ctrl-C: %v", err)
	}
	if left := append(n.leftovers(), n.cgroups()...); len(left) > 0 {
		t.Errorf("left after Ctrl-C: %q", left)
	}
}

func TestAKilledClusterLeavesNoProcesses(t *testing.T) {
	n := newTestCluster(t)
	up := n.up()
	if err := up.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	n.waitUntil("no process, mount or device is left", func() bool { return len(n.leftovers()) == 0 })
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	next := n.command("up", "--nodes=1", "true") // ends at once, after the command true
	go func() { <-ctx.Done(); _ = next.Process.Kill() }()
	if out, err := next.CombinedOutput(); err != nil {
		t.Fatalf("the next start: %v\n%s", err, out)
	}
	if left := n.cgroups(); len(left) > 0 {
		t.Errorf("cgroups left after the next start: %v", left)
	}
}
