package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Member 1 leads, and its pod is replaced next. So etcdroll moves the leadership to member 2,
// which runs the new revision, or to member 0, which is outdated and would have to hand over
// again. Earlier moves to them have failed.
// Case ET-03 in test/checks/cases.
func TestTheNextCandidateIsTriedAfterTwoFailedMoves(t *testing.T) {
	decide := func(failuresOf2, failuresOf0, moveTries int) Decision {
		o := with(outdated(3), ledBy(1), updated(2), later(time.Hour))
		o.Limits.MoveTries = moveTries
		failures := map[string]int{memberID(2).String(): failuresOf2, memberID(0).String(): failuresOf0}
		o.Record = rollout.Record{UID: o.Set.UID, Target: newRev, Seq: 5, Started: noon, MoveTries: failures}
		return Next(o)
	}
	for _, c := range []struct {
		failuresOf2, failuresOf0, moveTries int
		want                                int // the member that should lead next
	}{
		{0, 0, 3, 2},
		{1, 0, 3, 2}, // one failure counts as none, because the function may have died before it called etcd
		{2, 0, 3, 0},
		{2, 1, 3, 0},
		{2, 2, 3, 2},
		{3, 2, 3, 0}, // after moveTries failures, the member is not tried again
		{1, 0, 1, 0},
	} {
		d := decide(c.failuresOf2, c.failuresOf0, c.moveTries)
		if d.Step != rollout.StepMove || d.Effect.To != memberID(c.want) {
			t.Errorf("%+v: %s", c, d)
		}
	}
	if d := decide(3, 3, 3); d.Reason != rollout.ReasonLeaderMoveFailed {
		t.Errorf("no candidate is left: %s", d)
	}
}
