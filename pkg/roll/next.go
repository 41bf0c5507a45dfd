package roll

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/safetext"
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
	// Is there anything to decide?
	{"the event belongs to an older step", staleEvent},
	{"the StatefulSet is not managed", notManaged},
	// Keep safe what Kubernetes does by itself. No healthy member stops because of these rules.
	{"the StatefulSet is scaled to zero", scaledToZero},
	{"the StatefulSet is unsupported", unsupportedStatefulSet},
	{"the StatefulSet is not locked", unlockedStatefulSet},
	{"the status is outdated", staleStatus},
	{"another tool has dropped the annotations", droppedAnnotations},
	{"a follower has lost the new leader", strandedFollower},
	{"a missing pod would get the wrong template", wrongRevision},
	// Follow what is under way.
	{"a pod is being evicted", evictingPod},
	{"a Job has changed", watchJob},
	{"the rollout is finished", alreadyConverged},
	{"every pod is updated and healthy", converging},
	{"the event may not start a rollout", mayNotBegin},
	{"a leader move is under way", movingLeader},
	{"the rollout waits for a person", waitsForAPerson},
	{"the record shows a wait that lasts", recordedWait},
	{"the configuration cannot be used", brokenConfig},
	{"the alarm must be disarmed", alarmInTheWay},
	{"a replaced pod is starting", replacedPod},
	{"the members were not asked", membersNotAsked},
	{"a hook runs or is due", hookAfterMember},
	{"no pod is outdated", nothingOutdated},
	// Give the next pod the new template.
	{"the next pod must wait", waitsForItsTurn},
	{"the template keeps changing", changingTemplate},
	{"a gate fails", failedGates},
	{"the next pod must not be deleted", forbiddenDeletion},
	{"a Job must pass first", jobsBeforeMember},
	{"the next pod leads", moveLeaderFirst},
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
			d = v.refuseMeanwhile(v.backOff(d))
			d.Rule = r.name
			return v.finish(v.withResume(d))
		}
	}
	return v.finish(v.block(ReasonGatesFailed, noPod, nil, "no rule matched")) // unreachable: the last rule always matches
}

// finish completes the write of a decision, for example with the next sequence number. If a
// decision has no write, but the annotations show something outdated, finish adds a write for
// them.
func (v *view) finish(d Decision) Decision {
	d.WatchesPods = v.o.Status.Phase == PhasePending || v.o.verdictMayChange() || v.o.Halted() && slices.Contains(haltsAboutAPod, v.o.Status.Reason) || v.templateHalted() ||
		v.o.Record.Promotion != nil || v.wouldGetUnusedRevision() || v.o.Set.CurrentRevision == v.target() && len(v.o.Outdated()) > 0
	switch stopIsOver := v.o.Status.Phase == PhasePaused || v.o.Status.Reason == ReasonStatefulSetUnsupported && !v.rec.Done; {
	case d.Write != nil || d.Needs != "":
	case d.Outcome == Waiting && stopIsOver && !v.o.NeedsPerson() && v.o.Set.StatusCurrent(), v.withdrawsCommand(d):
		d.Write, d.Step = v.step(StepNote, d.Reason, d.Pod, d.Message).Write, StepNote
	case v.hidesCooldown(d):
		d.Write, d.Step = v.step(StepNote, d.Reason, d.Pod, v.cooldownText()).Write, StepNote
	case v.annotationOutdated(), v.mismatchChanged(d), v.remarksChanged(), v.blindnessChanged():
		d.Write, d.Step = &Write{Record: v.rec.clone(), Status: v.o.Status}, StepNote
	}
	if d.Write == nil {
		return d
	}
	if status := &d.Write.Status; v.orphansCommand(d) {
		status.Phase, status.Reason, status.Message = PhaseRolling, d.Reason, d.Message
	}
	d.Write.Status.Unauthenticated = v.o.Unauthenticated
	d.Write.ClearLastMemberApproval = v.o.LastMemberApproved != "" && v.o.LastMemberApproved != v.target() && v.o.Set.StatusCurrent()
	d.Write.ClearWindowWaiver = v.o.WindowWaived != "" && !v.o.SkipsWindows() && v.o.Set.StatusCurrent()
	d.Write.ClearResume = d.Write.ClearResume || v.forgetsMismatch()
	v.countWrite(&d)
	r := &d.Write.Record
	r.GatesPassed = v.gatesPassed()
	r.VerdictIsDue = r.VerdictIsDue && d.Write.Status.Phase == v.o.Status.Phase
	if phase := d.Write.Status.Phase; phase != PhaseBlocked && phase != PhasePaused { // a pause can show a refusal
		r.reset(blockChange)
	}
	if r.Command == "" {
		r.Purpose, r.Losses = "", 0
	}
	if !d.Write.Status.WaitsForSchedule() && r.BlockedWhile == "" {
		r.WaitsUntil = time.Time{}
	}
	r.UID, r.Seq = v.o.Set.UID, v.o.Record.Seq+1
	r.NeedsTurn = v.skipsTheTurn(d.Write)
	r.Generation = v.o.Set.Generation
	if d.Write.SetPartition && d.Write.Partition != v.o.Set.Partition {
		r.Generation++ // this write raises the generation by one
	}
	if d.Write.Status.Phase == PhaseHalted && d.Outcome == Halted { // a new halt; an earlier one keeps its id
		// With the sequence number in it, a late request to resume cannot end a newer halt.
		d.Write.Status.HaltID = fmt.Sprintf("%s-%d%s", d.Write.Status.HaltedRevision, r.Seq, r.Dropped.haltSuffix())
	}
	if !r.Done { // a pause or halt after the end is no part of the rollout
		r.noteStop(v.o.Now, d.Write.Status)
		after := v.o
		after.Status, after.Record = d.Write.Status, *r
		r.noteUnwatched(after)
	}
	return d
}

// annotationOutdated says that etcdroll must write the annotations although it takes no step.
// People who read them must see a new unplanned election, and whether the function now accepts
// events without a token. The record must show that etcdroll watches the members again, or the next election
// would seem old. It must have the hold, because only the events of the trigger bring it. And what the
// pods show now, such as an unguarded restart or the proof of a promotion, they may not show later.
func (v *view) annotationOutdated() bool {
	stored := v.o.Record
	if !v.o.Set.Managed || v.o.Set.Deleting {
		return false
	}
	if v.rec.Dropped.ID != stored.Dropped.ID { // or the trigger would tell it for ever
		return true
	}
	inProgress := v.o.ownsRecord() && stored.Seq > 0 && !v.rec.Done && !v.o.StandsStill()
	newElection := v.rec.UnplannedElections > stored.UnplannedElections || v.rec.UnplannedElections > 0 && v.rec.Target != stored.Target
	watchesAgain := !stored.UnwatchedSince.IsZero() && v.rec.UnwatchedSince.IsZero()
	recordChanged := v.rec.Hold != stored.Hold || !v.rec.MissingSince.Equal(stored.MissingSince) || stored.Promotion != nil && v.rec.Promotion == nil
	evidenceChanged := !v.rec.Jobs.hasSameObjection(stored.Jobs) || !maps.EqualFunc(v.rec.SilentSince, stored.SilentSince, time.Time.Equal)
	evidenceChanged = evidenceChanged || !v.rec.SilenceChecked.Equal(stored.SilenceChecked)
	evidenceChanged = evidenceChanged || !maps.EqualFunc(v.rec.Busy, stored.Busy, busySpell.equal)
	recordChanged = recordChanged || evidenceChanged || !v.rec.InsistedAt.Equal(stored.InsistedAt)
	return inProgress && (newElection || watchesAgain) || recordChanged && v.o.RecordUnfinished() && v.o.Set.StatusCurrent() ||
		v.o.Status.Unauthenticated != v.o.Unauthenticated || len(v.rec.UnguardedSince(stored)) > 0
}

// staleEvent ignores a request for a step that was already taken, and a resume that does not name the present halt.
// Otherwise a person who may only resume could also start a rollout.
func staleEvent(v *view) (Decision, bool) {
	switch intent := v.o.Intent; {
	case intent.Kind == Continue && intent.Seq != v.o.Record.Seq:
		return v.done(ReasonStaleEvent, "another step has been taken since"), true
	case intent.Kind == Resume && v.o.Set.Managed && !v.o.Set.Deleting && !v.o.resumedByEvent():
		return v.done(ReasonStaleEvent, "the rollout is not halted with this ID"), true
	}
	return Decision{}, false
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

// unsupportedStatefulSet blocks the rollout when the settings of the StatefulSet do not allow one pod to be replaced at a
// time. First it locks the StatefulSet, unless the next rule must wait for a missing pod.
func unsupportedStatefulSet(v *view) (Decision, bool) {
	switch f := guard.JudgeGate(guard.StatefulSetSupported, v.o.Snapshot, guard.HealthOnly); {
	case f.Passed, v.o.Set.Replicas == 0 && (v.o.Converged() || !v.o.Set.StatusCurrent()), v.o.Set.Unlocked() && !v.canLock():
		return Decision{}, false
	case v.o.Set.Unlocked():
		return v.lock(ReasonStatefulSetUnsupported, noPod, f.Measured), true
	case v.o.Halted():
		return v.done(v.o.Status.Reason, "halted as "+v.o.Status.HaltID), true
	case !v.mayNeedRepair() && !v.o.cannotScaleDown() || !v.o.Set.StatusCurrent():
		return v.block(ReasonStatefulSetUnsupported, noPod, guard.Verdict{f}, f.Measured), true
	case !v.o.Probed:
		return v.readFirst(Members), true
	default:
		return v.blockWithWayOut(ReasonStatefulSetUnsupported, guard.Verdict{f}, f.Measured), true
	}
}

// staleStatus waits until the status of the StatefulSet describes its latest spec.
func staleStatus(v *view) (Decision, bool) {
	if v.o.Set.StatusCurrent() {
		return Decision{}, false
	}
	return v.wait(ReasonStatusStale, noPod, soon, "Kubernetes has not processed the latest change of the StatefulSet yet"), true
}

// brokenConfig blocks the rollout while its configuration or its credentials cannot be used. It also reports what the
// gates have against a new template. Otherwise its author would supply what is missing, and only then learn of a refusal.
func brokenConfig(v *view) (Decision, bool) {
	problem, objections := v.o.ConfigProblem, v.templateObjections()
	switch {
	case problem == nil:
		return Decision{}, false
	case v.hasNewTemplate() && !v.o.Probed && !v.o.OnlyMetadata:
		return v.readFirst(Members), true
	case len(objections) == 0:
		return v.block(problem.Reason, noPod, nil, problem.Message), true
	}
	reason := problem.Reason
	if isFinal(objections) {
		reason = ReasonGatesFailed
	}
	// The problem comes last, because its message can end with a command.
	message := fmt.Sprintf("%s; %s: %s", safetext.EachCause(explain(objections), objectionsRoom), problem.Reason, problem.Message)
	d := v.report(reason, v.next.pod, objections, message)
	d.Write.Record.Findings = append(d.Write.Record.Findings, string(problem.Reason))
	return v.unlessReported(d), true
}
