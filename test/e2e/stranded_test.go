package e2e

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// Packets between the two followers are dropped, and etcd still reports them as connected. Whichever of them
// becomes the leader, the other one and its clients have none.
// Case ET-44 in test/checks/cases.
func TestAMoveThatStrandsAFollowerIsUndone(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot drop packets in this cluster")
	}
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(2)
	s.must(fault.Separate(s.ctx, s.observer.Pod(0), s.observer.Pod(1)))
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the rollout is not halted", isHalted))
	if annotations := s.observer.Set().Annotations; annotations[keys.AnnotationReason] != string(rollout.ReasonLeaderMoveFailed) {
		t.Errorf("halted with %v", annotations)
	}
	s.waitUntil(startTimeout, "not all members follow etcd-2 again", func() bool {
		old, _ := s.observer.Member(2)
		for i := range s.set.Replicas {
			if m, answers := s.observer.Member(i); !answers || m.Leader != old.ID {
				return false
			}
		}
		return true
	})
	report := s.report()
	checkDeletions(t, report, map[int]int{})
	if report.Unplanned != 0 {
		t.Errorf("%d unplanned elections: %+v", report.Unplanned, report.Elections)
	}
}
