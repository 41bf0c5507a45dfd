package situation

import (
	"cmp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file counts the leader moves in the middle of a step, so that those done and those to come keep their sum.

// MovesDone includes a move that the members show already. The record counts it only when its step ends.
func MovesDone(o roll.Observed) int {
	step := o.Record.Step
	isUncounted := step != nil && step.Kind == rollout.StepMove && !o.Record.MovedAt.Equal(step.Started)
	if isUncounted && o.LeaderIndex() == step.ToIndex {
		return o.Record.LeaderMoves + 1
	}
	return o.Record.LeaderMoves
}

// Predict counts the moves from the end of a planned restart. The next step waits for that member, and it is often the
// one that takes the leadership over.
func Predict(o roll.Observed) roll.Forecast {
	forecast := roll.Predict(o)
	index, restarts := PlannedRestart(o, o.Limits.HealthTimeout)
	if !restarts || index < 0 || index >= min(len(o.Pods), len(o.Members)) {
		return forecast
	}
	id, leader := cmp.Or(o.Member(index).ID, o.Record.Members[index]), o.LeaderDespite(snapshot.HealthOnly.Despite(index))
	if id == 0 || leader < 0 {
		return forecast
	}
	o.Pods, o.Members = slices.Clone(o.Pods), slices.Clone(o.Members)
	o.Members[index] = o.Member(leader)
	o.Members[index].ID = id
	pod := &o.Pods[index]
	switch {
	case !pod.Missing():
	case o.Record.Step != nil, o.RecreatesWithNewTemplate():
		pod.Revision = o.Set.UpdateRevision
	default:
		pod.Revision = o.Set.CurrentRevision
	}
	pod.Exists, pod.Owned, pod.Terminating, pod.Ready = true, true, false, true
	forecast.Moves = roll.Predict(o).Moves
	return forecast
}
