package render

import (
	"cmp"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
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

	// Shown is Role for people, to whom a follower that names no leader would look healthy.
	Shown string `json:"-"`
}

// membersOf is empty unless the pods were read.
func membersOf(o roll.Observed) (list []memberStatus) {
	for i := range min(len(o.Pods), o.Set.PodCount()) {
		m := newMemberStatus(o, i)
		m.Shown = cmp.Or(m.Shown, m.Role)
		list = append(list, m)
	}
	return list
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
	case observed.Set.CurrentRevision == observed.Set.UpdateRevision && !situation.HasRollout(observed):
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
		addAnswer(&m, observed.Snapshot, i)
	}
	return m
}

// addAnswer adds what the member at index i answered.
func addAnswer(m *memberStatus, s snapshot.Snapshot, i int) {
	answer := s.Member(i)
	if !answer.Reached {
		m.Role = "silent"
		if isInNote := reach.WhyNone(s) != "" && s.Pod(i).Usable(); !isInNote {
			m.Detail = cmp.Or(m.Detail, answer.Detail)
		}
		return
	}
	if m.Role, m.Version, m.ID = "follower", answer.Version, answer.ID.String(); answer.Leader == 0 {
		m.Shown = leaderless
	}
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

const leaderless = "leaderless"

// memberTable shows a line for each member. On a narrow terminal, the columns with the highest
// numbers are left out first.
func (s View) memberTable(members []memberStatus, wide bool) *terminal.Table {
	t := &terminal.Table{Indent: "  ", Columns: []terminal.Column{
		{Title: "MEMBER"}, {Title: "TEMPLATE"}, {Title: "READY"}, {Title: "ROLE"}, {Title: "LAG"}, {Title: "AGE"},
		{Title: "VERSION", Optional: 1}, {Title: "MEMBER ID", Optional: 4}, {Title: "NODE", Optional: 2}, {Title: "REVISION", Optional: 3}, {Title: ""}, // the last one has the details
	}}
	hasDetails := false
	for _, m := range members {
		if isExplainedAbove := s.Cause.Exists() || m.Pod == s.Restarting; isExplainedAbove && !wide {
			m.Detail = ""
		}
		hasDetails = hasDetails || m.Detail != ""
		t.Rows = append(t.Rows, memberRow(m))
	}
	if hasDetails {
		t.MinLastWidth = 36
	} else {
		t.Drop(len(t.Columns) - 1)
	}
	return t
}

var memberColours = map[string]terminal.Colour{"new": terminal.Good, "yes": terminal.Good, "no": terminal.Warning, "terminating": terminal.Warning, "missing": terminal.Warning, "leader": terminal.Bold, "silent": terminal.Warning, "leaderless": terminal.Warning, "learner": terminal.Warning}

func memberRow(m memberStatus) []terminal.Cell {
	lag, age := "-", "-"
	if m.Lag != nil && m.Shown != leaderless {
		lag = fmt.Sprint(*m.Lag)
	}
	if m.Age != nil {
		age = duration.HumanDuration(time.Duration(*m.Age * float64(time.Second)))
	}
	row := []terminal.Cell{{Text: m.Pod}, {Text: m.Revision, Colour: memberColours[m.Revision]}, {Text: m.Ready, Colour: memberColours[m.Ready]}, {Text: m.Shown, Colour: memberColours[m.Shown]}, {Text: lag}, {Text: age}}
	for _, text := range []string{m.Version, m.ID, m.Node, m.RevisionName, m.Detail} {
		row = append(row, terminal.Cell{Text: cmp.Or(text, "-"), Colour: terminal.Faint})
	}
	return row
}
