package e2e

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// Kubernetes ignores maxUnavailable of a StatefulSet while its feature gate
// MaxUnavailableStatefulSet is off. The gate is on by default in Kubernetes 1.35.0 to 1.35.3,
// and since 1.37, so it is off in the oldest version that etcdroll supports. These tests pass
// with both values. To test with the gate off, set
// ETCDROLL_E2E_FEATURE_GATES=MaxUnavailableStatefulSet=false.

// parallelWithMaxUnavailable allows Kubernetes to replace this many pods at the same time.
func parallelWithMaxUnavailable(pods int) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) {
		set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
		maxUnavailable := intstr.FromInt32(int32(pods))
		set.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable = &maxUnavailable
	}
}

// maxUnavailable reads the value that is in effect. While the feature gate is off, the API
// server deletes the field, and the value is 1.
func (s *testbed) maxUnavailable() int {
	s.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, s.set.Name, getOptions)
	s.must(err)
	if value := set.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable; value != nil {
		return value.IntValue()
	}
	return 1
}

// The manifest allows two unavailable pods. If Kubernetes would apply this, etcdroll
// refuses the rollout until the owner corrects the manifest. If the feature gate is off,
// etcdroll makes a normal rollout. There are never two members down.
// Cases SS-02 and SS-10 in test/checks/cases.
func TestMaxUnavailableTwoIsRefusedIfKubernetesAppliesIt(t *testing.T) {
	t.Parallel()
	o := quickOptions()
	o.Modify = parallelWithMaxUnavailable(2)
	s := newTestbed(t, o)
	s.startEtcdroll()
	isApplied := s.maxUnavailable() == 2
	t.Logf("Kubernetes applies maxUnavailable: %t", isApplied)
	if shared.OnNodes() {
		if isApplied != shared.HasMaxUnavailable() {
			t.Errorf("maxUnavailable does not follow the feature gate")
		}
	}
	if !isApplied {
		s.waitConverged()
	}
	s.moveLeaderTo(2)
	s.startRollout(etcdset.ToVersion("3.7.3"))
	if isApplied {
		s.waitBlockedBy(rollout.ReasonStatefulSetUnsupported, guard.StatefulSetSupported, "maxUnavailable", "2")
		s.must(s.set.Apply(s.ctx, parallelWithMaxUnavailable(1)))
	}
	s.checkFewestMoves(s.waitCleanRollout())
	s.waitVersion("3.7.3")
}

// With the feature gate, some versions of Kubernetes do not replace a broken pod even with
// the policy Parallel. etcdroll deletes it, and then replaces the other pods one by one.
// Case SS-09 in test/checks/cases.
func TestABrokenTemplateUnderParallelIsFixed(t *testing.T) {
	t.Parallel()
	o := optionsWithQuickHalt()
	o.Modify = parallelWithMaxUnavailable(1)
	newTestbed(t, o).breakAndFixWithNewTemplate()
}
