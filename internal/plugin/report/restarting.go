package report

import "github.com/etcdroll/etcdroll/pkg/roll"

// restartingPod names the pod that etcdroll replaces, or whose eviction it has allowed; "" if there is none. A function
// that has died leaves its record behind, so the time counts too.
func restartingPod(o roll.Observed) string {
	if IsHalted(o) {
		return ""
	}
	if e := o.Record.Eviction; e != nil && e.AllowedRequest != "" && o.Now.Before(e.At.Add(o.Limits.ReadyTimeout)) {
		return o.Set.PodName(e.Index)
	}
	step := o.Record.Step
	if step == nil || step.Kind == roll.StepAwaitMissingPod || !IsRolling(o) {
		return ""
	}
	if o.Blocked() || o.Now.After(o.Record.ReadyDeadline(*step, o.Snapshot).Add(o.Limits.HealthTimeout)) {
		return ""
	}
	return o.Set.PodName(step.Index)
}
