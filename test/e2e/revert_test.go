package e2e

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// The new pod passes its probe, but its member cannot announce itself to the cluster, and so serves no client. The
// permissions for repairs do not allow the deletion of a Ready pod.
func TestARevertReplacesAReadyPodWhoseMemberDoesNotServe(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, quickOptions())
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	var good *corev1.PodTemplateSpec
	s.startRollout(func(template *corev1.PodTemplateSpec) {
		good = template.DeepCopy()
		withFlags("--max-request-bytes=10")(template)
	})
	s.waitFor("the new etcd-2 does not become Ready", func(v observer.View) bool { return isUpdated(v, 2) && v.Pods[2].Ready })
	abandoned := s.observer.Pod(2).UID

	s.must(s.set.Edit(s.ctx, func(template *corev1.PodTemplateSpec) { *template = *good }))
	s.waitFor("the revert does not replace etcd-2", func(v observer.View) bool { return v.Pods[2].UID != abandoned })
	checkDeletions(t, s.waitSafeEnd(), map[int]int{2: 2})
}
