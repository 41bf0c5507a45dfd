package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

const haltAfter = 20 // seconds until etcdroll halts because a pod is not Ready; on a busy machine, a good pod may need 10

// haltOnMissingImage changes the template to an image that does not exist. It waits until
// etcdroll halts the rollout, and checks the halt.
func (s *testbed) haltOnMissingImage() {
	s.Helper()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.ToImage("registry.local/etcd:v3.6.99"))
	s.must(s.observer.UntilSeen(s.ctx, rolloutTimeout, "etcdroll has not unlocked the StatefulSet", observer.SetState.Unlocked))
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the rollout is not halted", isHalted))
	r := s.report()
	checkSafe(s.T, r)
	checkDeletions(s.T, r, map[int]int{2: 1})
	checkMoves(s.T, r, 0)
	set := r.Final.Set
	if !set.Locked() {
		s.Errorf("halted, but the StatefulSet is not locked: %s", r.Final)
	}
	const reaction = 15 * time.Second // until etcdroll has noticed that the time is over, on a busy machine
	if took := set.At.Sub(r.Unlocks[0].Unlocked); took > haltAfter*time.Second+reaction {
		s.Errorf("halted %s after the StatefulSet was unlocked; readyTimeoutSeconds is %d", took, haltAfter)
	}
	if set.Annotations[keys.AnnotationHaltedRevision] != set.UpdateRevision || set.Annotations[keys.AnnotationHaltID] == "" ||
		set.Annotations[keys.AnnotationReason] == "" || !strings.Contains(set.Annotations[keys.AnnotationMessage], "etcd-2") {
		s.Errorf("the annotations do not explain the halt: %v", set.Annotations)
	}
}

// isHalted says whether etcdroll has halted the rollout of the latest template.
func isHalted(v observer.View) bool {
	return v.Set.Annotations[keys.AnnotationPhase] == string(rollout.PhaseHalted) && v.Set.Annotations[keys.AnnotationHaltedRevision] == v.Set.UpdateRevision
}

// optionsWithQuickHalt are for a rollout that halts soon, because a new pod does not become Ready.
func optionsWithQuickHalt() etcdset.Options {
	o := quickOptions()
	o.Config["readyTimeoutSeconds"] = haltAfter
	return o
}

// The owner reverts a broken template, but Kubernetes does not replace the broken pod. etcdroll has
// no right to delete pods, so its message has the command for that. After a person has run the
// command, the rollout finishes.
// Case SS-01 in test/checks/cases.
func TestABrokenTemplateHaltsAndIsFixedByHand(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWithQuickHalt())
	s.startEtcdroll()
	s.waitConverged()
	s.haltOnMissingImage()
	s.must(s.set.Edit(s.ctx, etcdset.ToVersion("3.6.16")))
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the message does not say which pod to delete", func(v observer.View) bool {
		return v.Set.ObservedGeneration == v.Set.Generation && isHalted(v) &&
			strings.Contains(v.Set.Annotations[keys.AnnotationMessage], "kubectl -n "+s.namespace+" delete pod etcd-2")
	}))
	s.must(shared.Client.CoreV1().Pods(s.namespace).Delete(s.ctx, "etcd-2", metav1.DeleteOptions{}))
	r := s.waitConverged()
	checkSafe(t, r)
	checkConverged(t, r)
	checkDeletions(t, r, map[int]int{2: 2})
}

// The owner reverts a broken template. etcdroll has the right to delete pods, so it deletes the
// broken pod by itself.
// Case SS-01 in test/checks/cases.
func TestABrokenTemplateIsFixedByItsRevert(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWithQuickHalt())
	s.startEtcdrollWithPodDelete()
	s.waitConverged()
	s.haltOnMissingImage()
	s.must(s.set.Edit(s.ctx, etcdset.ToVersion("3.6.16")))
	s.must(s.observer.Until(s.ctx, startTimeout, "Kubernetes has not processed the new template", func(v observer.View) bool {
		return v.Set.ObservedGeneration == v.Set.Generation && v.Set.UpdateRevision == v.Set.CurrentRevision
	}))
	r := s.waitConverged()
	checkSafe(t, r)
	checkConverged(t, r)
	checkDeletions(t, r, map[int]int{2: 2})
}

// The new template names a PriorityClass that does not exist, so the API server refuses the pod.
// The halt locks the StatefulSet, and Kubernetes then creates the pod from the old template.
func TestAHaltSaysWhyKubernetesCannotCreateThePod(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWithQuickHalt())
	s.startEtcdroll()
	s.waitConverged()
	s.startRollout(func(template *corev1.PodTemplateSpec) { template.Spec.PriorityClassName = "missing" })
	s.must(s.observer.Until(s.ctx, rolloutTimeout, "the rollout is not halted", isHalted))
	set := s.observer.Set()
	if set.Annotations[keys.AnnotationReason] != string(rollout.ReasonPodNotRecreated) || !slices.Equal(set.Record().About, []int{2}) {
		t.Errorf("want a halt because etcd-2 was not created: %v", set.Annotations)
	}
	s.checkContains(set.Annotations[keys.AnnotationMessage], "etcd-2", "no PriorityClass with name missing")
	s.waitReady()
}
