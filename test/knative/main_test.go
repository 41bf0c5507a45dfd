// Package knative tests config/knative and config/broker with Knative Serving and Eventing on real
// nodes: see `make test-knative`.
package knative

import (
	"context"
	"flag"
	"os"
	"runtime"
	"sync"
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/knative/ingress"
	"github.com/etcdroll/etcdroll/test/knative/install"
)

var (
	keepLogs    = flag.Bool("keep", false, "keep the scratch directory with all logs, also after success")
	servingOnly = flag.Bool("serving", false, "run only the quick tests, which need neither Knative Eventing nor Traefik")
)

// All tests share one cluster. The first test installs Knative.
var (
	shared  *cluster.Cluster
	toFn    *ingress.Ingress // for requests to the function
	serving = sync.OnceValue(func() (err error) {
		if err = productImages(); err != nil {
			return err
		}
		if err = install.Serving.Install(context.Background(), shared); err == nil {
			toFn, err = ingress.Start(shared.Config)
		}
		return err
	})
	eventing = sync.OnceValue(func() error { return install.Eventing.Install(context.Background(), shared) })

	productImages = sync.OnceValue(func() error { return product.LoadImages(context.Background(), shared) })
)

func TestMain(m *testing.M) {
	flag.Parse()
	programs := append(install.Serving.Programs(), "helm")
	if !*servingOnly {
		programs = append(programs, install.Eventing.Programs()...)
	}
	if withTraefik() {
		programs = append(programs, install.TraefikProgram)
	}
	os.Exit(cluster.RunOnNodes(m, os.Stderr, *keepLogs, func(c *cluster.Cluster) { shared = c }, programs...))
}

func withTraefik() bool { return !*servingOnly && runtime.GOARCH == "amd64" }

// needsServing installs Knative Serving, unless an earlier test did.
func needsServing(t *testing.T) {
	t.Helper()
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	must(t, serving())
}

// needsEventing installs both parts of Knative, unless an earlier test did.
func needsEventing(t *testing.T) {
	t.Helper()
	if *servingOnly {
		t.Skip("-serving is set")
	}
	needsServing(t)
	must(t, eventing())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
