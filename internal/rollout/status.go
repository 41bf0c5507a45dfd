package rollout

// Phase is the value of the annotation etcdroll.dev/phase.
type Phase string

// The phases of a rollout.
const (
	PhaseConverged Phase = "Converged" // the rollout is finished
	PhasePending   Phase = "Pending"   // the rollout waits for those of other StatefulSets, or for its time
	PhaseRolling   Phase = "Rolling"
	PhaseBlocked   Phase = "Blocked" // the next step waits for a precondition, such as a healthy member
	PhaseHalted    Phase = "Halted"  // a step failed; a person or a new template must clear the halt
	PhasePaused    Phase = "Paused"  // a person has paused the rollout
)

// Status has the annotations that tell people and tools about the rollout. They are
// always written together, so that no old value remains.
type Status struct {
	Phase             Phase
	ConvergedRevision string // the revision of the last finished rollout
	ConvergedRelease  string // the annotation etcdroll.dev/release at that time
	HaltedRevision    string
	HaltID            string // identifies the halt; a resume must name it
	Reason            Reason
	Message           string // for people; never compared
	Unauthenticated   bool   // the function accepts events without a token
}

// EqualExceptMessage ignores the message. It contains measured values that change all the
// time, and each change would cause a write.
func (s Status) EqualExceptMessage(t Status) bool {
	s.Message, t.Message = "", ""
	return s == t
}

// WaitsForSchedule says that the status reports a closed window or the hold of the last member.
func (s Status) WaitsForSchedule() bool {
	return s.Phase == PhasePending && s.Reason.IsSchedule()
}
