package trigger

import (
	"time"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// quietInterval is the shortest time between two events while awaitsPod is true. They only serve the deadlines, which
// are in settings that the trigger cannot read.
const quietInterval = 5 * time.Second

// awaitsPod says that roll-fn could only wait, because Kubernetes is replacing one pod as planned and the others are
// Ready. The cache shows each end of this state, so the lock and the next step come without a delay.
func awaitsPod(o roll.Observed, d roll.Decision, ready int) bool {
	step := o.Record.Step
	if step == nil || step.Kind != roll.StepReplace || step.Target != o.Set.UpdateRevision || d.Write != nil || d.WatchesPods {
		return false
	}
	if pod := o.Pod(step.Index); !pod.Missing() {
		return pod.UID != step.PodUID && ready == o.Set.Replicas-1
	}
	return ready >= o.Set.Replicas-1 // a terminating pod may still count
}
