package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// The headline counts whole seconds, so its runs can share the machine if their clients write little.
const (
	mistakesAtOnce = 4 // six keep two slow processors busy, and pause the writes of all
	headlineRate   = 4 // writes per second of each client
)

// measureHeadline keeps the mistakes away from the whole rollouts, whose durations are compared.
func (b *bench) measureHeadline(ctx context.Context, rows []row) error {
	var rollouts, harmful []row
	for _, r := range rows {
		switch {
		case r.day.harmful():
			harmful = append(harmful, r)
		case r.day.inHeadline():
			rollouts = append(rollouts, r)
		}
	}
	return errors.Join(b.inTurns(ctx, "day", rollouts, rolloutsAtOnce), b.inTurns(ctx, "mistake", harmful, mistakesAtOnce))
}

// inTurns gives each run a new cluster. The two methods of a day start one after the other, so they have
// about the same neighbours.
func (b *bench) inTurns(ctx context.Context, prefix string, rows []row, atOnce int) error {
	saved, places := slices.Clone(b.saved), make(chan struct{}, atOnce)
	most := max(b.perRow, upgradeRuns)
	errs := make([]error, most*len(rows))
	var measuring sync.WaitGroup
	for number := range most {
		for i, r := range slices.Backward(rows) { // the longest first
			if !slices.Contains(r.missing(saved, b.perRow), number) || ctx.Err() != nil {
				continue
			}
			places <- struct{}{}
			measuring.Go(func() {
				defer func() { <-places }()
				errs[number*len(rows)+i] = b.measureRow(ctx, fmt.Sprintf("%s%d-%d", prefix, i, number), r, []int{number})
			})
			time.Sleep(stagger)
		}
	}
	measuring.Wait()
	return errors.Join(errs...)
}

const headlinePlace = "headline"

// comparison is a line of the headline. Each side may have the runs of several rows.
type comparison struct {
	name         string
	native, ours []row
	duration     func(run) float64 // nil if the rollout must not finish
}

func comparisons() []comparison {
	rollouts := func(name string, duration func(run) float64, days ...day) comparison {
		c := comparison{name: name, duration: duration}
		for _, s := range on(days...) {
			c.native, c.ours = append(c.native, row{s, peer}), append(c.ours, row{s, installed})
		}
		return c
	}
	list := []comparison{
		rollouts(string(healthyUpgrade), took, healthyUpgrade),
		rollouts("an upgrade whose pull takes 30 s", took, slowPull),
		rollouts("a bad template, reverted after 60 s", nil, lookup.Where(headline, day.harmful)...),
	}
	for pair := range slices.Chunk(drains[0].rows(), 2) {
		name := "a node upgrade, with " + string(pair[0].method.Probe)
		list = append(list, comparison{name, pair[:1], pair[1:], lastEviction})
	}
	return list
}

// headlineTable has the native update and etcdroll in each cell.
func headlineTable(all runs) string {
	text := tableHead("native / **etcdroll** | runs | seconds without writes | seconds with a member down | unplanned elections | seconds it takes")
	for _, c := range comparisons() {
		native, ours := all.of(c.native...), all.of(c.ours...)
		if len(native) == 0 || len(ours) == 0 {
			continue
		}
		text += fmt.Sprintf("| %s | %d |", c.name, min(len(native), len(ours)))
		for _, value := range []func(run) float64{withoutWrites, memberDown, electionsColumn.value, c.duration} {
			if value != nil {
				text += fmt.Sprintf(" %s / **%s**", span("%.0f", native.sorted(value)), span("%.0f", ours.sorted(value)))
			}
			text += " |"
		}
		text += "\n"
	}
	return text
}

func withoutWrites(r run) float64 { return r.WithoutWrites }
func lastEviction(r run) float64  { return r.LastEviction }
func memberDown(r run) float64    { return r.MemberDown }
