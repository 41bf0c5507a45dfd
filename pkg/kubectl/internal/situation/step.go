package situation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file says which restart etcdroll has planned, and how far it has come. For that pod,
// diagnosis.Cluster.IsRestarting decides whether there is anything to diagnose. A log is more patient than a person who
// asks for the status: Calm also keeps quiet about a diagnosis that often ends by itself, such as a missing node.

// PlannedRestart is the pod that etcdroll replaces, or whose eviction it has allowed. A pause lets it finish. A function
// that has died leaves its record behind, so it counts only until the pod should be Ready, plus the grace for a step.
func PlannedRestart(o roll.Observed, grace time.Duration) (index int, found bool) {
	step, eviction := o.Record.Step, o.Record.Eviction
	isAllowed := eviction != nil && eviction.AllowedRequest != ""
	switch {
	case IsHalted(o):
		return 0, false
	case isAllowed && o.IsOverdue(eviction.Index):
		return 0, false
	case isAllowed && o.Now.Before(roll.EvictionDeadline(*eviction, o.Snapshot)):
		return eviction.Index, true
	case step == nil, !IsRolling(o), o.Blocked():
		return 0, false
	case step.Kind == rollout.StepMove, step.Kind == rollout.StepAwaitMissingPod:
		return 0, false
	}
	return step.Index, o.Now.Before(roll.ReadyDeadline(o.Record, *step, o.Snapshot).Add(grace))
}

// restartingPod names the pod of PlannedRestart, whose member may still have to join; "" if there is none.
func restartingPod(o roll.Observed) string {
	if index, found := PlannedRestart(o, o.Limits.HealthTimeout); found {
		return o.Set.PodName(index)
	}
	return ""
}

// onlyEvicts says that a pod of a converged StatefulSet is being evicted. The record then looks like that of a rollout.
func onlyEvicts(o roll.Observed) bool {
	hasReopened := o.Status.Phase == rollout.PhaseConverged && phaseOf(o) == rollout.PhasePending
	return o.Record.Eviction != nil && isUnchanged(o) && hasReopened
}

// EvictionsInTheWay counts those since the rollout began, or last restarted a pod. It is 0 unless there are more than the
// drain of each node would explain, and unless nothing else holds the rollout.
func EvictionsInTheWay(o roll.Observed) int {
	since := o.Record.Started
	for _, pod := range o.Record.Pods {
		since = slices.MaxFunc([]time.Time{since, pod.Began}, time.Time.Compare)
	}
	count := len(lookup.Where(o.Record.Evicted, func(e rollout.AllowedEviction) bool { return e.At.After(since) }))
	if count <= o.Set.Replicas || !HasRollout(o) || o.StandsStill() {
		return 0
	}
	return count
}

// EvictionIsOverdue needs an eviction in the record.
func (s Situation) EvictionIsOverdue() bool {
	return !s.Observed.Now.Before(roll.EvictionDeadline(*s.Observed.Record.Eviction, s.Observed.Snapshot))
}

// partOfARestart are the causes that a sound pod also shows while it stops, waits for a node, or joins its peers.
var partOfARestart = []diagnosis.Cause{
	diagnosis.NotCreated, diagnosis.Held, diagnosis.NodeDown, diagnosis.NoNode, diagnosis.VolumeOutOfReach, diagnosis.Busy,
	diagnosis.Hangs, diagnosis.CutOff, diagnosis.NotFollowing, diagnosis.NotUp,
}

// RestartsAsPlanned says that a pod is being replaced, that it has not failed, and that nothing else is wrong.
func (s Situation) RestartsAsPlanned() bool {
	index, found := PlannedRestart(s.Observed, 0)
	if !found || s.Objects || len(s.Down) > 1 {
		return false
	}
	if len(s.Faults) == 0 {
		return !s.Cause.Exists()
	}
	// An autoscaler adds a node only once the pod is there, so a template is not wrong because none fits yet.
	waitsForANode := s.Observed.Pod(index).Trouble == snapshot.Unschedulable
	return !slices.ContainsFunc(s.Faults, func(f diagnosis.Finding) bool {
		isNormal := slices.Contains(partOfARestart, f.Cause) || f.Cause == diagnosis.BadTemplate && waitsForANode
		return f.Subject != s.Observed.Set.PodName(index) || !isNormal
	})
}

// onlyTheNewPodFails says that each fault is one of the pod of the step, which is not Ready and has time left.
func (s Situation) onlyTheNewPodFails() bool {
	index, found := PlannedRestart(s.Observed, 0)
	if !found || s.Step == nil || s.Observed.Pod(index).Ready {
		return false
	}
	return s.Cause.Exists() && len(s.Faults) > 0 && !slices.ContainsFunc(s.Faults, func(f diagnosis.Finding) bool { return f.Subject != s.Step.Pod })
}

// Calm leaves out the diagnosis of a planned restart. The step still says what the pod waits for.
func (s Situation) Calm() Situation {
	if s.RestartsAsPlanned() {
		return s.Undiagnosed()
	}
	return s
}

// PodWarning is the reason of a Warning that repeats for the pod of a planned restart. The witnesses quote it.
func (s Situation) PodWarning() string { return s.Evidence.Warnings[restartingPod(s.Observed)] }

// MovesDone includes a move that the members show already, so that those done and those to come keep their sum. The
// record counts it only when its step ends.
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

// Two states of a step. The tutorial's picture is made from the screens that show them.
const (
	MovingLeader = "moving the leader"
	CoolingDown  = "waiting for the cool-down"
)

// Step is how far the present step of a rollout has come.
type Step struct {
	Kind    string    `json:"kind"`
	Pod     string    `json:"pod,omitempty"`
	State   string    `json:"state"`
	Started time.Time `json:"started"`
	// Left is how many seconds the state may still last. Then etcdroll locks the
	// StatefulSet again and repeats the step, or halts the rollout.
	Left float64 `json:"secondsLeft"`
}

// stepOf describes the running step of the rollout. It returns nil between two steps.
func stepOf(observed roll.Observed) *Step {
	s := observed.Record.Step
	if s == nil {
		return nil
	}
	step := &Step{Kind: string(s.Kind), Pod: observed.Set.PodName(s.Index), Started: s.Started}
	var until time.Time
	switch s.Kind {
	case rollout.StepMove:
		step.State = fmt.Sprintf("%s from %s to %s", MovingLeader, step.Pod, observed.Set.PodName(s.ToIndex))
		until = s.Started.Add(observed.Limits.CallWindow)
	case rollout.StepAwaitMissingPod:
		step.Pod = "" // this step does not record the index of a pod
		step.State = "waiting for a missing pod, because another tool has lowered the partition"
		until = roll.ReadyDeadline(observed.Record, *s, observed.Snapshot)
	default:
		step.State, until = replacement(observed, *s)
	}
	step.Left = max(0, until.Sub(observed.Now).Seconds())
	return step
}

// replacement returns how far the replacement of a pod has come, and until when this state
// may last.
func replacement(observed roll.Observed, s rollout.Step) (state string, until time.Time) {
	pod, name := observed.Pod(s.Index), observed.Set.PodName(s.Index)
	deadline := roll.ReadyDeadline(observed.Record, s, observed.Snapshot)
	isOldPod := pod.UID == s.PodUID
	switch {
	case len(observed.Pods) == 0: // the command has not read the pods
		return "replacing " + name, deadline
	case pod.Exists && !pod.Terminating && isOldPod:
		return "waiting until Kubernetes deletes the old " + name, s.Started.Add(observed.Limits.ReplaceWindow)
	case pod.Missing(), !pod.Ready:
		return WhyNotReady(name, pod), deadline
	}
	return afterReady(observed, pod, s.Index)
}

// WhyNotReady says what a deleted pod or its successor waits for. name is what the text calls the pod.
func WhyNotReady(name string, pod snapshot.Pod) string {
	switch {
	case !pod.Exists:
		return "waiting until Kubernetes creates the new " + name
	case pod.Terminating:
		return "waiting until the old " + name + " has stopped"
	}
	return safetext.WithDetail("waiting until the new "+name+" is Ready", pod.Detail)
}

// afterReady describes a new pod that is Ready. Before the next step, all members must
// become healthy, and the cool-down must end.
func afterReady(observed roll.Observed, pod snapshot.Pod, index int) (state string, until time.Time) {
	if observed.Probed {
		if m := observed.Member(index); anyAnswers(observed) && (!m.Reached || m.Leader == 0) {
			return "waiting until the new " + observed.Set.PodName(index) + " has joined", pod.UpSince().Add(observed.Limits.HealthTimeout)
		}
		health := guard.Judge(observed.Snapshot, snapshot.HealthOnly).For(guard.ForHealth)
		if failed := health.Objections(); len(failed) > 0 {
			return fmt.Sprintf("waiting until all members are healthy: %s: %s", failed[0].Gate, failed[0].Measured), pod.UpSince().Add(observed.Limits.HealthTimeout)
		}
	}
	coolDown := observed.Limits.ReadyTime(observed.Set.MinReady)
	left := coolDown - guard.ReadyFor(observed.Snapshot, index)
	if left > 0 {
		return CoolingDown + " of " + observed.Set.PodName(index), observed.Now.Add(left)
	}
	if probation := guard.JudgeGate(guard.ReadyLongEnough, observed.Snapshot, snapshot.HealthOnly); probation.Blocks() {
		return "waiting: " + probation.Measured, observed.Now
	}
	return observed.Set.PodName(index) + " is updated, and the next step begins", observed.Now
}
