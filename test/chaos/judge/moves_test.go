package judge

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// Invariant I9 in pkg/roll/doc.go.
func TestTooManyLeaderMovesAreReported(t *testing.T) {
	more := func(cause func(*historyBuilder)) Record {
		return cleanRollout(func(t *historyBuilder) {
			if cause != nil {
				cause(t)
			}
			t.moveLeader(5.2, 0)
			t.moveLeader(5.4, 2)
		})
	}
	checkFindings(t, more(nil), "2 leader moves, at most 1 were needed by then", "I9")
	if v := checkFindings(t, more(func(t *historyBuilder) {
		t.addFault(plan.Fault{Kind: plan.ChangeTemplate}, None, 1, 1)
		t.addFault(plan.Fault{Kind: plan.ChangeTemplate}, None, 2, 2)
	}), ""); v.MovesAllowed != 3 {
		t.Errorf("%d moves allowed, want 3", v.MovesAllowed)
	}
}

// An event after a leader move is no reason for that move.
// Invariant I9 in pkg/roll/doc.go.
func TestTheReasonForALeaderMoveComesBeforeIt(t *testing.T) {
	after := func(second float64) Record {
		return cleanRollout(func(t *historyBuilder) {
			t.moveLeader(5.2, 0) // member 0 must hand over again after nine seconds
			t.addFault(plan.Fault{Kind: plan.ChangeTemplate}, None, 1, 1)
			t.addFault(plan.Fault{Kind: plan.ChangeTemplate}, None, second, second)
		})
	}
	checkFindings(t, after(9), "")
	checkFindings(t, after(9.7), "3 leader moves, at most 2 were needed by then", "I9")
}

// When the template changes, the rollout starts again with the first pod. It needs two
// moves if this pod is the leader now.
// Invariant I9 in pkg/roll/doc.go.
func TestATemplateChangeWhileTheFirstPodIsTheLeaderAllowsTwoMoves(t *testing.T) {
	changedAt := func(second float64) Record {
		return cleanRollout(func(t *historyBuilder) {
			t.addFault(plan.Fault{Kind: plan.ChangeTemplate}, None, second, second)
			t.moveLeader(5.2, 1)
			t.replace(5.3, 2)
			t.moveLeader(8.5, 2)
		})
	}
	moves := func(f Finding) bool { return f.Invariant == "I9" }
	if v := Judge(changedAt(5.1)); v.MovesAllowed != 3 || slices.ContainsFunc(v.Findings, moves) {
		t.Errorf("it was the leader when the template changed: %d allowed, %+v", v.MovesAllowed, v.Findings)
	}
	if v := Judge(changedAt(4)); v.MovesAllowed != 3 || slices.ContainsFunc(v.Findings, moves) {
		t.Errorf("the move was running when the template changed: %d allowed, %+v", v.MovesAllowed, v.Findings)
	}
	if v := Judge(changedAt(1)); v.MovesAllowed != 2 || !slices.ContainsFunc(v.Findings, moves) {
		t.Errorf("it became the leader long after the change: %d allowed, %+v", v.MovesAllowed, v.Findings)
	}
}

// The pod must be replaced once more, so one more move is allowed.
// Invariant I9 in pkg/roll/doc.go.
func TestAPodThatIsRecreatedWithTheOldTemplateAllowsOneMoreMove(t *testing.T) {
	rolloutWithRecreatedPod := func(revision string) Record {
		return cleanRollout(func(t *historyBuilder) {
			t.addFault(plan.Fault{Kind: plan.ChangeTemplate}, None, 1, 1)
			t.terminatePod(5.05, 2) // it is recreated with this revision
			t.pod(5.1, 2, func(p *observer.PodState) { *p = observer.PodState{UID: "recreated", Revision: revision} })
			t.pod(5.15, 2, func(p *observer.PodState) { p.Ready = true })
			t.Report.Replaced[1].Ready = t.at(5.15)
			delete(t.down, 2)
			t.moveLeader(5.2, 0)
		})
	}
	if v := Judge(rolloutWithRecreatedPod(oldRevision)); slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Invariant == "I9" }) {
		t.Errorf("the pod must be replaced again, so one more move is allowed: %+v", v.Findings)
	}
	if v := Judge(rolloutWithRecreatedPod(newRevision)); !slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Invariant == "I9" }) {
		t.Errorf("the pod is up to date, so no more move is allowed: %+v", v.Findings)
	}
}

// After two failed moves to one member, etcdroll may choose another one. After one failed
// move it may not, even if it was announced twice.
// Invariant I9 in pkg/roll/doc.go.
func TestTwoFailedMovesToAMemberAllowAMoveToAnotherOne(t *testing.T) {
	asked := func(moves ...observer.Announcement) Record {
		return cleanRollout(func(t *historyBuilder) {
			for n, m := range moves {
				m.At, m.Seq, m.From = t.at(5.1), int64(n), id(2)
				t.Report.Announced = append(t.Report.Announced, m)
			}
			t.addFault(plan.Fault{Kind: plan.ChangeTemplate}, None, 1, 1) // this allows one more move
			t.moveLeader(5.2, 0)                                          // member 0 must hand over again after nine seconds
		})
	}
	to := func(i int, began int) observer.Announcement {
		return observer.Announcement{To: id(i), Began: time.Unix(int64(began), 0)}
	}
	for name, c := range map[string]struct {
		moves   []observer.Announcement
		allowed int
	}{
		"asked twice":                         {[]observer.Announcement{to(1, 1), to(1, 2), to(0, 3)}, 3},
		"asked once, announced twice":         {[]observer.Announcement{to(1, 1), to(1, 1), to(0, 3)}, 2},
		"asked once":                          {[]observer.Announcement{to(1, 1), to(0, 3)}, 2},
		"asked twice, no other member chosen": {[]observer.Announcement{to(1, 1), to(1, 2), to(1, 3)}, 2},
	} {
		v := Judge(asked(c.moves...))
		broken := slices.ContainsFunc(v.Findings, func(f Finding) bool { return f.Invariant == "I9" })
		if v.MovesAllowed != c.allowed || broken != (c.allowed < 3) {
			t.Errorf("%s: %d allowed, %+v", name, v.MovesAllowed, v.Findings)
		}
	}
}

func TestADrainOfAnotherRoundAllowsAMoveOnlyAroundItsNode(t *testing.T) {
	detour := func(node string, from, to float64) Record {
		b := newHistory(three, 1)
		b.replace(1, 2)
		b.pod(3, 2, func(p *observer.PodState) { p.Node = "node-2" })
		b.write(4, func(*observer.SetState) {})
		b.Cordons = []Cordon{{node, b.at(from), b.at(to)}}
		b.moveLeader(5, 0)
		b.replace(6, 1)
		b.moveLeader(9.5, 2)
		b.replace(10, 0)
		return b.converge(15)
	}
	checkFindings(t, detour("node-2", 4, 6), "")
	checkFindings(t, detour("node-1", 4, 6), "2 leader moves", "I9")
	checkFindings(t, detour("node-2", 0, 2), "2 leader moves", "I9")
}
