package round

import (
	"context"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// runningFaults are the faults of the round that is running.
type runningFaults struct {
	cancelPending context.CancelFunc
	wait          sync.WaitGroup

	mu         sync.Mutex
	unfinished int
	lastEnd    time.Time // when the last finished fault ended
	incidents  []judge.Incident
}

// startFaults injects each fault when its moment comes, and follows those that other rounds of the wave inject.
func (r *Round) startFaults(ctx context.Context) *runningFaults {
	own, others := r.seat.faults()
	faults := &runningFaults{lastEnd: r.record.Started, unfinished: len(own) + len(others)}
	pending, cancel := context.WithCancel(ctx)
	faults.cancelPending = cancel
	for _, f := range own {
		faults.wait.Go(func() {
			var incident *judge.Incident
			if r.waitForMoment(pending, f.When) {
				incident = fault.Inject(ctx, pending, f, r.Testbed)
			}
			r.seat.publish(f, incident)
			faults.done(incident)
		})
	}
	for _, f := range others {
		faults.wait.Go(func() {
			incident := f.wait()
			if incident != nil {
				incident = fault.Share(ctx, r.Testbed, *incident)
			}
			faults.done(incident)
		})
	}
	return faults
}

// done is called once for each fault. The incident is nil if the fault had no effect.
func (faults *runningFaults) done(i *judge.Incident) {
	faults.mu.Lock()
	defer faults.mu.Unlock()
	faults.unfinished--
	if i != nil {
		faults.incidents = append(faults.incidents, *i)
		if i.To.After(faults.lastEnd) {
			faults.lastEnd = i.To
		}
	}
}

// allOver says whether no fault is running or planned any more, and since when.
func (faults *runningFaults) allOver() (bool, time.Time) {
	faults.mu.Lock()
	defer faults.mu.Unlock()
	return faults.unfinished == 0, faults.lastEnd
}

// finish waits until all faults have ended. It returns those that had an effect.
func (faults *runningFaults) finish() []judge.Incident {
	faults.cancelPending()
	faults.wait.Wait()
	return faults.incidents
}

// waitForMoment returns false if the moment does not come.
func (r *Round) waitForMoment(pending context.Context, m plan.Moment) bool {
	if r.Observer.Until(pending, anchorTimeout, string(m.Anchor), func(observer.View) bool { return r.countAnchor(m.Anchor) >= m.Nth }) != nil {
		return false
	}
	select {
	case <-pending.Done():
		return false
	case <-time.After(m.After):
		return pending.Err() == nil
	}
}

// countAnchor is how often this event has happened since the start of the rollout.
func (r *Round) countAnchor(a plan.Anchor) int {
	report, err := r.Observer.Report(r.reportFrom)
	if err != nil {
		return 0
	}
	n := 0
	switch a {
	case plan.Opened:
		n = len(report.Replaced)
		if w := len(report.Unlocks); w > 0 && report.Unlocks[w-1].Locked.IsZero() && len(report.Unlocks[w-1].Replaced) == 0 {
			n++ // this pod is not deleted yet
		}
	case plan.Replaced:
		for _, p := range report.Replaced {
			if !p.Created.IsZero() {
				n++
			}
		}
	case plan.Moving:
		n = len(report.Announced)
	}
	return n
}
