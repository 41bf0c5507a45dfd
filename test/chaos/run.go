package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/ledger"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/round"
	"github.com/etcdroll/etcdroll/test/chaos/sabotage"
	"github.com/etcdroll/etcdroll/test/chaos/testbed"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// chaos is everything that one call of the program does on its cluster.
type chaos struct {
	options
	testbed.Shared
	sabotages []sabotage.Sabotage
}

// Run implements cluster.Tests.
func (c *chaos) Run() (exitCode int) {
	ctx := context.Background() // RunOnNodes ends this process after Ctrl-C
	if err := c.prepare(ctx); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer c.ControlPlaneEtcd.Close()
	ok := false
	if len(c.sabotages) > 0 {
		ok = c.searchAll(ctx)
	} else {
		r := &runner{options: c.options, Shared: c.Shared}
		began := time.Now()
		runAll(c.choosePlans(anyRound), c.parallel, func(s *round.Seat) { r.runRound(ctx, s) })
		ok = r.summary(time.Since(began))
	}
	if !ok {
		return 1
	}
	return 0
}

var builtPrograms = []string{"trigger", "roll-fn-chaos"}

func (c *chaos) prepare(ctx context.Context) (err error) {
	if !c.Cluster.OnNodes() {
		return fmt.Errorf("chaos injects faults into the nodes and the control plane: unset %s", cluster.EnvKubeconfig)
	}
	if c.Programs, err = product.Build(ctx, filepath.Join(c.Cluster.Dir, "bin"), builtPrograms...); err != nil {
		return err
	}
	c.ControlPlaneEtcd, err = observer.ConnectControlPlaneEtcd()
	return err
}

// runner runs rounds and collects their results.
type runner struct {
	options
	testbed.Shared
	search *sabotageSearch // nil if no safety rule was removed

	mu     sync.Mutex
	rows   []ledger.Row
	failed int // rounds with a broken invariant
	notRun int // rounds that could not run
}

// runAll runs several rounds at the same time. Those that disturb the whole cluster come last, in waves.
func runAll(plans []plan.Round, parallel int, run func(*round.Seat)) {
	var ordinary, controlPlane, crash []plan.Round
	for _, p := range plans {
		switch {
		case p.Has(plan.CrashNode): // only these rounds are sure to keep their quorum without a node
			crash = append(crash, p)
		case p.DisturbsControlPlane():
			controlPlane = append(controlPlane, p)
		default:
			ordinary = append(ordinary, p)
		}
	}
	next := make(chan plan.Round)
	var workers sync.WaitGroup
	for range parallel {
		workers.Go(func() {
			for p := range next {
				runWave([]plan.Round{p}, run)
			}
		})
	}
	for _, p := range ordinary {
		next <- p
	}
	close(next)
	workers.Wait()
	for _, similar := range [][]plan.Round{controlPlane, crash} {
		for wave := range slices.Chunk(similar, parallel) {
			runWave(wave, run)
		}
	}
}

func runWave(plans []plan.Round, run func(*round.Seat)) {
	var rounds sync.WaitGroup
	for _, seat := range round.NewWave(plans) {
		rounds.Go(func() {
			defer seat.Leave()
			run(seat)
		})
	}
	rounds.Wait()
}

// runRound runs one round with a new StatefulSet, and judges it.
func (t *runner) runRound(ctx context.Context, seat *round.Seat) {
	p := seat.Plan
	if ctx.Err() != nil {
		return // another round has found the removed rule
	}
	s, err := testbed.New(ctx, &t.Shared, p)
	if err != nil {
		t.report(p, judge.Record{}, judge.Verdict{}, err)
		return
	}
	defer s.Close()
	r, err := round.Run(ctx, s, seat)
	if ctx.Err() != nil {
		return
	}
	v := judge.Verdict{}
	if err == nil {
		v = judge.Judge(r)
	}
	if err != nil || len(v.Findings) > 0 {
		t.Cluster.SavePodLogs(ctx, s.Namespace)
	}
	t.report(p, r, v, err)
}
