package fn

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/fn/lastcheck"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	// networkGrace is how long a network plugin may need until its NetworkPolicies know the address of a new pod. Under
	// Knative, almost every rollout and every drain begins with a new pod of the function.
	networkGrace = 15 * time.Second

	// sameDrainWithin is the longest pause after which a request still counts as part of the drain that was refused before.
	sameDrainWithin = 45 * time.Minute
)

const justStarted = "the function has just started, and reaches no member yet"

// excuseColdStart draws no conclusion from the silence of the members while the process has only just started: it allows no
// eviction, and reports no block. A rollout that stands still gets no grace, because no further event may come.
func (v *Reconciliation) excuseColdStart(started time.Time) {
	if v.at.Sub(started) >= networkGrace {
		return
	}
	d, o := v.Decision, v.Observation.Observed
	reportsSilence := d.Outcome == roll.Blocked && d.Reason == rollout.ReasonNoMemberAnswers && d.Write != nil
	switch {
	case lastcheck.EvictsBlindly(d) && !v.drainHasAskedBefore(started):
		// This refusal notes the blindness in the record, for the next process.
		o.Intent.CanWait = true
		v.Decision = roll.Next(o)
		v.Decision.Eviction = roll.Postpones
		v.Decision.Message = o.Set.PodName(d.Pod) + " cannot be evicted yet: " + justStarted
	case reportsSilence && !o.StandsStill() && o.Intent.Kind != roll.Evict:
		v.Decision = roll.Decision{Rule: d.Rule, Outcome: roll.Waiting, Reason: d.Reason, Pod: d.Pod, After: time.Second, Message: justStarted}
	}
}

// drainHasAskedBefore says that an earlier process has refused an eviction, and was blind too. A tool that asks seldom finds
// a new process each time, so the grace would never end for it.
func (v *Reconciliation) drainHasAskedBefore(started time.Time) bool {
	o := v.Observation
	wasRefused := stored.RefusalWithin(sameDrainWithin, o.Object.Annotations, o.Now) != nil
	blindAt := o.Record.Blind.Checked
	// Now is the time of the API server, so only durations can be compared with the clock of this process.
	wasBlindBeforeStart := !blindAt.IsZero() && o.Now.Sub(blindAt) > v.at.Sub(started)+time.Second
	return wasRefused && wasBlindBeforeStart
}
