package situation

import (
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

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
