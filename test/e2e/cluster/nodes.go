package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcdroll/etcdroll/test/e2e/child"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
)

// envNodes is an environment variable that test/nodes sets for each command in its cluster.
// The value is the path of test/nodes.
const envNodes = "NODES_PROGRAM"

// etcdVersions are the versions of etcd for which the nodes get images.
var etcdVersions = []string{"v3.5.24", "v3.5.35", "v3.6.16", "v3.7.3"}

// RunOnNodes runs the tests on a cluster of real nodes. It uses the cluster of
// EnvKubeconfig, or the one in which this process runs. If there is none, it starts one with the fast DNS
// cache and runs this test program again in it. The tests can use these programs with BuildProgram.
func RunOnNodes(tests Tests, progress io.Writer, keep bool, setCluster func(*Cluster), programs ...string) int {
	if !Exists() {
		return RunInNew(progress, dnscache.Fast, nil, programs...)
	}
	return run(tests, progress, keep, setCluster)
}

// Exists says whether there is a cluster for this process: that of EnvKubeconfig, or one in which it runs.
func Exists() bool { return os.Getenv(EnvKubeconfig) != "" || os.Getenv(envNodes) != "" }

// ExitInterrupted is the exit code after Ctrl-C.
const ExitInterrupted = 130

// findCluster connects to the cluster of EnvKubeconfig, or to the one in which this process runs.
func findCluster(ctx context.Context, dir string) (*Cluster, error) {
	c := &Cluster{Dir: dir, Kubeconfig: os.Getenv(EnvKubeconfig)}
	if c.Kubeconfig != "" {
		return c, c.connect()
	}
	c, err := OfNodes()
	if err != nil {
		return nil, err
	}
	c.Dir = dir
	return c, c.loadEtcdImages(ctx)
}

// OfNodes connects to the cluster of test/nodes in which this process runs. Its Dir goes away with the cluster.
func OfNodes() (*Cluster, error) {
	c := &Cluster{Kubeconfig: os.Getenv("KUBECONFIG"), nodesProgram: os.Getenv(envNodes)}
	if !c.OnNodes() {
		return nil, errors.New("this needs a cluster of test/nodes: run it with nodes up")
	}
	c.Dir, c.AuditLog = c.nodesLogDir(), filepath.Join(c.nodesLogDir(), "audit.log")
	return c, c.connect()
}

// RunInNew starts a cluster with this DNS cache, runs this program again in it with some more arguments, and
// returns the exit code.
func RunInNew(progress io.Writer, dnsCache time.Duration, moreArgs []string, programs ...string) int {
	if os.Geteuid() != 0 {
		return fail(progress, fmt.Errorf("this starts real Kubernetes nodes, which needs root: run the same command with sudo env \"PATH=$PATH\", or set %s to a cluster that you have", EnvKubeconfig))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	root, err := RepoRoot(ctx)
	if err != nil {
		return fail(progress, err)
	}
	for _, version := range etcdVersions {
		programs = append(programs, "etcd-"+version)
	}
	for _, name := range programs { // inside the cluster's network, there is no internet access to build them
		if _, err := BuildProgram(ctx, name); err != nil {
			return fail(progress, err)
		}
	}
	dir, err := os.MkdirTemp("", "etcdroll-nodes-")
	if err != nil {
		return fail(progress, err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	// The tests build etcdroll inside the cluster's network, and it imports modules that they do not.
	if err := child.Run(ctx, child.Command{Name: "downloading the modules of etcdroll", Path: "go", Log: filepath.Join(dir, "log"),
		Args: []string{"list", "-C", root, "-deps", "./..."}, Out: io.Discard}); err != nil {
		return fail(progress, err)
	}
	program := filepath.Join(dir, "nodes")
	if err := child.Run(ctx, child.Command{Name: "building test/nodes", Path: "go", Log: filepath.Join(dir, "log"),
		Args: []string{"build", "-C", filepath.Join(root, "test", "nodes"), "-o", program, "."}}); err != nil {
		return fail(progress, err)
	}
	up := []string{"up", fmt.Sprintf("--dns-cache=%.0f", dnsCache.Seconds())}
	nodes, err := child.Start(child.Command{Name: "nodes", Path: program, Args: slices.Concat(up, featureGates(), os.Args, moreArgs),
		Env: envForMemoryDir(), Out: os.Stdout, Err: os.Stderr, ParentDeathSignal: syscall.SIGTERM})
	if err != nil {
		return fail(progress, err)
	}
	select {
	case <-nodes.Done():
	case <-ctx.Done():
		nodes.Stop(time.Minute)
		return ExitInterrupted
	}
	if exit := (*exec.ExitError)(nil); errors.As(nodes.Err(), &exit) {
		return max(1, exit.ExitCode())
	}
	return 0
}

// memoryNeeded is for the data of a cluster while three tests run at the same time.
const memoryNeeded = 6 << 30

// envForMemoryDir returns the environment variable that puts the cluster's data into
// memory. It returns nothing if too little memory is free. On a slow disk, the writes of
// etcd take so long that members start elections.
func envForMemoryDir() []string {
	const memory = "/dev/shm"
	dir := filepath.Join(memory, "etcdroll-"+filepath.Base(os.Args[0]))
	_, err := os.Stat(dir) // left by a run that was killed; the cluster removes it when it starts there
	var fs unix.Statfs_t
	if os.Getenv("ETCDROLL_NODES_DIR") != "" || unix.Statfs(memory, &fs) != nil || fs.Type != unix.TMPFS_MAGIC ||
		err != nil && min(fs.Bavail*uint64(fs.Bsize), availableMemory()) < memoryNeeded {
		return nil
	}
	return []string{"ETCDROLL_NODES_DIR=" + dir}
}

// availableMemory is how much memory other programs can still get, in bytes.
func availableMemory() (bytes uint64) {
	text, _ := os.ReadFile("/proc/meminfo")
	_, line, _ := strings.Cut(string(text), "MemAvailable:")
	_, _ = fmt.Sscan(line, &bytes)
	return bytes << 10
}

// NodesCommand runs a command of test/nodes on this cluster, such as "power-off".
func (c *Cluster) NodesCommand(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, c.nodesProgram, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("nodes %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}

// OnNodes says whether test/nodes runs this cluster, so that a test can cut the power of a
// node.
func (c *Cluster) OnNodes() bool { return c.nodesProgram != "" }

func (c *Cluster) loadEtcdImages(ctx context.Context) error {
	load := []string{"load"}
	for _, version := range etcdVersions {
		program, err := BuildProgram(ctx, "etcd-"+version)
		if err != nil {
			return err
		}
		load = append(load, fmt.Sprintf("quay.io/coreos/etcd:%s=etcd:%s", version, program))
	}
	return c.NodesCommand(ctx, load...)
}

// BuildProgram returns the path of a program in test/nodes/binaries, such as etcd-v3.6.16. It builds the
// program if the cache does not have it.
func BuildProgram(ctx context.Context, name string) (string, error) {
	root, err := RepoRoot(ctx)
	if err != nil {
		return "", err
	}
	build := exec.CommandContext(ctx, "go", "run", "-C", filepath.Join(root, "test", "nodes"), ".", "build", name)
	build.Stderr = os.Stderr
	program, err := build.Output()
	if err != nil {
		return "", fmt.Errorf("build %s: %w", name, err)
	}
	return strings.TrimSpace(string(program)), nil
}

func (c *Cluster) nodesLogDir() string { return filepath.Join(filepath.Dir(c.Kubeconfig), "logs") }

// saveNodeLogs copies the logs of the nodes before they are deleted with the cluster.
func (c *Cluster) saveNodeLogs() {
	if c != nil && c.OnNodes() {
		_ = os.CopyFS(filepath.Join(c.Dir, "nodes"), os.DirFS(c.nodesLogDir()))
	}
}
