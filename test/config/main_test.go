package config

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

var (
	keepLogs = flag.Bool("keep", false, "keep the scratch directory with all logs, also after success")
	update   = flag.Bool("update", false, "draw docs/pictures/status.svg from the rollout of TestTheReadmesCommands")
)

// All tests share one cluster. The programs are built when the first test needs them.
var (
	shared   *cluster.Cluster
	programs = sync.OnceValues(func() (product.Programs, error) {
		return product.Build(context.Background(), filepath.Join(shared.Dir, "bin"), "trigger", "roll-fn")
	})
)

func TestMain(m *testing.M) {
	flag.Parse()
	if !cluster.Exists() { // the nodes have no internet access. If a download fails, only the test that needs it fails
		_ = cluster.DownloadEtcdTools(context.Background())
		_, _ = findPromtool(context.Background())
		if *fromRelease {
			downloadReleasedModules(context.Background())
		}
	}
	os.Exit(cluster.RunOnNodes(m, os.Stderr, *keepLogs, func(c *cluster.Cluster) { shared = c }, "helm"))
}

func newNamespace(t *testing.T) string {
	t.Helper()
	name, remove, err := shared.Namespace(context.Background(), "config")
	must(t, err)
	t.Cleanup(remove)
	return name
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func builtPrograms(t *testing.T) product.Programs {
	t.Helper()
	p, err := programs()
	must(t, err)
	return p
}
