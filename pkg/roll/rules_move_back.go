package roll

import (
	"fmt"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// strandedFollower gives the leadership back if a follower cannot reach the member that etcdroll has moved it to.
// The clients of that follower cannot write, and nothing else would end this: the new leader has a quorum.
//
// The gate OthersReachable prevents most such moves. But if packets between two followers are dropped, etcd reports
// them as connected until TCP gives up, which takes minutes.
//
// The rule comes before those for evictions, halts and pauses, because it only undoes etcdroll's own step.
func strandedFollower(v *view) (Decision, bool) {
	move := v.rec.openMove()
	from, to := v.indexOf(move.From), v.indexOf(move.To)
	follows := func(i int) bool {
		return i >= 0 && v.o.Member(i).Leader == move.To && v.o.Member(i).Term == v.rec.Term+1
	}
	if !follows(to) || !follows(from) || !v.o.Pod(from).Usable() {
		return Decision{}, false
	}
	for i := range v.o.Set.PodCount() {
		// A member is without a leader for a moment in each election, and after its start.
		m, ranBefore := v.o.Member(i), v.o.Pod(i).Started.Before(move.Started)
		if m.Reached && m.Leader == 0 && m.Read != guard.Yes && ranBefore && v.since(move.Started) >= findsNewLeaderWithin {
			return v.moveBack(move, from, to, i), true
		}
	}
	return Decision{}, false
}

// indexOf is the index of the pod in which this member answers; -1 when there is none.
func (v *view) indexOf(id guard.ID) int {
	for i, m := range v.o.Members {
		if m.Reached && m.ID == id && id != 0 {
			return i
		}
	}
	return -1
}

// moveBack undoes the move, and halts a rollout. It gives up both ends of the broken connection as leaders, because
// a drain would otherwise repeat the move every few seconds.
func (v *view) moveBack(move UnconfirmedMove, from, to, stranded int) Decision {
	name := v.o.Set.PodName
	message := fmt.Sprintf("%s does not reach the new leader %s, so the leadership moves back to %s; check the network between %[1]s and %[2]s", name(stranded), name(to), name(from))
	d := v.halt(ReasonLeaderMoveFailed, from, message)
	if v.lastRolloutStaysFinished() || v.o.Halted() { // the move was for an eviction
		d = v.step(StepNote, ReasonLeaderMoveFailed, from, message)
		d.Write.Status = v.o.Status
	}
	r := &d.Write.Record
	r.countMove(move.Started)
	r.Step, r.UnconfirmedMove = nil, &UnconfirmedMove{To: move.From, Started: v.o.Now} // without From, this move is never undone
	r.MoveTries[move.To.String()], r.MoveTries[v.o.Member(stranded).ID.String()] = v.o.Limits.MoveTries, v.o.Limits.MoveTries
	d.Effect = Effect{Kind: MoveLeader, Index: to, From: move.To, To: move.From}
	return d
}
