package e2e

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// startEtcdrollWithPodDelete is startEtcdroll with the right to delete pods.
func (s *testbed) startEtcdrollWithPodDelete() {
	s.Helper()
	s.startPrograms(s.installRightsWithPodDelete())
}

// With the update strategy OnDelete, etcdroll deletes the pods itself. It deletes the pod
// of the leader last, so one leader move is enough.
func TestOnDeleteTakesTheLeaderLast(t *testing.T) {
	t.Parallel()
	o := quickOptions()
	o.Modify = func(set *appsv1.StatefulSet) {
		set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	}
	s := newTestbed(t, o)
	s.startEtcdrollWithPodDelete()
	s.waitConverged()
	s.moveLeaderTo(1)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	r := s.waitConverged()
	checkSafe(t, r)
	checkConverged(t, r)
	checkDeletions(t, r, map[int]int{0: 1, 1: 1, 2: 1})
	var order []int
	for _, e := range r.Replaced {
		order = append(order, e.Index)
	}
	if want := []int{2, 0, 1}; !slices.Equal(order, want) {
		t.Errorf("deleted in the order %v, want %v", order, want)
	}
	checkMoves(t, r, 1)
	s.waitVersion("3.7.3")
	s.logRollout(r)
}

// A newer template fixes the broken one. etcdroll replaces the broken pod first, and then
// the others. No person has to do anything else.
// Case SS-01 in test/checks/cases.
func TestABrokenTemplateIsFixedByANewOne(t *testing.T) {
	t.Parallel()
	newTestbed(t, optionsWithQuickHalt()).breakAndFixWithNewTemplate()
}

// breakAndFixWithNewTemplate makes a rollout halt, and then changes the template to a good one.
func (s *testbed) breakAndFixWithNewTemplate() {
	s.Helper()
	s.startEtcdrollWithPodDelete()
	s.waitConverged()
	s.haltOnMissingImage()
	s.must(s.set.Edit(s.ctx, etcdset.ToVersion("3.7.3")))
	s.waitNewRevision()
	r := s.waitConverged()
	checkSafe(s.T, r)
	checkConverged(s.T, r)
	checkDeletions(s.T, r, map[int]int{0: 1, 1: 1, 2: 2})
	checkMoves(s.T, r, 1)
	s.waitVersion("3.7.3")
	s.logRollout(r)
}
