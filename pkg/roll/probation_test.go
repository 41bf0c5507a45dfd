package roll

import (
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
