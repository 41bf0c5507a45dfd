package rollout

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// StepKind is what a step does.
type StepKind string

// The kinds of step.
const (
	NoStep StepKind = ""

	// These steps take longer than their write, so Record.Step holds them until they end.
	StepAwaitMissingPod StepKind = "await-missing-pod" // another tool has lowered the partition; etcdroll raises it when the missing pod exists
	StepReplace         StepKind = "replace"           // partition lowered, so that Kubernetes replaces one pod
	StepRecover         StepKind = "recover"           // partition lowered, and the broken pod deleted by etcdroll
	StepDelete          StepKind = "delete"            // pod deleted by etcdroll, partition unchanged
	StepMove            StepKind = "move"              // noted that the leader is asked to hand over now

	// These steps end with their write.
	StepLock                     StepKind = "lock"                 // partition raised, so that Kubernetes replaces no pod
	StepConverge                 StepKind = "converge"             // marked the rollout as finished
	StepGiveUpPartitionOwnership StepKind = "release-partition"    // removed etcdroll from the owners of the field partition
	StepResume                   StepKind = "resume"               // cleared a halt
	StepEvict                    StepKind = "evict"                // allowed the eviction of a pod
	StepSetCurrentRevision       StepKind = "set-current-revision" // chose the revision from which Kubernetes creates missing pods
	StepCreateJob                StepKind = "create-job"           // announced the Job of a rehearsal or a hook; Record.Jobs holds it
	StepNote                     StepKind = "note"                 // changed only annotations
)

// Step is what etcdroll has begun and not finished, such as the replacement of a pod. It is stored on the
// StatefulSet, so that the next event can continue it.
type Step struct {
	Kind             StepKind  `json:"kind"`
	Index            int       `json:"index"`               // of the pod to replace
	PodUID           string    `json:"podUID,omitempty"`    // of the old pod
	Target           string    `json:"target,omitempty"`    // update revision when the step began
	Partition        int       `json:"partition,omitempty"` // after the write of the step
	Started          time.Time `json:"started"`
	PartitionChanged bool      `json:"locked,omitempty"` // the partition has changed since the write, so Kubernetes may no longer replace the pod

	// If the new pod is slow to appear; see view.awaitCreation and Record.noteSlowStop.
	GoneAt   time.Time `json:"goneAt,omitzero"`   // since when the old pod is known to be gone
	LockedAt time.Time `json:"lockedAt,omitzero"` // when it locked, although Kubernetes was free to create the pod

	// For StepMove: the old leader, the new leader, and the index of the new leader.
	From    snapshot.ID `json:"from,omitempty"`
	To      snapshot.ID `json:"to,omitempty"`
	ToIndex int         `json:"toIndex,omitempty"`

	// A member that is unhealthy after HealthTimeout halts the rollout, unless it recovers or
	// catches up. These fields show whether it does; see view.unhealthy.
	ProblemAt     time.Time `json:"problemAt,omitzero"`      // when the problem was recorded; zero when all members are healthy
	LowestApplied uint64    `json:"lowestApplied,omitempty"` // applied index of the slowest member at ProblemAt; 0 when members are not just behind
}

// Is says that a step is running (not nil), and is of one of these kinds.
func (s *Step) Is(kinds ...StepKind) bool { return s != nil && slices.Contains(kinds, s.Kind) }

// Replaces says that the step replaces a pod.
func (s *Step) Replaces() bool { return s.Is(StepReplace, StepRecover, StepDelete) }

// LoweredPartition says that the step lowered the partition, so that Kubernetes replaces one pod.
func (s *Step) LoweredPartition() bool { return s.Is(StepReplace, StepRecover) }

// IsOldPod says that p is still the pod that the step is to replace.
func (s Step) IsOldPod(p snapshot.Pod) bool { return p.UID == s.PodUID }

// Eviction is the eviction of one pod that etcdroll prepares or has allowed. Another
// program evicts the pod.
type Eviction struct {
	Index          int       `json:"index"`
	PodUID         string    `json:"podUID"`
	At             time.Time `json:"at"`                // when etcdroll allowed the eviction, or began to move the leader away from the pod
	AllowedRequest string    `json:"allowed,omitempty"` // UID of the request that may evict the pod; empty while the leadership moves
}

// UnconfirmedMove is a leader move whose step has ended before the members showed its result.
type UnconfirmedMove struct {
	From    snapshot.ID `json:"from,omitempty"`
	To      snapshot.ID `json:"to"`
	Started time.Time   `json:"started"`
}

// BrokenLink is a connection between two members that a leader move has shown to be broken. It outlasts its rollout
// or eviction, because a drain would otherwise repeat the move every few seconds.
type BrokenLink struct {
	Between [2]int    `json:"between"` // indexes of the pods
	Seen    time.Time `json:"seen"`
}

// Recovery says that all pods are up again while the rollout is halted.
type Recovery struct {
	HaltMessage string `json:"haltMessage"`          // the status shows it again if a pod fails
	Healthy     bool   `json:"healthy,omitempty"`    // the members are healthy too
	CauseGone   bool   `json:"causeGone,omitempty"`  // and the pod is not just back on an older revision
	AutoResume  bool   `json:"autoResume,omitempty"` // and the rollout waits only for the other gates
}

// Promotion says that etcdroll has changed the current revision, and that no finished step has proved the new one since.
type Promotion struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Writes int    `json:"writes"` // of To; 0 if it has never been the current revision
}
