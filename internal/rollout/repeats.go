package rollout

import (
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout/repeat"
)

// WriteKind is what a write or its call changes.
type WriteKind string

const (
	// A lock is never delayed or given up, because Kubernetes restarts members without it.
	WritesLock WriteKind = "lock"
	// A promotion gives way to a command for a person. For the other direction, see mayTakeBack in package roll.
	WritesRevision WriteKind = "currentRevision"
	// The replacement of a pod, by the partition or by a deletion, halts in outOfAttempts.
	ReplacesPod WriteKind = "pod"
	// A leader move halts the rollout, or refuses a restart. A drain goes on without it.
	MovesLeader WriteKind = "leader"
	// A Job counts as failed.
	CreatesJob WriteKind = "job"
	// The managedFields stay as they are.
	WritesOwners WriteKind = "managedFields"
	// The annotation etcdroll.dev/resume is ignored while it has this value.
	ClearsResume WriteKind = "resume"
)

// Aim is what a write is to achieve. Value tells it from the other writes of its kind.
type Aim struct {
	Kind  WriteKind `json:"kind"`
	Value string    `json:"value"`
}

// Repetition counts the latest aim of one kind.
type Repetition struct {
	Aim
	repeat.Count
	// By names the field managers that owned the partition before a lock took it over.
	By string `json:"by,omitempty"`
}

// LastWrite is the zero value if the record has no write of this kind.
func (r *Record) LastWrite(kind WriteKind) Repetition {
	return lookup.First(r.Repeats, func(w Repetition) bool { return w.Kind == kind })
}

func (r *Record) CountOf(a Aim) repeat.Count {
	if last := r.LastWrite(a.Kind); last.Aim == a {
		return last.Count
	}
	return repeat.Count{}
}

// ForgetWrites lets the writes of this kind count from 0 again.
func (r *Record) ForgetWrites(kind WriteKind) {
	r.KeepWrites(func(w Repetition) bool { return w.Kind != kind })
}

func (r *Record) KeepWrites(keep func(Repetition) bool) {
	r.Repeats = lookup.Where(r.Repeats, keep)
}
