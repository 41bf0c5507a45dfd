package sim

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// waitState is what the check of windows and holds must remember. It does not trust the record with this.
type waitState struct {
	hold     rollout.Hold // of the latest event of the trigger that led to a write
	finished string       // the revision that has converged last
}

// beginsRestart says that the decision takes a pod down to replace it. An eviction is the wish of another program.
func (f *rollFn) beginsRestart() bool {
	return f.decision.Disruption() == roll.InterruptsMember && f.intent.Kind != roll.Evict
}

// restartsServingMember tells a routine restart from a repair.
func (f *rollFn) restartsServingMember() bool {
	i := f.decision.Pod
	return f.beginsRestart() && f.pods[i].ready && f.pods[i].usable() && f.wasHealthy[i]
}

// checkWaits checks an accepted write against the windows and holds that the function has seen.
func (w *world) checkWaits(f *rollFn, before *set) {
	s := &w.invariants.waits
	if before.record == nil {
		s.hold = rollout.Hold{} // a tool has deleted the annotations
	}
	if f.intent.Hold != nil {
		s.hold = *f.intent.Hold
	}
	if f.restartsServingMember() && !f.observed.OutOfSpace() {
		if why := w.reasonToWait(f, before); why != "" {
			w.violated(restartsWait, "%s is restarted although %s", podName(f.decision.Pod), why)
		}
	}
	w.checkArrival(f)
	if f.decision.Outcome == roll.Converged {
		*s = waitState{finished: revisionName(w.set.template)}
	}
}

// checkArrival checks that a wait hides no template that gives etcd no time to stop, and starts no Job but the trial before a
// window.
func (w *world) checkArrival(f *rollFn) {
	d, o := f.decision, &f.observed
	startsJob := d.Effect.Kind == roll.CreateJob && o.Record.Jobs.Current == nil // otherwise a lost call is repeated
	if startsJob && f.windowClosed && d.Write.Record.Jobs.Current.Kind == rollout.JobBefore && !o.OutOfSpace() {
		w.violated(restartsWait, "hooks.before starts although the window is closed")
	}
	isUnsafe := o.Template.Grace == 0 && !w.overridesGates && len(o.Outdated()) > 0
	status := d.Write.Status
	reportsWait := d.Reason == status.Reason && (status.Phase == rollout.PhasePending || status.Phase == rollout.PhasePaused)
	if isUnsafe && reportsWait && o.Probed && o.ConfigProblem == nil {
		w.violated(restartsWait, "the status shows %s, and not that the template is unsafe", status.Reason)
	}
}

func (w *world) reasonToWait(f *rollFn, before *set) string {
	hold := w.invariants.waits.hold
	switch {
	case f.windowClosed:
		return "the window is closed"
	case hold.WaitsFor != "":
		return hold.WaitsFor + " comes first"
	case before.paused:
		return "the rollout is paused"
	case (hold.RequireApproval || before.approved != "") && before.approved != revisionName(before.template):
		return "the template is not approved"
	case f.intent.Kind == roll.Hint && (before.record == nil || len(before.record.Pods) == 0):
		return "a hint must not start a rollout"
	case w.lastMemberMustWait(f, before):
		return "it is the last member"
	}
	return ""
}

// lastMemberMustWait says that the hold applies to the pod. It does not on the way back to the last finished template.
func (w *world) lastMemberMustWait(f *rollFn, before *set) bool {
	target := revisionName(before.template)
	if before.lastMemberApproved == target || w.invariants.waits.finished == target || goesBack(before) {
		return false
	}
	waits := w.lastMember.Approval
	for i := range w.replicas {
		if i == f.decision.Pod {
			continue
		}
		if f.pods[i].revision != before.template {
			return false
		}
		waits = waits || w.lastMember.After > 0 && time.Duration(w.tick-f.pods[i].started)*tickLength < w.lastMember.After-tolerance
	}
	return waits
}

// goesBack says that the template is the one that the pods had when etcdroll began, without a finished rollout before.
func goesBack(before *set) bool {
	r := before.record
	return r != nil && !r.EverConverged && r.Base == revisionName(before.template)
}
