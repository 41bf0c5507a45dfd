package rollout

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Summary sums up a rollout for people. No decision depends on it.
type Summary struct {
	Target             string            `json:"target"`
	Started            time.Time         `json:"started"`
	Ended              time.Time         `json:"finished,omitzero"`    // zero while the rollout is running
	Superseded         bool              `json:"superseded,omitempty"` // not finished, but ended by a newer template
	Steps              int64             `json:"steps"`                // number of writes to the StatefulSet, including the last one
	LeaderMoves        int               `json:"moves"`                // made by etcdroll
	UnplannedElections int               `json:"unplannedElections"`
	FirstTerm          uint64            `json:"firstTerm,omitempty"`
	LastTerm           uint64            `json:"lastTerm,omitempty"`
	WorstLag           uint64            `json:"worstLag,omitempty"` // how many raft entries a member was behind the leader at worst
	Stops              []Stop            `json:"stops,omitempty"`
	Attempts           map[int]int       `json:"attempts,omitempty"` // to replace a pod, by its index
	Pods               map[int]PodRecord `json:"pods,omitempty"`     // by index
	Overrides          []string          `json:"overrides,omitempty"`

	Unguarded []UnguardedRestart `json:"unguarded,omitempty"`
	Jobs      Jobs               `json:"jobs,omitzero"`

	Elections []Election       `json:"elections,omitempty"`
	Replaced  []ReplacedMember `json:"replaced,omitempty"`

	// Restarted stands in for Pods in a history that has no room for them.
	Restarted bool `json:"restarted,omitempty"`

	QuorumOn string `json:"quorumOn,omitempty"` // the node on which this rollout has put a majority of the members
}

// replacedNothing says that a newer template came before the first pod was replaced.
func (r Summary) replacedNothing() bool {
	return r.Superseded && len(r.Pods)+len(r.Unguarded)+len(r.Replaced) == 0
}

// KeptAllPods says that this was no rollout, and has only waited for the members, as after a drain. before is the entry
// before it in the history.
func (r Summary) KeptAllPods(before Summary) bool {
	hasRestarted := len(r.Pods) > 0 || r.Restarted
	return before.HasConverged() && before.Target == r.Target && !hasRestarted && len(r.Stops) > 0
}

// HasConverged is false while the rollout runs, and if another template has ended it.
func (r Summary) HasConverged() bool { return !r.Ended.IsZero() && !r.Superseded }

// PodRecord has the times of one pod's replacement.
type PodRecord struct {
	Began    time.Time `json:"began"`
	Ready    time.Time `json:"ready,omitzero"`    // the new pod became Ready
	Finished time.Time `json:"finished,omitzero"` // all members were healthy, and all pods had been Ready long enough

	AfterEach    time.Time `json:"afterEach,omitzero"` // hooks.afterEach has passed
	AfterEachJob string    `json:"afterEachJob,omitempty"`
}

// Stop is a time in which the rollout was blocked, halted, paused or held.
type Stop struct {
	Phase   Phase     `json:"phase"`
	Reason  Reason    `json:"reason"`
	Message string    `json:"message,omitempty"`
	From    time.Time `json:"from"`
	Until   time.Time `json:"until,omitzero"` // zero while it lasts, or if the rollout never went on
}

// Election is a change of the raft term during a rollout. No decision depends on it.
type Election struct {
	// At is the start of a planned move. etcd does not tell the time of another election; see electionTime.
	At      time.Time `json:"at"`
	Planned bool      `json:"planned,omitempty"`
	// From and To are the indexes of the pods of the old and the new leader, or -1 if they are unknown.
	From int `json:"from"`
	To   int `json:"to"`
}

// ReplacedMember says that a person has given the pod at Index a new, empty member. No decision depends on it.
type ReplacedMember struct {
	Index  int         `json:"index"`
	At     time.Time   `json:"at"`
	Member snapshot.ID `json:"member,omitempty"`
}

// UnguardedRestart is a pod that was replaced without the gates, because another tool had dropped the lock.
type UnguardedRestart struct {
	Index int       `json:"index"`
	At    time.Time `json:"at"` // when etcdroll noticed it
}

// Summary is what the history shows to people about this rollout.
func (r Record) Summary() Summary {
	return Summary{
		Target: r.Target, Started: r.Started, Steps: r.Seq - r.FirstSeq, LeaderMoves: r.LeaderMoves, UnplannedElections: r.UnplannedElections,
		FirstTerm: r.FirstTerm, LastTerm: r.Term, WorstLag: r.WorstLag,
		Stops: r.Stops, Attempts: r.Attempts, Pods: r.Pods, Overrides: r.Overrides, Unguarded: r.Unguarded, Jobs: r.Jobs.summary(),
		Elections: r.Elections, Replaced: r.Replaced,
	}
}

// Last is the summary of the last rollout in the history; nil when there is none.
func (r Record) Last() *Summary {
	if len(r.History) == 0 {
		return nil
	}
	return &r.History[len(r.History)-1]
}

// AddToHistory adds the summary of a rollout that has ended. A template that changes all
// the time can cause the same halt again and again. Only the last of these rollouts stays,
// so that they do not push all others out of the history.
func (r *Record) AddToHistory(ended Summary) {
	earlier := slices.Clone(r.History)
	sameStop := func(a, b Stop) bool { return a.Phase == b.Phase && a.Reason == b.Reason }
	last := r.Last()
	repeated := last != nil && last.replacedNothing() && ended.replacedNothing() && slices.EqualFunc(last.Stops, ended.Stops, sameStop)
	if repeated {
		earlier = earlier[:len(earlier)-1]
	}
	r.History = append(earlier, ended)
}

// OpenStop is the stop that still lasts; the zero value if there is none.
func (r Record) OpenStop() Stop {
	if n := len(r.Stops); n > 0 && r.Stops[n-1].Until.IsZero() {
		return r.Stops[n-1]
	}
	return Stop{}
}

// UnguardedSince lists the unguarded restarts that the earlier record does not have.
func (r Record) UnguardedSince(earlier Record) []UnguardedRestart {
	return slices.DeleteFunc(slices.Clone(r.Unguarded), func(u UnguardedRestart) bool { return slices.Contains(earlier.Unguarded, u) })
}

// IsWorthASummary says that something has happened in this rollout. That of a new StatefulSet has no Target until
// Kubernetes has written a status.
func (r Record) IsWorthASummary() bool {
	return r.Target != "" && (r.Jobs.Begun() || len(r.Pods)+len(r.Stops)+len(r.Unguarded)+len(r.Replaced) > 0)
}
