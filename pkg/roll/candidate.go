package roll

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// needsLeaderMove says that the pod at index i may not be taken down yet, because its member
// leads, or because the leader is unknown. There are three exceptions. In a single replica, no
// other member could take over, so the gate QuorumRemains decides whether the service may be
// interrupted. A pod without a node runs no leader. Before etcd 3.3, a leader hands over by itself when its pod stops.
func (v *view) needsLeaderMove(i int) bool {
	if v.o.Set.Replicas == 1 || v.movesBlindly(i) {
		return false
	}
	leader := v.o.LeaderDespite(snapshot.Plan{Pod: i, PodBroken: true}.Despite(v.o.awaitingRepair(i)...))
	return leader < 0 || leader == i && !v.o.Member(i).CannotMoveLeadership()
}

// moveLeader moves the leadership away from the pod at index, before this pod is taken down.
// The best candidate becomes the new leader.
func (v *view) moveLeader(index int) Decision {
	leader := v.o.LeaderIndex()
	if leader < 0 {
		return v.block(rollout.ReasonLeaderUnknown, index, nil, "it is not known which member leads")
	}
	candidates := v.candidates(index)
	if len(candidates) == 0 {
		message := "no other member can take over the leadership"
		if f := guard.JudgeGate(guard.OthersReachable, v.o.Snapshot, snapshot.Plan{Pod: index}); !f.Passed {
			message += ": " + f.Measured
		} else if link := v.rec.BrokenLink; link != nil && v.atBrokenLink(link.Between[0]) {
			message += fmt.Sprintf(": %s did not reach %s after the last move; check the network between them; etcdroll tries again at %s",
				v.o.Set.PodName(link.Between[0]), v.o.Set.PodName(link.Between[1]), link.Seen.Add(tcpGivesUp).UTC().Format(time.RFC3339))
		}
		return v.block(rollout.ReasonNoCandidate, index, nil, message)
	}
	if moves := v.rec.CountOf(v.o.moveAim(index)); moves.IsLoop() {
		return v.halt(rollout.ReasonLeaderMoveFailed, index, fmt.Sprintf("etcdroll has moved the leadership away from %s %d times, and it "+
			"returns each time; look for a tool that runs move-leader, and for elections in the logs of the members",
			v.o.Set.PodName(index), moves.Times))
	}
	to := candidates[0]
	if v.failedMoves(to) >= v.o.Limits.MoveTries { // the other candidates have also reached this limit, or they would come first
		return v.halt(rollout.ReasonLeaderMoveFailed, index, fmt.Sprintf("no other member has taken over the leadership of all followers; etcdroll has given up on %d members", len(candidates)))
	}
	if v.followersReach(to) != snapshot.Yes { // this ends with a bound, and a worse candidate would cost another move
		return v.wait(rollout.ReasonReconnecting, index, inASecond, "the followers may not be connected to "+v.o.Set.PodName(to)+" yet")
	}
	from := v.o.Member(leader).ID
	d := v.step(rollout.StepMove, rollout.ReasonMovingLeader, index, fmt.Sprintf("leadership moves from %s to %s", v.o.Set.PodName(leader), v.o.Set.PodName(to)))
	r := &d.Write.Record
	rememberMembers(r, v.o.Snapshot)
	r.Step = &rollout.Step{Kind: rollout.StepMove, Index: index, Target: v.target(), Started: v.o.Now, From: from, To: v.o.Member(to).ID, ToIndex: to}
	d.Effect = Effect{Kind: MoveLeader, Index: leader, From: from, To: v.o.Member(to).ID}
	return d
}

// failedMoves is how often a leader move to the member at index i has failed.
func (v *view) failedMoves(i int) int { return v.rec.MoveTries[v.o.Member(i).ID.String()] }

// candidates lists the members that can take over the leadership from the pod at index, the
// best first.
func (v *view) candidates(index int) []int {
	list := v.o.podsWhere(func(i int) bool {
		return i != index && v.canLead(i) && !v.atBrokenLink(i) && v.followersReach(i) != snapshot.No
	})
	slices.SortStableFunc(list, v.prefer)
	return list
}

// canLead says that the member at index i is a healthy voter and has applied every entry.
func (v *view) canLead(i int) bool {
	m := v.o.Member(i)
	return v.o.Up(i) && serves(m) && !m.Learner && m.ID != 0 && snapshot.Lag(v.o.Snapshot, m) == 0
}

// followersReach says whether every follower that answers is connected to the member at index i. Otherwise this member
// could win with the old leader's vote, and lose its quorum when the old leader stops. No override changes this.
func (v *view) followersReach(i int) snapshot.Answer {
	leader, all := v.o.LeaderIndex(), snapshot.Yes
	for j := range v.o.Set.PodCount() {
		if j == i || j == leader || !v.o.Member(j).Reached {
			continue
		}
		switch guard.Connected(v.o.Snapshot, i, j) {
		case snapshot.No:
			return snapshot.No
		case snapshot.Unknown:
			all = snapshot.Unknown
		}
	}
	return all
}

// prefer compares two candidates for the leadership by their indexes. The better one comes
// first. Each line decides only if all lines above it find no difference.
func (v *view) prefer(a, b int) int {
	upForLong := func(i int) bool { return guard.ReadyFor(v.o.Snapshot, i) >= v.o.Limits.CandidateUp }
	readsFast := func(i int) bool { return v.o.Member(i).ReadTook <= v.o.Limits.SlowRead }
	return cmp.Or(
		// A member comes last if the leadership did not move to it in MoveTries tries.
		trueFirst(v.failedMoves(a) < v.o.Limits.MoveTries, v.failedMoves(b) < v.o.Limits.MoveTries),
		// One failed move counts as none here, because the function may have died before it asked the leader.
		cmp.Compare(max(1, v.failedMoves(a)), max(1, v.failedMoves(b))),
		// A pod whose node is being drained will be evicted next.
		trueFirst(!v.o.Pod(a).NodeDrained, !v.o.Pod(b).NodeDrained),
		// A pod on the new revision need not hand over again.
		trueFirst(!v.o.OutdatedAt(a), !v.o.OutdatedAt(b)),
		// A single failed move counts only between members that are equal so far.
		cmp.Compare(v.failedMoves(a), v.failedMoves(b)),
		trueFirst(upForLong(a), upForLong(b)),
		trueFirst(readsFast(a), readsFast(b)),
		v.compareIndexes(a, b),
	)
}

// compareIndexes finds the better new leader if both pods are outdated, or both are updated. Pods
// are replaced from the highest index down. So among outdated pods the lowest index is better,
// because its member can lead until the end. Among updated pods the highest index is better,
// because its member has run for the longest time.
func (v *view) compareIndexes(a, b int) int {
	if v.o.OutdatedAt(a) {
		return cmp.Compare(a, b)
	}
	return cmp.Compare(b, a)
}

// trueFirst compares two bools for sorting; true comes first.
func trueFirst(a, b bool) int {
	rank := map[bool]int{true: 0, false: 1}
	return rank[a] - rank[b]
}
