package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

const (
	namespace    = "bench"
	olderVersion = "3.5.35"
	etcdVersion  = "3.6.16"
	nextVersion  = "3.7.3"
	// stagger keeps the rows from starting their pods at the same moment.
	stagger = 3 * time.Second
	// rolloutsAtOnce is what two processors can take. With more, the pauses and durations are those of the machine.
	rolloutsAtOnce = 2
)

// bench makes the runs on one Kubernetes cluster.
type bench struct {
	options
	*cluster.Cluster
	machine  string
	registry *http.ServeMux
	nodes    atomic.Int32 // how many were started

	rolling chan struct{} // has an element for each running rollout of a large group

	mu    sync.Mutex
	saved runs
}

// measure makes the missing runs.
func (b *bench) measure(ctx context.Context) error {
	open := b.openRows(b.saved, dnscache.Current())
	if len(open) == 0 {
		return fmt.Errorf("no row needs a run with a DNS cache of %s", dnscache.Current())
	}
	if err := b.prepare(ctx); err != nil {
		return err
	}
	registry, err := b.prepareSlowDays(ctx)
	if err != nil {
		return fmt.Errorf("prepare the registry and the nodes: %w", err)
	}
	defer func() { _ = registry.Close() }()
	b.rolling = make(chan struct{}, rolloutsAtOnce)
	errs := []error{b.measureHeadline(ctx, open)}
	for i, group := range groups(open) {
		if len(group) > 0 && group[0].day.drains() {
			if err := b.prepareDrains(ctx); err != nil {
				return errors.Join(append(errs, fmt.Errorf("prepare the drains: %w", err))...)
			}
		}
		errs = append(errs, b.sideBySide(ctx, fmt.Sprintf("group%d-", i), group))
	}
	return errors.Join(errs...)
}

// prepare describes the machine, and installs etcdroll.
func (b *bench) prepare(ctx context.Context) error {
	version, err := b.Client.Discovery().ServerVersion()
	if err != nil {
		return err
	}
	b.machine = measure.Machine() + ", Kubernetes " + version.GitVersion
	if err := b.install(ctx); err != nil {
		return fmt.Errorf("install etcdroll: %w", err)
	}
	return nil
}

// groups returns the rows that share the machine. A row with the recommended template has it alone, because the
// start of a neighbour's pod causes longer pauses than its target allows. So has a drain, which takes whole nodes.
// The drains and the late nodes come last, because their nodes keep running.
func groups(rows []row) (alone [][]row) {
	var good, bad, nodes []row
	var drains [][]row
	for _, r := range rows {
		switch {
		case r.day.inHeadline():
		case r.day.drains():
			drains = append(drains, []row{r})
		case r.day == lateNode:
			nodes = append(nodes, r)
		case r.day.bad():
			bad = append(bad, r)
		case r.method.Recommended:
			alone = append(alone, []row{r})
		default:
			good = append(good, r)
		}
	}
	return slices.Concat(alone, [][]row{good, bad}, drains, [][]row{nodes})
}

// install installs etcdroll as a user does.
func (b *bench) install(ctx context.Context) error {
	if err := product.LoadImages(ctx, b.Cluster); err != nil {
		return err
	}
	return b.installChart(ctx, "")
}

func (b *bench) installChart(ctx context.Context, flags string) error {
	helm, err := cluster.BuildProgram(ctx, "helm")
	if err != nil {
		return err
	}
	command := helm + " upgrade --install etcdroll deploy/charts/etcdroll --create-namespace --wait --namespace " + namespace + " " + flags
	if out, err := b.Shell(ctx, command); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}

// sideBySide measures the rows at the same time, each with its own etcd cluster. A rollout mostly waits.
func (b *bench) sideBySide(ctx context.Context, prefix string, rows []row) error {
	errs := make([]error, len(rows))
	saved := slices.Clone(b.saved)
	var measuring sync.WaitGroup
	for i, r := range rows {
		measuring.Go(func() {
			time.Sleep(time.Duration(i) * stagger)
			errs[i] = b.measureRow(ctx, fmt.Sprintf("%s%d", prefix, i), r, r.missing(saved, b.perRow))
		})
	}
	measuring.Wait()
	return errors.Join(errs...)
}

func (b *bench) measureRow(ctx context.Context, name string, row row, numbers []int) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%s: %w", row, err)
			fmt.Println("failed:", err) // the other runs can take an hour
		}
	}()
	fmt.Printf("%s: StatefulSet %s\n", row, name)
	o := upgrade.Options{Client: b.Client, DNSCache: row.dnsCache, Namespace: namespace, Name: name,
		Method: row.method, Version: etcdVersion, Megabytes: 1, Modify: row.day.place}
	row.day.prepare(&o)
	c, err := upgrade.Create(ctx, o)
	if err != nil {
		return err
	}
	defer c.Remove(ctx)
	for _, number := range numbers {
		r, err := b.measureRun(ctx, c, row, number)
		if err != nil {
			b.SavePodLogs(ctx, namespace)
			return fmt.Errorf("run %d: %w", number, err)
		}
		if err := b.save(r); err != nil {
			return err
		}
	}
	return nil
}

// measureRun makes one rollout. Each member is the first leader in a third of the runs. The first run has the
// hardest case: the pod of the leader is replaced first.
func (b *bench) measureRun(ctx context.Context, c *upgrade.Cluster, row row, number int) (run, error) {
	const replacedFirst = upgrade.Members - 1
	rollout := upgrade.Rollout{Change: etcdset.WithEnv("RUN", strconv.Itoa(number)), Leader: replacedFirst - number%upgrade.Members,
		WritesPerSecond: row.day.rate(b.writesPerSecond), Serial: true}
	row.day.disturb(&rollout)
	var recovery Recovery
	if row.day.harmful() {
		b.addMistake(c, row.day, &rollout, &recovery)
	}
	if row.day == healthy || row.day.bad() { // their groups have more rows than rolloutsAtOnce
		if err := c.WaitUntilAtRest(ctx); err != nil {
			return run{}, err
		}
		b.rolling <- struct{}{}
		defer func() { <-b.rolling }()
	}
	m, err := b.measureRollout(ctx, c, row.day, rollout)
	if err != nil {
		return run{}, err
	}
	fmt.Printf("%s, run %d:\n%s", row, number, timeline(m, rollout.WritesPerSecond))
	neededMoves := 1
	if rollout.Leader == replacedFirst {
		neededMoves = 2 // away from that pod, and back to it
	}
	r := run{Row: row.String(), Number: number, Machine: b.machine, WritesPerSecond: rollout.WritesPerSecond,
		WithoutWrites: seconds(m.WithoutWrites), Serial: m.Serial, Recipe: m.Recipe, Recovery: recovery,
		Pause: seconds(m.Writes.LongestPause.Took), Client: m.Worst, FailedWrites: m.Writes.Failed,
		LostWatchEvents: m.Lost.WatchEvents, LostLeases: m.Lost.Leases, Elections: m.Report.Unplanned,
		Moves: m.Report.Planned, NeedlessMoves: max(0, m.Report.Planned-neededMoves), Replaced: len(m.Report.Deletions), Took: seconds(m.Took),
		MemberDown: seconds(m.Report.MemberDown), PeerDown: seconds(m.Report.PeerDown), LastEviction: seconds(m.LastEviction), Rounds: m.Rounds}
	if len(m.Report.Replaced) > 0 {
		r.FirstStop = seconds(m.Report.Replaced[0].Deleted.Sub(m.Began))
	}
	if m.Took == 0 && row.day.bad() {
		r.Unfinished = stateAtTheEnd(m.Report.Final.Set)
	}
	return r, nil
}

func (b *bench) save(r run) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	fmt.Printf("%s, run %d: longest pause %.2f s (%s), %d failed writes, %d unplanned elections, %.1f s with a member down, duration %s\n",
		r.Row, r.Number, r.Pause, r.Client, r.FailedWrites, r.Elections, r.MemberDown, cmp.Or(r.Unfinished, fmt.Sprintf("%.0f", r.Took)))
	b.saved = append(b.saved, r)
	return publish(b.docs, b.saved)
}
