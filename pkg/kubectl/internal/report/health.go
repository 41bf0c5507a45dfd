package report

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// addHealth adds the members that are down now. The annotations do not show them, because Converged only says
// that all members were healthy when the rollout ended.
func (s *Status) addHealth(observed roll.Observed) {
	if isOther := !observed.Set.Managed && !s.runsEtcd; isOther || observed.Set.Deleting {
		return
	}
	if len(observed.Pods) == 0 { // only the counter of the StatefulSet is known
		if s.Ready < s.Replicas {
			s.Down = []string{fmt.Sprintf("only %d of %d pods are Ready", s.Ready, s.Replicas)}
		}
		return
	}
	for i := range observed.Set.PodCount() {
		if why := diagnosis.WhyDown(observed.Snapshot, i); why != "" {
			s.Down = append(s.Down, terminal.OneLine(observed.Set.PodName(i)+" "+why))
		}
	}
	if s.Converged && observed.OutOfSpace() { // the function does not look at a converged StatefulSet
		s.Remedy = "etcd has the alarm NOSPACE, and refuses writes. " + s.Flags.Advice(spaceAdvice(observed))
	}
	if why := reach.WhyNone(observed.Snapshot); why != "" {
		s.Notes = append(s.Notes, terminal.OneLine(why))
	}
	s.Healthy = anyAnswers(observed) && len(s.Down) == 0 && len(observed.Alarms) == 0
}

func spaceAdvice(observed roll.Observed) advice.Advice {
	if room := guard.JudgeGate(guard.DatabaseBelowQuota, observed.Snapshot, snapshot.HealthOnly); !room.Passed {
		return room.Advice
	}
	advice := observed.Advice(rollout.ReasonOutOfSpace)
	advice.Text = "Every database has room again."
	return advice
}

func anyAnswers(observed roll.Observed) bool { return diagnosis.AnyAnswers(observed.Snapshot) }

// IsDegraded reports whether the rollout has finished, and a member is down all the same.
func (s Status) IsDegraded() bool { return s.Converged && len(s.Down) > 0 }

// onlyRestarts says that one member is down for an ordinary restart, and that nothing else is wrong.
func (s Status) onlyRestarts() bool { return s.restarting != "" && len(s.Down) == 1 && s.Cause == "" }

// podInRestart is "" unless a pod is down for a restart that is within its time.
func podInRestart(c diagnosis.Cluster) string {
	restarts := func(r diagnosis.Row) bool {
		return diagnosis.WhyDown(c.Snapshot, r.Index) != "" && c.IsRestarting(r.Index)
	}
	return lookup.First(c.Rows, restarts).Name
}

// phaseText is the phase, with its colour. Converged alone would look healthy.
func (s Status) phaseText() terminal.Cell {
	if hasFault := s.IsDegraded() && !s.onlyRestarts(); hasFault || s.Converged && s.Health.State == writesRefused {
		return terminal.Cell{Text: string(s.Phase) + ", but not healthy", Colour: terminal.Warning}
	}
	return terminal.Cell{Text: s.PhaseWord(), Colour: PhaseColours[s.Phase]}
}

// PhaseWord is the phase for people, to whom Pending would announce a rollout.
func (s Status) PhaseWord() string {
	if onlyEvicts(s.observed) {
		return string(rollout.ReasonEvicting)
	}
	return string(s.Phase)
}
