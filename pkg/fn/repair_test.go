package fn

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// repairingCluster may patch the status, and has a policy that lets etcdroll delete no Ready pod.
type repairingCluster struct{ *fakeCluster }

func (repairingCluster) MayPatchStatus(context.Context, string, string) (bool, error) {
	return true, nil
}

func (repairingCluster) TryDeletePod(context.Context, string, string) error { return forbidden("pods") }

func repairingHandler(cluster *fakeCluster) *Handler {
	cluster.MayDelete = true
	h := newHandler(cluster)
	h.Observer.API = repairingCluster{cluster}
	return h
}

// Case SS-32 in test/checks/cases.
func TestARepairPatchesTheStatusAndThenDeletesThePod(t *testing.T) {
	cluster := withBrokenPod(newFakeCluster(3).withNewTemplate())
	h := repairingHandler(cluster)
	sendEvent(t, h, divergedEvent())
	if cluster.patches[0].Subresource != "status" || cluster.StatefulSet.Status.CurrentRevision != fixture.NewRevision || len(cluster.deletes) > 0 {
		t.Fatalf("patches %s, deleted %v", cluster.patches, cluster.deletes)
	}
	sendEvent(t, h, divergedEvent())
	if partition(cluster.StatefulSet) != 3 || len(cluster.deletes) != 1 || eventReasons(cluster) != "CurrentRevisionSet Recovered" {
		t.Errorf("partition %d, deleted %v, Events %q", partition(cluster.StatefulSet), cluster.deletes, eventReasons(cluster))
	}
}

func TestAPolicyThatProtectsReadyPodsCountsAsAMissingRight(t *testing.T) {
	cluster := withOnDelete(newFakeCluster(3).withNewTemplate())
	sendEvent(t, repairingHandler(cluster), divergedEvent())
	if reason := cluster.Annotation(t, keys.AnnotationReason); reason != string(rollout.ReasonDeleteNeeded) || len(cluster.deletes) > 0 {
		t.Errorf("reason %s, deleted %v", reason, cluster.deletes)
	}
}

// Case SS-34 in test/checks/cases.
func TestAnUnguardedRestartGivesAWarning(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Spec.UpdateStrategy.RollingUpdate = nil
	cluster.Pods["etcd-2"].DeletionTimestamp = new(metav1.NewTime(noon))
	h := newHandler(cluster)
	sendEvent(t, h, divergedEvent())
	sendEvent(t, h, divergedEvent())
	if eventReasons(cluster) != "UnguardedRestart" || !strings.Contains(cluster.kubeEvents[0].Note, "etcd-2") {
		t.Errorf("Events %q", eventReasons(cluster))
	}
}

func TestAPodOnASilentNodeIsToldFromOneThatFailsItsProbe(t *testing.T) {
	for containers, want := range map[corev1.ConditionStatus]bool{corev1.ConditionTrue: true, corev1.ConditionFalse: false} {
		pod := &corev1.Pod{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{
			{Type: corev1.PodReady, Status: corev1.ConditionFalse}, {Type: corev1.ContainersReady, Status: containers},
		}}}
		if got := observe.Pod(pod, ""); got.NodeSilent != want || got.Trouble != snapshot.NoTrouble {
			t.Errorf("ContainersReady is %s: %+v", containers, got)
		}
	}
}
