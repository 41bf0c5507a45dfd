package round

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/relay"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func at(second int) time.Time { return start.Add(time.Duration(second) * time.Second) }

func state(second int, phase rollout.Phase, halt string) observer.SetState {
	return observer.SetState{At: at(second), Annotations: map[string]string{
		keys.AnnotationPhase: string(phase), keys.AnnotationHaltID: halt, keys.AnnotationReason: "NotHealthy"}}
}

func TestEachHaltIsCountedOnce(t *testing.T) {
	r := judge.Record{Started: at(0), History: observer.History{Sets: []observer.SetState{
		state(-1, rollout.PhaseHalted, "before"), state(1, rollout.PhaseRolling, ""), state(2, rollout.PhaseHalted, "a"), state(3, rollout.PhaseHalted, "a"),
		state(4, rollout.PhaseRolling, ""), state(5, rollout.PhaseHalted, "b"), state(6, rollout.PhaseConverged, ""),
	}}}
	got := haltsIn(r)
	if len(got) != 2 || got[0].ID != "a" || !got[0].At.Equal(at(2)) || got[1].ID != "b" || got[1].Reason != "NotHealthy" {
		t.Errorf("%+v", got)
	}
}

// When a member is cut off and its pod is deleted, the new pod is not cut off.
func TestFaultsOfAMemberEndWithItsPod(t *testing.T) {
	incident := func(kind plan.Kind, uid string) judge.Incident {
		return judge.Incident{Fault: plan.Fault{Kind: kind}, UID: uid, From: at(1), To: at(9)}
	}
	r := judge.Record{
		Incidents: []judge.Incident{incident(plan.Cut, "a"), incident(plan.Cut, "b"), incident(plan.Lose, "")},
		History:   observer.History{Pods: []observer.PodState{{UID: "a", At: at(3), Terminating: true}, {UID: "a", At: at(4), Deleted: true}, {UID: "b", At: at(10), Deleted: true}}},
	}
	endWithPods(&r)
	for n, want := range []int{4, 9, 9} {
		if got := r.Incidents[n].To; !got.Equal(at(want)) {
			t.Errorf("incident %d ends at %s, want %s", n, got, at(want))
		}
	}
}

func TestARolloutEndsWithTheLastWriteOrFault(t *testing.T) {
	h := observer.History{Sets: []observer.SetState{state(1, "", ""), state(5, "", "")}}
	for faultsOver, want := range map[int]int{3: 5, 7: 7} {
		if got := convergedAt(h, at(faultsOver)); !got.Equal(at(want)) {
			t.Errorf("faults over at %d: converged at %s, want %s", faultsOver, got, at(want))
		}
	}
}

func TestAnEventThatIsNotAnsweredIsNotOver(t *testing.T) {
	list := []relay.Event{{At: at(1), Status: 200}, {At: at(4), Failed: "refused"}}
	if got := lastOf(list, at(2)); !got.Equal(at(4)) {
		t.Errorf("the last was at %s", got)
	}
	if got := lastOf(append(list, relay.Event{At: at(3)}), at(2)); time.Since(got) > time.Minute {
		t.Errorf("an event is not answered, but the last one was at %s", got)
	}
}

func TestTheMaximumDurationGrowsWithTheMembers(t *testing.T) {
	if d := MaxDuration(5) - MaxDuration(3); d != 2*(MaxDuration(2)-MaxDuration(1)) {
		t.Errorf("two more members add %s", d)
	}
}

func TestALateStatusOfKubernetesIsNoChangeAfterTheEnd(t *testing.T) {
	end, onlyStatus := state(1, rollout.PhaseConverged, ""), state(3, rollout.PhaseConverged, "")
	onlyStatus.CurrentRevision = "new"
	if got := changesSince(at(2), []observer.SetState{end, onlyStatus}); len(got) != 0 {
		t.Errorf("a new status counts: %q", got)
	}
	if got := changesSince(at(2), []observer.SetState{end, state(3, rollout.PhaseRolling, "")}); len(got) != 1 {
		t.Errorf("a new annotation must count once: %q", got)
	}
}
