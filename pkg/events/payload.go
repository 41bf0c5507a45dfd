package events

import "github.com/etcdroll/etcdroll/internal/rollout"

// Diverged is the payload of the event with which the trigger asks the function to check a StatefulSet. If it has a UID,
// the function compares UID, Generation, TargetRevision and Seq with the StatefulSet. If one differs, the event is
// outdated: its Hold does not count, and it starts no rollout.
type Diverged struct {
	// UID, Generation and TargetRevision together identify a rollout. A change back to an older template uses the old
	// revision name again, but gets a new generation.
	UID            string `json:"uid"`
	Generation     int64  `json:"generation"`
	TargetRevision string `json:"targetRevision"`
	// Reason tells people in a few words why the StatefulSet needs a check.
	Reason string `json:"reason"`
	// Seq is the sequence number that the trigger last saw in the rollout record.
	Seq int64 `json:"seq"`
	// Eviction is there if a tool wants to evict a pod of this StatefulSet.
	Eviction *Eviction `json:"eviction,omitempty"`
	// Hold is there if the trigger restricts the rollout.
	Hold Hold `json:"hold,omitzero"`
	// Dropped is there if another tool has dropped the annotations of etcdroll, until the record has its ID. It can
	// stop a rollout, hold a drain or repeat a hook, and never allows a step.
	Dropped rollout.Dropped `json:"dropped,omitzero"`
}

// Hold is what only the trigger knows about a rollout. It can forbid steps, and never allows one.
type Hold struct {
	// RequireApproval says that a missing AnnotationApproved approves nothing.
	RequireApproval bool `json:"requireApproval,omitempty"`
	// WaitsFor is NAMESPACE/NAME of a StatefulSet that comes first; empty if the rollout need not wait.
	WaitsFor string `json:"waitsFor,omitempty"`
	// MaxRolling is the limit that is reached; 0 if WaitsFor has a lower wave.
	MaxRolling int `json:"maxRolling,omitempty"`
	// Awaited says that a later wave waits for this rollout, which therefore ends only after the last member's cool-down.
	Awaited bool `json:"awaited,omitempty"`
}

// Eviction asks the function to allow a tool, such as kubectl drain, to evict a pod. The function first makes sure that
// etcd can do without the pod.
type Eviction struct {
	PodUID string `json:"podUID"`
	// Request is the UID of the AdmissionReview, with which the API server asks about this eviction.
	Request string `json:"request"`
	// NoResponse says that the trigger receives no response, because a broker is in between. The function then writes
	// each refusal on the StatefulSet.
	NoResponse bool `json:"noResponse,omitempty"`
	// OnlyReviewed says that the request has AnnotationOnlyReviewed, so the function allows it only after a check of the members.
	OnlyReviewed bool `json:"onlyReviewed,omitempty"`
	// DryRun asks only for the answer that a real request would get. The function changes nothing.
	DryRun bool `json:"dryRun,omitempty"`
	// WaitedSeconds is the time since the first request to evict this pod. It is only for the history.
	WaitedSeconds int `json:"waitedSeconds,omitempty"`
}

// Continue is the payload of the event with which the function asks itself for the next step. It is only for people,
// because the function reads the sequence number from the CloudEvents attribute named sequence.
type Continue struct {
	Seq int64 `json:"seq"`
}

// Resume is the payload of TypeResume.
type Resume struct {
	// HaltID is the halt to be cleared, as AnnotationHaltID shows it.
	HaltID string `json:"haltId"`
}

// Report is the payload of an event that reports what has happened.
type Report interface {
	// Type is the CloudEvents type.
	Type() string
	// Sequence is the sequence number of the rollout record after the step.
	Sequence() int64
	// shortened is for an event that is too large. It returns the payload without one entry or half of a text, or false
	// if nothing is left to shorten.
	shortened() (Report, bool)
}

// Stepped says that one step was taken.
type Stepped struct {
	Seq            int64  `json:"seq"`
	TargetRevision string `json:"targetRevision"`
	// Step is the kind of step, such as "replace"; Reason and Message say why it was taken.
	Step    string `json:"step"`
	Reason  string `json:"reason"`
	Message string `json:"message,omitempty"`
	// Pod is the pod that the step was about.
	Pod string `json:"pod,omitempty"`
	// Partition is the value that the step wrote; absent if it wrote none.
	Partition *int32 `json:"partition,omitempty"`
	// Leader is the id of the leading member in hex, and Term is the raft term in decimal. Both are text, because
	// JavaScript rounds numbers of this size.
	Leader string `json:"leader,omitempty"`
	Term   string `json:"term,omitempty"`
}

// Objection is one gate (a check before each step) that did not pass.
type Objection struct {
	Gate      string `json:"gate"`
	Measured  string `json:"measured,omitempty"`
	Threshold string `json:"threshold,omitempty"`
	// Hard says that a user cannot override this gate.
	Hard bool `json:"hard,omitempty"`
}

// Blocked says that a precondition is missing. The rollout continues by itself once it is met.
type Blocked struct {
	Seq            int64       `json:"seq"`
	TargetRevision string      `json:"targetRevision"`
	Reason         string      `json:"reason"`
	Message        string      `json:"message,omitempty"`
	Objections     []Objection `json:"objections,omitempty"`
	// Temporary says that an eviction waits for something that may end within seconds, so the webhook holds the request.
	Temporary bool `json:"temporary,omitempty"`
	// Omitted counts the objections that were left out because of MaxData.
	Omitted int `json:"omitted,omitempty"`
}

// Halted is the payload of the event that reports a stopped rollout. The rollout continues only after a person has
// resumed it with this HaltID, or changed the pod template.
type Halted struct {
	Seq            int64  `json:"seq"`
	TargetRevision string `json:"targetRevision"`
	HaltID         string `json:"haltId"`
	Reason         string `json:"reason"`
	Message        string `json:"message,omitempty"`
	Remedy         string `json:"remedy,omitempty"`
	Pod            string `json:"pod,omitempty"`
	Node           string `json:"node,omitempty"`
}

// MemberTime is how long the replacement of one member took.
type MemberTime struct {
	Pod string `json:"pod"`
	// Seconds is the time from the start of the replacement until all members were healthy and had cooled down.
	Seconds float64 `json:"seconds"`
}

// Converged sums up a finished rollout.
type Converged struct {
	Seq            int64  `json:"seq"`
	TargetRevision string `json:"targetRevision"`
	// Release is the name of the release, such as v42, from AnnotationRelease; empty if the user has set none.
	Release string `json:"release,omitempty"`
	// StartedAt and FinishedAt are RFC 3339 times; empty if unknown.
	StartedAt  string `json:"startedAt,omitempty"`
	FinishedAt string `json:"finishedAt,omitempty"`
	// Steps counts the writes to the StatefulSet.
	Steps       int64 `json:"steps"`
	LeaderMoves int   `json:"moves"`
	// UnplannedElections counts the elections that etcdroll did not cause.
	UnplannedElections int64 `json:"unplannedElections"`
	// WorstLag is the largest number of raft entries that any member was behind, in decimal.
	WorstLag string `json:"worstLag,omitempty"`
	// Attempts counts the attempts to replace a pod, over all pods.
	Attempts  int          `json:"attempts,omitempty"`
	Overrides []string     `json:"overrides,omitempty"`
	Members   []MemberTime `json:"members,omitempty"`
	// Omitted counts the members and overrides that were left out because of MaxData.
	Omitted int `json:"omitted,omitempty"`
}

// Type is TypeStepped.
func (Stepped) Type() string { return TypeStepped }

// Type is TypeBlocked.
func (Blocked) Type() string { return TypeBlocked }

// Type is TypeHalted.
func (Halted) Type() string { return TypeHalted }

// Type is TypeConverged.
func (Converged) Type() string { return TypeConverged }

// Sequence is the sequence number of the rollout record after the step.
func (s Stepped) Sequence() int64 { return s.Seq }

// Sequence is the sequence number of the rollout record while blocked.
func (b Blocked) Sequence() int64 { return b.Seq }

// Sequence is the sequence number of the rollout record after the halt was written.
func (h Halted) Sequence() int64 { return h.Seq }

// Sequence is the sequence number of the rollout record after convergence was written.
func (c Converged) Sequence() int64 { return c.Seq }

// shortened halves the message, for an event that is too large. The second result is false if
// the message is too short for that.
func (s Stepped) shortened() (Report, bool) {
	ok := halve(&s.Message)
	return s, ok
}

// shortened gives a smaller payload, for an event that is too large: first with fewer objections, then with a shorter
// message, and at last without both.
func (b Blocked) shortened() (Report, bool) {
	ok := omitLast(&b.Objections, 1, &b.Omitted) || halve(&b.Message) || omitLast(&b.Objections, 0, &b.Omitted)
	return b, ok
}

// shortened halves the longer one of message and remedy, for an event that is too large.
func (h Halted) shortened() (Report, bool) {
	longer := &h.Message
	if len(h.Remedy) > len(h.Message) {
		longer = &h.Remedy
	}
	ok := halve(longer)
	return h, ok
}

// shortened gives a smaller payload, for an event that is too large. It leaves out the time of the last member, or else the
// last override.
func (c Converged) shortened() (Report, bool) {
	ok := omitLast(&c.Members, 0, &c.Omitted) || omitLast(&c.Overrides, 0, &c.Omitted)
	return c, ok
}

// omitLast drops and counts the last entry. It returns false if the list has no more entries than it must keep.
func omitLast[T any](list *[]T, keep int, omitted *int) bool {
	if len(*list) <= keep {
		return false
	}
	*list = (*list)[:len(*list)-1]
	*omitted++
	return true
}

// halve cuts a text to half its length and ends it with dots. It returns false if the text was empty already.
func halve(text *string) bool {
	runes := []rune(*text)
	*text = ""
	if len(runes) >= 8 { // long enough for half of the text and the dots
		*text = string(runes[:len(runes)/2-3]) + "..."
	}
	return len(runes) > 0
}
