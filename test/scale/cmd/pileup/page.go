package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// The targets for each size.
const (
	maxForOneSet = 3
	maxDuration  = 30 * time.Second
)

// result is what was measured for one size.
type result struct {
	sets    int
	load    measure.Load
	queued  time.Duration // the longest wait for a slot
	took    time.Duration // all rollouts
	machine string
}

// missedTargets returns an error for each target that the results miss.
func missedTargets(results []result) (missed error) {
	for _, r := range results {
		if r.load.ForOneSet > maxForOneSet {
			missed = errors.Join(missed, fmt.Errorf("%d StatefulSets: %d requests were under way for one, and at most %d may be", r.sets, r.load.ForOneSet, maxForOneSet))
		}
		if r.load.Longest > maxDuration {
			missed = errors.Join(missed, fmt.Errorf("%d StatefulSets: a request took %s, and may take at most %s", r.sets, r.load.Longest, maxDuration))
		}
	}
	return missed
}

// table returns the table in Markdown.
func table(results []result) string {
	var b strings.Builder
	fmt.Fprintf(&b, "| StatefulSets | most requests at once | for one StatefulSet (target: %d) | longest request (target: %.0f s) "+
		"| longest wait for a slot | all rollouts |\n|---|---|---|---|---|---|\n", maxForOneSet, maxDuration.Seconds())
	for _, r := range results {
		fmt.Fprintf(&b, "| %d | %d | %d | %.1f s | %.1f s | %.0f s |\n",
			r.sets, r.load.AtOnce, r.load.ForOneSet, r.load.Longest.Seconds(), r.queued.Seconds(), r.took.Seconds())
	}
	if len(results) > 0 {
		fmt.Fprintf(&b, "\nThese runs were made on: %s.\n", results[0].machine)
	}
	return b.String()
}
