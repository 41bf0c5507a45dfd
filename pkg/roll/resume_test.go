package roll

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func haltedWithID(o *Observed) {
	o.Status = rollout.Status{Phase: rollout.PhaseHalted, Reason: rollout.ReasonNotReady, HaltedRevision: o.Set.UpdateRevision, HaltID: "h"}
}

func postedResume(o *Observed) { o.Intent = Intent{Kind: Resume, HaltID: "h"} }

// The halt protects the members, so an event that ends it may add nothing else, and may take no lock away.
func TestAPostedResumeEndsTheHaltInOneWriteWhateverElseIsDue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := with(anyObservation(t), haltedWithID, ordinaryEvent)
		o.Record.UID, o.ResumeToken = o.Set.UID, ""
		without, d := Next(o), Next(with(o, postedResume))
		if d.Needs != "" {
			return
		}
		if d.Write == nil || d.Write.Status.HaltID == "h" {
			t.Fatalf("still halted: %s", d)
		}
		if d.Disruption() == InterruptsMember {
			t.Fatalf("a member is taken down: %s", d)
		}
		if without.Step == rollout.StepLock && (!d.Write.SetPartition || d.Write.Partition != without.Write.Partition) {
			t.Fatalf("the lock is lost: %s", d)
		}
	})
}

func TestAResumeAfterTheLastMemberDoesNotShortenItsCoolDown(t *testing.T) {
	o := with(outdated(3), updated(0, 1, 2), newRevisionIsCurrent, haltedWithID)
	o.Pods[0].ReadyChanged = o.Now.Add(-2 * time.Second)
	if o = afterStep(with(o, postedResume)); o.Halted() || o.Status.Phase != rollout.PhaseRolling {
		t.Fatalf("status %+v", o.Status)
	}
	o = with(o, ordinaryEvent)
	if d := Next(o); d.Reason != rollout.ReasonCoolingDown {
		t.Errorf("during the cool-down: %s", d)
	}
	if d := Next(with(o, later(time.Hour))); d.Outcome != Converged {
		t.Errorf("after the cool-down: %s", d)
	}
}

func TestAResumeEndsTheHaltOfAStatefulSetThatIsUnsupportedSince(t *testing.T) {
	o := with(outdated(3), haltedWithID)
	o.Set.Strategy = snapshot.StrategyUnknown
	o = afterStep(with(o, postedResume))
	if d := Next(with(o, ordinaryEvent)); o.Halted() || d.Outcome != Blocked || d.Reason != rollout.ReasonStatefulSetUnsupported {
		t.Errorf("status %+v, then %s", o.Status, d)
	}
}

// Without its step, the election would count as unplanned, and a second move could begin meanwhile.
func TestAResumeKeepsTheLeaderMoveOfAnEviction(t *testing.T) {
	o := afterStep(with(outdated(3), ledBy(1), haltedWithID, evict(1)))
	if !o.Record.Step.Is(rollout.StepMove) {
		t.Fatalf("the eviction moves no leader: %+v", o.Record)
	}
	if o = afterStep(with(o, postedResume)); o.Halted() || !o.Record.Step.Is(rollout.StepMove) {
		t.Errorf("status %+v, step %+v", o.Status, o.Record.Step)
	}
}
