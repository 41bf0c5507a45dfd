// Package e2e rolls out changes to real etcd clusters, with the real trigger and the real
// function. README.md says how to run the tests.
//
// testbed_test.go explains the helpers that most tests use.
package e2e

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

	fleetSize = flag.Int("fleet", 4, "how many StatefulSets TestFleetRollsInWaves creates; etcdroll may roll out one in five at the same time, but at least two")
)

// The tests of one process share one cluster. The programs under test are built when the first test
// needs them.
var (
	shared   *cluster.Cluster
	programs = sync.OnceValues(func() (product.Programs, error) {
		return product.Build(context.Background(), filepath.Join(shared.Dir, "bin"))
	})
)

func TestMain(m *testing.M) {
	flag.Parse()
	if flag.Lookup("test.list").Value.String() != "" {
		os.Exit(m.Run())
	}
	if *onlyPromises {
		if err := selectPromises(); err != nil {
			panic(err)
		}
	}
	if !cluster.Exists() {
		os.Exit(runOnTwoClusters())
	}
	os.Exit(cluster.RunOnNodes(m, os.Stderr, *keepLogs, func(c *cluster.Cluster) { shared = c }))
}
