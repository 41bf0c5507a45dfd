package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// slowEtcd is the image of a node upgrade, in which a member needs 45 s to start.
const slowEtcd = "bench.example/slow/etcd:v" + etcdVersion

// maxLastEviction is the time after which EKS gives up a drain.
const maxLastEviction = 5 * time.Minute

// drainRows have each probe with a budget alone, and then with the default installation, which has no budget.
func drainRows(s scenario) (rows []row) {
	for _, probe := range []upgrade.Probe{upgrade.NoProbe, upgrade.Readyz} {
		rows = append(rows, row{s, upgrade.Method{Budget: true, Probe: probe}},
			row{s, upgrade.Method{Etcdroll: true, Defaults: true, Cooldown: installed.Cooldown, Probe: probe}})
	}
	return rows
}

// prepareDrains adds a node for each member, and gives all nodes the slow image.
func (b *bench) prepareDrains(ctx context.Context) error {
	for b.nodes.Load() < 2*upgrade.Members {
		name, err := b.startNode(ctx)
		if err != nil {
			return err
		}
		if _, err := b.Kubectl(ctx, nil, "wait", "node/"+name, "--for=create", "--timeout=2m"); err != nil {
			return err
		}
	}
	if _, err := b.Kubectl(ctx, nil, "wait", "nodes", "--all", "--for=condition=Ready", "--timeout=2m"); err != nil {
		return err
	}
	etcd, err := cluster.BuildProgram(ctx, "etcd-v"+etcdVersion)
	if err != nil {
		return err
	}
	slowStart := filepath.Join(b.Dir, "slowstart")
	build := exec.CommandContext(ctx, "go", "build", "-o", slowStart, "github.com/etcdroll/etcdroll/test/bench/slowstart")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return b.LoadImage(ctx, slowEtcd, "etcd:"+slowStart, "real-etcd:"+etcd)
}

// drainAtOnce also evicts the pods of etcdroll, if they run there. kubectl asks for each pod by its name, every 5 seconds.
func (b *bench) drainAtOnce(ctx context.Context, nodes []string) error {
	if _, err := b.Kubectl(ctx, nil, append([]string{"cordon"}, nodes...)...); err != nil {
		return err
	}
	errs := make([]error, len(nodes))
	var draining sync.WaitGroup
	for i, node := range nodes {
		draining.Go(func() {
			_, errs[i] = b.Kubectl(ctx, nil, "drain", node, "--ignore-daemonsets", "--delete-emptydir-data")
		})
	}
	draining.Wait()
	_, err := b.Kubectl(context.WithoutCancel(ctx), nil, append([]string{"uncordon"}, nodes...)...)
	return errors.Join(append(errs, err)...)
}
