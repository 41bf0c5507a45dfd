// Command roll-fn receives events. For each event it takes at most one step of a rolling
// restart of etcd, and only if the step is safe.
package main

import (
	"os"

	"knative.dev/pkg/signals"

	"github.com/etcdroll/etcdroll/pkg/fn/serve"
)

// version and commit are set by the linker.
var version, commit = "dev", "unknown"

func main() {
	serve.Version = version + " " + commit
	os.Exit(serve.Run(signals.NewContext(), os.Args[1:], os.Getenv, os.Stdout, os.Stderr, nil)) // only tests need a checkpoint
}
