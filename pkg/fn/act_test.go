package fn

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Cases SS-11 and SS-12 in test/checks/cases.
func TestPodsAreOrderedByNumberAndPartitionIsAnIndex(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Spec.Ordinals = &appsv1.StatefulSetOrdinals{Start: 8} // in alphabetical order, etcd-10 would come first
	for i, name := range []string{"etcd-8", "etcd-9", "etcd-10"} {
		delete(cluster.Pods, fmt.Sprintf("etcd-%d", i))
		cluster.Pods[name] = newPod(name, fixture.OldRevision)
	}
	observed, decision, err := newObserver(cluster).Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	if observed.Pod(2).UID != "uid-etcd-10" || decision.Pod != 2 || decision.Write.Partition != 2 {
		t.Errorf("pod 2 is %s, want etcd-10; pod to replace %d and partition %d, want 2", observed.Pod(2).UID, decision.Pod, decision.Write.Partition)
	}
}

// Right before the write, etcdroll asks the member of the pod again whether it leads.
// Case ET-21 in test/checks/cases.
func TestPodIsReplacedOnlyIfItsMemberSaysThatItDoesNotLead(t *testing.T) {
	for name, c := range map[string]struct {
		leads    snapshot.Answer
		replaced bool
	}{
		"has just become the leader": {snapshot.Yes, false},
		"no longer answers":          {snapshot.Unknown, false},
		"is still a follower":        {snapshot.No, true},
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		cluster.LeadsAnswers[2] = c.leads
		got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
		if (len(cluster.patches) == 1) != c.replaced || (partition(cluster.StatefulSet) == mayReplaceEtcd2) != c.replaced {
			t.Errorf("%s: %d writes, partition %d", name, len(cluster.patches), partition(cluster.StatefulSet))
		}
		if !c.replaced && (got.status != http.StatusAccepted || got.event != nil) {
			t.Errorf("%s: status %d, event %q", name, got.status, got.eventType())
		}
		question := slices.Index(cluster.Calls, "does it lead: etcd-2")
		if c.replaced && (question < 0 || cluster.Calls[question+1] != "patch statefulset") {
			t.Errorf("%s: the write must follow the question at once: %v", name, cluster.Calls)
		}
	}
}

// The members still run etcd 3.2, which has no call to move the leadership. Its leader hands over by itself when it stops.
func TestALeaderBefore33IsReplacedWithoutAMove(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Spec.Template.Spec.Containers[0].Image = "registry.example/etcd:v3.3.27"
	cluster.Leader = 2 // in the first pod to replace
	for _, m := range cluster.Members {
		m.Version = "3.2.9"
	}
	sendEvent(t, newHandler(cluster), divergedEvent())
	if len(cluster.Moves) > 0 || partition(cluster.StatefulSet) != mayReplaceEtcd2 {
		t.Errorf("moves %v, partition %d", cluster.Moves, partition(cluster.StatefulSet))
	}
}

// If roll-fn crashes in between, the next event must know that a leader move may be under way.
// Case ET-01 in test/checks/cases.
func TestLeaderMoveIsRecordedBeforeTheLeaderIsAsked(t *testing.T) {
	cluster := clusterWithLeaderMove()
	var checkpoints []string
	h := newHandler(cluster)
	h.Actor.Checkpoint = func(name string) { checkpoints = append(checkpoints, name) }
	sendEvent(t, h, divergedEvent())
	if len(cluster.Moves) != 1 || cluster.Count("move leader at etcd-2") != 1 || partition(cluster.StatefulSet) != mayReplaceNone {
		t.Errorf("moves %v, calls %v, partition %d", cluster.Moves, cluster.Calls, partition(cluster.StatefulSet))
	}
	if diff := cmp.Diff([]string{BeforeWrite, AfterWrite, BeforeEffect, AfterEffect}, checkpoints); diff != "" {
		t.Error(diff)
	}
	if slices.Index(cluster.Calls, "patch statefulset") > slices.Index(cluster.Calls, "move leader at etcd-2") {
		t.Error("the leader was asked to move before the move was recorded")
	}
}

// Case KN-12 in test/checks/cases.
func TestRolloutContinuesAfterAFailedLeaderMove(t *testing.T) {
	cluster := clusterWithLeaderMove()
	cluster.MoveErr = errors.New("the leader did not confirm the move in time")
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if got.eventType() != events.TypeContinue || len(cluster.patches) != 1 || len(cluster.Moves) != 1 {
		t.Errorf("status %d, event %q", got.status, got.eventType())
	}
}

// withOnDelete changes the update strategy to OnDelete. etcdroll then deletes pods
// itself instead of lowering the partition.
func withOnDelete(cluster *fakeCluster) *fakeCluster {
	cluster.StatefulSet.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	cluster.MayDelete = true
	return cluster
}

func TestOnlyTheObservedPodIsDeleted(t *testing.T) {
	cluster := withOnDelete(newFakeCluster(3).withNewTemplate())
	sendEvent(t, newHandler(cluster), divergedEvent())
	if diff := cmp.Diff(map[string]PodIdentity{"etcd-2": {UID: "uid-etcd-2", ResourceVersion: "7"}}, cluster.deletes); diff != "" {
		t.Error(diff)
	}
}

// Under OnDelete, etcdroll first records the step on the StatefulSet, and then deletes the pod itself. Here the
// pod changes in between, so the API server refuses the first deletion. etcdroll tries again only if the change
// does not matter.
func TestChangedPodIsDeletedOnlyIfTheChangeIsIrrelevant(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*corev1.Pod)
		deleted bool
	}{
		"another message":  {func(p *corev1.Pod) { p.Status.Message = "x" }, true},
		"another pod":      {func(p *corev1.Pod) { p.UID = "uid-other" }, false},
		"not ready":        {func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse }, false},
		"another revision": {func(p *corev1.Pod) { p.Labels[keys.PodRevisionLabel] = fixture.NewRevision }, false},
		"terminating":      {func(p *corev1.Pod) { p.DeletionTimestamp = new(metav1.NewTime(noon)) }, false},
	} {
		cluster := withOnDelete(newFakeCluster(3).withNewTemplate())
		cluster.changeBefore("patch statefulset", func() {
			c.change(cluster.Pods["etcd-2"])
			cluster.Pods["etcd-2"].ResourceVersion = "8"
		})
		got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
		if (len(cluster.deletes) == 1) != c.deleted || got.eventType() != events.TypeContinue {
			t.Errorf("%s: deleted %v, status %d, event %q", name, cluster.deletes, got.status, got.eventType())
		}
	}
}

// etcdroll announces a deletion in the StatefulSet before it deletes the pod. If the pod's member becomes the leader in
// between, the deletion would interrupt writes until the members have elected another leader.
// Invariant I2 in pkg/roll/doc.go.
func TestPodIsNotDeletedIfItsMemberHasJustBecomeLeader(t *testing.T) {
	cluster := withOnDelete(newFakeCluster(3).withNewTemplate())
	cluster.changeBefore("patch statefulset", func() { cluster.Leader = 2 })
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if len(cluster.patches) != 1 || len(cluster.deletes) != 0 || got.eventType() != events.TypeContinue {
		t.Errorf("deleted %v, status %d, event %q", cluster.deletes, got.status, got.eventType())
	}
}

// Another client deletes the pod right before etcdroll does.
func TestDeletingAMissingPodIsNoFailure(t *testing.T) {
	cluster := withOnDelete(newFakeCluster(3).withNewTemplate())
	cluster.changeBefore("delete pod etcd-2", func() { delete(cluster.Pods, "etcd-2") })
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.eventType() != events.TypeContinue {
		t.Errorf("status %d, event %q", got.status, got.eventType())
	}
}

// withBrokenPod gives etcd-2 a container that crashes at each start. The pod still has the old
// template.
func withBrokenPod(cluster *fakeCluster) *fakeCluster {
	p := cluster.Pods["etcd-2"]
	p.Status.Conditions[0].Status = corev1.ConditionFalse // not Ready
	p.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	*cluster.Members[2] = unreachable()
	cluster.LeadsAnswers[2] = snapshot.Unknown // the member does not say whether it leads
	return cluster
}

// The lowered partition gives the next pod the new template. But Kubernetes does not replace a pod that is not
// Ready, so etcdroll deletes it, if its Role allows that.
// Case SS-01 in test/checks/cases.
func TestBrokenPodIsDeletedWithPermission(t *testing.T) {
	cluster := withBrokenPod(newFakeCluster(3).withNewTemplate())
	cluster.MayDelete = true
	sendEvent(t, newHandler(cluster), divergedEvent())
	if partition(cluster.StatefulSet) != mayReplaceEtcd2 || len(cluster.deletes) != 1 || cluster.deletes["etcd-2"].UID != "uid-etcd-2" || cluster.Count("check permissions") != 1 {
		t.Errorf("partition %d, deleted %v", partition(cluster.StatefulSet), cluster.deletes)
	}
}

// The broken pod must be deleted, or Kubernetes never creates it with the new template.
// Case SS-01 in test/checks/cases.
func TestWithoutPermissionTheMessageNamesTheCommand(t *testing.T) {
	for name, change := range map[string]func(*fakeCluster){
		"no permission to delete pods": func(*fakeCluster) {},
		"no permission to ask for its permissions": func(cluster *fakeCluster) {
			cluster.Fails["check permissions"] = []error{forbidden("selfsubjectaccessreviews")}
		},
	} {
		cluster := withBrokenPod(newFakeCluster(3).withNewTemplate())
		change(cluster)
		got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
		if got.eventType() != events.TypeHalted || len(cluster.deletes) > 0 || !strings.Contains(cluster.Annotation(t, keys.AnnotationMessage), "kubectl -n db delete pod etcd-2") {
			t.Errorf("%s: status %d, event %q: %s", name, got.status, got.eventType(), cluster.Annotation(t, keys.AnnotationMessage))
		}
	}
}

// Before etcdroll deletes the broken pod, it asks the API server whether it may delete pods. If this fails, the
// sender must send the event again.
func TestFailedCheckOfTheRightToDeleteIsTriedAgain(t *testing.T) {
	cluster := withBrokenPod(newFakeCluster(3).withNewTemplate())
	cluster.Fails["check permissions"] = []error{errors.New("connection reset")}
	if got := sendEvent(t, newHandler(cluster), divergedEvent()); got.status != http.StatusServiceUnavailable || len(cluster.patches) > 0 {
		t.Errorf("%d, %d patches", got.status, len(cluster.patches))
	}
}

func TestPermissionToDeleteIsCheckedOnlyIfNeeded(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	sendEvent(t, newHandler(cluster), divergedEvent())
	if cluster.Count("check permissions") != 0 {
		t.Error("the permission to delete pods was checked although no pod must be deleted")
	}
}
