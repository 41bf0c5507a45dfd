package kubectl

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// drained is a converged StatefulSet for which the function has allowed the eviction of etcd-2.
func drained(set *appsv1.StatefulSet) {
	markConverged(set)
	set.Annotations[keys.AnnotationHistory] = `[{"target":"` + oldRevision + `","started":"2026-11-29T11:00:00Z","finished":"2026-11-29T11:00:00Z"}]`
	set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":10,"target":"` + oldRevision + `","started":"2026-11-30T11:59:30Z",` +
		`"everConverged":true,"eviction":{"index":2,"podUID":"uid-before","at":"2026-11-30T11:59:30Z","allowed":"r"}}`
}

func TestADrainIsNoRollout(t *testing.T) {
	c := newTestCluster(append(withPods(newStatefulSet(drained), oldRevision), installationIn("db")...)...)
	c.members[0].Leader, c.members[1].Leader, c.members[2].Leader = memberID(0), memberID(0), memberID(0)
	healthy, shown := c.members[2], ""
	for _, stage := range []struct {
		pod    *corev1.Pod
		member snapshot.Member
	}{
		{newPod(2, oldRevision, justCreated, asksForTheNewPool), snapshot.Member{Problem: snapshot.Unreachable}},
		{newPod(2, oldRevision, beingSetUp), snapshot.Member{Problem: snapshot.Unreachable}},
		{newPod(2, oldRevision), healthy},
	} {
		if err := c.client.Tracker().Update(corev1.SchemeGroupVersion.WithResource("pods"), stage.pod, "db"); err != nil {
			t.Fatal(err)
		}
		c.members[2] = stage.member
		status := outputOf(t, c, "status", "etcd")
		functionChecks(t, c, 1)
		status += outputOf(t, c, "status", "etcd")
		history := outputOf(t, c, "history", "etcd")
		if strings.Contains(status, "Forming") || strings.Contains(history, "rollout to") {
			t.Error(status + history)
		}
		shown += status + history + "\n"
	}
	if !golden.Matches(t, "", shown) {
		t.Error(shown)
	}
}

func TestAWatchEndsADrainWithItsStateAndRepeatsNoRollout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clusterWithEtcdroll(newStatefulSet(markConverged))
		rolledOut := func(set *appsv1.StatefulSet) {
			record := set.Annotations[keys.AnnotationRollout]
			drained(set)
			set.Annotations[keys.AnnotationRollout] = record
		}
		for i, set := range []*appsv1.StatefulSet{newStatefulSet(markConverged, rolledOut), newStatefulSet(drained), newStatefulSet(markConverged, rolledOut)} {
			time.AfterFunc(time.Duration(i+1)*10*time.Second, func() { c.updateStatefulSet(t, set) })
		}
		_, after, isTold := strings.Cut(watchForAMinute(t, c), "is being evicted")
		if !isTold || !strings.Contains(after, "Converged") || strings.Contains(after, "no pod needs a restart") {
			t.Error(c.out.String())
		}
	})
}

func TestTheJSONOfTheHistoryListsNoDrainAsARollout(t *testing.T) {
	history := jsonOf(t, newStatefulSet(drained), "history", "etcd")
	if len(history["rollouts"].([]any)) != 1 {
		t.Errorf("%v", history)
	}
}

func TestStatusCountsThePodsThatScalingToZeroHasLeft(t *testing.T) {
	set := newStatefulSet(markConverged, func(set *appsv1.StatefulSet) { set.Spec.Replicas, set.Status.Replicas = new(int32(0)), 2 })
	c := newTestCluster(append(installationIn("db"), set, newPod(0, oldRevision), newPod(1, oldRevision, runsUnready))...)
	c.statusSays(t, "scaled to 0, but still has 2 pods", "0 of 0 members")
}
