package e2e

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// startRollout changes the pod template. The next report begins here.
func (s *testbed) startRollout(change func(*corev1.PodTemplateSpec)) {
	s.Helper()
	s.reportFrom = s.observer.Mark()
	s.must(s.set.Apply(s.ctx, etcdset.Template(change)))
	s.waitNewRevision()
}

// waitCleanRollout waits until the rollout has converged. It checks that nothing went
// wrong: each pod was replaced once, and each election was a planned leader move.
func (s *testbed) waitCleanRollout() observer.Report {
	s.Helper()
	r := s.waitConverged()
	checkSafe(s.T, r)
	checkEachPodReplacedOnce(s.T, r)
	checkConverged(s.T, r)
	s.logRollout(r)
	return r
}

// checkFewestMoves checks that etcdroll moved the leader as rarely as possible. It replaces the pod
// with the highest index first. If this pod leads at the start, the leader moves to a pod that is
// replaced later, so it must move twice.
func (s *testbed) checkFewestMoves(r observer.Report) {
	s.Helper()
	fewest := 1
	if s.leader == s.set.Replicas-1 {
		fewest = 2
	}
	checkMoves(s.T, r, fewest)
}

// checkMoves checks how often etcdroll moved the leader.
func checkMoves(t *testing.T, r observer.Report, want int) {
	t.Helper()
	if r.Planned != want || len(r.Announced) != want {
		t.Errorf("the leader moved %d times, and etcdroll announced %d moves, want %d", r.Planned, len(r.Announced), want)
	}
}

// etcdroll replaces pod 2 first. It moves the leader once, or twice if pod 2 leads at the
// start.
func TestARolloutMovesTheLeaderAsLittleAsPossible(t *testing.T) {
	t.Parallel()
	for leader, moves := range map[int]int{0: 1, 1: 1, 2: 2} {
		t.Run(fmt.Sprintf("leader at %d", leader), func(t *testing.T) {
			t.Parallel()
			o := quickOptions()
			o.Release = "r1"
			s := newTestbed(t, o)
			s.startEtcdroll()
			s.waitConverged()
			s.moveLeaderTo(leader)
			s.startRollout(etcdset.ToVersion("3.7.3"))
			r := s.waitCleanRollout()
			checkMoves(t, r, moves)
			if got := r.Final.Set.Annotations[keys.AnnotationConverged]; got != "r1" {
				t.Errorf("release token %q is marked converged, want r1", got)
			}
		})
	}
}

func TestFiveMembers(t *testing.T) {
	t.Parallel()
	o := quickOptions()
	o.Replicas = 5
	s := newTestbed(t, o)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(3)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	s.checkFewestMoves(s.waitCleanRollout())
}

// To move a cluster to new nodes, its owner changes only the node selector.
func TestPodsMoveToAnotherNodePool(t *testing.T) {
	if green, err := shared.Kubectl(t.Context(), nil, "get", "nodes", "--selector=pool=green", "-o=name"); err == nil && len(green) == 0 && !shared.OnNodes() {
		t.Skip("this cluster has no second pool")
	}
	t.Parallel()
	o := quickOptions()
	o.Pool = "blue"
	s := newTestbed(t, o)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(1)
	s.startRollout(etcdset.ToPool("green"))
	r := s.waitCleanRollout()
	s.checkFewestMoves(r)
	for _, pod := range r.Final.Pods {
		node, err := shared.Client.CoreV1().Nodes().Get(s.ctx, pod.Node, getOptions)
		s.must(err)
		if node.Labels["pool"] != "green" {
			t.Errorf("pod %d is on %s in pool %q", pod.Index, pod.Node, node.Labels["pool"])
		}
	}
}

// etcdroll is installed before the StatefulSet is created. It restarts no pod and does not
// move the leader.
func TestANewStatefulSetNeedsNoRestart(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.startEtcdroll()
	o := quickOptions()
	o.Release = "first"
	s.create(o)
	s.must(s.observer.Until(s.ctx, startTimeout+rolloutTimeout, "etcdroll has not marked the new StatefulSet as converged", observer.View.Converged))
	r := s.report()
	checkConverged(t, r)
	if len(r.Deletions) != 0 || len(r.Announced) != 0 || len(r.Unlocks) != 0 {
		t.Errorf("pods deleted: %v; leader moves: %+v; times that the StatefulSet was unlocked: %+v", r.Deletions, r.Announced, r.Unlocks)
	}
	for _, pod := range r.Final.Pods {
		if pod.Restarts != 0 {
			t.Errorf("pod %d restarted %d times", pod.Index, pod.Restarts)
		}
	}
	if got := r.Final.Set.Annotations[keys.AnnotationConverged]; got != "first" {
		t.Errorf("release token %q is marked converged, want first", got)
	}
}
