package situation

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// These phases are never in the annotations. The plugin shows them, or Pending, if the annotations say
// nothing about the present template.
const (
	PhaseUnmanaged rollout.Phase = "Unmanaged"
	PhaseNew       rollout.Phase = "New" // managed, and roll-fn has not written a phase yet
	PhaseDeleting  rollout.Phase = "Deleting"
)

// Standing is where the rollout stands, by what the function has last written about the present template.
type Standing struct {
	Phase     rollout.Phase
	Reason    rollout.Reason
	Converged bool
	// Report is the function's message. If that is about another template, it is empty, and Says has words of the plugin.
	Report Report
	Says   string
	Remedy advice.Advice

	HaltID string
	// CauseGone says that a halt lacks only its resume, and AutoResumes that etcdroll needs no person for that.
	CauseGone, AutoResumes bool

	// WaitsFor is NAMESPACE/NAME of the StatefulSet that comes first.
	WaitsFor string
	// WaitsUntil is the opening of a window, or the end of the last member's hold.
	WaitsUntil time.Time
	// DrainRefused is within the last five minutes.
	DrainRefused *stored.Refusal

	awaitsEtcdroll bool
}

// addStanding leaves out the reason in the annotations until etcdroll has acted on a new template.
func (s *Situation) addStanding() {
	o := s.Observed
	s.Phase, s.Converged, s.DrainRefused = phaseOf(o), IsConverged(o), plugin.RefusedDrain(s.Set, o.Now)
	if s.Phase == rollout.PhaseHalted {
		o.Probed = anyAnswers(o) // otherwise rely on what the function has found
		s.HaltID, s.CauseGone = o.Status.HaltID, o.CauseGone()
		s.AutoResumes = s.CauseGone && o.Record.Recovery.AutoResume
	}
	switch {
	case s.Phase == PhaseUnmanaged, s.Phase == PhaseDeleting: // etcdroll does nothing, so there is no reason
	case s.Phase == PhaseNew:
		s.Says, s.awaitsEtcdroll = "etcdroll waits until all members are healthy and the cool-down is over", true
	case s.Phase != rollout.PhasePending:
		s.Reason = o.Status.Reason
		if s.Phase == rollout.PhasePaused && refusesAnotherTemplate(o) {
			s.Says = "the StatefulSet has changed, and etcdroll has not judged it yet"
		}
		if o.Blocked() || s.HaltID != "" && !s.AutoResumes || s.Reason == rollout.ReasonNotApproved {
			s.Remedy = o.Advice(s.Reason)
		}
	case IsHeld(o):
		s.Reason, s.WaitsFor, s.Remedy = o.Status.Reason, o.Record.Hold.WaitsFor, o.Advice(o.Status.Reason)
	case o.Status.WaitsForSchedule() && o.Record.Target == o.Set.UpdateRevision:
		s.Reason, s.WaitsUntil = o.Status.Reason, o.Record.WaitsUntil
	case o.Record.Eviction != nil && o.IsOverdue(o.Record.Eviction.Index):
		s.Says = "Kubernetes does not create " + o.Set.PodName(o.Record.Eviction.Index) + " again"
	case o.Record.Eviction != nil:
		s.Says = o.Set.PodName(o.Record.Eviction.Index) + " is being evicted, for example because its node is drained"
	default:
		s.Says, s.awaitsEtcdroll = "the StatefulSet has changed, and etcdroll has not reacted yet", true
	}
	if s.awaitsEtcdroll {
		s.Remedy = s.run("Wait.", "If this takes minutes", "doctor -n NAMESPACE")
	}
	s.addReport()
}

// IsRolling reports whether a rollout of this StatefulSet has begun and has not ended.
func IsRolling(observed roll.Observed) bool {
	r := observed.Record
	hasBegun := r.Seq > 0 && !r.Started.IsZero()
	return observed.Set.Managed && hasBegun && observed.RecordUnfinished()
}

// HasRollout is IsRolling without a drain, which opens the record too, although the last rollout stays finished.
func HasRollout(observed roll.Observed) bool {
	hasPodsToReplace := len(observed.Record.Pods)+len(observed.Outdated()) > 0
	return IsRolling(observed) && (!isUnchanged(observed) || hasPodsToReplace)
}

// isUnchanged says that the template is still that of the last finished rollout.
func isUnchanged(observed roll.Observed) bool {
	return observed.Set.StatusCurrent() && observed.Status.ConvergedRevision == observed.Set.UpdateRevision
}

// jobNeedsPerson is for a block that lasts until a person acts, like a halt.
func (s Situation) jobNeedsPerson() bool {
	jobs, isResumed := s.Observed.Record.Jobs, s.Observed.ResumeToken != ""
	hasFailedAgain := s.Reason == rollout.ReasonHookFailed && !isResumed && jobs.Current != nil && !jobs.Current.Over
	return s.RecordIsCurrent() && (hasFailedAgain || s.Reason == rollout.ReasonJobRefused && jobs.Denied)
}

// RecordIsCurrent is false after a change of the spec that was not etcdroll's own, until Kubernetes has named its revision.
func (s Situation) RecordIsCurrent() bool {
	o := s.Observed
	return o.Record.Target == o.Set.UpdateRevision && (o.Set.StatusCurrent() || o.Record.Generation == o.Set.Generation)
}

// IsOutdated says that a person has answered what the function has reported, with another template or a resume.
func (s Situation) IsOutdated() bool {
	if s.NotRunning() || s.Observed.Paused {
		return false
	}
	return s.Observed.Record.Target != "" && !s.RecordIsCurrent() || s.Observed.ResumedByAnnotation()
}

// IsStopped says that the history has a stop that still lasts.
func (s Standing) IsStopped() bool {
	return s.Reason != "" && s.Phase != rollout.PhaseRolling && !s.Converged
}

// HasNothingToRoll includes the reason Forming, with which the function only waits for members, as after a drain.
func (s Standing) HasNothingToRoll() bool {
	return s.Converged || s.Phase == PhaseUnmanaged || s.Reason == rollout.ReasonForming
}

// ResumeAdvice has the command that ends a halt, and when to run it.
func (s Situation) ResumeAdvice() advice.Advice {
	purpose := "When the cause is fixed"
	switch {
	case s.Observed.Paused:
		purpose = "To end both the halt and the pause"
	case s.Reason.NeedsNewTemplate():
		purpose = "Another template ends the halt by itself. To try the same one again"
	}
	return s.run("", purpose, "resume NAME")
}

func IsConverged(observed roll.Observed) bool { return observed.Converged() && !observed.Set.Deleting }

// IsHalted returns false until the controller has seen the latest template, because a
// new template ends a halt.
func IsHalted(observed roll.Observed) bool { return observed.Halted() && observed.Set.StatusCurrent() }

// IsHeld reports whether the rollout waits for that of another StatefulSet.
func IsHeld(observed roll.Observed) bool {
	return observed.Held() && observed.Status.Phase == rollout.PhasePending
}

// phaseOf returns the phase in the annotation, unless it is out of date.
func phaseOf(observed roll.Observed) rollout.Phase {
	phase := observed.Status.Phase
	switch {
	case observed.Set.Deleting:
		return PhaseDeleting
	case !observed.Set.Managed:
		return PhaseUnmanaged
	case IsHalted(observed):
		return rollout.PhaseHalted
	case phase == "":
		return PhaseNew
	case phase == rollout.PhaseConverged && !IsConverged(observed),
		phase == rollout.PhaseHalted: // but a new template has ended the halt
		return rollout.PhasePending
	case observed.Paused && phase != rollout.PhaseConverged:
		return rollout.PhasePaused
	case phase == rollout.PhaseBlocked && refusesAnotherTemplate(observed):
		return rollout.PhasePending
	default:
		return phase
	}
}

// refusesAnotherTemplate says that the message in the annotations would accuse the fix or the revert that has just arrived.
func refusesAnotherTemplate(observed roll.Observed) bool {
	isAnother := observed.Record.Target != observed.Set.UpdateRevision
	return observed.AtStake().Refusal != "" && (isAnother || !observed.Set.StatusCurrent())
}

// DeletedPodGets is "" unless a template is held back. Many procedures of vendors change the template and then
// delete pods, and take for granted that these come back with the change.
func (s Situation) DeletedPodGets() string {
	o, set := s.Observed, s.Observed.Set
	if set.Deleting || set.Replicas == 0 || !set.StatusCurrent() {
		return ""
	}
	old := "the old template (" + set.CurrentRevision + ")"
	switch allGetLatest := o.RecreatesWithNewTemplate() || set.Partition == 0; {
	case !allGetLatest && set.Unlocked():
		return old + "; from " + set.PodName(set.Partition) + " up, the latest"
	case !allGetLatest:
		return old
	case len(o.Outdated()) == 0, s.Phase == rollout.PhaseRolling:
		return ""
	case set.Strategy == snapshot.RollingUpdate && set.Partition == 0:
		return ""
	}
	return "the latest template (" + set.UpdateRevision + ")"
}
