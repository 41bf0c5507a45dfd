package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
)

// Each round changes one StatefulSet in a hundred. There are as many rounds as it takes to change
// minChanged StatefulSets, within these limits.
const (
	minChanged = 100
	minRounds  = 3
	maxRounds  = 30
)

func (b *bench) fill(ctx context.Context) error {
	var err error
	if b.fleet, err = fleet.New(ctx, b.cluster, b.programs); err != nil {
		return err
	}
	return b.fleet.Fill(ctx, b.sets, func(int) fleet.Condition { return fleet.Converged })
}

// measureRollouts changes the template of some StatefulSets in each round, and waits until they
// have converged.
func (b *bench) measureRollouts(ctx context.Context) error {
	perRound := max(1, b.sets/100)
	rounds := min(maxRounds, max(minRounds, minChanged/perRound))
	events := len(b.function.Events())
	began := time.Now()
	before, err := measure.ProcessorTime(b.trigger.PID())
	if err != nil {
		return err
	}
	changed := map[string]time.Time{}
	for r := range rounds {
		if err := b.rollOut(ctx, r*perRound, perRound, changed); err != nil {
			return err
		}
	}
	took := time.Since(began)
	after, err := measure.ProcessorTime(b.trigger.PID())
	if err != nil {
		return err
	}
	b.row["changed"], b.row["at_once"] = fmt.Sprint(len(changed)), fmt.Sprint(perRound)
	b.row["change_cpu_percent"] = fmt.Sprintf("%.1f", 100*(after-before).Seconds()/took.Seconds())
	b.row["change_cpu_ms_per_set"] = fmt.Sprintf("%.1f", 1000*(after-before).Seconds()/float64(len(changed)))
	if err := b.waitNoEvents(ctx); err != nil {
		return err
	}
	b.measureFirstEvents(events, changed)
	return b.measureMemory("change")
}

// rollOut makes count rollouts at the same time. It adds to changed when each one began.
func (b *bench) rollOut(ctx context.Context, first, count int, changed map[string]time.Time) error {
	finished := b.function.Finished()
	var mu sync.Mutex
	err := fleet.ForEach(ctx, count, 16, func(ctx context.Context, i int) error {
		name := fleet.Name(first + i)
		at, err := b.fleet.ChangeTemplate(ctx, name, fleet.NewVersion)
		mu.Lock()
		defer mu.Unlock()
		changed[name] = at
		return err
	})
	if err != nil {
		return err
	}
	return waitUntil(ctx, 3*time.Minute, "the StatefulSets do not converge", func() (bool, error) {
		return b.function.Finished() == finished+count, b.function.Err()
	})
}

// measureFirstEvents measures the time from a change until the function receives the first event
// about it.
func (b *bench) measureFirstEvents(from int, changed map[string]time.Time) {
	var times []time.Duration
	seen := map[string]bool{}
	all := b.function.Events()[from:]
	for _, e := range all {
		if at, found := changed[e.Set]; found && !seen[e.Set] && e.At.After(at) {
			seen[e.Set] = true
			times = append(times, e.At.Sub(at))
		}
	}
	slices.Sort(times)
	b.row["first_events"] = fmt.Sprint(len(times))
	b.row["events_per_set"] = fmt.Sprintf("%.1f", float64(len(all))/float64(len(changed)))
	b.row["first_event_p50_ms"], b.row["first_event_p99_ms"] = percentile(times, 0.5), percentile(times, 0.99)
}
