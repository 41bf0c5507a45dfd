package fn

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// startReconciliation sends an event, and returns while etcdroll handles this event. The test must call
// finishReconciliation to let etcdroll go on.
func startReconciliation(t *testing.T, cluster *fakeCluster) (h *Handler, finishReconciliation func()) {
	t.Helper()
	h = newHandler(cluster)
	mayFinish := make(chan struct{})
	cluster.Before["get statefulset"] = func() { <-mayFinish }
	sendInBackground(t, h, divergedEvent())
	synctest.Wait()
	cluster.Mu.Lock()
	defer cluster.Mu.Unlock()
	delete(cluster.Before, "get statefulset") // later reconciliations need not wait
	return h, func() { close(mayFinish) }
}

// sendInBackground sends the event, and returns a channel for the response.
func sendInBackground(t *testing.T, h *Handler, e event.Event, options ...func(*http.Request)) <-chan checkedResponse {
	t.Helper()
	response := make(chan checkedResponse, 1)
	r := newRequest(t, e, options...)
	go func() { response <- sendRequest(t, h, r) }()
	return response
}

// The thousand events arrive while etcdroll handles an earlier event (the first reconciliation). Then it
// must handle only the newest of them (the second reconciliation).
// Case KN-04 in test/checks/cases.
func TestAThousandEqualEventsCauseTwoReconciliations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(3).withNewTemplate()
		h, finishReconciliation := startReconciliation(t, cluster)
		responses := make(chan checkedResponse, 1000)
		for range 1000 {
			go func() { responses <- sendEvent(t, h, divergedEvent(), preferReply) }()
		}
		synctest.Wait()
		if n := len(responses); n != 999 {
			t.Errorf("%d events were answered during the first reconciliation, want all but the newest", n)
		}
		finishReconciliation()
		for range 1000 {
			if got := <-responses; got.status != http.StatusAccepted || got.event != nil {
				t.Fatalf("status %d, event %q, %q", got.status, got.eventType(), got.text)
			}
		}
		synctest.Wait()
		if cluster.Count("get statefulset") != 2 || cluster.Probes != 2 || len(cluster.patches) != 1 {
			t.Errorf("%d reads of the StatefulSet, %d probes of the members, %d writes; want 2, 2 and 1", cluster.Count("get statefulset"), cluster.Probes, len(cluster.patches))
		}
		wantNoQueues(t, h)
	})
}

// wantNoQueues checks that the handler forgets a StatefulSet when all its events are
// answered.
func wantNoQueues(t *testing.T, h *Handler) {
	t.Helper()
	if n := len(h.turns.open); n != 0 {
		t.Errorf("%d events are still in a queue", n)
	}
}

// A resume would be lost if the function only locked the StatefulSet and then forgot the event.
func TestOneRequestLocksAndResumes(t *testing.T) {
	cluster := haltedCluster(newFakeCluster(3).withNewTemplate())
	cluster.StatefulSet.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0))
	got := sendEvent(t, newHandler(cluster), events.NewResume(target, presentHalt, noon))
	partition := *cluster.StatefulSet.Spec.UpdateStrategy.RollingUpdate.Partition
	if got.status != http.StatusAccepted || partition != 3 || cluster.Annotation(t, keys.AnnotationHaltID) != "" {
		t.Errorf("status %d, %q, partition %d", got.status, got.text, partition)
	}
	if len(cluster.patches) != 1 || eventReasons(cluster) != "Resumed Relocked" {
		t.Errorf("%d patches, Events %q", len(cluster.patches), eventReasons(cluster))
	}
}

func TestAResumeThatCannotBeWrittenIsSentAgain(t *testing.T) {
	cluster := haltedCluster(newFakeCluster(3).withNewTemplate())
	cluster.changeBefore("patch statefulset", cluster.Touch)
	got := sendEvent(t, newHandler(cluster), events.NewResume(target, presentHalt, noon))
	if got.status != http.StatusServiceUnavailable || cluster.Annotation(t, keys.AnnotationHaltID) != presentHalt {
		t.Errorf("status %d, %q", got.status, got.text)
	}
}

// Of many events that only ask for a check, one is enough. But a resume must never be
// skipped.
// Case KN-04 in test/checks/cases.
func TestResumeIsCarriedOutAmongAThousandOtherEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(3).withNewTemplate()
		for key, value := range map[string]string{
			keys.AnnotationPhase: string(rollout.PhaseHalted), keys.AnnotationReason: "NotReady",
			keys.AnnotationHaltID: "halt-7", keys.AnnotationHaltedRevision: fixture.NewRevision,
		} {
			cluster.StatefulSet.Annotations[key] = value
		}
		h, finishReconciliation := startReconciliation(t, cluster)
		send500DivergedEvents := func() {
			for range 500 {
				sendInBackground(t, h, divergedEvent())
			}
		}
		send500DivergedEvents()
		resume := sendInBackground(t, h, events.NewResume(target, "halt-7", noon), preferReply)
		send500DivergedEvents()
		finishReconciliation()
		if got := <-resume; got.eventType() != events.TypeContinue {
			t.Errorf("status %d, event %q, %q", got.status, got.eventType(), got.text)
		}
		synctest.Wait()
		if id := cluster.Annotation(t, keys.AnnotationHaltID); id != "" {
			t.Errorf("the rollout is still halted: %s", id)
		}
	})
}

// Kubernetes does not replace the pod, so a continue event polls until MaxWait is over, or until a copy arrives. Otherwise
// each copy would begin a chain of its own. No other event polls, because its sender asks again.
func TestOtherEventsGetTheirTurnWhileARequestPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(3).withNewTemplate()
		sendEvent(t, newHandler(cluster), divergedEvent()) // lets Kubernetes replace etcd-2
		h := newHandler(cluster)
		h.MaxWait = 5 * time.Second
		almostMaxWait := h.MaxWait - time.Second // a request ends earlier if its next check would come too late
		const untilNewerEvent = time.Second
		began := time.Now()
		older := sendInBackground(t, h, continueEvent(1), preferReply)
		time.Sleep(untilNewerEvent)
		for _, e := range []event.Event{divergedEvent(), continueEvent(0)} {
			if got := sendEvent(t, h, e, preferReply); got.status >= 300 || got.event != nil || time.Since(began) != untilNewerEvent {
				t.Errorf("%s: status %d, event %q after %s", e.Type(), got.status, got.eventType(), time.Since(began))
			}
		}
		if synctest.Wait(); len(older) > 0 {
			t.Error("a check, or an event of an earlier step, has ended the polling")
		}
		newer := sendInBackground(t, h, continueEvent(1), preferReply)
		if got := <-older; got.status != http.StatusAccepted || got.event != nil || time.Since(began) != untilNewerEvent {
			t.Errorf("older continue event: status %d, event %q after %s", got.status, got.eventType(), time.Since(began))
		}
		if got := <-newer; got.eventType() != events.TypeContinue || time.Since(began) < untilNewerEvent+almostMaxWait {
			t.Errorf("newer continue event: status %d, event %q after %s", got.status, got.eventType(), time.Since(began))
		}
		synctest.Wait()
		wantNoQueues(t, h)
	})
}

// The other requests stay in the function, as if their members were slow. With the ninth, only one of ten slots is left.
func TestARequestThatPollsGivesWayBeforeTheSlotsAreFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(3).withNewTemplate()
		sendEvent(t, newHandler(cluster), divergedEvent()) // lets Kubernetes replace etcd-2
		h := newHandler(cluster)
		h.MaxWait = 20 * time.Second
		polling := sendInBackground(t, h, continueEvent(1), preferReply)
		for requests := 1; requests < 9; requests++ {
			if synctest.Wait(); len(polling) > 0 {
				t.Fatalf("the request has given way with %d requests", requests)
			}
			defer h.turns.join(events.Target{Namespace: "db", Name: "other"}, roll.Intent{Kind: roll.Evict}).leave()
		}
		began := time.Now()
		if got := <-polling; got.status != http.StatusAccepted || got.event != nil || time.Since(began) > 0 {
			t.Errorf("status %d, event %q after %s", got.status, got.eventType(), time.Since(began))
		}
	})
}

func TestOnlyABusyFunctionSkipsOnlyAnExpiredCheck(t *testing.T) {
	eviction := events.NewDiverged(target, events.Diverged{Eviction: &events.Eviction{PodUID: "gone", Request: "drain"}}, noon)
	for name, c := range map[string]struct {
		event   event.Event
		expiry  time.Duration
		others  int
		handled bool
	}{
		"an expired check":    {divergedEvent(), -time.Minute, 9, false},
		"slots are free":      {divergedEvent(), -time.Minute, 5, true},
		"a check in time":     {divergedEvent(), time.Minute, 9, true},
		"an expired eviction": {eviction, -time.Minute, 9, true},
		"an expired resume":   {events.NewResume(target, "halt-7", noon), -time.Minute, 9, true},
	} {
		cluster := newFakeCluster(3)
		h := newHandler(cluster)
		for range c.others {
			h.turns.join(events.Target{Namespace: "db", Name: "other"}, roll.Intent{Kind: roll.Evict})
		}
		c.event.SetExtension("expirytime", h.Clock().Add(c.expiry).Format(time.RFC3339))
		got := sendEvent(t, h, c.event, preferReply)
		if handled := cluster.Count("get statefulset") > 0; handled != c.handled || got.status >= 300 {
			t.Errorf("%s: handled is %t, with status %d", name, handled, got.status)
		}
	}
}

func TestEventsForDifferentStatefulSetsDoNotWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, finishReconciliation := startReconciliation(t, newFakeCluster(3))
		defer finishReconciliation()
		e := events.NewDiverged(events.Target{Namespace: "db", Name: "absent"}, events.Diverged{}, noon)
		if got := sendEvent(t, h, e); got.status != http.StatusOK {
			t.Errorf("status %d, %q", got.status, got.text)
		}
	})
}

// An event waits while another event for the same StatefulSet is handled. After status 503, the
// sender sends the event again.
func TestWaitingForATurnEndsWith503(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(3).withNewTemplate()
		h, finishReconciliation := startReconciliation(t, cluster)
		began := time.Now()
		if got := sendEvent(t, h, continueEvent(0)); got.status != http.StatusServiceUnavailable || time.Since(began) != maxTurnWait {
			t.Errorf("status %d after %s, want 503 after %s", got.status, time.Since(began), maxTurnWait)
		}
		finishReconciliation()
		synctest.Wait()
		wantNoQueues(t, h)
		if got := sendEvent(t, h, continueEvent(1), preferReply); got.eventType() != events.TypeContinue {
			t.Errorf("second try: status %d, event %q", got.status, got.eventType())
		}
	})
}

// The API server hangs, so etcdroll must give up. Otherwise other events for this StatefulSet would wait for
// the whole MaxWait.
func TestASlowReconciliationEndsWithinTenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(3).withNewTemplate()
		// Just past the deadline: at the deadline itself, either of the two timers can fire first.
		cluster.Before["get statefulset"] = func() { time.Sleep(stepTime - minActTime + time.Millisecond) }
		h := newHandler(cluster)
		h.MaxWait = time.Minute
		began := time.Now()
		if got := sendEvent(t, h, divergedEvent()); got.status != http.StatusServiceUnavailable || time.Since(began) > 10*time.Second {
			t.Errorf("status %d after %s, %q", got.status, time.Since(began), got.text)
		}
	})
}

// An event waits for its turn, and its sender hangs up. A diverged event must be handled all the same,
// because etcdroll drops the older ones that wait for the same StatefulSet. No diverged event is dropped for a
// continue event.
func TestOnlyADivergedEventIsHandledAfterItsSenderHungUp(t *testing.T) {
	for name, c := range map[string]struct {
		event           event.Event
		reconciliations int // how many events are handled, with the first one
	}{
		"continue": {continueEvent(0), 1},
		"diverged": {divergedEvent(), 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := newFakeCluster(3)
				h, finishReconciliation := startReconciliation(t, cluster)
				ctx, hangUp := context.WithCancel(t.Context())
				sendInBackground(t, h, c.event, func(r *http.Request) { *r = *r.WithContext(ctx) })
				synctest.Wait()
				hangUp()
				synctest.Wait()
				finishReconciliation()
				synctest.Wait()
				if cluster.Count("get statefulset") != c.reconciliations {
					t.Errorf("%d reconciliations, want %d", cluster.Count("get statefulset"), c.reconciliations)
				}
				wantNoQueues(t, h)
			})
		})
	}
}
