package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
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
	errs := make([]error, b.perRow*len(rows))
	var measuring sync.WaitGroup
	for number := range b.perRow {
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

// headlineTable has the native update and etcdroll in each cell.
func headlineTable(all runs) string {
	text := "| native / **etcdroll** | seconds with a member down | seconds without writes | commands to recover |\n|---|---|---|---|\n"
	for _, s := range on(headline...) {
		native, ours := all.of(row{s, peer}), all.of(row{s, installed})
		if len(native) == 0 || len(ours) == 0 {
			continue
		}
		text += "| " + string(s.day)
		for _, cell := range []func(runs) string{
			func(of runs) string { return span("%.0f", of.sorted(func(r run) float64 { return *r.MemberDown })) },
			func(of runs) string { return span("%.0f", of.sorted(func(r run) float64 { return r.WithoutWrites })) },
			commandsOf,
		} {
			text += fmt.Sprintf(" | %s / **%s**", cell(native), cell(ours))
		}
		text += " |\n"
	}
	return text
}

func commandsOf(of runs) string {
	var ways []string
	for _, r := range of {
		ways = append(ways, cmp.Or(r.Commands, "none"))
	}
	slices.Sort(ways)
	return strings.Join(slices.Compact(ways), "; or ")
}
