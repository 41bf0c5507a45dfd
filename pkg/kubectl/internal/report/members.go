package report

import (
	"cmp"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// memberStatus is what the status shows of a member and its pod.
type memberStatus struct {
	Pod string `json:"pod"`
	// Revision is old or new during a rollout, current if there is none, and - without a pod.
	Revision     string `json:"revision"`
	RevisionName string `json:"revisionName,omitempty"`
	Ready        string `json:"ready"` // yes, no, terminating or missing
	// Role is leader, follower, learner, silent (the member did not answer) or ?
	// (it was not asked).
	Role    string   `json:"role"`
	Lag     *uint64  `json:"lag,omitempty"` // raft entries behind the leader's commit index
	Version string   `json:"version,omitempty"`
	ID      string   `json:"memberID,omitempty"`
	Node    string   `json:"node,omitempty"`
	Age     *float64 `json:"ageSeconds,omitempty"`
	Detail  string   `json:"detail,omitempty"`

	leaderless bool // it answers, and names no leader
}

// newMemberStatus returns what the pod shows and, if the member was asked, its answer.
func newMemberStatus(observed roll.Observed, i int) memberStatus {
	pod := observed.Pod(i)
	m := memberStatus{Pod: observed.Set.PodName(i), Revision: "-", Ready: "missing", Role: "?", Node: pod.Node, Detail: pod.Detail}
	if !pod.Exists {
		return m
	}
	m.RevisionName = pod.Revision
	switch {
	case observed.OutdatedAt(i):
		m.Revision = "old"
	case observed.Set.CurrentRevision == observed.Set.UpdateRevision && !HasRollout(observed):
		m.Revision = "current"
	default:
		m.Revision = "new"
	}
	switch {
	case pod.Terminating:
		m.Ready = "terminating"
	case pod.Ready:
		m.Ready = "yes"
	default:
		m.Ready = "no"
	}
	m.Age = new(max(0, observed.Now.Sub(pod.Created).Round(time.Second).Seconds()))
	if observed.Probed {
		m.addAnswer(observed.Snapshot, i)
	}
	return m
}

// addAnswer adds what the member at index i answered.
func (m *memberStatus) addAnswer(s snapshot.Snapshot, i int) {
	answer := s.Member(i)
	if !answer.Reached {
		m.Role = "silent"
		if isInNote := reach.WhyNone(s) != "" && s.Pod(i).Usable(); !isInNote {
			m.Detail = cmp.Or(m.Detail, answer.Detail)
		}
		return
	}
	m.Role, m.Version, m.ID, m.leaderless = "follower", answer.Version, answer.ID.String(), answer.Leader == 0
	switch {
	case i == s.LeaderIndex(), answer.ID == answer.Leader && answer.Read == snapshot.Yes: // a member that is cut off names none
		m.Role = "leader"
	case answer.Learner:
		m.Role = "learner"
	}
	if s.Commit > 0 && answer.Last.Applied > 0 { // both are known
		m.Lag = new(snapshot.Lag(s, answer))
	}
}
