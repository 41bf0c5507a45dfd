// Command pileup measures how many requests are under way behind a broker while many StatefulSets change together, and
// how long they take. It prints a table, and fails if a target is missed.
//
// The API server, the trigger and the function's handler are real. The packages fleet and fakebroker replace the rest.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/fn/apiserver"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/scale/fakebroker"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
)

// settings are shorter than the defaults, so that a run takes minutes. Each StatefulSet then takes more steps per minute.
const settings = "{cooldownSeconds: 10, gates: {othersReachable: {dnsCacheSeconds: 5, reconnectSeconds: 5}}}"

// sizes says how many StatefulSets change together. Each size gets StatefulSets of its own.
var sizes = []int{8, 80}

func main() {
	cluster.RunProgram(func(ctx context.Context, c *cluster.Cluster) error {
		results, err := measureAll(ctx, c)
		if err != nil {
			return err
		}
		fmt.Print(table(results))
		return missedTargets(results)
	})
}

// bench has what all sizes share.
type bench struct {
	fleet   *fleet.Fleet
	api     fn.API
	members map[string]fleet.Members // by the name of the StatefulSet
}

func measureAll(ctx context.Context, c *cluster.Cluster) (results []result, err error) {
	b, err := newBench(ctx, c)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() {
		stop(b.fleet.RunController(ctx, func(set string, index int) { b.members[set].Upgrade(index) }))
	}()
	first := 0
	for _, sets := range sizes {
		r, err := b.measure(ctx, first, sets)
		if err != nil {
			return nil, fmt.Errorf("%d StatefulSets: %w", sets, errors.Join(err, context.Cause(ctx)))
		}
		fmt.Fprintf(os.Stderr, "%d sets: the rollouts took %s\n", sets, r.took.Round(time.Second))
		results, first = append(results, r), first+sets
	}
	return results, nil
}

func newBench(ctx context.Context, c *cluster.Cluster) (*bench, error) {
	programs, err := product.Build(ctx, filepath.Join(c.Dir, "bin"), "trigger")
	if err != nil {
		return nil, err
	}
	client, err := apiserver.New(c.Config)
	if err != nil {
		return nil, err
	}
	// The fleet has no claims and no Services. Without the client's other methods, the function does not look for them.
	b := &bench{api: struct{ fn.API }{client}, members: map[string]fleet.Members{}}
	for _, sets := range sizes {
		for range sets {
			name := fleet.Name(len(b.members))
			b.members[name] = fleet.NewMembers(name)
		}
	}
	if b.fleet, err = fleet.New(ctx, c, programs); err != nil {
		return nil, err
	}
	if err := b.fleet.Fill(ctx, len(b.members), func(int) fleet.Condition { return fleet.Converged }); err != nil {
		return nil, err
	}
	return b, b.fleet.Configure(ctx, len(b.members), settings)
}

// measure changes the template of count StatefulSets, and waits until they have converged.
func (b *bench) measure(ctx context.Context, first, count int) (result, error) {
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	broker := fakebroker.WithFunction(b.api, func(set string) members.API { return b.members[path.Base(set)] }, log)
	server := httptest.NewServer(broker)
	defer server.Close()
	trigger, err := b.fleet.Installation.StartTrigger(server.URL, "--log-level=info")
	if err != nil {
		return result{}, err
	}
	began := time.Now()
	err = fleet.ForEach(ctx, count, count, func(ctx context.Context, i int) error {
		_, err := b.fleet.ChangeTemplate(ctx, fleet.Name(first+i), fleet.NewVersion)
		return err
	})
	if err == nil {
		err = b.waitConverged(ctx)
	}
	r := result{sets: count, took: time.Since(began), machine: measure.Machine()}
	trigger.Stop()
	if err != nil {
		return r, err
	}
	var requests []measure.Request
	for _, d := range broker.Drain() {
		requests, r.queued = append(requests, d.Request), max(r.queued, d.Queued)
	}
	r.load = measure.LoadOf(requests)
	return r, nil
}

// waitConverged gives up if the first unfinished rollout takes no step for a minute.
func (b *bench) waitConverged(ctx context.Context) error {
	var lastRecord string
	for lastStep := time.Now(); ; time.Sleep(2 * time.Second) {
		sets, err := b.fleet.Sets(ctx)
		unfinished := slices.IndexFunc(sets, func(s appsv1.StatefulSet) bool {
			return s.Annotations[keys.AnnotationConvergedRevision] != s.Status.UpdateRevision
		})
		if err != nil || unfinished < 0 {
			return err
		}
		set := sets[unfinished]
		if record := set.Annotations[keys.AnnotationRollout]; record != lastRecord {
			lastRecord, lastStep = record, time.Now()
		}
		if time.Since(lastStep) > time.Minute {
			return fmt.Errorf("%s stands still: %s", set.Name, set.Annotations[keys.AnnotationMessage])
		}
	}
}
