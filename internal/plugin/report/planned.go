package report

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// plannedRestart is the pod that etcdroll replaces or has let go, while it has time left. A pause lets it finish.
func (s Status) plannedRestart() (index int, found bool) {
	o := s.observed
	step, eviction := o.Record.Step, o.Record.Eviction
	switch {
	case s.Phase == roll.PhaseHalted, s.Phase == roll.PhaseBlocked:
	case s.Step != nil && step.PodUID != "" && step.Kind != roll.StepMove:
		return step.Index, s.now.Before(o.Record.ReadyDeadline(*step, o.Snapshot))
	case eviction != nil:
		return eviction.Index, s.now.Sub(eviction.At) < o.Limits.ReadyTimeout
	}
	return 0, false
}

// partOfARestart are the causes that a sound pod also shows while it stops, waits for a node, or joins its peers.
var partOfARestart = []diagnosis.Cause{
	diagnosis.NotCreated, diagnosis.Held, diagnosis.NodeDown, diagnosis.NoNode, diagnosis.VolumeOutOfReach, diagnosis.Busy,
	diagnosis.Hangs, diagnosis.CutOff, diagnosis.NotFollowing, diagnosis.NotUp,
}

// RestartsAsPlanned says that a pod is being replaced, that it has not failed, and that nothing else is wrong.
func (s Status) RestartsAsPlanned() bool {
	index, found := s.plannedRestart()
	if !found || s.objects || len(s.Down) > 1 {
		return false
	}
	if len(s.Faults) == 0 {
		return s.Cause == ""
	}
	// An autoscaler adds a node only once the pod is there, so a template is not wrong because none fits yet.
	waitsForANode := s.observed.Pod(index).Trouble == guard.Unschedulable
	return !slices.ContainsFunc(s.Faults, func(f fault) bool {
		isNormal := slices.Contains(partOfARestart, f.Cause) || f.Cause == diagnosis.BadTemplate && waitsForANode
		return f.Subject != s.observed.Set.PodName(index) || !isNormal
	})
}

// onlyTheNewPodFails says that each fault is one of the pod of the step, which is not Ready and has time left.
func (s Status) onlyTheNewPodFails() bool {
	index, found := s.plannedRestart()
	if !found || s.Step == nil || s.observed.Pod(index).Ready {
		return false
	}
	return len(s.Faults) > 0 && !slices.ContainsFunc(s.Faults, func(f fault) bool { return f.Subject != s.Step.Pod })
}

// Calm leaves out the diagnosis of a planned restart. The step still says what the pod waits for.
func (s Status) Calm() Status {
	if s.RestartsAsPlanned() {
		return s.undiagnosed()
	}
	return s
}

func (s Status) undiagnosed() Status {
	s.Cause, s.Advice, s.LastResort, s.Faults = "", "", "", nil
	return s
}
