package roll

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
)

// A tool that replaces the StatefulSet, or creates it again, drops the annotations of etcdroll. To the function, the
// StatefulSet then looks new. But the trigger has seen it before, and a restored StatefulSet brings the record of the
// original along. What they tell can only stop a rollout, repeat a hook or cause a Warning.

// Dropped is what was at stake in annotations that another tool has dropped.
type Dropped struct {
	// ID stays in the record after etcdroll has dealt with the rest, so that the trigger stops telling it.
	ID  string `json:"id"`
	UID string `json:"uid,omitempty"` // of the StatefulSet that had the annotations

	// Unknown says that the trigger has started after the annotations were dropped, if there were any.
	Unknown  bool `json:"unknown,omitempty"`
	Paused   bool `json:"paused,omitempty"`
	OwesHook bool `json:"owesHook,omitempty"`

	// Halt and Refusal are the reasons why the rollout from Base to Target stood still.
	Halt    Reason `json:"halt,omitempty"`
	Refusal Reason `json:"refusal,omitempty"`
	Target  string `json:"target,omitempty"`
	Base    string `json:"base,omitempty"`

	Finding   string `json:"finding,omitempty"`   // the first one behind Refusal
	FailedJob string `json:"failedJob,omitempty"` // of the hook behind Halt

	// Mismatch is a confirmed difference between two members. It is about their data, so it outlasts any template.
	Mismatch Mismatch `json:"mismatch,omitzero"`

	// Doubt is what holds the drain of a blind function.
	Doubt *Doubt `json:"doubt,omitempty"`

	// Times is how often they were dropped, once that is a loop.
	Times int `json:"times,omitempty"`
}

// Matters says that there is something to deal with.
func (d Dropped) Matters() bool {
	stoodStill := d.Paused || d.Halt != "" || d.Refusal != ""
	mustBeRemembered := d.OwesHook || d.Mismatch.Confirmed || d.Doubt != nil
	isWorthAWarning := d.Unknown || d.Times > 0
	return stoodStill || mustBeRemembered || isWorthAWarning
}

// AtStake is what must not be lost with the annotations: a pause, a halt, a refusal, an owed hook, a confirmed
// mismatch or a Doubt. It has no ID.
func (o Observed) AtStake() Dropped {
	record, status := o.Record, o.Status
	d := Dropped{UID: record.UID, Paused: o.Paused, Doubt: record.Doubt}
	if record.Mismatch.Confirmed {
		d.Mismatch = record.Mismatch
	}
	if record.Done {
		return d
	}
	d.Target, d.Base = record.Target, record.Base
	d.OwesHook = len(record.Jobs.Owed) > 0
	if status.HaltID != "" && status.HaltedRevision == record.Target {
		d.Halt = status.Reason
	}
	if job := record.Jobs.Current; job != nil && d.Halt == ReasonHookFailed {
		d.FailedJob = job.Name
	}
	if d.Halt == ReasonRecordLost { // this halt stands in for a pause
		d.Halt, d.Paused = "", true
	}
	switch {
	case record.blockedByTemplate():
		d.Refusal = ReasonGatesFailed
		if len(record.Findings) > 0 {
			d.Finding = record.Findings[0]
		}
	case record.Jobs.rehearsalRefused():
		d.Refusal = ReasonRehearsalFailed
	case slices.Contains(haltsAboutTheTemplate, d.Halt):
		d.Refusal = d.Halt
	}
	return d
}

// noteDropped takes over what the trigger or a restored record tells. The record keeps it, because etcdroll may have to
// lock the StatefulSet, and to wait for its status, before it can deal with it.
func (r *Record) noteDropped(o Observed) {
	told, hasRecord := o.Intent.Dropped, o.ownsRecord()
	switch {
	case told.ID != "" && told.ID != r.Dropped.ID && (o.eventKnowsTheTurn() || !hasRecord):
		r.Dropped = told
	case o.Record.UID != "" && !hasRecord:
		r.Dropped = o.AtStake()
		r.Dropped.ID = o.Record.UID
	}
	// A difference returns to its own field, where it blocks and ends as if it had never been lost.
	if r.Dropped.Mismatch.Confirmed && !r.Mismatch.Confirmed {
		r.Mismatch = r.Dropped.Mismatch
	}
	r.Doubt = cmp.Or(r.Doubt, r.Dropped.Doubt)
	r.Dropped.Mismatch, r.Dropped.Doubt = Mismatch{}, nil
	if o.Set.StatusCurrent() {
		r.Dropped = r.Dropped.stillAtStake(o)
	}
}

// stillAtStake leaves out what the StatefulSet has kept, and what its present template and pods have made pointless.
func (d Dropped) stillAtStake(o Observed) Dropped {
	hasOldPods := len(o.Outdated()) > 0
	beginsAnew := d.UID != o.Set.UID && !hasOldPods
	sameTemplate := d.Target == o.Set.UpdateRevision
	if !beginsAnew || !sameTemplate {
		d.Refusal = "" // the gates will judge the template again
	}
	if beginsAnew || !sameTemplate || o.Halted() {
		d.Halt = ""
	}
	if beginsAnew || o.Paused || o.Halted() {
		d.Paused = false
	}
	d.OwesHook = d.OwesHook && !beginsAnew
	d.Unknown = d.Unknown && hasOldPods
	if !d.Matters() {
		return Dropped{ID: d.ID}
	}
	return d
}

// haltSuffix tells the halts of this record from those of a dropped one, which has used the same sequence numbers.
func (d Dropped) haltSuffix() string {
	if d.ID == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(d.ID))
	return fmt.Sprintf("-%x", sum[:3])
}

// hooksAreForgotten says that a pod on the new revision may not have passed hooks.afterEach, and that no record tells.
func (r *Record) hooksAreForgotten(o Observed) bool {
	halfDone := len(o.Outdated()) > 0
	knowsNothing := r.Dropped.Unknown || !o.ownsRecord()
	return o.Set.StatusCurrent() && (r.Dropped.OwesHook || halfDone && knowsNothing)
}

// droppedAnnotations halts a rollout again that was halted or paused. The function may not write the pause itself, because
// that annotation belongs to people. Anything else is only reported.
func droppedAnnotations(v *view) (Decision, bool) {
	lost := v.rec.Dropped
	if !lost.Matters() {
		return Decision{}, false
	}
	dropped := "another tool has dropped the annotations of etcdroll"
	if lost.Times > 0 {
		dropped += fmt.Sprintf(" %d times", lost.Times)
	}
	var d Decision
	switch {
	case lost.Refusal != "":
		started := StartedRefused{Cause: cmp.Or(lost.Finding, string(lost.Refusal)), Base: lost.Base}
		d = v.noteLoss(started.Warning())
		d.Write.Record.StartedRefused = &started
	case lost.Paused && len(v.o.Outdated()) > 0:
		d = v.halt(ReasonRecordLost, noPod, dropped+", and with them the pause, so the rollout is halted instead")
	case lost.Halt != "" && !v.rec.Done:
		message := dropped + ", but the template is the same, so the rollout stays halted"
		if lost.FailedJob != "" {
			message += fmt.Sprintf("; to see why its hook has failed, run: kubectl -n %s logs job/%s", v.o.Set.Namespace, lost.FailedJob)
		}
		d = v.halt(lost.Halt, v.o.lowestUnusable(), message)
	case lost.Paused:
		d = v.noteLoss(dropped + ", and with them the pause; to pause again, run: " + v.pluginCommand("pause"))
	case lost.Times > 0:
		d = v.noteLoss(dropped + ", and no rollout can finish without them; let the tool that applies the StatefulSet ignore etcdroll.dev/*")
	case lost.Unknown:
		d = v.noteLoss("etcdroll finds no record of this rollout; if another tool has dropped it, a pause or a halt is lost with it")
	default:
		d = v.noteLoss(dropped + ", so the hooks of this rollout run again")
	}
	d.Write.Record.Dropped = Dropped{ID: lost.ID}
	return d, true
}

func (v *view) noteLoss(message string) Decision {
	return v.keepStatus(v.step(StepNote, ReasonRecordLost, noPod, message))
}

// StartedRefused says that all pods were created from the present template, although etcdroll had refused it for the
// StatefulSet of which this one is a copy.
type StartedRefused struct {
	Cause string `json:"cause"`
	Base  string `json:"base,omitempty"` // the revision that the members ran before
}

// Warning says what has happened, and how to get back.
func (s StartedRefused) Warning() string {
	earlier := "the earlier template"
	if s.Base != "" {
		earlier += " (revision " + s.Base + ")"
	}
	return "the StatefulSet was created again without its pods, so all members start on a template that etcdroll had refused (" +
		s.Cause + "). Check that etcd has your data. To get back to " + earlier + ", follow " +
		"https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#a-restore-has-started-a-refused-template"
}
