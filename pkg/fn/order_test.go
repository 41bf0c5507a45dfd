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
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// presentState is what a trigger with an up-to-date cache puts into its event.
func presentState(c *fakeCluster, hold events.Hold) events.Diverged {
	o := observe.Read(c.StatefulSet, nil, noon)
	return events.Diverged{
		UID: o.Set.UID, Generation: o.Set.Generation, TargetRevision: o.Set.UpdateRevision, Seq: o.Record.Seq, Hold: hold,
	}
}

// sendAndFollow sends the event and then each continue event of the answers, as a broker does.
func sendAndFollow(t *testing.T, c *fakeCluster, e event.Event) {
	t.Helper()
	for range 3 {
		got := sendEvent(t, newHandler(c), e, preferReply)
		if got.eventType() != events.TypeContinue {
			return
		}
		e = *got.event
	}
}

func wantMayReplace(t *testing.T, c *fakeCluster, want int, when string) {
	t.Helper()
	if got := partition(c.StatefulSet); got != want {
		t.Fatalf("%s, the partition is %d, want %d: %s", when, got, want, c.Annotation(t, keys.AnnotationMessage))
	}
}

// Cases KN-04 and SS-29 in test/checks/cases.
func TestAnEventAboutAnOlderStateLiftsNoHoldAndStartsNoRollout(t *testing.T) {
	for name, makeOld := range map[string]func(*events.Diverged){
		"of a deleted namesake":   func(d *events.Diverged) { d.UID = "uid-before" },
		"of an earlier spec":      func(d *events.Diverged) { d.Generation-- },
		"of the previous rollout": func(d *events.Diverged) { d.TargetRevision = fixture.OldRevision },
		"from before a write":     func(d *events.Diverged) { d.Seq-- },
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newFakeCluster(3)
			sendEvent(t, newHandler(cluster), divergedEvent()) // converges
			cluster.withNewTemplate()
			sendOldEventTwice := func() {
				old := presentState(cluster, events.Hold{})
				makeOld(&old)
				sendAndFollow(t, cluster, events.NewDiverged(target, old, noon))
				sendAndFollow(t, cluster, events.NewDiverged(target, old, noon))
			}
			sendOldEventTwice()
			wantMayReplace(t, cluster, mayReplaceNone, "before the hold")

			sendAndFollow(t, cluster, events.NewHeld(target, presentState(cluster, events.Hold{WaitsFor: "staging/etcd"}), noon))
			sendOldEventTwice()
			if reason := cluster.Annotation(t, keys.AnnotationReason); reason != "WaitingForWave" || len(cluster.patches) != 2 {
				t.Fatalf("the reason is %s after %d writes", reason, len(cluster.patches))
			}

			for range 2 { // the first event only ends the wait
				sendAndFollow(t, cluster, events.NewDiverged(target, presentState(cluster, events.Hold{}), noon))
			}
			wantMayReplace(t, cluster, mayReplaceEtcd2, "in its turn")
		})
	}
}

func TestAnEventAboutAnOlderStateStillLocksAndAsksForAnEviction(t *testing.T) {
	old := events.Diverged{UID: string(fixture.SetUID), Generation: 1, TargetRevision: fixture.OldRevision}
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0))
	sendAndFollow(t, cluster, events.NewDiverged(target, old, noon))
	wantMayReplace(t, cluster, mayReplaceNone, "after the event")

	cluster, old.Eviction = newFakeCluster(3), &events.Eviction{PodUID: "uid-etcd-2", Request: "review-1"}
	sendEvent(t, newHandler(cluster), events.NewDiverged(target, old, noon))
	if e := observe.Read(cluster.StatefulSet, nil, noon).Record.Eviction; e == nil || e.AllowedRequest != "review-1" {
		t.Errorf("the eviction is not allowed: %+v", e)
	}
}

func TestALateHoldDoesNotStopARolloutThatRuns(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	late := events.NewHeld(target, presentState(cluster, events.Hold{WaitsFor: "staging/etcd"}), noon)
	sendEvent(t, newHandler(cluster), divergedEvent())
	cluster.StatefulSet.Status.ObservedGeneration = cluster.StatefulSet.Generation
	sendEvent(t, newHandler(cluster), late)
	if o := observe.Read(cluster.StatefulSet, nil, noon); o.Held() {
		t.Errorf("the hold is back: %+v", o.Record.Hold)
	}
}

func TestWhatAnEventLeavesOutDoesNotMakeItOutdated(t *testing.T) {
	for data, starts := range map[string]bool{
		``: true, `not JSON`: true, `{"uid":"","seq":0}`: true, `{"uid":"uid-set"}`: true,
		`{"uid":"uid-set","targetRevision":"etcd-b"}`: true, `{"uid":"uid-set","seq":1}`: true,
		`{"uid":"uid-set","seq":0}`: false,
	} {
		cluster := newFakeCluster(3)
		sendEvent(t, newHandler(cluster), divergedEvent()) // converges
		cluster.withNewTemplate()
		e := divergedEvent()
		e.DataEncoded = []byte(data)
		sendEvent(t, newHandler(cluster), e)
		if started := partition(cluster.StatefulSet) == mayReplaceEtcd2; started != starts {
			t.Errorf("with the data %s, started is %t", data, started)
		}
	}
}

// The trigger has given the place of the halted rollout to another one.
// Cases KN-04 and SS-29 in test/checks/cases.
func TestAResumedRolloutWaitsForItsTurn(t *testing.T) {
	cluster := haltedCluster(newFakeCluster(3).withNewTemplate())
	cluster.StatefulSet.Annotations[keys.AnnotationRollout] =
		`{"uid":"uid-set","seq":7,"target":"etcd-b","pods":{"2":{"began":"2026-11-30T10:00:00Z"}}}`
	beforeTheResume := events.NewDiverged(target, presentState(cluster, events.Hold{}), noon)
	sendAndFollow(t, cluster, events.NewResume(target, presentHalt, noon))
	sendAndFollow(t, cluster, beforeTheResume)
	if id := cluster.Annotation(t, keys.AnnotationHaltID); id != "" {
		t.Fatalf("the rollout is still halted: %s", id)
	}
	wantMayReplace(t, cluster, mayReplaceNone, "after the resume")
	sendAndFollow(t, cluster, events.NewDiverged(target, presentState(cluster, events.Hold{}), noon))
	wantMayReplace(t, cluster, mayReplaceEtcd2, "in its turn")
}

// losesAnswers accepts each write, but does not say so.
type losesAnswers struct{ *fakeCluster }

func (c losesAnswers) PatchSet(ctx context.Context, namespace, name string, p patch.Patch) error {
	if err := c.fakeCluster.PatchSet(ctx, namespace, name, p); err != nil {
		return err
	}
	return context.DeadlineExceeded
}

// Case KN-04 in test/checks/cases.
func TestARequestEndsAfterAWriteWithAnUnknownResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := haltedCluster(newFakeCluster(3).withNewTemplate())
		cluster.StatefulSet.Annotations[keys.AnnotationResume] = presentHalt
		h := newHandler(cluster)
		h.Actor.API, h.MaxWait = losesAnswers{cluster}, 5*time.Second
		if got := sendEvent(t, h, divergedEvent()); got.status != http.StatusAccepted || len(cluster.patches) != 1 {
			t.Errorf("status %d after %d writes", got.status, len(cluster.patches))
		}
	})
}

// Case KN-04 in test/checks/cases.
func TestALateEventDoesNotDisplaceOneAboutThePresentState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(3)
		sendEvent(t, newHandler(cluster), divergedEvent()) // converges
		present := presentState(cluster.withNewTemplate(), events.Hold{})
		old := present
		old.Seq--
		h, mayRead := newHandler(cluster), make(chan struct{})
		cluster.Before["get statefulset"] = func() { <-mayRead }
		for _, e := range []event.Event{continueEvent(0), events.NewDiverged(target, present, noon), events.NewDiverged(target, old, noon)} {
			sendInBackground(t, h, e)
			synctest.Wait()
		}
		close(mayRead)
		synctest.Wait()
		wantMayReplace(t, cluster, mayReplaceEtcd2, "after all three events")
		wantNoQueues(t, h)
	})
}
