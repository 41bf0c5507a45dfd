package fn

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The answer to a resume begins with one of these. Scripts match on them.
const (
	resumed         = "resumed: "
	notResumed      = "not resumed: "
	nothingToResume = "nothing to resume: "
)

// endedHalt reports whether the accepted write has let a halted rollout continue.
func (v *Reconciliation) endedHalt() bool {
	return v.hasWritten() && v.Observation.Halted() && v.Decision.Write.Status.Phase != rollout.PhaseHalted
}

// resumesDoubt reports whether a resume with this ID is about what holds a drain, and not about a halt.
func (v *Reconciliation) resumesDoubt(id string) bool {
	return id != "" && id == v.Observation.DoubtID()
}

// resumeAnswer tells a person what came of the resume of this halt. It never has the ID or the cause of the present
// halt: the resumer's token gives no permission to read the StatefulSet.
func (v *Reconciliation) resumeAnswer(haltID string) string {
	o := v.Observation
	set := o.Target.String()
	run := func(verb string) string {
		return fmt.Sprintf("run: kubectl etcdroll %s %s -n %s", verb, o.Target.Name, o.Target.Namespace)
	}
	switch {
	case o.Object == nil:
		return fmt.Sprintf(notResumed+"StatefulSet %s does not exist. Check the subject of the event, which is NAMESPACE/NAME. "+
			"To list the names, run: kubectl etcdroll status -n %s", set, o.Target.Namespace)
	case !o.Set.Managed:
		return fmt.Sprintf(notResumed+"etcdroll does not manage %s, because it lacks the label %s=true. Check the name. "+
			"To let etcdroll manage it, %s", set, keys.LabelManaged, run("adopt"))
	case o.Set.Deleting:
		return notResumed + "StatefulSet " + set + " is being deleted"
	case v.resumesDoubt(haltID):
		return fmt.Sprintf(resumed+"etcdroll has forgotten what it had seen against a drain of %s (%s). A halt or a pause stays", set, haltID)
	case v.endedHalt() && v.Decision.Outcome == roll.Converged:
		return fmt.Sprintf(resumed+"halt %s of %s is over, and the rollout has finished", haltID, set)
	case v.endedHalt() && o.Paused:
		return fmt.Sprintf(resumed+"halt %s of %s is over, but the rollout is also paused. To end the pause, %s", haltID, set, run("resume"))
	case v.endedHalt():
		return fmt.Sprintf(resumed+"halt %s of %s is over, and the rollout continues once it has its turn and all gates pass. To follow it, %s", haltID, set, run("status"))
	case o.Halted():
		return fmt.Sprintf(notResumed+"%s is halted, but not with the ID %s. The ID is mistyped, or the rollout has halted again. "+
			"Repair the cause, then send the ID in the annotation %s. To see the cause, %s", set, haltID, keys.AnnotationHaltID, run("status"))
	case o.Paused:
		return fmt.Sprintf(notResumed+"%s is paused, not halted, and an event ends no pause. To end it, %s", set, run("resume"))
	}
	return fmt.Sprintf(nothingToResume+"%s is not halted. If %s was its halt, that is over: for example, this event has arrived before. "+
		"To see the rollout, %s", set, haltID, run("status"))
}

// ignoredResumeEvery limits the Events that a sender can cause, for each StatefulSet that exists and for all others of
// a namespace together. Events of one such period have the same name, so the API server keeps only the first.
const ignoredResumeEvery = 10 * time.Second

// ignoredResumeEvent returns the answer to a resume that had no effect as a Kubernetes Event, for a sender behind a
// broker. It returns nil if the event was something else, will be retried, or names a StatefulSet that is not ours.
func (v *Reconciliation) ignoredResumeEvent(intent roll.Intent, at time.Time, instance string) *eventsv1.Event {
	if intent.Kind != roll.Resume || v.Err != nil || v.Observation == nil || v.endedHalt() || v.mustResumeLater(intent) ||
		v.resumesDoubt(intent.HaltID) || v.Decision.Reason == rollout.ReasonNotManaged {
		return nil
	}
	text := kubeEventText{reason: "ResumeIgnored", action: "Resume", note: v.resumeAnswer(intent.HaltID), warning: true}
	e := v.kubeEvent(text, at, instance)
	period := at.Truncate(ignoredResumeEvery)
	e.Name = v.eventName(text.reason, period)
	if v.Observation.Object == nil {
		e.Name = fmt.Sprintf("etcdroll.resumeignored.%d", period.Unix())
	} else if !v.Observation.Halted() && !v.Observation.Paused {
		e.Type = corev1.EventTypeNormal // brokers deliver duplicates
	}
	return e
}
