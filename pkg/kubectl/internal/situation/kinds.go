package situation

import (
	"cmp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
)

// Kind names a situation. The screen, the list, the story, the JSON and the exit code all follow from it.
type Kind string

// The kinds that are a problem.
const (
	LosesData     Kind = "LosesData"     // a pod has the only hold on a claim that is being deleted
	Halted        Kind = "Halted"        // until a person resumes, or the template changes
	Refused       Kind = "Refused"       // waiting cannot make the template pass
	JobStuck      Kind = "JobStuck"      // etcdroll may not run a Job, or a hook has failed again beside a stranded pod
	Blocked       Kind = "Blocked"       // the rollout continues once the cause is gone
	AboutToRepair Kind = "AboutToRepair" // a new template has just arrived for the one pod that is down
	MayStillStart Kind = "MayStillStart" // the pod of the step has a fault, and time left
	Faulty        Kind = "Faulty"        // the plugin has found a cause
	Degraded      Kind = "Degraded"      // the rollout has finished, and a member is down for no known cause
	Forming       Kind = "Forming"       // the function waits for members, and has nothing to roll out
)

// The kinds in which nothing is wrong.
const (
	Resumes       Kind = "Resumes"   // the cause of a halt is gone, and the halt ends by itself
	Restarts      Kind = "Restarts"  // Kubernetes replaces one pod outside a rollout, within the usual time
	CoolsDown     Kind = "CoolsDown" // the function still reports a pod that is Ready by now
	Converged     Kind = "Converged"
	Stepping      Kind = "Stepping" // etcdroll replaces a pod, or moves the leader
	Evicting      Kind = "Evicting" // a drain takes a pod of a converged StatefulSet
	Paused        Kind = "Paused"
	NeedsApproval Kind = "NeedsApproval"
	Waits         Kind = "Waits"   // for a window, for another StatefulSet, or before the last member
	Unseen        Kind = "Unseen"  // etcdroll has written nothing about the present template
	Rolling       Kind = "Rolling" // between two steps
	Idle          Kind = "Idle"    // as for a StatefulSet that lacks the label, or is being deleted
)

// name takes the first kind that applies.
func (s *Situation) name() {
	o, isBlocked, isHalted := s.Observed, s.Phase == rollout.PhaseBlocked, s.Phase == rollout.PhaseHalted
	s.Kind, s.Rollout = "", ""
	for _, row := range []struct {
		kind    Kind
		applies bool
	}{
		{LosesData, s.Cause.Predicate == losesData},
		{Halted, isHalted && !s.AutoResumes},
		{Refused, s.isRefused},
		{JobStuck, isBlocked && s.jobNeedsPerson()},
		{Blocked, isBlocked && s.Reason != rollout.ReasonForming},
		{AboutToRepair, s.Cause.endsByRepair},
		{MayStillStart, s.Phase == rollout.PhaseRolling && s.onlyTheNewPodFails()},
		{Faulty, s.Cause.Exists()},
		{Resumes, isHalted},
		{Restarts, s.OnlyRestarts() && s.HasNothingToRoll()},
		{CoolsDown, s.podsAreBack()},
		{Degraded, s.IsDegraded()},
		{Forming, isBlocked},
		{Converged, s.Converged},
		{Stepping, s.Step != nil && s.Phase == rollout.PhaseRolling},
		{Evicting, onlyEvicts(o)},
		{Paused, s.Phase == rollout.PhasePaused && o.Paused},
		{NeedsApproval, s.Reason == rollout.ReasonNotApproved},
		{Waits, s.IsStopped() && s.Reason != rollout.ReasonPaused && s.Reason != rollout.ReasonForming},
		{Unseen, s.awaitsEtcdroll},
		{Rolling, s.Phase == rollout.PhaseRolling},
		{Idle, true},
	} {
		if row.applies {
			s.Kind = cmp.Or(s.Kind, row.kind)
			if !slices.Contains(diagnosed, row.kind) {
				s.Rollout = row.kind
				return
			}
		}
	}
}

// diagnosed are the kinds that say nothing about the rollout, which may go on or have finished beneath them.
var diagnosed = []Kind{LosesData, AboutToRepair, MayStillStart, Faulty}

// IsProblem says that something is wrong.
func (k Kind) IsProblem() bool {
	return slices.Contains(diagnosed, k) || slices.Contains([]Kind{Halted, Refused, JobStuck, Blocked, Degraded, Forming}, k)
}

// NeedsPerson says that the rollout stands still until a person acts, and that nobody has yet. So it is no use to wait.
func (s Situation) NeedsPerson() bool {
	return s.Rollout == Refused || s.Rollout == JobStuck || s.Rollout == Halted && !s.Observed.ResumedByAnnotation()
}

// Need says how much the StatefulSet depends on etcdroll now, and so how closely to check its installation.
func (s Situation) Need() install.Need {
	isItsTurn := false
	switch {
	case s.Rollout == Unseen:
		return install.Overdue
	case s.DrainRefused != nil:
		isItsTurn = true
	case s.Converged:
		return install.Idle
	case s.Observed.Paused, s.Kind.IsProblem():
	case s.Kind == Stepping:
		isItsTurn = s.Step.Left <= 0
	case s.Kind == Evicting:
		isItsTurn = s.EvictionIsOverdue()
	default:
		isItsTurn = s.Kind != NeedsApproval && s.WaitsFor == "" && !s.WaitsUntil.After(s.Observed.Now)
	}
	if isItsTurn && !install.HasJustWritten(s.Set, s.Observed.Now) {
		return install.Overdue
	}
	return install.Busy
}
