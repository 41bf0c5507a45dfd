package check

import (
	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Severity says how bad a finding is.
type Severity string

// The severities.
const (
	Stop Severity = "stop" // the next rollout would not work, or would do harm
	Warn Severity = "warn" // a rollout works, but is less safe than it could be
	Note Severity = "note"

	// Only doctor has these.
	Passed  Severity = "ok"
	Unknown Severity = "unknown" // never counts as ok
)

// Finding is one thing that is wrong, or was checked, and what to do about it. Its JSON is that of adopt and doctor.
type Finding struct {
	Severity Severity         `json:"severity"`
	Check    string           `json:"check,omitempty"`  // of doctor
	Code     snapshot.Code    `json:"code"`             // for programs; What and Remedy are for people
	Setting  snapshot.Setting `json:"setting,omitzero"` // of config.yaml, which solves the problem
	What     string           `json:"what"`
	Remedy   string           `json:"remedy,omitempty"`
	// Commands fix the whole problem. A problem without commands must be fixed by hand.
	Commands []string `json:"commands,omitempty"`
	// Unproven says that the commands may not be enough: they only wait or fetch, or something could not be checked.
	Unproven bool `json:"unproven,omitempty"`

	// Next is the command with which Remedy ends, and its purpose. Worded joins them.
	Next advice.Advice `json:"-"`
	// Key stays the same while the finding lasts, although its measurements change. An override names it.
	Key string `json:"-"`
	// Gate is "" unless a gate objects.
	Gate snapshot.Gate `json:"-"`
	// Final says that the cause lies in the StatefulSet and the stored state of its members. No other object of the
	// deployment can clear it, so a tool that has passed only the StatefulSet can rely on it.
	Final bool `json:"-"`
	// Overridable says that an override can waive the finding once the template is applied.
	Overridable bool `json:"-"`
	// Override is the command that waives this finding and no other. overrideByPerson fails without the variable REASON.
	Override         string `json:"-"`
	overrideByPerson string
}

// Advising returns the finding with this advice.
func (f Finding) Advising(a advice.Advice) Finding {
	f.Remedy, f.Next = a.Text, a
	return f
}

// Advice is the remedy with its command.
func (f Finding) Advice() advice.Advice {
	return advice.Say(f.Remedy).Run(f.Next.Purpose, f.Next.Command)
}

// NeedsPerson reports whether the finding prevents rollouts, and no command fixes it.
func (f Finding) NeedsPerson() bool { return f.Severity == Stop && len(f.Commands) == 0 }
