package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// mostElections is how many the record has room for.
const mostElections = 10

func noteElection(r *rollout.Record, e rollout.Election) {
	r.Elections = latest(mostElections, append(slices.Clone(r.Elections), e))
}

// countElections counts the elections that etcdroll did not plan, because it waits after each of them. Every
// election raises the raft term by one. So each term that no leader move of etcdroll explains is an unplanned
// election.
func countElections(r *rollout.Record, s snapshot.Snapshot) {
	term := s.AgreedTerm()
	restored := term > 0 && term < r.Term && r.OpenMove().To == 0 && serves(s.Member(s.LeaderIndex())) // a term never falls
	if r.Term == 0 || restored {
		r.FirstTerm, r.Term = term, term
	}
	endMove(r, s, term)
	if term == 0 && r.Term > 0 && !r.Step.Is(rollout.StepMove) {
		term = leadersTerm(s)
	}
	if r.UnconfirmedMove != nil && !confirmMove(r, s, term) {
		return // a new term may be that of the move, and the gate LeaderAgreed blocks until this is known
	}
	if hasOneMember(s) {
		// It elects itself at each start, which says nothing about its health.
		r.Term = max(r.Term, term)
	}
	if term > r.Term {
		r.UnplannedElections += int(term - r.Term)
		r.UnplannedAt, r.Term = electionTime(r, s), term
		noteElection(r, rollout.Election{At: r.UnplannedAt, From: noPod, To: s.LeaderIndex()})
	}
	if term > 0 {
		r.UnwatchedSince = time.Time{}
	}
}

// hasOneMember also looks at the member list, which may have members outside the StatefulSet.
func hasOneMember(s snapshot.Snapshot) bool {
	return s.Set.PodCount() == 1 && len(s.Member(0).Peers) <= 1
}

// leadersTerm counts when the members report different terms. A member that lags reports an old one. It may be evicted
// although it disagrees, so it must not hide an election.
func leadersTerm(s snapshot.Snapshot) uint64 { return s.Member(s.LeaderIndex()).Term }

// electionTime is when an election happened that etcdroll notices now. etcd does not say it. During a halt or a
// pause nobody has asked, so the election gets the earliest time that is possible. Like an election before a rollout,
// it then delays no step for a cluster that may have been quiet for days. The next election does.
func electionTime(r *rollout.Record, s snapshot.Snapshot) time.Time {
	if r.UnwatchedSince.IsZero() {
		return s.Now
	}
	leaderStarted := s.Pod(s.LeaderIndex()).Started
	return latestOf(r.UnwatchedSince, leaderStarted)
}

// noteUnwatched records when etcdroll stops asking the members. o has the new status.
func noteUnwatched(r *rollout.Record, o Observed) {
	if o.StandsStill() && r.Term > 0 && r.UnwatchedSince.IsZero() {
		r.UnwatchedSince = o.Now
	}
}

// endMove ends the recorded leader move once its result is known. Only the members show the
// result, because the answer to the call may have been lost.
func endMove(r *rollout.Record, s snapshot.Snapshot, term uint64) {
	step := r.Step
	if !step.Is(rollout.StepMove) || !s.Probed {
		return
	}
	leader := s.Member(s.LeaderIndex()).ID
	unknown := leader == 0 || term == 0
	// A member reports the new leader at once. It reports the new term only after it has
	// applied the first entry of that term.
	notVisibleYet := unknown || term == r.Term && (leader == step.From || leader == step.To)
	switch {
	case !unknown && leader == step.To && term > r.Term:
		countMove(r, s, r.OpenMove())
	case notVisibleYet && s.Now.Sub(step.Started) < s.Limits.CallWindow:
		return // the call may still be under way
	default: // the move has failed, as far as the members show it now
		r.MoveTries[step.To.String()]++
		// A failure is no write that something undoes. But a drain counts its first tries there, because the record of an
		// eviction ends before a slow tool asks again.
		if r.LastWrite(rollout.MovesLeader).Times > drainMoveTries {
			r.ForgetWrites(rollout.MovesLeader)
		}
		r.UnconfirmedMove = new(r.OpenMove())
	}
	r.Step = nil
}

// confirmMove counts a move that has succeeded although its step is over. This happens if a follower needs long to
// find the new leader, or if the new leader was frozen. It reports whether the members agree on leader and term.
func confirmMove(r *rollout.Record, s snapshot.Snapshot, term uint64) bool {
	move, leader := *r.UnconfirmedMove, s.Member(s.LeaderIndex()).ID
	if leader == 0 || term == 0 {
		return false
	}
	targetAnswers := slices.ContainsFunc(s.Members, func(m snapshot.Member) bool { return m.Reached && m.ID == move.To })
	switch {
	case term > r.Term && leader == move.To:
		countMove(r, s, move)
		if r.MoveTries[move.To.String()]--; r.MoveTries[move.To.String()] <= 0 {
			delete(r.MoveTries, move.To.String())
		}
	case term <= r.Term && (leader == move.To || !targetAnswers):
		return true // the result can still come
	}
	r.UnconfirmedMove = nil
	return true
}

func countMove(r *rollout.Record, s snapshot.Snapshot, move rollout.UnconfirmedMove) {
	noteElection(r, rollout.Election{At: move.Started, Planned: true, From: indexOf(s, move.From), To: indexOf(s, move.To)})
	r.LeaderMoves++
	r.Term++ // a move is one election; countElections counts all others as unplanned
	r.MovedAt, r.UnconfirmedMove = move.Started, nil
}
