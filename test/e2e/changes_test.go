package e2e

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// waitReplacedAndLocked waits until Kubernetes has recreated the pod from the new template
// and etcdroll has locked the StatefulSet again. The new pod is not Ready yet at that
// moment.
func (s *testbed) waitReplacedAndLocked(index int) {
	s.Helper()
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "etcdroll has not locked the StatefulSet again", func(v observer.View) bool {
		p := v.Pods[index]
		return v.Set.Locked() && p.UID != "" && !p.Deleted && !p.Terminating && p.Revision == v.Set.UpdateRevision
	}))
}

// checkDeletions checks how often each pod was deleted, by index.
func checkDeletions(t *testing.T, r observer.Report, want map[int]int) {
	t.Helper()
	if !maps.Equal(r.Deletions, want) {
		t.Errorf("deletions by index %v, want %v", r.Deletions, want)
	}
}

// The owner reverts the template when only pod 2 is updated. Kubernetes gives the old revision its
// old name again. So pod 2 is replaced once more, and the other pods are never replaced.
// Case SS-15 in test/checks/cases.
func TestTheTemplateIsRevertedDuringARollout(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	oldRevision := s.observer.Set().UpdateRevision
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitReplacedAndLocked(2)
	s.must(s.set.Edit(s.ctx, etcdset.ToVersion("3.6.16")))
	s.must(s.observer.Until(s.ctx, startTimeout, "Kubernetes has not processed the reverted template", func(v observer.View) bool {
		return v.Set.ObservedGeneration >= s.set.EditedGeneration && v.Set.UpdateRevision == oldRevision
	}))
	r := s.waitConverged()
	checkSafe(t, r)
	checkConverged(t, r)
	checkDeletions(t, r, map[int]int{2: 2})
	for _, pod := range r.Final.Pods {
		if pod.Image != etcdset.Image("3.6.16") {
			t.Errorf("pod %d runs %s", pod.Index, pod.Image)
		}
	}
	s.logRollout(r)
}

// Each time that pod 2 is updated, the owner changes the template again. So pod 2 is replaced three
// times. The StatefulSet is locked at each change, so Kubernetes replaces no pod on its own.
// Case SS-16 in test/checks/cases.
func TestThreeTemplateChangesDuringOneRollout(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(1)
	s.startRollout(etcdset.WithEnv("GENERATION", "1"))
	for _, generation := range []string{"2", "3"} {
		s.waitReplacedAndLocked(2)
		s.must(s.set.Edit(s.ctx, etcdset.WithEnv("GENERATION", generation)))
		s.waitNewRevision()
	}
	r := s.waitConverged()
	checkSafe(t, r)
	checkConverged(t, r)
	checkDeletions(t, r, map[int]int{0: 1, 1: 1, 2: 3})
	s.logRollout(r)
}

// There is no rollout, and another person lowers the partition. etcdroll raises it again.
// No pod restarts.
// Case SS-17 in test/checks/cases.
func TestAnIdleSetFoundUnlockedIsLocked(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.waitConverged()
	s.reportFrom = s.observer.Mark()
	unlock := []byte(`{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}`)
	_, err := shared.Client.AppsV1().StatefulSets(s.namespace).Patch(s.ctx, s.set.Name, types.MergePatchType, unlock, metav1.PatchOptions{FieldManager: "another-person"})
	s.must(err)
	s.must(s.observer.UntilSeen(s.ctx, startTimeout, "the StatefulSet was never unlocked", observer.SetState.Unlocked))
	r := s.waitConverged()
	checkSafe(t, r)
	checkConverged(t, r)
	checkDeletions(t, r, map[int]int{})
	checkMoves(t, r, 0)
	if want := []int{3, 0, 3}; !slices.Equal(r.Partitions, want) {
		t.Errorf("the partition had the values %v, want %v", r.Partitions, want)
	}
}

// The owner applies the manifest server-side and never uses force. While etcdroll replaces a pod,
// this fails with a conflict, because etcdroll has changed the partition. It breaks nothing. After
// the rollout, it always works: without a partition in the manifest, and with any partition.
// Case PU-07 in test/checks/cases.
func TestTheOwnerAppliesWithoutForceAfterARollout(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitApplyConflict()
	s.waitCleanRollout()

	// The next manifest has no partition.
	s.moveLeaderTo(1)
	s.must(s.set.Apply(s.ctx, func(set *appsv1.StatefulSet) {
		etcdset.Template(etcdset.WithEnv("GENERATION", "2"))(set)
		set.Spec.UpdateStrategy.RollingUpdate = nil
	}))
	s.waitNewRevision()
	s.waitCleanRollout()

	// A new partition alone starts no rollout.
	s.reportFrom = s.observer.Mark()
	for _, partition := range []int32{3, 5, 3} {
		s.must(s.set.Apply(s.ctx, func(set *appsv1.StatefulSet) {
			set.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: &partition}
		}))
	}
	r := s.waitConverged()
	checkSafe(t, r)
	checkConverged(t, r)
	checkDeletions(t, r, map[int]int{})
}

// waitApplyConflict applies the owner's manifest while etcdroll lets Kubernetes replace a pod. The
// API server must refuse it with a conflict that names etcdroll.
func (s *testbed) waitApplyConflict() {
	for deadline := time.Now().Add(rolloutTimeout); time.Now().Before(deadline); {
		s.must(s.observer.UntilSeen(s.ctx, rolloutTimeout, "the StatefulSet was never unlocked", observer.SetState.Unlocked))
		err := s.set.Apply(s.ctx, etcdset.Unchanged)
		if apierrors.IsConflict(err) && strings.Contains(err.Error(), keys.FieldManager) {
			return
		}
		s.must(err)
		// etcdroll was faster and has locked the StatefulSet again. It will unlock it for the next pod.
	}
	s.Fatal("the StatefulSet was locked at each apply")
}

// Another program moves the leader during a rollout. etcdroll must report the same number
// of unplanned elections as the observer.
func TestAnUnplannedElectionIsReported(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(1)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.waitReplacedAndLocked(2)
	s.must(s.set.MoveLeader(s.ctx, 0))
	r := s.waitConverged()
	checkConverged(t, r)
	rollouts := r.Final.Set.History()
	if len(rollouts) == 0 {
		t.Fatal("etcdroll has recorded no rollout")
	}
	latest := rollouts[len(rollouts)-1]
	if r.Unplanned == 0 || latest.Unplanned != r.Unplanned {
		t.Errorf("%d elections were unplanned, but etcdroll reports %d", r.Unplanned, latest.Unplanned)
	}
}
