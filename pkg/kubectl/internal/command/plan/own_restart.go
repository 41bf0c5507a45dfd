package plan

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// restartingPod returns the index of the pod that a healthy rollout replaces now; -1 if there is none.
func restartingPod(o roll.Observed) int {
	step := o.Record.Step
	if step == nil || o.Record.UID != o.Set.UID || o.Status.Phase != rollout.PhaseRolling && o.Status.Phase != rollout.PhasePaused {
		return -1
	}
	replaces := slices.Contains([]rollout.StepKind{rollout.StepReplace, rollout.StepRecover, rollout.StepDelete}, step.Kind)
	isOverdue := !step.ProblemAt.IsZero() || o.Pod(step.Index).Trouble != snapshot.NoTrouble
	if !replaces || isOverdue {
		return -1
	}
	return step.Index
}

// despiteRestart judges the change as if etcdroll had finished this restart, because the next rollout waits for that
// anyway. A fault of another member still counts.
func (c change) despiteRestart(o roll.Observed, forecast roll.Forecast, pod int) roll.Forecast {
	verdict := guard.Judge(o.Snapshot, snapshot.Plan{Pod: pod, PodBroken: true})
	// With a pod that is down, these gates would compare no other pod, and accept any budget.
	ofAllPods := []snapshot.Gate{guard.ChangeSafe, guard.DisruptionAllowed}
	verdict = append(verdict.Without(ofAllPods...), guard.Judge(o.Snapshot, snapshot.HealthOnly).Only(ofAllPods...)...)
	if costsQuorum := o.Set.Replicas-1 < quorum.OfPods(o.Set.Replicas); costsQuorum { // no member serves meanwhile
		verdict = verdict.Only(append(guard.ForAdopt.Gates(guard.ReadsPods), guard.UpgradeSupported)...)
	}
	forecast.Plan, forecast.Verdict = snapshot.HealthOnly, verdict
	// A pod that is missing now returns with the present template.
	if o.Set.UpdateRevision != o.Record.Target && !o.Pod(pod).Exists && !slices.Contains(forecast.Order, pod) {
		forecast.Order = append(forecast.Order, pod)
		slices.SortFunc(forecast.Order, func(a, b int) int { return b - a })
	}
	return forecast
}
