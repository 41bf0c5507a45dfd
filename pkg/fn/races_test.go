package fn

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The first step raises the sequence number from 0 to 1. Events with the number 0 are then
// outdated.
// Case KN-04 in test/checks/cases.
func TestRepeatedEventTakesNoSecondStep(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	first := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	for range 3 {
		if got := sendEvent(t, newHandler(cluster), continueEvent(0), preferReply); got.status != http.StatusOK || got.event != nil {
			t.Errorf("outdated event: status %d, event %q in the response", got.status, got.eventType())
		}
	}
	if len(cluster.patches) != 1 || first.seq(t) != 1 {
		t.Errorf("%d patches, sequence number %d; want 1 and 1", len(cluster.patches), first.seq(t))
	}
}

// etcdroll waits until Kubernetes has replaced the pod. Meanwhile, each continue event
// leads to the next one. A diverged event, which the trigger sends after a change, must not start
// a second series of them.
func TestWhileWaitingOnlyTheCurrentContinueEventGetsANextEvent(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	sendEvent(t, newHandler(cluster), divergedEvent()) // lets Kubernetes replace etcd-2
	if got := sendEvent(t, newHandler(cluster), continueEvent(1), preferReply); got.eventType() != events.TypeContinue || got.seq(t) != 1 {
		t.Errorf("after a continue event: status %d, event %q", got.status, got.eventType())
	}
	if got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply); got.status != http.StatusAccepted || got.event != nil {
		t.Errorf("after a diverged event: status %d, event %q", got.status, got.eventType())
	}
	if got := sendEvent(t, newHandler(cluster), continueEvent(1)); got.status != http.StatusAccepted {
		t.Errorf("without the header Prefer: status %d", got.status)
	}
}

// The user changes the template again right before etcdroll writes.
// Case CG-02 in test/checks/cases.
func TestAfterAConflictTheFunctionObservesAndDecidesAgain(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	var changeTemplate sync.Once
	cluster.Before["patch statefulset"] = func() {
		changeTemplate.Do(func() {
			cluster.StatefulSet.Status.UpdateRevision = "etcd-c"
			cluster.Touch()
		})
	}
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if got.eventType() != events.TypeContinue || cluster.Count("patch statefulset") != 2 || cluster.Probes != 2 || len(cluster.patches) != 1 {
		t.Fatalf("status %d, event %q, calls %v", got.status, got.eventType(), cluster.Calls)
	}
	if !strings.Contains(string(cluster.patches[0].Body), "etcd-c") {
		t.Errorf("the accepted patch is still about the old template: %s", cluster.patches[0].Body)
	}
}

// Another client changes the StatefulSet right before each write. After maxTries, etcdroll may give up, because
// the trigger sends a new event for each change.
// Case KN-04 in test/checks/cases.
func TestRepeatedConflictsAreNoError(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Before["patch statefulset"] = func() { cluster.Touch() }
	got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
	if got.status != http.StatusAccepted || got.event != nil || cluster.Count("patch statefulset") != maxTries || len(cluster.patches) != 0 {
		t.Errorf("status %d, event %q, %d tries", got.status, got.eventType(), cluster.Count("patch statefulset"))
	}
}

// Case KN-11 in test/checks/cases.
func TestTwoFunctionsAtOnceTakeOneStep(t *testing.T) {
	cluster := clusterWithLeaderMove()
	cluster.MoveErr = context.DeadlineExceeded // so the move is still under way when the second function reads again
	bothHaveRead := func() bool { return cluster.Count("get statefulset") >= 2 }
	cluster.Before["patch statefulset"] = func() { // the first function waits here for the second
		deadline := time.Now().Add(10 * time.Second)
		for !bothHaveRead() && time.Now().Before(deadline) {
			time.Sleep(time.Millisecond)
		}
	}
	done := make(chan checkedResponse, 2)
	for range 2 {
		go func() { done <- sendEvent(t, newHandler(cluster), divergedEvent(), preferReply) }()
	}
	<-done
	<-done
	if len(cluster.patches) != 1 || len(cluster.Moves) != 1 {
		t.Errorf("%d writes, %d moves", len(cluster.patches), len(cluster.Moves))
	}
}

// The leader must not move if it is unknown whether the move was recorded. etcdroll
// must not repeat the write either.
func TestNoLeaderMoveIfTheWriteMayHaveFailed(t *testing.T) {
	for name, err := range map[string]error{
		"no answer":      context.DeadlineExceeded,
		"server timeout": apierrors.NewServerTimeout(schema.GroupResource{Resource: "statefulsets"}, "patch", 1),
		"gateway":        apierrors.NewTimeoutError("took too long", 1),
	} {
		cluster := clusterWithLeaderMove()
		cluster.Fails["patch statefulset"] = []error{err}
		got := sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
		if got.status != http.StatusAccepted || got.event != nil || len(cluster.Moves) != 0 || cluster.Count("patch statefulset") != 1 {
			t.Errorf("%s: status %d, event %q, %d moves, %d tries", name, got.status, got.eventType(), len(cluster.Moves), cluster.Count("patch statefulset"))
		}
	}
}

// Kubernetes may replace etcd-2 now. Then one of the checks (gates) fails, and etcdroll locks the
// StatefulSet again. But if the gate fails only because Kubernetes is already replacing etcd-2, a
// lock would bring the old revision back. The replacement can begin after etcdroll has read the
// pods, so etcdroll must read etcd-2 again before it locks.
// Case SS-05 in test/checks/cases.
func TestStatefulSetIsNotLockedWhileItsPodIsBeingReplaced(t *testing.T) {
	memberSilent := func(cluster *fakeCluster) { cluster.Members[2].Reached = false }
	budgetUsedUp := func(cluster *fakeCluster) {
		cluster.PodDisruptionBudgets = []policyv1.PodDisruptionBudget{{ObjectMeta: metav1.ObjectMeta{Name: "etcd"}, Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}}}}
	}
	memberLeads := func(cluster *fakeCluster) { cluster.Leader = 2 }
	nothing := func(*fakeCluster) {}
	podTerminates := func(cluster *fakeCluster) { cluster.Pods["etcd-2"].DeletionTimestamp = &metav1.Time{Time: noon} }
	podDeleted := func(cluster *fakeCluster) { delete(cluster.Pods, "etcd-2") }
	podReplaced := func(cluster *fakeCluster) { cluster.Pods["etcd-2"].UID = "uid-new" }
	podUnreadable := func(cluster *fakeCluster) {
		cluster.Fails["get pod etcd-2"] = []error{errors.New("connection refused")}
	}
	for name, c := range map[string]struct {
		gateFails     func(*fakeCluster)
		afterPodsRead func(*fakeCluster)
		wantLocked    bool
	}{
		"member is silent because its pod terminates":       {memberSilent, podTerminates, false},
		"member is silent because its pod is deleted":       {memberSilent, podDeleted, false},
		"budget is used up by the pod itself":               {budgetUsedUp, podTerminates, false},
		"member is silent, and the pod is already replaced": {memberSilent, podReplaced, true},
		"member is silent for another reason":               {memberSilent, nothing, true},
		"member has become the leader":                      {memberLeads, nothing, true},
		"member is silent, and the pod cannot be read":      {memberSilent, podUnreadable, true},
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		sendEvent(t, newHandler(cluster), divergedEvent())
		if partition(cluster.StatefulSet) != mayReplaceEtcd2 {
			t.Fatalf("%s: the first event gives partition %d", name, partition(cluster.StatefulSet))
		}
		c.gateFails(cluster)
		cluster.changeBefore("list budgets", func() { c.afterPodsRead(cluster) }) // this call follows the reading of the pods
		sendEvent(t, newHandler(cluster), divergedEvent())
		if (partition(cluster.StatefulSet) == mayReplaceNone) != c.wantLocked {
			t.Errorf("%s: partition %d, want it locked: %t; calls %v", name, partition(cluster.StatefulSet), c.wantLocked, cluster.Calls)
		}
	}
}

// silentAPI is an API server that answers only the first request for the pod etcd-2, so that the second one times out.
type silentAPI struct {
	*fakeCluster
	reads int // of etcd-2
}

// Pod answers the read before the decision, but not the second one, right before the write.
func (s *silentAPI) Pod(ctx context.Context, namespace, name string) (*corev1.Pod, error) {
	if name == "etcd-2" {
		s.reads++
	}
	if name == "etcd-2" && s.reads > 1 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return s.fakeCluster.Pod(ctx, namespace, name)
}

// Before etcdroll locks the StatefulSet, it reads etcd-2 again, because Kubernetes may already be
// replacing this pod. But the lock is more urgent than the answer.
// Case SS-04 in test/checks/cases.
func TestStatefulSetIsLockedEvenIfThePodCannotBeReadAgain(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	sendEvent(t, newHandler(cluster), divergedEvent()) // lets Kubernetes replace etcd-2
	cluster.Members[1].Reached = false                 // a reason to lock again
	h := newHandler(cluster)
	api := &silentAPI{fakeCluster: cluster} // answers only the first request for etcd-2
	h.Observer.API, h.Actor.API = api, api
	sendEvent(t, h, divergedEvent())
	if api.reads != 2 || partition(cluster.StatefulSet) != mayReplaceNone {
		t.Errorf("etcd-2 was read %d times, partition %d", api.reads, partition(cluster.StatefulSet))
	}
}

// The sender hangs up before the write. The leader must still move after the write.
func TestAStepIsCompletedAfterTheCallerHangsUp(t *testing.T) {
	cluster := clusterWithLeaderMove()
	ctx, hangUp := context.WithCancel(context.Background())
	cluster.Before["patch statefulset"] = hangUp
	sendRequest(t, newHandler(cluster), newRequest(t, divergedEvent()).WithContext(ctx))
	if len(cluster.patches) != 1 || len(cluster.Moves) != 1 {
		t.Errorf("%d writes, %d leader moves; want 1 and 1", len(cluster.patches), len(cluster.Moves))
	}
}

// The caller will send the event again, and this may reach another instance of roll-fn.
func TestNoStepBeginsAfterTheCallerHasHungUp(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	ctx, hangUp := context.WithCancel(context.Background())
	hangUp()
	sendRequest(t, newHandler(cluster), newRequest(t, divergedEvent()).WithContext(ctx))
	if len(cluster.patches) != 0 {
		t.Errorf("%d writes", len(cluster.patches))
	}
}

// Kubernetes replaces the pod while etcdroll polls. So the same request can take the
// next step, which locks the StatefulSet.
func TestWithMaxWaitTheRequestPollsUntilTheNextStep(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	sendEvent(t, newHandler(cluster), divergedEvent()) // lets Kubernetes replace etcd-2
	reads := 0
	cluster.Before["get statefulset"] = func() {
		reads++
		if reads == 3 { // Kubernetes replaces the pod
			cluster.Mu.Lock()
			p := newPod("etcd-2", fixture.NewRevision)
			p.UID = "uid-new"
			cluster.Pods["etcd-2"] = p
			cluster.StatefulSet.Status.ObservedGeneration = cluster.StatefulSet.Generation
			cluster.Mu.Unlock()
		}
	}
	h := newHandler(cluster)
	h.MaxWait = 10 * time.Second
	got := sendEvent(t, h, continueEvent(1), preferReply)
	if got.eventType() != events.TypeContinue || got.seq(t) != 2 || partition(cluster.StatefulSet) != mayReplaceNone || reads != 3 {
		t.Errorf("status %d, event %q, partition %d after %d reads", got.status, got.eventType(), partition(cluster.StatefulSet), reads)
	}
}

// Kubernetes never replaces the pod, so there is no next step. The response has the event
// with which the trigger asks again later.
func TestPollingEndsAtMaxWaitOrAtShutdown(t *testing.T) {
	stopped := make(chan struct{})
	close(stopped)
	for name, configure := range map[string]func(*Handler){
		"MaxWait is over":     func(h *Handler) { h.MaxWait = 200 * time.Millisecond },
		"process is stopping": func(h *Handler) { h.MaxWait, h.Stopping = time.Minute, stopped },
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		sendEvent(t, newHandler(cluster), divergedEvent()) // lets Kubernetes replace etcd-2
		h := newHandler(cluster)
		configure(h)
		start := time.Now()
		got := sendEvent(t, h, continueEvent(1), preferReply)
		if got.eventType() != events.TypeContinue || time.Since(start) > 5*time.Second {
			t.Errorf("%s: status %d, event %q after %s", name, got.status, got.eventType(), time.Since(start))
		}
	}
}

// Before each leader move or deletion, etcdroll writes on the StatefulSet that it will make this call. Here
// the process was paused for so long after reading the cluster that the call would come too late. So it
// must not write this either.
// Invariant I1 in pkg/roll/doc.go.
func TestNoCallIsAnnouncedIfItWouldComeTooLate(t *testing.T) {
	for name, cluster := range map[string]*fakeCluster{"deletion": withOnDelete(newFakeCluster(3).withNewTemplate()), "leader move": clusterWithLeaderMove()} {
		h := newHandler(cluster)
		paused := snapshot.DefaultLimits().CallWindow - 2*time.Second // the two seconds that are left are too short for the call
		h.Observer.Clock = func() time.Time { return time.Now().Add(-paused) }
		sendEvent(t, h, divergedEvent(), preferReply)
		if len(cluster.patches) != 0 || len(cluster.deletes) != 0 || len(cluster.Moves) != 0 {
			t.Errorf("%s: %d patches, deletes %v, moves %v", name, len(cluster.patches), cluster.deletes, cluster.Moves)
		}
	}
}

// clusterWithLeaderMove returns a cluster whose rollout begins with a leader move, because the leader is in the first pod to
// replace.
func clusterWithLeaderMove() *fakeCluster {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Leader = 2
	return cluster
}

// The process was paused after it had announced a leader move or a deletion. Other instances of
// roll-fn no longer wait for this call, and may have replaced another pod. So the process must not
// make the call.
// Invariant I1 in pkg/roll/doc.go.
func TestAnnouncedCallIsDroppedWhenItsTimeIsOver(t *testing.T) {
	for name, cluster := range map[string]*fakeCluster{"deletion": withOnDelete(newFakeCluster(3).withNewTemplate()), "leader move": clusterWithLeaderMove()} {
		observed, decision, err := newObserver(cluster).Decide(t.Context(), target, roll.Intent{})
		if err != nil || decision.Effect.Kind == roll.NoEffect {
			t.Fatalf("%s: %v, %s", name, err, decision)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		a := Actor{API: cluster, Checkpoint: func(name string) {
			if name == AfterWrite {
				<-ctx.Done() // the pause
			}
		}}
		got, err := a.Act(ctx, observed, decision)
		if err != nil || got.Result != Written || !(errors.Is(got.CallErr, errTooLate) || errors.Is(got.CallErr, errNoLongerSafe)) {
			t.Errorf("%s: result %s, call %v, error %v", name, got.Result, got.CallErr, err)
		}
		if len(cluster.deletes) != 0 || len(cluster.Moves) != 0 {
			t.Errorf("%s: deleted %v, leader moves %v", name, cluster.deletes, cluster.Moves)
		}
	}
}
