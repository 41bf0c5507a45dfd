// Package gitops runs the recipes of config/gitops and the commands of the documents on real
// nodes. The module in engines evaluates the recipes with the libraries of the GitOps tools. It
// reads the StatefulSets in testdata, which this command records:
//
//	go test ./test/gitops -run TestRecorded -args -record
package gitops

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
	record   = flag.Bool("record", false, "write testdata")
)

// All tests share one cluster. The programs under test are built when the first test
// needs them.
var (
	shared   *cluster.Cluster
	programs = sync.OnceValues(func() (product.Programs, error) {
		return product.Build(context.Background(), filepath.Join(shared.Dir, "bin"), "trigger", "roll-fn", "kubectl-etcdroll")
	})
)

func TestMain(m *testing.M) {
	flag.Parse()
	tools := []string{"helm"}
	if hasOpenTofu {
		tools = append(tools, "tofu", terraformProvider)
	}
	os.Exit(cluster.RunOnNodes(m, os.Stderr, *keepLogs, func(c *cluster.Cluster) { shared = c }, tools...))
}
