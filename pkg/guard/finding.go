package guard

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Finding is the result of one gate, which is a safety check before a pod is replaced. Measured, Threshold and Note
// are only for people.
type Finding struct {
	Gate      snapshot.Gate
	Code      snapshot.Code
	Kind      GateKind
	Passed    bool
	Measured  string // what was read, as text with a unit
	Threshold string // what the gate needs to pass
	Note      string // a hint although the gate passed, or why an override does not apply
	Override  string // the user's reason for ignoring the failed gate; "" when it is not overridden

	// Only if the gate fails:
	Key     string           // names this cause in an override; "" if the gate has only one cause
	Pods    snapshot.PodSet  // that are at fault
	Setting snapshot.Setting // that makes the gate pass, if there is one
	Advice  advice.Advice    // with real names

	ChartValue snapshot.Setting // of the Helm chart that made the StatefulSet, if one removes the cause

	// BecauseUnreachable says that the gate fails only because some members do not
	// answer. MembersReachable already reports these members, so messages leave this
	// finding out. It still blocks the step.
	BecauseUnreachable bool

	// FollowsFrom is the gate whose failure explains this one; "" for a root cause. Messages leave this finding out
	// if they show that gate. It still blocks the step.
	FollowsFrom snapshot.Gate

	// Temporary says that the gate fails for a reason that is normal after a restart, and that ends by itself.
	// If all failures are temporary, the status reports the cool-down or OthersReachable, and not this finding.
	Temporary bool

	// Final says that only another template or a person can make the gate pass, so that nobody should wait for it.
	Final bool

	sets Purpose // of the gate
}

// Blocks says that the gate failed and is not overridden, so that no pod may be taken
// down.
func (f Finding) Blocks() bool { return !f.Passed && f.Override == "" }

// String describes the finding in one line.
func (f Finding) String() string {
	needed := f.Threshold
	if f.Note != "" {
		needed += "; " + f.Note
	}
	return string(f.Gate) + ": " + f.Measured + " (needed: " + needed + ")"
}

func podNames(s snapshot.Set, pods snapshot.PodSet) string {
	return strings.Join(lookup.Map(pods.Indexes(), s.PodName), ", ")
}

// advising replaces the general advice of the gate, if it fails.
func (f Finding) advising(advice advice.Advice) Finding {
	if !f.Passed {
		f.Advice = advice
	}
	return f
}

// fault is one thing that a gate objects to.
type fault struct {
	text    string
	pods    snapshot.PodSet
	lasting bool // only for OthersReachable: its bound is over, so waiting will probably not help
}

func pass(measured, threshold string) Finding {
	return Finding{Passed: true, Measured: measured, Threshold: threshold}
}

func fail(measured, threshold string) Finding {
	return Finding{Measured: measured, Threshold: threshold}
}

func failWith(faults []fault, threshold string) Finding {
	f := fail(joined(faults), threshold)
	for _, one := range faults {
		f.Pods |= one.pods
	}
	return f
}

func joined(faults []fault) string {
	return strings.Join(lookup.Map(faults, func(one fault) string { return one.text }), "; ")
}
