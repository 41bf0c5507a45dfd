package sim

import (
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// rivals stands for the other StatefulSets of the installation. The function learns of them only by the hold in an
// event of the trigger.
type rivals struct {
	hold  rollout.Hold // empty if none of them comes first
	until int          // tick
}

// otherSetsTurn lets another StatefulSet come first for a while, because of its wave or because of the limit.
func (w *world) otherSetsTurn() {
	r := &w.rivals
	switch held := r.hold != (rollout.Hold{}); {
	case held && (!w.faultsOn || w.tick >= r.until):
		*r, w.trigger.changed = rivals{}, true
		w.log("the other StatefulSet has finished")
	case !held && w.otherSets && w.faultsOn && w.chance(0.04):
		*r = rivals{rollout.Hold{WaitsFor: "db/other", MaxRolling: w.IntN(2)}, w.tick + w.between(10, 120)}
		w.trigger.changed = true
		w.log("another StatefulSet comes first")
	}
}

// triggerIntent is an event of the trigger. Other StatefulSets hold back only a rollout that is not running.
func (w *world) triggerIntent() roll.Intent {
	var hold rollout.Hold
	if w.hasOutdatedPod() && !w.rolloutRuns() {
		hold = w.rivals.hold
	}
	hold.RequireApproval = w.requireApproval
	return roll.Intent{Hold: &hold}
}

// rolloutRuns follows the field started in pkg/trigger/fleet.go.
func (w *world) rolloutRuns() bool {
	r, phase := w.record(), w.set.status.Phase
	standsStill := (phase == rollout.PhaseHalted || phase == rollout.PhasePaused || phase == rollout.PhasePending) && !w.set.unlocked() || r.Hold.WaitsFor != ""
	standsStill = standsStill || phase == rollout.PhaseBlocked && r.BlockedWhile != ""
	madeAStep := len(r.Pods) > 0 || r.Step != nil && r.Eviction == nil
	ranAJob := r.Jobs.Begun() && phase != rollout.PhaseBlocked
	return !r.Done && !standsStill && (madeAStep || ranAJob)
}

// hintTurn sends the events of an ApiServerSource, which knows no holds.
func (w *world) hintTurn() {
	if w.hints && w.chance(0.08) {
		w.send(roll.Intent{Kind: roll.Hint}, w.between(0, 2))
	}
}

// approvalTurn lets a person give the approval that the status asks for: slowly at first, and at once after the last
// fault. A hold for a time is mostly left to end by itself.
func (w *world) approvalTurn() {
	s := &w.set
	var annotation *string
	switch {
	case s.status.Reason == rollout.ReasonNotApproved && w.requireApproval:
		annotation = &s.approved
	case s.status.Reason == rollout.ReasonLastMemberHeld && (w.lastMember.Approval || w.faultsOn):
		annotation = &s.lastMemberApproved
	default:
		return
	}
	if revision := revisionName(s.updateRevision); *annotation != revision && (!w.faultsOn || w.chance(0.02)) {
		*annotation = revision
		s.resourceVersion++
		w.log("a person answers " + string(s.status.Reason) + " with an approval of " + revision)
	}
}
