package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Election is a change of the raft term during a rollout. No decision depends on it.
type Election struct {
	// At is the start of a planned move. etcd does not tell the time of another election; see electionTime.
	At      time.Time `json:"at"`
	Planned bool      `json:"planned,omitempty"`
	// From and To are the indexes of the pods of the old and the new leader, or -1 if they are unknown.
	From int `json:"from"`
	To   int `json:"to"`
}

// mostElections is how many the record has room for.
const mostElections = 10

func (r *Record) noteElection(e Election) {
	r.Elections = latest(mostElections, append(slices.Clone(r.Elections), e))
}

// countElections counts the elections that etcdroll did not plan, because it waits after each of them. Every
// election raises the raft term by one. So each term that no leader move of etcdroll explains is an unplanned
// election.
func (r *Record) countElections(s guard.Snapshot) {
	term := s.AgreedTerm()
	restored := term > 0 && term < r.Term && r.openMove().To == 0 && serves(s.Member(s.LeaderIndex())) // a term never falls
	if r.Term == 0 || restored {
		r.FirstTerm, r.Term = term, term
	}
	r.endMove(s, term)
	if term == 0 && r.Term > 0 && !r.Step.is(StepMove) {
		term = leadersTerm(s)
	}
	if r.UnconfirmedMove != nil && !r.confirmMove(s, term) {
		return // a new term may be that of the move, and the gate LeaderAgreed blocks until this is known
	}
	if hasOneMember(s) {
		// It elects itself at each start, which says nothing about its health.
		r.Term = max(r.Term, term)
	}
	if term > r.Term {
		r.UnplannedElections += int(term - r.Term)
		r.UnplannedAt, r.Term = r.electionTime(s), term
		r.noteElection(Election{At: r.UnplannedAt, From: noPod, To: s.LeaderIndex()})
	}
	if term > 0 {
		r.UnwatchedSince = time.Time{}
	}
}

// hasOneMember also looks at the member list, which may have members outside the StatefulSet.
func hasOneMember(s guard.Snapshot) bool { return s.Set.PodCount() == 1 && len(s.Member(0).Peers) <= 1 }

// leadersTerm counts when the members report different terms. A member that lags reports an old one. It may be evicted
// although it disagrees, so it must not hide an election.
func leadersTerm(s guard.Snapshot) uint64 { return s.Member(s.LeaderIndex()).Term }

// electionTime is when an election happened that etcdroll notices now. etcd does not say it. During a halt or a
// pause nobody has asked, so the election gets the earliest time that is possible. Like an election before a rollout,
// it then delays no step for a cluster that may have been quiet for days. The next election does.
func (r *Record) electionTime(s guard.Snapshot) time.Time {
	if r.UnwatchedSince.IsZero() {
		return s.Now
	}
	leaderStarted := s.Pod(s.LeaderIndex()).Started
	return latestOf(r.UnwatchedSince, leaderStarted)
}

// noteUnwatched records when etcdroll stops asking the members. o has the new status.
func (r *Record) noteUnwatched(o Observed) {
	if o.StandsStill() && r.Term > 0 && r.UnwatchedSince.IsZero() {
		r.UnwatchedSince = o.Now
	}
}

// endMove ends the recorded leader move once its result is known. Only the members show the
// result, because the answer to the call may have been lost.
func (r *Record) endMove(s guard.Snapshot, term uint64) {
	step := r.Step
	if !step.is(StepMove) || !s.Probed {
		return
	}
	leader := s.Member(s.LeaderIndex()).ID
	unknown := leader == 0 || term == 0
	// A member reports the new leader at once. It reports the new term only after it has
	// applied the first entry of that term.
	notVisibleYet := unknown || term == r.Term && (leader == step.From || leader == step.To)
	switch {
	case !unknown && leader == step.To && term > r.Term:
		r.countMove(s, r.openMove())
	case notVisibleYet && s.Now.Sub(step.Started) < s.Limits.CallWindow:
		return // the call may still be under way
	default: // the move has failed, as far as the members show it now
		r.MoveTries[step.To.String()]++
		// A failure is no write that something undoes. But a drain counts its first tries there, because the record of an
		// eviction ends before a slow tool asks again.
		if r.lastWrite(movesLeader).Times > drainMoveTries {
			r.forgetWrites(movesLeader)
		}
		r.UnconfirmedMove = new(r.openMove())
	}
	r.Step = nil
}

// confirmMove counts a move that has succeeded although its step is over. This happens if a follower needs long to
// find the new leader, or if the new leader was frozen. It reports whether the members agree on leader and term.
func (r *Record) confirmMove(s guard.Snapshot, term uint64) bool {
	move, leader := *r.UnconfirmedMove, s.Member(s.LeaderIndex()).ID
	if leader == 0 || term == 0 {
		return false
	}
	targetAnswers := slices.ContainsFunc(s.Members, func(m guard.Member) bool { return m.Reached && m.ID == move.To })
	switch {
	case term > r.Term && leader == move.To:
		r.countMove(s, move)
		if r.MoveTries[move.To.String()]--; r.MoveTries[move.To.String()] <= 0 {
			delete(r.MoveTries, move.To.String())
		}
	case term <= r.Term && (leader == move.To || !targetAnswers):
		return true // the result can still come
	}
	r.UnconfirmedMove = nil
	return true
}

// openMove is the leader move whose result is not known yet; the zero value when there is none.
func (r Record) openMove() UnconfirmedMove {
	switch step := r.Step; {
	case step.is(StepMove):
		return UnconfirmedMove{From: step.From, To: step.To, Started: step.Started}
	case r.UnconfirmedMove != nil:
		return *r.UnconfirmedMove
	}
	return UnconfirmedMove{}
}

func (r *Record) countMove(s guard.Snapshot, move UnconfirmedMove) {
	r.noteElection(Election{At: move.Started, Planned: true, From: indexOf(s, move.From), To: indexOf(s, move.To)})
	r.LeaderMoves++
	r.Term++ // a move is one election; countElections counts all others as unplanned
	r.MovedAt, r.UnconfirmedMove = move.Started, nil
}
