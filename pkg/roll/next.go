package roll

import (
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// rule makes one kind of decision, if it applies now. The first rule in the list that applies
// decides. decide changes nothing.
type rule struct {
	name   string
	decide func(*view) (d Decision, applies bool)
}

// Next decides by the first of these rules that applies. Those that lock the StatefulSet come before those that
// can stop the rollout. So Kubernetes can replace no pod by itself while a rollout is halted, paused or blocked.
var rules = []rule{
	{"the event belongs to an older step", staleEvent},
	{"the StatefulSet is not managed", notManaged},
	{"the event resumes a halt that is over", staleResume},
	{"the StatefulSet is unsupported", unsupportedStatefulSet},
	{"the StatefulSet is not locked", unlockedStatefulSet},
	{"the status is outdated", staleStatus},
	{"a follower has lost the new leader", strandedFollower},
	{"a pod is being evicted", evictingPod},
	{"a repair has changed the current revision", settleCurrentRevision},
	{"a Job has changed", watchJob},
	{"the rollout is finished", alreadyConverged},
	{"every pod is updated and healthy", converging},
	{"the event may not start a rollout", onlyAHint},
	{"the rollout is halted", haltedRollout},
	{"the rollout is paused", pausedRollout},
	{"the template is not approved", unapprovedRollout},
	{"other StatefulSets come first", heldRollout},
	{"the record shows a wait for the schedule", recordedSchedule},
	{"the configuration cannot be used", brokenConfig},
	{"a leader move is under way", movingLeader},
	{"a replaced pod is starting", replacedPod},
	{"no member has ever started", neverBootstrapped},
	{"a missing pod would get the old template", missingPod},
	{"a hook runs or is due", hookAfterMember},
	{"no pod is outdated", nothingOutdated},
	{"the template keeps changing", changingTemplate},
	{"the members were not asked", membersNotAsked},
	{"an outdated pod is broken", brokenPod},
	{"the alarm must be disarmed", alarmInTheWay},
	{"the schedule says when", scheduledRestart},
	{"a gate fails", failedGates},
	{"a Job must pass first", jobsBeforeMember},
	{"the next pod leads", moveLeaderFirst},
	{"the leader has just moved", waitAfterMove},
	{"the next pod is replaced", replaceNextPod},
}

// Rules lists the names of the rules in their order. The simulation reports which of them
// it has used.
func Rules() []string {
	names := make([]string, 0, len(rules))
	for _, r := range rules {
		names = append(names, r.name)
	}
	return names
}

// Next decides what to do with the StatefulSet. Every observation, however broken, gets a
// decision. If the decision Needs more data, the caller reads the data and calls Next
// again.
func Next(o Observed) Decision {
	v := newView(o)
	for _, r := range rules {
		if d, applies := r.decide(v); applies {
			d.Rule = r.name
			return v.finish(d)
		}
	}
	return v.finish(v.block(ReasonGatesFailed, noPod, nil, "no rule matched")) // unreachable: the last rule always matches
}

// finish completes the write of a decision, for example with the next sequence number. If a
// decision has no write, but the annotations show something outdated, finish adds a write for
// them.
func (v *view) finish(d Decision) Decision {
	d.WatchesPods = v.haltedAboutAPod() || v.o.Record.Promotion != nil || v.rec.Recovery != nil || v.o.Scheduled()
	if d.Write == nil && d.Needs == "" && v.annotationOutdated() {
		d.Write, d.Step = &Write{Record: v.rec.clone(), Status: v.o.Status}, StepNote
	}
	if d.Write == nil {
		return d
	}
	d.Write.Status.Unauthenticated = v.o.Unauthenticated
	d.Write.ClearLastMemberApproval = v.o.LastMemberApproved != "" && v.o.LastMemberApproved != v.target() && v.o.Set.StatusCurrent()
	r := &d.Write.Record
	if len(r.BlockedBy) == 0 {
		r.Findings = nil
	}
	if d.Write.Status.Phase != PhaseBlocked {
		r.Command = ""
	}
	if !d.Write.Status.WaitsForSchedule() {
		r.WaitsUntil = time.Time{}
	}
	if !r.Done { // a pause or halt after the end is no part of the rollout
		r.noteStop(v.o.Now, d.Write.Status)
		r.noteUnwatched(v.o.Now, d.Write.Status)
	}
	r.UID, r.Seq = v.o.Set.UID, v.o.Record.Seq+1
	r.Generation = v.o.Set.Generation
	if d.Write.SetPartition && d.Write.Partition != v.o.Set.Partition {
		r.Generation++ // this write raises the generation by one
	}
	if d.Write.Status.Phase == PhaseHalted && d.Outcome == Halted { // a new halt; an earlier one keeps its id
		d.Write.Status.HaltID = r.haltID(d.Write.Status.HaltedRevision)
	}
	return d
}

// annotationOutdated says that etcdroll must write the annotations although it takes no step.
// People who read them must see a new unplanned election, and whether the function now accepts
// events without a token. The record must show that etcdroll watches the members again, or the next election
// would seem old. It must have the hold, because only the events of the trigger bring it. And what the
// pods show now, an unguarded restart or the proof of a promotion, they may not show later.
func (v *view) annotationOutdated() bool {
	newElection := v.rec.UnplannedElections > v.electionsWritten() && v.inProgress()
	settingChanged := v.o.Set.Managed && !v.o.Set.Deleting && v.o.Status.Unauthenticated != v.o.Unauthenticated
	watchesAgain := !v.o.Record.UnwatchedSince.IsZero() && v.rec.UnwatchedSince.IsZero() && v.inProgress() &&
		!v.rec.stopsWatching(v.o.Status) // a write with this status would set the time again, and so on without end
	holdChanged := v.rec.Hold != v.o.Record.Hold && v.o.RecordUnfinished() && v.o.Set.Managed && !v.o.Set.Deleting
	unguarded := len(v.rec.UnguardedSince(v.o.Record)) > 0
	promotionFinal := v.o.Record.Promotion != nil && v.rec.Promotion == nil && v.o.Halted() && v.o.Set.Managed && !v.o.Set.Deleting
	return newElection || settingChanged || watchesAgain || holdChanged || unguarded || promotionFinal
}

// electionsWritten is how many unplanned elections of this rollout the annotations already show. If they are
// still about an earlier rollout, they show none.
func (v *view) electionsWritten() int {
	if v.o.Record.Target != v.rec.Target {
		return 0
	}
	return v.o.Record.UnplannedElections
}

// inProgress says that this rollout has begun, has not finished, and waits for no person and no other StatefulSet.
func (v *view) inProgress() bool {
	return v.o.Set.Managed && !v.o.Set.Deleting && v.o.ownsRecord() &&
		v.o.Record.Seq > 0 && !v.rec.Done && !v.o.NeedsPerson() && !v.o.Held() && !v.o.Scheduled()
}

// staleEvent ignores a request for the next step if that step was already taken.
func staleEvent(v *view) (Decision, bool) {
	if v.o.Intent.Kind != Continue || v.o.Intent.Seq == v.o.Record.Seq {
		return Decision{}, false
	}
	return v.done(ReasonStaleEvent, "another step has been taken since"), true
}

// staleResume ignores a resume that does not name the present halt. Otherwise a person
// who may only resume could also start a rollout.
func staleResume(v *view) (Decision, bool) {
	namesPresentHalt := v.o.Halted() && v.o.Intent.HaltID == v.o.Status.HaltID
	if v.o.Intent.Kind != Resume || namesPresentHalt {
		return Decision{}, false
	}
	return v.done(ReasonStaleEvent, "the rollout is not halted with this ID"), true
}

// notManaged leaves a StatefulSet alone that is gone or that etcdroll must not manage.
func notManaged(v *view) (Decision, bool) {
	switch {
	case v.o.Set.UID == "":
		return v.done(ReasonGone, "the StatefulSet does not exist"), true
	case !v.o.Set.Managed:
		return v.done(ReasonNotManaged, "the label etcdroll.dev/managed=true is missing"), true
	case v.o.Set.Deleting:
		return v.done(ReasonGone, "the StatefulSet is being deleted"), true
	}
	return Decision{}, false
}

// unsupportedStatefulSet blocks the rollout when the settings of the StatefulSet do not
// allow one pod to be replaced at a time. First it locks the StatefulSet, so that Kubernetes
// replaces no more pods. But a lock would bring back the old revision of a pod that is missing
// now. So it first waits for this pod, unless Kubernetes could replace another one meanwhile.
func unsupportedStatefulSet(v *view) (Decision, bool) {
	f := guard.JudgeGate(guard.StatefulSetSupported, v.o.Snapshot, guard.HealthOnly)
	scaledToZero := v.o.Set.Replicas == 0 && v.o.Converged() // there is nothing to roll out, and nothing to report
	if f.Passed || scaledToZero {
		return Decision{}, false
	}
	if v.o.Set.Unlocked() {
		if v.canLock() {
			return v.lock(ReasonStatefulSetUnsupported, noPod, f.Measured), true
		}
		step := v.unlockingStep()
		if step != nil && v.o.Pod(step.Index).Missing() {
			return v.beingReplaced(*step), true
		}
	}
	if v.o.Halted() {
		return v.done(v.o.Status.Reason, "halted as "+v.o.Status.HaltID), true
	}
	return v.block(ReasonStatefulSetUnsupported, noPod, guard.Verdict{f}, f.Measured), true
}

// staleStatus waits until the status of the StatefulSet describes its latest spec.
func staleStatus(v *view) (Decision, bool) {
	if v.o.Set.StatusCurrent() {
		return Decision{}, false
	}
	return v.wait(ReasonStatusStale, noPod, soon, "Kubernetes has not processed the latest change of the StatefulSet yet"), true
}

// pausedRollout does nothing while a person has paused the rollout.
func pausedRollout(v *view) (Decision, bool) {
	if !v.o.Paused {
		return Decision{}, false
	}
	return v.pause(ReasonPaused, "paused by the annotation etcdroll.dev/paused; to continue, run: "+v.resumeCommand()), true
}

// unapprovedRollout does nothing until a person approves the present template. Without this rule,
// a template that changes during an approved rollout would need no approval.
func unapprovedRollout(v *view) (Decision, bool) {
	if !v.o.NeedsApproval() {
		return Decision{}, false
	}
	return v.pause(ReasonNotApproved, "the annotation etcdroll.dev/approved does not name the revision in status.updateRevision"), true
}

// brokenConfig blocks the rollout while its configuration cannot be used.
func brokenConfig(v *view) (Decision, bool) {
	if v.o.ConfigProblem == nil {
		return Decision{}, false
	}
	return v.block(v.o.ConfigProblem.Reason, noPod, nil, v.o.ConfigProblem.Message), true
}
