package trigger

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// quietInterval is the shortest time between two events while awaitsPod is true. They only serve the deadlines, which
// are in settings that the trigger cannot read.
const quietInterval = 5 * time.Second

// quiet holds the events about a StatefulSet back while awaitsPod is true.
type quiet struct {
	lasts bool
	ended time.Time
}

func (q *quiet) update(lasts bool, now time.Time) {
	if q.lasts && !lasts {
		q.ended = now
	}
	q.lasts = lasts
}

// until is the earliest time for the next event. Kubernetes writes the StatefulSet's status right after it has created
// the pod, so a lock at that very moment would only get a conflict.
func (q *quiet) until(lastSent time.Time) time.Time {
	if q.lasts {
		return lastSent.Add(quietInterval)
	}
	return q.ended.Add(minInterval)
}

// awaitsPod says that roll-fn could only wait, because Kubernetes is replacing one pod as planned and the others are
// Ready. The cache shows each end of this state.
func awaitsPod(o roll.Observed, d roll.Decision, ready int) bool {
	step := o.Record.Step
	if step == nil || step.Kind != rollout.StepReplace || step.Target != o.Set.UpdateRevision || d.Write != nil || d.WatchesPods {
		return false
	}
	if pod := o.Pod(step.Index); !pod.Missing() {
		return pod.UID != step.PodUID && ready == o.Set.Replicas-1
	}
	return ready >= o.Set.Replicas-1 // a terminating pod may still count
}
