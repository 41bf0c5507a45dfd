package sim

import "github.com/etcdroll/etcdroll/internal/rollout"

func (w *world) windowClosed() bool { return w.faultsOn && w.tick < w.windowOpensAt }

// windowTurn closes the window for restarts now and then, for up to 40 seconds.
func (w *world) windowTurn() {
	if w.windows && w.faultsOn && !w.windowClosed() && w.chance(0.02) {
		w.windowOpensAt = w.tick + w.between(10, 160)
		w.log("the window closes")
	}
}

// triggerSleeps says that the trigger leaves out its periodic event, because the rollout waits for its time. Like the
// real trigger, it asks pkg/roll, and knows neither the settings nor whether the pods are Ready.
func (w *world) triggerSleeps() bool {
	if !w.set.status.WaitsForSchedule() {
		return false
	}
	cache := rollFn{intent: w.triggerIntent(), set: w.set, pods: w.pods, readAt: w.tick}
	w.observe(&cache)
	o := cache.observed
	o.OnlyMetadata, o.Schedule, o.Limits, o.Overrides = true, rollout.Schedule{}, simulatedLimits(), nil
	for i := range o.Pods {
		o.Pods[i].Ready = false
	}
	d := w.nextDecision(o)
	w.coverage.rules[d.Rule]++
	return d.NothingToDo()
}
