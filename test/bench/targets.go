package main

import (
	"errors"
	"fmt"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// Targets for the recommended template on a healthy cluster.
const (
	maxMedianPause   = 0.2 // seconds
	maxDurationRatio = 0.75
)

// maxDownRatio is the target of a slow day: etcdroll's time with a member down, divided by the native update's. It
// leaves out etcd's graceful stop, which no method can shorten.
const maxDownRatio = 0.25

// race is a median of the default installation that has a target, as a multiple of the native one. Neither side gets an
// allowance.
type race struct {
	scenario
	what   string
	value  func(run) float64
	target float64
}

var races = []race{
	{on(healthyUpgrade)[0], "seconds from the apply to the end", took, 1.10},
	{on(slowPull)[0], "seconds from the apply to the end", took, 0.9},
	{on(slowPull)[0], whileDown, peerDown, maxDownRatio},
	{on(lateNode)[0], whileDown, peerDown, maxDownRatio},
	{drains[0], "seconds until the last eviction", lastEviction, 1.12},
	{drains[1], "seconds until the last eviction", lastEviction, 1.12},
	{drains[2], "rounds of requests", func(r run) float64 { return float64(r.Rounds) }, 1},
}

const whileDown = "seconds with a member down, without its graceful stop"

// medians are those of the scenario's last two rows. For a drain, these have the probe.
func (r race) medians(all runs) (native, ours float64, measured bool) {
	rows := r.rows()
	ofNative, ofOurs := all.of(rows[len(rows)-2]), all.of(rows[len(rows)-1])
	if len(ofNative) == 0 || len(ofOurs) == 0 {
		return 0, 0, false
	}
	return ofNative.median(r.value), ofOurs.median(r.value), true
}

// maxRecipeWrite is the target for a client with the recipe of the manual, in seconds.
const maxRecipeWrite = 0.25

// missedTargets returns an error for each target of etcdroll that the runs miss.
func missedTargets(all runs) error {
	var missed []error
	check := func(met bool, format string, args ...any) {
		if !met {
			missed = append(missed, fmt.Errorf("missed target: "+format, args...))
		}
	}
	for _, r := range all.of(allRows(func(r row) bool { return r.method.Etcdroll && r.day == healthy })...) {
		name := fmt.Sprintf("%s, run %d", r.Row, r.Number)
		check(r.Pause <= upgrade.Noticeable.Seconds(), "%s: the client that uses the %s paused for %.2f s", name, r.Client, r.Pause)
		check(r.LostWatchEvents == 0, "%s: %d lost watch events", name, r.LostWatchEvents)
		check(r.LostLeases == 0, "%s: %d lost leases", name, r.LostLeases)
		check(r.Elections == 0, "%s: %d unplanned elections", name, r.Elections)
		check(r.NeedlessMoves == 0, "%s: %d leader moves too many", name, r.NeedlessMoves)
	}
	for _, r := range all.of(allRows(func(r row) bool { return r.method.Etcdroll && r.day.bad() })...) {
		check(r.Replaced <= 1, "%s: etcdroll went on, and replaced %d pods", r.Row, r.Replaced)
	}
	for _, r := range all.of(allRows(func(r row) bool { return r.method.Etcdroll && r.day.harmful() })...) {
		check(r.Replaced == 0 && r.MemberDown == 0, "%s: a member was down for %.1f s, and %d pods were replaced", r.Row, r.MemberDown, r.Replaced)
		check(r.WithoutWrites == 0, "%s: %.1f s without writes", r.Row, r.WithoutWrites)
	}
	for _, r := range all.of(allRows(func(r row) bool { return r.method.Etcdroll && r.day.drains() })...) {
		check(r.LostLeases == 0, "%s: %d lost leases", r.Row, r.LostLeases)
		check(r.WithoutWrites == 0, "%s: %.1f s without writes", r.Row, r.WithoutWrites)
		check(r.Elections == 0, "%s: %d unplanned elections", r.Row, r.Elections)
		check(r.LastEviction <= maxLastEviction.Seconds(), "%s: the last eviction came after %.0f s", r.Row, r.LastEviction)
	}
	for _, r := range all.of(on(leaderMoves)[0].rows()...) {
		check(float64(r.Recipe.Writes) >= heavyRate*r.Took, "%s: only %d writes in %.0f s with the recipe", r.Row, r.Recipe.Writes, r.Took)
		check(r.Recipe.Failed == 0, "%s: %d failed writes with the recipe", r.Row, r.Recipe.Failed)
		check(r.Recipe.Slowest <= maxRecipeWrite, "%s: a write took %.3f s with the recipe", r.Row, r.Recipe.Slowest)
	}
	if r := recommended(all); len(r) > 0 {
		failed, moves := failedAndMoves(r)
		check(r.median(pause) <= maxMedianPause, "recommended template: the median pause is %.2f s", r.median(pause))
		check(failed <= moves, "recommended template: %d failed writes for %d leader moves", failed, moves)
	}
	for _, ratio := range durationRatios(all) {
		check(ratio <= maxDurationRatio, "%s took %.3f times as long as the %s", fastest, ratio, upgrade.Tuned)
	}
	for _, r := range races {
		if native, ours, measured := r.medians(all); measured {
			check(ours/native <= r.target, "%s: %.3f times the native %s", r.scenario, ours/native, r.what)
		}
	}
	return errors.Join(missed...)
}

func peerDown(r run) float64 { return r.PeerDown }

// recommended returns the runs with the recommended template on a healthy cluster.
func recommended(all runs) runs {
	return all.of(allRows(func(r row) bool { return r.method.Recommended && r.day == healthy })...)
}

func failedAndMoves(all runs) (failed, moves int) {
	for _, r := range all {
		failed, moves = failed+r.FailedWrites, moves+r.Moves
	}
	return failed, moves
}

// raced is the scenario in which etcdroll must be faster than the tuned native update.
var raced = scenario{healthy, dnscache.CoreDNS}

// durationRatios divides the duration of each run of the fastest method by that of the tuned native update with
// the same number.
func durationRatios(all runs) (ratios []float64) {
	for _, ours := range all.of(row{raced, fastest}) {
		for _, native := range all.of(row{raced, upgrade.Tuned}) {
			if ours.Number == native.Number {
				ratios = append(ratios, ours.Took/native.Took)
			}
		}
	}
	return ratios
}
