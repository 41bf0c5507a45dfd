package fn

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// The sequence number begins again each time, so it cannot be all that tells the Events apart.
func TestEachLossOfTheAnnotationsGetsItsOwnWarning(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	target := events.Target{Namespace: cluster.StatefulSet.Namespace, Name: cluster.StatefulSet.Name}
	for _, id := range []string{"1", "2"} {
		cluster.StatefulSet.Annotations = map[string]string{}
		cluster.Touch()
		dropped := rollout.Dropped{ID: id, UID: string(cluster.StatefulSet.UID), Paused: true}
		sendEvent(t, newHandler(cluster), events.NewDiverged(target, events.Diverged{Dropped: dropped}, noon))
	}
	list := cluster.kubeEvents
	if len(list) != 2 || list[0].Name == list[1].Name {
		t.Fatalf("Events: %v", list)
	}
	if e := list[1]; e.Type != corev1.EventTypeWarning || !strings.Contains(e.Note, "the pause") {
		t.Errorf("%s: %s", e.Type, e.Note)
	}
}
