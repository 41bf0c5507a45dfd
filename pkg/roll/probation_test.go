package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func TestAHaltKeepsItsCauseWhileANewLivenessProbeMayKillThePodAgain(t *testing.T) {
	for _, c := range []struct {
		firstRun  bool
		ready     time.Duration
		causeGone bool
	}{{false, time.Second, false}, {false, time.Hour, true}, {true, time.Second, true}} {
		o := with(outdated(3), updated(2), func(o *Observed) {
			o.Status = rollout.Status{Phase: rollout.PhaseHalted, Reason: rollout.ReasonNotReady, HaltedRevision: newRev, HaltID: "h"}
			o.Successors = []snapshot.Successor{{Probation: time.Minute}, {Probation: time.Minute}, {}}
			o.Pods[2].Started, o.Pods[2].FirstRun = o.Now.Add(-c.ready), c.firstRun
		})
		if d := Next(o); d.Write == nil || d.Write.Record.Recovery == nil || d.Write.Record.Recovery.CauseGone != c.causeGone {
			t.Errorf("%+v: %s", c, d)
		}
	}
}

func TestASecondRestartDuringAProbationHalts(t *testing.T) {
	restarts := func(n int) func(*Observed) {
		return func(o *Observed) { o.Pods[2].Restarts, o.Pods[2].Started = n, o.Now }
	}
	o := with(onePodReplaced(), restarts(3), func(o *Observed) { // these came before it was Ready
		o.Successors = []snapshot.Successor{{Probation: time.Minute}, {Probation: time.Minute}, {}}
	})
	o = afterStep(afterStep(o), later(50*time.Second), restarts(4))
	if o = afterStep(o, later(50*time.Second)); o.Halted() || o.Record.Step == nil {
		t.Fatalf("after one restart: %+v", o.Status)
	}
	if d := Next(with(afterStep(with(o, later(time.Minute))), restarts(9))); d.Outcome == Halted {
		t.Errorf("after the probation: %s", d)
	}
	if d := Next(with(o, restarts(5), func(o *Observed) { o.Probed = false })); d.Needs != Members {
		t.Errorf("before it knows whether the probation lasts: %s", d)
	}
	halted := afterStep(with(o, restarts(5)))
	if !halted.Halted() || halted.Status.Reason != rollout.ReasonPodBroken || !strings.Contains(halted.Status.Message, "liveness probe") {
		t.Fatalf("after two restarts: %+v", halted.Status)
	}
	halted.ResumeToken = halted.Status.HaltID
	resumed := afterStep(afterStep(afterStep(halted)))
	if again := afterStep(with(resumed, restarts(7))); resumed.Halted() || !again.Halted() {
		t.Errorf("after a resume %+v, and after two more restarts %+v", resumed.Status, again.Status)
	}
}
