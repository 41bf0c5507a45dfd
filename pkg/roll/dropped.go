package roll

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// A tool that replaces the StatefulSet, or creates it again, drops the annotations of etcdroll. To the function, the
// StatefulSet then looks new. But the trigger has seen it before, and a restored StatefulSet brings the record of the
// original along. What they tell can only stop a rollout, repeat a hook or cause a Warning.

// AtStake is what must not be lost with the annotations: a pause, a halt, a refusal, an owed hook, a confirmed
// mismatch or a Doubt. It has no ID.
func (o Observed) AtStake() rollout.Dropped {
	record, status := o.Record, o.Status
	d := rollout.Dropped{UID: record.UID, Paused: o.Paused, Doubt: record.Doubt}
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
	if job := record.Jobs.Current; job != nil && d.Halt == rollout.ReasonHookFailed {
		d.FailedJob = job.Name
	}
	if d.Halt == rollout.ReasonRecordLost { // this halt stands in for a pause
		d.Halt, d.Paused = "", true
	}
	switch {
	case blockedByTemplate(record):
		d.Refusal = rollout.ReasonGatesFailed
		if len(record.Findings) > 0 {
			d.Finding = record.Findings[0]
		}
	case record.Jobs.RehearsalRefused():
		d.Refusal = rollout.ReasonRehearsalFailed
	case slices.Contains(haltsAboutTheTemplate, d.Halt):
		d.Refusal = d.Halt
	}
	return d
}

// noteDropped takes over what the trigger or a restored record tells. The record keeps it, because etcdroll may have to
// lock the StatefulSet, and to wait for its status, before it can deal with it.
func noteDropped(r *rollout.Record, o Observed) {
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
	r.Dropped.Mismatch, r.Dropped.Doubt = rollout.Mismatch{}, nil
	if o.Set.StatusCurrent() {
		r.Dropped = stillAtStake(r.Dropped, o)
	}
}

// stillAtStake leaves out what the StatefulSet has kept, and what its present template and pods have made pointless.
func stillAtStake(d rollout.Dropped, o Observed) rollout.Dropped {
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
		return rollout.Dropped{ID: d.ID}
	}
	return d
}

// hooksAreForgotten says that a pod on the new revision may not have passed hooks.afterEach, and that no record tells.
func hooksAreForgotten(r *rollout.Record, o Observed) bool {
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
		started := rollout.StartedRefused{Cause: cmp.Or(lost.Finding, string(lost.Refusal)), Base: lost.Base}
		d = v.noteLoss(started.Warning())
		d.Write.Record.StartedRefused = &started
	case lost.Paused && len(v.o.Outdated()) > 0:
		d = v.halt(rollout.ReasonRecordLost, noPod, dropped+", and with them the pause, so the rollout is halted instead")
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
	d.Write.Record.Dropped = rollout.Dropped{ID: lost.ID}
	return d, true
}

func (v *view) noteLoss(message string) Decision {
	return v.keepStatus(v.step(rollout.StepNote, rollout.ReasonRecordLost, noPod, message))
}
