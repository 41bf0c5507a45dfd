package main

import (
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

const (
	heavyRate  = 200 // writes per second
	clients    = 5   // of a rollout
	movesInRow = 30
)

// prepare changes the cluster on which the day begins.
func (d day) prepare(o *upgrade.Options) {
	switch d {
	case skippedMinor:
		o.Version = olderVersion
	case nodeUpgrade, pausedDrain:
		o.Modify = func(s *appsv1.StatefulSet) {
			etcdset.OnePodPerNode(s)
			etcdset.ToImage(slowEtcd)(&s.Spec.Template)
		}
	case muchData:
		o.Megabytes, o.Modify = 2000, etcdset.Template(etcdset.WithFlag("--quota-backend-bytes=4294967296"))
	}
}

// rate is how often each client writes in a second.
func (d day) rate(usual int) int {
	switch {
	case d.inHeadline():
		return headlineRate
	case d == muchData:
		return heavyRate / clients
	case d == leaderMoves:
		return 2 * heavyRate // a serial client skips the ticks during a write, and must still reach heavyRate
	}
	return usual
}
