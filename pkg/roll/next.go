package roll

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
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
	{"a pod without a node passes a hold", moveBesideHold},
	{"the rollout waits for a person", waitsForAPerson},
	{"the record shows a wait that lasts", recordedWait},
	{"a liveness probe kills a new pod", killedOnProbation},
	{"the configuration cannot be used", brokenConfig},
	{"the alarm must be disarmed", alarmInTheWay},
	{"a replaced pod is starting", replacedPod},
	{"the members were not asked", membersNotAsked},
	{"a hook runs or is due", hookAfterMember},
	{"no pod is outdated", nothingOutdated},
	// Give the next pod the new template.
	{"the next pod must wait", nextPodWaits},
	{"the template keeps changing", changingTemplate},
	{"a gate fails", failedGates},
	{"the next pod must not be deleted", forbiddenDeletion},
	{"a drain goes first", drainGoesFirst},
	{"a Job must pass first", jobsBeforeMember},
	{"the next pod leads", moveLeaderFirst},
	{"the next pod is replaced", replaceNextPod},
}

// Rules lists the names of the rules in their order. The simulation reports which of them
// it has used.
func Rules() []string { return lookup.Map(rules, func(r rule) string { return r.name }) }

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
	return v.finish(v.block(rollout.ReasonGatesFailed, noPod, nil, "no rule matched")) // unreachable: the last rule always matches
}

// finish does for every decision what no rule should have to think of. It adds a write if one is missing, and completes
// the write: it removes the requests of people that are outdated, counts repetitions, and raises the sequence number.
func (v *view) finish(d Decision) Decision {
	d.WatchesPods = v.watchesPods()
	if d = v.addNote(d); d.Write == nil {
		return d
	}
	w, r := d.Write, &d.Write.Record
	if v.orphansCommand(d) {
		w.Status.Phase, w.Status.Reason, w.Status.Message = rollout.PhaseRolling, d.Reason, d.Message
	}
	w.Status.Unauthenticated = v.o.Unauthenticated
	if v.o.Set.StatusCurrent() {
		w.ClearLastMemberApproval = v.o.LastMemberApproved != "" && v.o.LastMemberApproved != v.target()
		w.ClearWindowWaiver = v.o.WindowWaived != "" && !v.o.SkipsWindows()
	}
	w.ClearResume = w.ClearResume || v.o.forgetsMismatch() || v.o.ResumeToken != "" && v.o.ResumeToken == v.o.DoubtID()
	v.countWrite(&d)
	v.encodeWait(w)
	if r.Command == "" {
		r.Purpose, r.Losses = "", 0
	}
	r.UID, r.Seq = v.o.Set.UID, v.o.Record.Seq+1
	r.NeedsTurn = v.skipsTheTurn(w)
	r.Generation = v.o.Set.Generation
	if w.SetPartition && w.Partition != v.o.Set.Partition {
		r.Generation++ // this write raises the generation by one
	}
	if w.Status.Phase == rollout.PhaseHalted && d.Outcome == Halted { // a new halt; an earlier one keeps its id
		// With the sequence number in it, a late request to resume cannot end a newer halt.
		w.Status.HaltID = fmt.Sprintf("%s-%d%s", w.Status.HaltedRevision, r.Seq, r.Dropped.HaltSuffix())
	}
	if !r.Done { // a pause or halt after the end is no part of the rollout
		noteStop(r, v.o.Now, w.Status)
		after := v.o
		after.Status, after.Record = w.Status, *r
		noteUnwatched(r, after)
	}
	return d
}

// watchesPods says that a pod which fails or recovers could change the decision, even one that has nothing to do now.
func (v *view) watchesPods() bool {
	switch {
	case v.o.Status.Phase == rollout.PhasePending, v.o.verdictMayChange():
		// A repair does not wait, and a member that is back may complete the verdict.
		return true
	case v.templateHalted(), v.o.Halted() && slices.Contains(haltsAboutAPod, v.o.Status.Reason):
		return true
	case v.o.NeedsPerson() && v.onlyChoosesNodes(v.o.Set.CurrentRevision):
		return true // a pod may lose its node
	case v.o.Record.Promotion != nil, v.wouldGetUnusedRevision():
		// Here and below, the current revision may have to change (revision_table.go).
		return true
	}
	return v.targetIsCurrent() && len(v.o.Outdated()) > 0
}

// staleEvent ignores a request for a step that was already taken, and a resume that does not name the present halt.
// Otherwise a person who may only resume could also start a rollout. So a resume that names the Doubt ends only that.
func staleEvent(v *view) (Decision, bool) {
	switch intent := v.o.Intent; {
	case intent.Kind == Continue && intent.Seq != v.o.Record.Seq:
		return v.done(rollout.ReasonStaleEvent, "another step has been taken since"), true
	case intent.Kind == Resume && intent.HaltID != "" && intent.HaltID == v.o.DoubtID() && v.doubtChanged():
		return v.done(rollout.ReasonResumed, "etcdroll forgets what it has seen against a drain"), true
	case intent.Kind == Resume && v.o.Set.Managed && !v.o.Set.Deleting && !v.o.resumedByEvent():
		return v.done(rollout.ReasonStaleEvent, "the rollout is not halted with this ID"), true
	}
	return Decision{}, false
}

// notManaged leaves a StatefulSet alone that is gone or that etcdroll must not manage.
func notManaged(v *view) (Decision, bool) {
	switch {
	case v.o.Set.UID == "":
		return v.done(rollout.ReasonGone, "the StatefulSet does not exist"), true
	case !v.o.Set.Managed:
		return v.done(rollout.ReasonNotManaged, "the label etcdroll.dev/managed=true is missing"), true
	case v.o.Set.Deleting:
		return v.done(rollout.ReasonGone, "the StatefulSet is being deleted"), true
	}
	return Decision{}, false
}

// unsupportedStatefulSet blocks the rollout when the settings of the StatefulSet do not allow one pod to be replaced at a
// time. First it locks the StatefulSet, unless the next rule must wait for a missing pod.
func unsupportedStatefulSet(v *view) (Decision, bool) {
	switch f := guard.JudgeGate(guard.StatefulSetSupported, v.o.Snapshot, snapshot.HealthOnly); {
	case f.Passed, v.o.Set.Replicas == 0 && (v.o.Converged() || !v.o.Set.StatusCurrent()), v.o.Set.Unlocked() && !v.canLock():
		return Decision{}, false
	case v.o.Set.Unlocked():
		return v.lock(rollout.ReasonStatefulSetUnsupported, noPod, f.Measured), true
	case v.o.Intent.isDrain():
		return Decision{}, false
	case v.o.Halted():
		return v.done(v.o.Status.Reason, "halted as "+v.o.Status.HaltID), true
	case !v.mayNeedRepair() && !v.o.cannotScaleDown() || !v.o.Set.StatusCurrent():
		return v.block(rollout.ReasonStatefulSetUnsupported, noPod, guard.Verdict{f}, f.Measured), true
	case !v.o.Probed:
		return v.readFirst(Members), true
	default:
		return v.blockWithWayOut(rollout.ReasonStatefulSetUnsupported, guard.Verdict{f}, f.Measured), true
	}
}

// staleStatus waits until the status of the StatefulSet describes its latest spec.
func staleStatus(v *view) (Decision, bool) {
	if v.o.Set.StatusCurrent() {
		return Decision{}, false
	}
	return v.wait(rollout.ReasonStatusStale, noPod, soon, "Kubernetes has not processed the latest change of the StatefulSet yet"), true
}

// brokenConfig blocks the rollout while its configuration or its credentials cannot be used. It also reports what the
// gates have against a new template. Otherwise its author would supply what is missing, and only then learn of a refusal.
func brokenConfig(v *view) (Decision, bool) {
	problem, objections := v.o.ConfigProblem, v.withEarlierRefusal(v.templateObjections())
	switch {
	case problem == nil, v.movesBlindly(v.next.pod) && !v.o.hasUnusableSettings():
		return Decision{}, false
	case v.o.hasUnusableSettings() && v.onlyMoves(v.next.pod): // the valid keys have let its eviction pass
		return Decision{}, false
	case v.hasNewTemplate() && !v.o.Probed && !v.o.OnlyMetadata:
		return v.readFirst(Members), true
	case len(objections) == 0:
		return v.block(problem.Reason, noPod, nil, problem.Message), true
	}
	reason := problem.Reason
	if isFinal(objections) {
		reason = rollout.ReasonGatesFailed
	}
	// The problem comes last, because its message can end with a command.
	message := fmt.Sprintf("%s; %s: %s", safetext.EachCause(explain(objections), objectionsRoom), problem.Reason, problem.Message)
	d := v.report(reason, v.next.pod, objections, message)
	d.Write.Record.Findings = append(d.Write.Record.Findings, string(problem.Reason))
	return v.unlessReported(d), true
}
