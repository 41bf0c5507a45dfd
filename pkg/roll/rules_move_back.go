package roll

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// strandedFollower gives the leadership back if a follower cannot reach the member that etcdroll has moved it to.
// The clients of that follower cannot write, and nothing else would end this: the new leader has a quorum.
//
// The gate OthersReachable prevents most such moves. But if packets between two followers are dropped, etcd reports
// them as connected until TCP gives up, which takes minutes.
//
// The rule comes before those for evictions, halts and pauses, because it only undoes etcdroll's own step.
func strandedFollower(v *view) (Decision, bool) {
	move := v.rec.OpenMove()
	from, to := indexOf(v.o.Snapshot, move.From), indexOf(v.o.Snapshot, move.To)
	follows := func(i int) bool {
		return i >= 0 && v.o.Member(i).Leader == move.To && v.o.Member(i).Term == v.rec.Term+1
	}
	if !follows(to) || !follows(from) || !v.o.Up(from) {
		return Decision{}, false
	}
	for i := range v.o.Set.PodCount() {
		// A member is without a leader for a moment in each election, and after its start. One that knows the leader
		// but not its term gets heartbeats and no entries, which etcd sends on another connection.
		m, ranBefore := v.o.Member(i), v.o.Pod(i).Started.Before(move.Started)
		if m.Reached && !follows(i) && m.Read != snapshot.Yes && ranBefore && v.since(move.Started) >= findsNewLeaderWithin {
			return v.moveBack(move, from, to, i), true
		}
	}
	return Decision{}, false
}

// indexOf is the index of the pod in which this member answers; -1 when there is none.
func indexOf(s snapshot.Snapshot, id snapshot.ID) int {
	return slices.IndexFunc(s.Members, func(m snapshot.Member) bool { return m.Reached && m.ID == id && id != 0 })
}

// moveBack undoes the move, and halts a rollout.
func (v *view) moveBack(move rollout.UnconfirmedMove, from, to, stranded int) Decision {
	name := v.o.Set.PodName
	message := fmt.Sprintf("%s does not reach the new leader %s, so the leadership moves back to %s; check the network between %[1]s and %[2]s", name(stranded), name(to), name(from))
	d := v.halt(rollout.ReasonLeaderMoveFailed, from, message)
	if v.lastRolloutStaysFinished() || v.o.Halted() { // the move was for an eviction
		d = v.withSameStatus(v.step(rollout.StepNote, rollout.ReasonLeaderMoveFailed, from, message))
	}
	r := &d.Write.Record
	countMove(r, v.o.Snapshot, move)
	r.Step, r.UnconfirmedMove = nil, &rollout.UnconfirmedMove{To: move.From, Started: v.o.Now} // without From, this move is never undone
	r.BrokenLink = &rollout.BrokenLink{Between: [2]int{stranded, to}, Seen: v.o.Now}
	d.Effect = Effect{Kind: MoveLeader, Index: to, From: move.To, To: move.From}
	return d
}

// tcpGivesUp is how long Linux retransmits by default. After that, etcd's metrics show a broken connection.
const tcpGivesUp = 16 * time.Minute

// atBrokenLink says that the member at index i may still be unable to reach another one, whatever etcd reports.
func (v *view) atBrokenLink(i int) bool {
	link := v.rec.BrokenLink
	if link == nil || v.since(link.Seen) >= tcpGivesUp {
		return false
	}
	restarted := func(end int) bool { return v.o.Pod(end).Started.After(link.Seen) }
	return slices.Contains(link.Between[:], i) && !slices.ContainsFunc(link.Between[:], restarted)
}
