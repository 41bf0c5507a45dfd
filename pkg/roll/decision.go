package roll

import (
	"fmt"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Outcome is the result of a decision.
type Outcome uint8

// The outcomes. The zero value does nothing.
const (
	Done      Outcome = iota // nothing to do until the StatefulSet or a pod changes
	Waiting                  // a step is still running; check again later
	Stepped                  // a step was taken; the next one can follow
	Blocked                  // a precondition is missing; the rollout continues by itself once it is met
	Halted                   // a step failed; a person or a new template must clear the halt
	Converged                // the rollout is finished
)

// String names the outcome.
func (o Outcome) String() string {
	return [...]string{"Done", "Waiting", "Stepped", "Blocked", "Halted", "Converged"}[o]
}

// EffectKind says which call to make after the write.
type EffectKind uint8

// The calls that can follow the write to the StatefulSet.
const (
	NoEffect EffectKind = iota
	MoveLeader
	DeletePod
	CreateJob
	DeleteJob
)

// Effect is a call that follows the write of a decision. If two functions decide the
// same, the API server accepts only one write, and only that function makes the call.
type Effect struct {
	Kind   EffectKind
	Index  int         // of the pod to delete, or of the member that hands over the leadership
	PodUID string      // only the pod with this UID is deleted
	From   snapshot.ID // the present leader
	To     snapshot.ID // the new leader
	Job    string      // name of the Job to create or delete
	JobUID string      // only the Job with this UID is deleted
}

// Decision is what to do now: at most one write to the StatefulSet, and then at most one call,
// which moves the leader, deletes a pod, or creates or deletes a Job.
type Decision struct {
	Rule    string // the rule that applied, for logs and transcripts
	Outcome Outcome
	Step    rollout.StepKind
	Reason  rollout.Reason
	Message string
	Pod     int // index of the pod that the decision is about; -1 when it is about none
	Verdict guard.Verdict
	Unready []int // other pods that are not Ready, although the decision takes one down

	Write  *rollout.Write // to the StatefulSet
	Effect Effect         // the call after it
	After  time.Duration  // check again after this time; 0 waits for a change of the StatefulSet or a pod
	Needs  MissingData    // nothing is decided yet: read this data and call Next again
	Job    *rollout.Job   // the Job that JobAdmission is about

	// WatchesPods says that the decision depends on whether the pods are Ready. So even if there is nothing to do, the
	// trigger sends one event after each change.
	WatchesPods bool

	// Eviction is what the decision says to a request for one.
	Eviction EvictionAnswer

	// InLoop says that the write has been undone so often that it is no news. NewLoop is set when it is time to say so.
	InLoop  bool
	NewLoop *Loop
}

// String gives the decision in one line.
func (d Decision) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s): %s", d.Outcome, d.Reason, d.Message)
	if w := d.Write; w != nil && w.SetPartition {
		fmt.Fprintf(&b, "; partition becomes %d", w.Partition)
	}
	if w := d.Write; w != nil && w.CurrentRevision != "" {
		fmt.Fprintf(&b, "; the current revision becomes %s", w.CurrentRevision)
	}
	switch d.Effect.Kind {
	case MoveLeader:
		fmt.Fprintf(&b, "; ask member %s to hand over to %s", d.Effect.From, d.Effect.To)
	case DeletePod:
		fmt.Fprintf(&b, "; delete the pod at index %d", d.Effect.Index)
	case CreateJob:
		fmt.Fprintf(&b, "; create Job %s", d.Effect.Job)
	case DeleteJob:
		fmt.Fprintf(&b, "; delete Job %s", d.Effect.Job)
	}
	return b.String()
}

// NothingToDo says that the StatefulSet may be left alone until it or one of its
// pods changes: there is nothing to write, to call or to read.
func (d Decision) NothingToDo() bool { return d.Outcome == Done && d.Write == nil }

// Disruption is what a decision interrupts. A larger value is worse.
type Disruption uint8

// What a decision can interrupt in the etcd cluster, the least severe first.
const (
	InterruptsNothing Disruption = iota
	InterruptsLeader             // the leadership moves to another member
	InterruptsMember             // a pod is taken down, or another tool may evict it now
)

// Disruption says whether carrying out the decision interrupts the leader or a member. Before etcdroll interrupts
// a member, it checks the other pods once more.
func (d Decision) Disruption() Disruption {
	switch {
	case d.Effect.Kind == DeletePod, d.Step == rollout.StepReplace, d.Step == rollout.StepRecover, d.Step == rollout.StepDelete, d.Step == rollout.StepEvict:
		return InterruptsMember
	case d.Effect.Kind == MoveLeader:
		return InterruptsLeader
	}
	return InterruptsNothing
}

// LocksBeforeReplacement says that the decision locks the StatefulSet before Kubernetes has
// replaced the pod. The caller reads that pod again right before the write. If Kubernetes
// is replacing it by then, the caller drops the lock, because Kubernetes would create the
// new pod on the old revision.
func (d Decision) LocksBeforeReplacement() bool {
	return d.Step == rollout.StepLock && d.Reason == rollout.ReasonNotReplaced
}
