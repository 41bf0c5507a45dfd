package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

// day is the state of the etcd cluster during the rollout.
type day string

const (
	healthy  day = "healthy cluster"
	cutOff   day = "a member is cut off but Ready"
	crashes  day = "the new version crashes after 20 s"
	slowPull day = "the pull takes 30 s"
	lateNode day = "each new node arrives after 60 s"

	mistypedImage  day = "a mistyped image"
	misspeltFlag   day = "a misspelt flag"
	skippedMinor   day = "a skipped minor version"
	movedData      day = "a moved data directory"
	smallQuota     day = "a quota below the size"
	peerTLS        day = "peer TLS switched on"
	healthyUpgrade day = "a healthy upgrade"

	nodeUpgrade day = "three nodes are drained at once"
	pausedDrain day = "three nodes are drained with pauses of 60 s"

	muchData    day = "2 GB of data, 200 writes a second"
	leaderMoves day = "30 leader moves"
)

// headline has the rollouts of the first table.
var headline = []day{mistypedImage, misspeltFlag, skippedMinor, movedData, smallQuota, peerTLS, slowPull, healthyUpgrade}

func (d day) inHeadline() bool { return slices.Contains(headline, d) }

// on gives the days the default DNS cache.
func on(days ...day) (list []scenario) {
	for _, d := range days {
		list = append(list, scenario{d, dnscache.CoreDNS})
	}
	return list
}

// bad says whether the rollout must not go on.
func (d day) bad() bool { return d == cutOff || d == crashes }

func (d day) drains() bool { return d == nodeUpgrade || d == pausedDrain }

// slow says whether the cluster is healthy, but each new pod has to wait before it can start.
func (d day) slow() bool { return d == slowPull || d == lateNode }

// scenario is what the methods are compared in.
type scenario struct {
	day      day
	dnsCache time.Duration
}

func (s scenario) String() string {
	return fmt.Sprintf("%s, %.0f s DNS cache", s.day, s.dnsCache.Seconds())
}

// scenarios are in the order of the table.
var scenarios = slices.Concat(on(healthy), []scenario{{healthy, dnscache.AddOn}}, on(cutOff, crashes, lateNode, leaderMoves, muchData), drains, on(headline...))

var drains = []scenario{{nodeUpgrade, dnscache.CoreDNS}, {nodeUpgrade, dnscache.AddOn}, {pausedDrain, dnscache.CoreDNS}}

// row is a row of the table.
type row struct {
	scenario
	method upgrade.Method
}

// String returns the first two cells of the row.
func (r row) String() string { return r.scenario.String() + " | " + r.method.String() }

// The two ends of etcdroll's settings for the recommended template.
var (
	fastest   = upgrade.Method{Etcdroll: true, Recommended: true}
	byDefault = upgrade.Method{Etcdroll: true, Recommended: true, Cooldown: 30}
)

// The two methods of the headline: the best native set-up, and the recommended installation.
var (
	peer      = upgrade.Method{MinReady: upgrade.Tuned.MinReady, Recommended: true}
	installed = upgrade.Method{Etcdroll: true, Recommended: true, Defaults: true, Cooldown: 30}
)

// The two methods for late nodes have the same pod template.
var (
	unrehearsed = upgrade.Method{MinReady: upgrade.Tuned.MinReady, Recommended: true, LocalProbe: true}
	rehearsed   = upgrade.Method{Etcdroll: true, Recommended: true, Rehearse: true}
)

func (s scenario) rows() []row {
	if s.day.inHeadline() {
		return []row{{s, peer}, {s, installed}}
	}
	switch s.day {
	case muchData, leaderMoves:
		return []row{{s, installed}}
	case cutOff:
		tuned := upgrade.Tuned
		tuned.LocalProbe = true // with /readyz, the member would not stay Ready
		return []row{{s, tuned}, {s, byDefault}}
	case crashes:
		return []row{{s, upgrade.Tuned}, {s, byDefault}}
	case nodeUpgrade, pausedDrain:
		return drainRows(s)
	case lateNode:
		return []row{{s, unrehearsed}, {s, rehearsed}}
	}
	// No cool-down is the hardest case for clients. The headline has the default one.
	return []row{{s, upgrade.Ordinary}, {s, upgrade.Tuned}, {s, upgrade.Method{Etcdroll: true}}, {s, fastest}}
}

// allRows returns the rows for which the condition is true.
func allRows(condition func(row) bool) (rows []row) {
	for _, s := range scenarios {
		rows = append(rows, s.rows()...)
	}
	return slices.DeleteFunc(rows, func(r row) bool { return !condition(r) })
}

// upgradeRuns is the least number of healthy upgrades, whose durations vary by as much as their target allows.
const upgradeRuns = 5

// missing returns the numbers of the runs that the row still needs. Outside the headline, only a healthy cluster has several.
func (r row) missing(saved runs, perRow int) (numbers []int) {
	switch {
	case r.day == healthyUpgrade:
		perRow = max(perRow, upgradeRuns)
	case r.day != healthy && !r.day.inHeadline():
		perRow = min(perRow, 1)
	}
	for number := range perRow {
		if !slices.ContainsFunc(saved.of(r), func(made run) bool { return made.Number == number }) {
			numbers = append(numbers, number)
		}
	}
	return numbers
}
