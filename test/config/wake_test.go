package config

import (
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The policy is the one that the chart's lockPolicy would choose. The manifest has no partition.
func TestAWakeUnderTheLockPolicyGivesAllPodsTheNewTemplate(t *testing.T) {
	ns := newNamespace(t)
	p, err := product.Install(t.Context(), shared, builtPrograms(t), ns, overlay.WithPodDelete)
	must(t, err)
	set := manage(t, p, etcdset.Options{Config: etcdset.ShortTimeouts(), Modify: func(s *appsv1.StatefulSet) { s.Spec.UpdateStrategy.RollingUpdate = nil }})
	if hasMutatingPolicies(t) {
		applyComponent(t, "lock-policy")
		eventually(t, "the policy has no effect", func() bool { return partitionAfter(t, shared.Client, ns, "etcd", partitionTo("2")) == 3 })
	} else {
		usePolicy(t, "admission", "etcdroll-lock", func() error { return dryRun(t, shared.Client, ns, "etcd", partitionTo("2")) })
	}
	watch, err := observer.Start(t.Context(), shared.Client, ns, "etcd")
	must(t, err)
	defer watch.Stop()

	must(t, set.Apply(t.Context(), func(s *appsv1.StatefulSet) { s.Spec.Replicas = new(int32(0)) }))
	newManifest(t, ns, "etcd").waitForStatus(0)
	must(t, watch.Until(t.Context(), 30*time.Second, "the partition is not 0", func(v observer.View) bool { return v.Set.Partition == 0 }))
	old := watch.Set().UpdateRevision
	seen := len(watch.History().Pods)

	must(t, set.Apply(t.Context(), func(s *appsv1.StatefulSet) {
		s.Spec.Replicas = new(int32(3))
		etcdset.WithEnv("NOTE", "awake")(&s.Spec.Template)
	}))
	must(t, watch.Until(t.Context(), 3*time.Minute, "the StatefulSet is not converged and locked", func(v observer.View) bool {
		return v.Set.Replicas == 3 && v.Converged()
	}))
	if slices.ContainsFunc(watch.History().Pods[seen:], func(p observer.PodState) bool { return p.Revision == old && !p.Terminating && !p.Deleted }) {
		t.Errorf("a pod has started with the old template: %+v", watch.History().Pods[seen:])
	}
}
