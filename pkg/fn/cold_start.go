package fn

import (
	"time"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// networkGrace is how long a network plugin may need until its NetworkPolicies know the address of a new pod. Under
// Knative, almost every rollout begins with a new pod of the function.
const networkGrace = 15 * time.Second

// excuseColdStart puts off the report that no member answers a process that has only just started. It allows no step.
// A rollout that stands still gets no grace, because no further event may come. Nor does a drain: one that asks
// seldom finds a new process each time, and its two minutes would never begin.
func (v *Reconciliation) excuseColdStart(started time.Time) {
	d := v.Decision
	reportsSilence := d.Outcome == roll.Blocked && d.Reason == roll.ReasonNoMemberAnswers && d.Write != nil
	canWait := !v.Observation.StandsStill() && v.Observation.Intent.Kind != roll.Evict
	if reportsSilence && canWait && v.at.Sub(started) < networkGrace {
		v.Decision = roll.Decision{
			Rule: d.Rule, Outcome: roll.Waiting, Reason: d.Reason, Pod: d.Pod, After: time.Second,
			Message: "the function has just started, and reaches no member yet",
		}
	}
}
