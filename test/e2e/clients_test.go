package e2e

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// Without a cool-down, only the gate OthersReachable keeps etcdroll from restarting a member while clients still
// dial the old addresses of the others. Such a dial stops a client for 7 to 21 seconds.
func TestNoClientNoticesARolloutWithoutACooldown(t *testing.T) {
	t.Parallel()
	if dnscache.Current() == dnscache.Fast {
		t.Skip("with so short a DNS cache, clients notice nothing even without the gate")
	}
	const longestPause = 5 * time.Second // for a busy machine; make bench has the tight limit
	s := emptyTestbed(t)
	s.create(etcdset.Options{Config: map[string]any{"cooldownSeconds": 0}, ClusterIP: true, Modify: func(set *appsv1.StatefulSet) {
		// Long enough for kube-proxy on a busy machine. A sleep as long as the DNS cache would do the work of the gate.
		etcdset.WithPreStopSleep(2 * time.Second)(&set.Spec.Template)
	}})
	s.waitReady()
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(2)
	clients := s.startClients(writesPerSecond)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	r := s.waitCleanRollout()
	s.checkFewestMoves(r)
	s.waitUntil(startTimeout, "a client cannot write after the rollout", func() bool { return clients.Writing(r.To) })
	if lost := clients.Losses(s.ctx); lost != (writer.Losses{}) {
		t.Errorf("the clients lost %d watch events and %d leases", lost.WatchEvents, lost.Leases)
	}
	for _, c := range clients {
		if pause := c.Stats(r.From).LongestPause; pause.Took > longestPause {
			t.Errorf("the client that uses the %s could not write for %s, from %s after the change", c.Kind, pause.Took, pause.From.Sub(r.From))
		}
	}
}
