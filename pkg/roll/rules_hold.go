package roll

import "fmt"

// Hold is what only the trigger knows about a rollout: it sees all StatefulSets, and has the flags of the installation.
// A hold can forbid steps, and never allows one. The record keeps it, so that it also binds the events of others.
type Hold struct {
	RequireApproval bool   `json:"requireApproval,omitempty"` // a missing approval approves nothing
	WaitsFor        string `json:"waitsFor,omitempty"`        // NAMESPACE/NAME of a StatefulSet that comes first
	MaxRolling      int    `json:"maxRolling,omitempty"`      // the limit that is reached; 0 if WaitsFor has a lower wave
}

// Hold returns the hold of the event, or else the recorded one.
func (o Observed) Hold() Hold {
	switch {
	case o.Intent.Hold != nil:
		return *o.Intent.Hold
	case o.ownsRecord():
		return o.Record.Hold
	}
	return Hold{}
}

// Held says that the record makes the rollout wait for another StatefulSet.
func (o Observed) Held() bool {
	return o.RecordUnfinished() && o.Record.Hold.WaitsFor != ""
}

// heldRollout reports for which StatefulSet the rollout waits, and when this is over. It has a phase of its own,
// because tools count Rolling as a running rollout, and take Blocked for a fault and Paused for the act of a person.
func heldRollout(v *view) (Decision, bool) {
	hold := v.rec.Hold
	switch {
	case hold.WaitsFor == "" && v.o.Held():
		return v.step(StepNote, ReasonResumed, noPod, "the rollout no longer waits for another StatefulSet"), true
	case hold.WaitsFor == "" || len(v.o.Outdated()) == 0:
		return Decision{}, false
	}
	d := v.step(StepNote, ReasonWaitingForWave, noPod, hold.WaitsFor+" has a lower wave, and has not finished its rollout")
	if hold.MaxRolling > 0 {
		d = v.step(StepNote, ReasonWaitingForTurn, noPod, fmt.Sprintf("%s comes first, because --max-rolling is %d", hold.WaitsFor, hold.MaxRolling))
	}
	d.Outcome, d.After, d.Write.Status.Phase = Done, 0, PhasePending
	d.Write.Record.RecentRevisions = latest(1, d.Write.Record.RecentRevisions) // templates that come and go now restart no member
	if d.Write.Status.equalExceptMessage(v.o.Status) && hold == v.o.Record.Hold && v.rec.Target == v.o.Record.Target {
		d.Write, d.Step = nil, NoStep
	}
	return d, true
}

// onlyAHint keeps an event that knows no holds from starting or resuming a rollout. The trigger sees the same change.
func onlyAHint(v *view) (Decision, bool) {
	underWay := len(v.rec.Pods) > 0 && v.o.Status.Phase != PhasePaused && !v.o.Halted() && !v.o.Held() && !v.o.Status.WaitsForSchedule()
	if v.o.Intent.Kind != Hint || underWay || len(v.o.Outdated()) == 0 {
		return Decision{}, false
	}
	return v.done(ReasonStaleEvent, "only an event of the trigger starts a rollout"), true
}
