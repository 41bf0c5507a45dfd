package e2e

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The old pool is gone before the template for the new one arrives. The ready timeout is longer than the test waits, so
// no repair can be what moves the member.
// Case SS-51 in test/checks/cases.
func TestAMemberWhosePoolIsGoneGetsTheNewOneAfterItsRehearsal(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	label := s.namespace + ".example.com/pool"
	on := func(pool string) func(*corev1.PodTemplateSpec) {
		return func(t *corev1.PodTemplateSpec) { t.Spec.NodeSelector = map[string]string{label: pool} }
	}
	s.kubectl("label", "nodes", "--all", label+"=old")
	o := optionsWith(etcdset.Template(on("old")))
	o.Config["rehearse"], o.Config["readyTimeoutSeconds"] = true, 3600
	s.create(o)
	s.waitReady()
	s.startWriter(writesPerSecond)
	built, err := programs()
	s.must(err)
	rights := overlay.Rights(s.namespace, overlay.WithPodDelete)
	rights.Components = append(rights.Components, "jobs")
	installation, err := product.InstallOverlay(s.ctx, shared, built, rights)
	s.must(err)
	s.startPrograms(installation)
	s.waitConverged()
	s.moveLeaderTo(0)

	s.kubectl("label", "nodes", "--all", "--overwrite", label+"=new")
	evicted := s.observer.Pod(1)
	_, err = s.tryEviction(1)
	s.must(err)
	s.waitSuccessor(evicted)
	s.startRollout(on("new"))
	s.waitFor("no rehearsal runs for the pod without a node", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationReason] == "Rehearsing" && v.Pods[1].Node == ""
	})
	if r := s.waitSafeEnd(); r.Deletions[0] != 1 || r.Deletions[2] != 1 {
		t.Errorf("deletions: %v", r.Deletions)
	}
	s.checkNoRehearsalIsLeft()
}
