package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// How soon to check again. A change of the StatefulSet or a pod usually starts the next
// check earlier.
const (
	soon      = 300 * time.Millisecond // while the StatefulSet is unlocked
	inASecond = time.Second            // while a pod or a member is starting
)

const findsNewLeaderWithin = 2 * time.Second // a connected follower needs milliseconds, but Now has whole seconds

const firstProbeWithin = 20 * time.Second // after the start of a pod; by default, its readiness probe runs every ten seconds

// since is the time from t to now; never negative.
func (v *view) since(t time.Time) time.Duration { return max(0, v.o.Now.Sub(t)) }

func latestOf(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// cooldownLeft is when to check again whether every pod has been Ready long enough. It is at most ten seconds,
// because with a wrong clock the computed time can be much too long.
func (v *view) cooldownLeft() time.Duration {
	return min(v.waitingTime(v.restOfCooldown()), 10*time.Second)
}

func (v *view) restOfCooldown() time.Duration {
	need := v.o.Limits.ReadyTime(v.o.Set.MinReady)
	left := time.Second // the gate may wait longer than the cool-down
	for i := range v.o.Set.PodCount() {
		left = max(left, need-guard.ReadyFor(v.o.Snapshot, i))
	}
	return left
}

// waitingTime corrects a waiting time that was computed from Now. The API server gives Now in whole seconds, so a
// part of the present second, SinceFullSecond, is already over, and a check before the next one would find the same time.
func (v *view) waitingTime(remaining time.Duration) time.Duration {
	const margin = 50 * time.Millisecond // check just after the second has begun, not just before
	remaining = (remaining + time.Second - 1).Truncate(time.Second)
	return max(remaining-v.o.SinceFullSecond+margin, margin)
}

// ReadyDeadline is when the pod of the step must be Ready. A template that came during the step gets the whole time
// again, or it would halt for the delay of its predecessor. A pod of an earlier template gains nothing from that,
// and neither does a template that keeps changing.
func ReadyDeadline(r rollout.Record, step rollout.Step, s snapshot.Snapshot) time.Time {
	pod := s.Pod(step.Index)
	earlierPod := step.IsOldPod(pod) || !pod.Missing() && s.Set.Outdated(pod)
	if step.Replaces() && r.Started.After(step.Started) && !earlierPod && !keepsChanging(r, s.Limits) {
		return latestOf(stepDeadline(step, s), r.Started.Add(s.Limits.ReadyTimeout))
	}
	return stepDeadline(step, s)
}

// EvictionDeadline is when the successor of the evicted pod should be Ready.
func EvictionDeadline(e rollout.Eviction, s snapshot.Snapshot) time.Time {
	return stepDeadline(rollout.Step{Index: e.Index, PodUID: e.PodUID, Started: e.At}, s)
}

// stepDeadline counts the ready timeout from the creation of the new pod, and while there is none, from the end of the old
// pod's grace period. How long the old pod takes to stop says nothing about the new one.
func stepDeadline(s rollout.Step, seen snapshot.Snapshot) time.Time {
	pod, timeout := awaitedPod(s, seen), seen.Limits.ReadyTimeout
	createdBy := latestOf(s.Started.Add(longestGrace(seen)), s.GoneAt).Add(timeout)
	switch {
	case !pod.Exists:
		return createdBy
	case pod.Terminating, s.IsOldPod(pod):
		return latestOf(s.Started.Add(pod.Grace+timeout), pod.StopsBy.Add(timeout), pod.StuckAt())
	case pod.Created.After(createdBy): // or a pod that is created again and again would never be late
		return createdBy.Add(timeout)
	}
	return latestOf(s.Started, pod.Created).Add(timeout)
}

// awaitedPod is the pod that the step replaces. The wait for a missing pod names none, so there it is one that still stops.
func awaitedPod(s rollout.Step, seen snapshot.Snapshot) snapshot.Pod {
	if s.Kind != rollout.StepAwaitMissingPod {
		return seen.Pod(s.Index)
	}
	stops := func(p snapshot.Pod) bool { return p.Terminating }
	return seen.Pod(slices.IndexFunc(seen.Pods, stops))
}

// longestGrace stands in for the grace period of a pod that is gone.
func longestGrace(s snapshot.Snapshot) time.Duration {
	grace := s.Template.Grace
	for _, pod := range s.Pods {
		grace = max(grace, pod.Grace)
	}
	return grace
}

// noteSlowStop records when the old pod went, if that was later than longestGrace explains. After a template has
// shortened the grace period, nothing else shows how long the last old pod was allowed to take.
func noteSlowStop(r *rollout.Record, o Observed) {
	step := r.Step
	if step == nil || step.Is(rollout.StepMove) || !step.GoneAt.IsZero() {
		return
	}
	goneAt := o.Now
	switch pod := awaitedPod(*step, o.Snapshot); {
	case !pod.Exists:
	case pod.Terminating, step.IsOldPod(pod):
		return
	default:
		goneAt = pod.Created
	}
	// awaitCreation locks by the same time, which it must not learn before a replacement usually ends.
	if goneAt.After(step.Started.Add(max(longestGrace(o.Snapshot), usualReplacement))) {
		step.GoneAt = goneAt
	}
}

func (v *view) late(step rollout.Step) bool {
	return !v.o.Now.Before(ReadyDeadline(v.rec, step, v.o.Snapshot))
}
