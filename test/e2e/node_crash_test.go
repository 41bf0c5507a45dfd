package e2e

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// In the middle of a rollout, the node of one member crashes. Until the member
// is back, etcdroll restarts no other member. Then the rollout finishes. This test
// is not parallel, because other tests have pods on that node.
func TestANodeCrashInMidRollout(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot cut the power of this cluster's nodes")
	}
	o := quickOptions()
	const cooldown = 10 * time.Second // long enough to cut the power before the second pod is replaced
	o.Config["cooldownSeconds"] = cooldown.Seconds()
	o.Config["healthTimeoutSeconds"] = 180 // longer than the outage of the node, or the rollout halts
	o.Modify = etcdset.OnePodPerNode
	s := newTestbed(t, o)
	_, function := s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(1)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the first pod is not replaced", func(v observer.View) bool {
		return v.Pods[2].Up() && v.Pods[2].Revision == v.Set.UpdateRevision
	}))

	firstReplaced := time.Now()
	node := strings.TrimPrefix(s.observer.Pod(0).Node, "node-")
	s.must(shared.NodesCommand(s.ctx, "power-off", node))
	s.waitUntil(rolloutTimeout, "etcdroll does not notice that etcd-0 is down", func() bool {
		text, err := os.ReadFile(function.Log())
		s.must(err)
		// Without the outage of the node, etcdroll would have replaced the next pod after the cooldown.
		return time.Since(firstReplaced) > 2*cooldown && strings.Contains(string(text), `"reason":"NotHealthy"`)
	})
	checkDeletions(t, s.report(), map[int]int{2: 1})
	s.must(shared.NodesCommand(s.ctx, "power-on", node))

	s.checkFewestMoves(s.waitCleanRollout())
	s.waitVersion("3.7.3")
}
