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

// maxSettledRatio has the targets for the duration with the recommended installation.
var maxSettledRatio = map[day]float64{healthyUpgrade: 1.15, slowPull: 0.9}

// maxEqualRatio is the target for a healthy upgrade in which both sides wait equally.
const maxEqualRatio = 1.03

// equalWaits is what etcdroll waits after its first stop, and the native update does not, in seconds: the cool-down of
// the last pod, and the pause after the one leader move in that time.
const equalWaits = 30 + 5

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
	for _, r := range all.of(allRows(func(r row) bool { return r.method.Etcdroll && r.day == nodeUpgrade })...) {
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
	for _, s := range scenarios {
		if ratio, measured := downRatio(all, s); measured {
			check(ratio <= maxDownRatio, "%s: a member was down %.3f times as long as in the %s", s, ratio, peer)
		}
		if ratio, measured := settledRatio(all, s); measured {
			check(ratio <= maxSettledRatio[s.day], "%s: the rollout took %.3f times as long as the %s", s, ratio, peer)
		}
	}
	if native, ours := withEqualWaits(all); native > 0 {
		check(ours/native <= maxEqualRatio, "%s: with equal waits, the rollout took %.3f times as long as the %s", healthyUpgrade, ours/native, peer)
	}
	return errors.Join(missed...)
}

// withEqualWaits returns the median durations of a healthy upgrade from the first stop on, or zeros. That leaves out the
// first rehearsal, which the native update does not have.
func withEqualWaits(all runs) (native, ours float64) {
	rows := on(healthyUpgrade)[0].rows()
	if len(all.of(rows[0])) == 0 || len(all.of(rows[1])) == 0 {
		return 0, 0
	}
	sinceFirstStop := func(r run) float64 { return r.Took - r.FirstStop }
	return all.of(rows[0]).median(sinceFirstStop) + equalWaits, all.of(rows[1]).median(sinceFirstStop)
}

// downRatio divides etcdroll's time with a member down by the native update's, on a slow day.
func downRatio(all runs, s scenario) (ratio float64, measured bool) {
	if !s.day.slow() {
		return 0, false
	}
	native, ours := all.of(s.rows()[0]), all.of(s.rows()[1])
	if len(ours) == 0 || len(native) == 0 {
		return 0, false
	}
	return ours.median(peerDown) / native.median(peerDown), true
}

func peerDown(r run) float64 { return r.PeerDown }

// settledRatio divides the median durations, both until the last pod has been Ready for 30 seconds. etcdroll's run ends
// after that cool-down, and the native one before its minReadySeconds.
func settledRatio(all runs, s scenario) (ratio float64, measured bool) {
	native, ours := all.of(row{s, peer}), all.of(row{s, installed})
	if maxSettledRatio[s.day] == 0 || len(ours) == 0 || len(native) == 0 {
		return 0, false
	}
	return ours.median(took) / (native.median(took) + float64(peer.MinReady)), true
}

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
