package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Forecast tells people how the rollout will go on. No decision depends on it.
type Forecast struct {
	Plan    snapshot.Plan // the next step; its pod is -1 when no pod is outdated
	Verdict guard.Verdict // every gate, evaluated for that step
	Order   []int         // indexes of the outdated pods, in the order of their replacement
	Moves   int           // leader moves that are still to come; -1 when they cannot be predicted
	Waits   string        // why the next restart waits for its time; "" if it does not
}

// Predict tells people how the rollout will go on: which pod is replaced next, what every gate says
// about that step, and what follows if nothing goes wrong.
func Predict(o Observed) Forecast {
	v := newView(o)
	plan := v.o.planFor(v.next.pod)
	order, leaderMoves := simulate(v.o)
	f := Forecast{Plan: plan, Verdict: v.judge(plan), Order: order, Moves: leaderMoves}
	for _, w := range []wait{forWindow, forLastMember} { // also during a pause, which a person may be about to end
		if plan.Pod != noPod && slices.Contains(table[v.next.cause], w) && v.applies(w, plan.Pod) {
			_, _, f.Waits, _ = v.describe(w, plan.Pod)
		}
	}
	return f
}

// simulate predicts the rest of the rollout, so that people can see it beforehand. It uses the real rules for
// choosing pods and leaders. It returns the indexes of the pods in the order of their replacement, and the number
// of leader moves: -1 when the leader is unknown, or when no member could take over from it.
func simulate(o Observed) (order []int, moves int) {
	o.Pods, o.Members = slices.Clone(o.Pods), slices.Clone(o.Members)
	o.Probed = true
	everyone := lookup.Map(o.Members, func(m snapshot.Member) snapshot.ID { return m.ID })
	// Assume that every member that answers is healthy and connected, so that it can become the leader.
	for i := range o.Members {
		m := &o.Members[i]
		if m.Reached {
			m.Learner, m.Read, m.Last.Applied = false, snapshot.Yes, max(o.Commit, m.Last.Applied)
			m.ActivePeers = everyone
		}
	}
	leaderKnown := o.LeaderIndex() >= 0
	for range o.Set.PodCount() {
		v := newView(o)
		next := v.next.pod
		if next < 0 {
			break
		}
		order = append(order, next)
		if candidates := v.candidates(next); leaderKnown && v.needsLeaderMove(next) {
			moves, leaderKnown = moves+1, len(candidates) > 0
			for i := 0; leaderKnown && i < len(o.Members); i++ {
				o.Members[i].Leader = o.Member(candidates[0]).ID
			}
		}
		pod := &o.Pods[next]
		pod.Exists, pod.Owned, pod.Terminating, pod.Ready = true, true, false, true
		pod.Revision = o.Set.UpdateRevision
	}
	if !leaderKnown {
		moves = -1
	}
	return order, moves
}
