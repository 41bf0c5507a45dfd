package rollout

import (
	"crypto/sha256"
	"fmt"
)

// Dropped is what was at stake in annotations that another tool has dropped.
type Dropped struct {
	// ID stays in the record after etcdroll has dealt with the rest, so that the trigger stops telling it.
	ID  string `json:"id"`
	UID string `json:"uid,omitempty"` // of the StatefulSet that had the annotations

	// Unknown says that the trigger has started after the annotations were dropped, if there were any.
	Unknown  bool `json:"unknown,omitempty"`
	Paused   bool `json:"paused,omitempty"`
	OwesHook bool `json:"owesHook,omitempty"`

	// Halt and Refusal are the reasons why the rollout from Base to Target stood still.
	Halt    Reason `json:"halt,omitempty"`
	Refusal Reason `json:"refusal,omitempty"`
	Target  string `json:"target,omitempty"`
	Base    string `json:"base,omitempty"`

	Finding   string `json:"finding,omitempty"`   // the first one behind Refusal
	FailedJob string `json:"failedJob,omitempty"` // of the hook behind Halt

	// Mismatch is a confirmed difference between two members. It is about their data, so it outlasts any template.
	Mismatch Mismatch `json:"mismatch,omitzero"`

	// Doubt is what holds the drain of a blind function.
	Doubt *Doubt `json:"doubt,omitempty"`

	// Times is how often they were dropped, once that is a loop.
	Times int `json:"times,omitempty"`
}

// Matters says that there is something to deal with.
func (d Dropped) Matters() bool {
	stoodStill := d.Paused || d.Halt != "" || d.Refusal != ""
	mustBeRemembered := d.OwesHook || d.Mismatch.Confirmed || d.Doubt != nil
	isWorthAWarning := d.Unknown || d.Times > 0
	return stoodStill || mustBeRemembered || isWorthAWarning
}

// HaltSuffix tells the halts of this record from those of a dropped one, which has used the same sequence numbers.
func (d Dropped) HaltSuffix() string {
	if d.ID == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(d.ID))
	return fmt.Sprintf("-%x", sum[:3])
}

// StartedRefused says that all pods were created from the present template, although etcdroll had refused it for the
// StatefulSet of which this one is a copy.
type StartedRefused struct {
	Cause string `json:"cause"`
	Base  string `json:"base,omitempty"` // the revision that the members ran before
}

// Warning says what has happened, and how to get back.
func (s StartedRefused) Warning() string {
	earlier := "the earlier template"
	if s.Base != "" {
		earlier += " (revision " + s.Base + ")"
	}
	return "the StatefulSet was created again without its pods, so all members start on a template that etcdroll had refused (" +
		s.Cause + "). Check that etcd has your data. To get back to " + earlier + ", follow " +
		"https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#a-restore-has-started-a-refused-template"
}
