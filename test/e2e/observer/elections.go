package observer

import (
	"fmt"
	"time"
)

const (
	// moveTimeout is how long etcdroll's leader move can take after its announcement. A later
	// election is unplanned.
	moveTimeout = 15 * time.Second
	// watchLag is how much later than the election the observer may see the announcement.
	watchLag = 2 * time.Second
)

// findElections finds the elections since this time, and which of them etcdroll has announced.
// Each election raises the raft term.
func (r *Report) findElections(samples []Sample, from time.Time) {
	leaders := leadersByTerm(samples)
	used := map[int64]bool{} // announcements that belong to an election already, by Seq
	term := uint64(0)        // the highest one until now
	for _, s := range samples {
		if !s.Answered() {
			continue
		}
		beforeReport := s.At.Before(from)
		if term > 0 && s.Term > term && !beforeReport {
			e := Election{At: s.At, OldTerm: term, NewTerm: s.Term, OldLeader: leaders[term], NewLeader: leaders[s.Term]}
			e.Planned = r.useAnnouncement(e, used)
			r.addElection(e)
		}
		term = max(term, s.Term)
		if beforeReport || r.FirstTerm == 0 {
			r.FirstTerm = term // at the end, this is the term at the beginning of the report
		}
	}
	r.LastTerm = term
}

// leadersByTerm returns the leader of each term: the one that most answers name. A few
// answers name the new leader with the old term, because a member updates one after the
// other.
func leadersByTerm(samples []Sample) map[uint64]uint64 {
	votes := map[uint64]map[uint64]int{}
	for _, s := range samples {
		if !s.Answered() || s.Leader == 0 {
			continue
		}
		if votes[s.Term] == nil {
			votes[s.Term] = map[uint64]int{}
		}
		votes[s.Term][s.Leader]++
	}
	leaders := map[uint64]uint64{}
	for term, candidates := range votes {
		for leader, n := range candidates {
			if n > candidates[leaders[term]] {
				leaders[term] = leader
			}
		}
	}
	return leaders
}

// useAnnouncement looks for an announcement of this leader move, and returns false if there is
// none. It marks the announcement as used, because each explains only one election.
func (r *Report) useAnnouncement(e Election, used map[int64]bool) bool {
	for _, a := range r.Announced {
		inTime := e.At.After(a.At.Add(-watchLag)) && e.At.Before(a.At.Add(moveTimeout))
		oldLeaderUnknown := e.OldLeader == 0 // the observer can miss the leader of a short term
		sameMove := e.NewLeader == a.To && (e.OldLeader == a.From || oldLeaderUnknown || a.From == 0)
		if inTime && sameMove && !used[a.Seq] {
			used[a.Seq] = true
			return true
		}
	}
	return false
}

// addElection counts one election for each term, because the observer can miss a short term. At
// most one of them was planned.
func (r *Report) addElection(e Election) {
	r.Elections = append(r.Elections, e)
	unplanned := int(e.NewTerm - e.OldTerm)
	if e.Planned {
		r.Planned++
		unplanned--
	}
	r.Unplanned += unplanned
}

// leaderHistory says which member was the leader at which time.
type leaderHistory struct {
	samples   []Sample
	memberIDs map[int]uint64
}

func newLeaderHistory(samples []Sample) leaderHistory {
	l := leaderHistory{samples: samples, memberIDs: map[int]uint64{}}
	for _, s := range samples {
		if s.Answered() {
			l.memberIDs[s.Index] = s.ID
		}
	}
	return l
}

// at returns the leader of the highest term that any member had named by this time.
func (l leaderHistory) at(when time.Time) uint64 {
	term, leader := uint64(0), uint64(0)
	for _, s := range l.samples {
		if s.At.After(when) {
			break
		}
		if s.Answered() && s.Leader != 0 && s.Term >= term {
			term, leader = s.Term, s.Leader
		}
	}
	return leader
}

// leads says whether the member of this pod was the leader at this time.
func (l leaderHistory) leads(index int, when time.Time) bool {
	id := l.memberIDs[index]
	return id != 0 && l.at(when) == id
}

// findLeadersTakenDown fills in LeadersTakenDown: the leader's pod was deleted, or a change of the
// partition allowed Kubernetes to replace it.
func (r *Report) findLeadersTakenDown(changes []change, l leaderHistory) {
	pods := map[int]PodState{}
	partition := -1 // unknown
	for _, c := range changes {
		if c.pod != nil {
			if c.afterMark && wasDeleted(pods[c.pod.Index], *c.pod) && l.leads(c.pod.Index, c.pod.At) {
				r.LeadersTakenDown = append(r.LeadersTakenDown, fmt.Sprintf("pod %d was deleted while its member was the leader", c.pod.Index))
			}
			pods[c.pod.Index] = *c.pod
			continue
		}
		if c.afterMark && c.set.Partition != partition && !c.set.Locked() {
			for i := c.set.Partition; i < c.set.Replicas; i++ {
				isOutdated := pods[i].Revision != c.set.UpdateRevision
				if isOutdated && l.leads(i, c.set.At) {
					r.LeadersTakenDown = append(r.LeadersTakenDown, fmt.Sprintf("the partition allowed Kubernetes to replace pod %d while its member was the leader", i))
				}
			}
		}
		partition = c.set.Partition
	}
}

// maxAbsent is the highest number of members that could not be reached at the same time. The time
// between the last failed request and the next answer does not count, because reconnecting can
// take a moment.
func maxAbsent(absences []absence) int {
	most := 0
	for _, a := range absences {
		n := 0 // how many were absent when a began
		for _, b := range absences {
			if !b.first.After(a.first) && !b.last.Before(a.first) {
				n++
			}
		}
		most = max(most, n)
	}
	return most
}

// absence is a time in which a member could not be reached: the first and the last failed
// request.
type absence struct{ first, last time.Time }

func findAbsences(samples []Sample, from time.Time) []absence {
	var all []absence
	away := map[int]*absence{}
	for _, s := range samples {
		a := away[s.Index]
		switch {
		case s.At.Before(from) || s.Slow:
		case s.Down && a == nil:
			away[s.Index] = &absence{s.At, s.At}
		case s.Down:
			a.last = s.At
		case a != nil:
			all = append(all, *a)
			delete(away, s.Index)
		}
	}
	for _, a := range away {
		all = append(all, *a)
	}
	return all
}
