package roll

import (
	"fmt"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// waitsForAPerson reports a halt, a pause or a missing approval. These hold even a repair, so the state of the pods does not
// matter, and the members are asked only for a verdict on the template.
func waitsForAPerson(v *view) (Decision, bool) {
	switch w := v.firstWait(noPod, forHalt, forPause, forApproval); {
	case w == forHalt:
		return v.halted(), true
	case w == noWait:
		return Decision{}, false
	case v.rec.Promotion != nil && v.rec.Step.Replaces():
		// The current revision was changed for this step. Only its end decides which one missing pods get, so it finishes first.
		return Decision{}, false
	case v.needsMembersForVerdict():
		return v.readFirst(Members), true
	default:
		return v.judgeAndWait(w, noPod), true
	}
}

// recordedWait lets the trigger, which knows no settings and no members, stay silent until the wait is over. A change of a
// pod still causes an event, because a repair does not wait.
func recordedWait(v *view) (Decision, bool) {
	lasts := false
	switch reason := v.o.restsFor(); {
	case !v.o.OnlyMetadata, reason == "":
	case reason.IsSchedule():
		// A window or the last member. If the trigger has meanwhile found a StatefulSet that comes first, the function must
		// hear of that.
		lasts = v.o.Scheduled() && v.rec.Hold.WaitsFor == ""
	default:
		// Another StatefulSet. The wait lasts while the trigger names the same one as the stored record.
		lasts = v.o.Held() && v.rec.Hold == v.o.Record.Hold && len(v.o.Outdated()) > 0
	}
	return v.done(v.o.Status.Reason, v.o.Status.Message), lasts
}

// nextPodWaits reports what the table makes the next pod wait for, and when this is over. Jobs come after the gates, so
// a later rule waits for them.
func nextPodWaits(v *view) (Decision, bool) {
	switch w := v.waitOf(v.next); {
	case w == noWait, w == forJobs && !v.jobsWaitForThePod():
		return v.endWait()
	case v.o.lowestUnusable() != noPod, len(v.rec.SilentSince) > 0, v.lacksVerdict() && v.o.quorumIsLost():
		// Pending would raise no alert, and end the checks. Without a quorum, no silence is recorded, even in Ready pods.
		if d, retries := v.retryRehearsal(w); retries {
			return d, true
		}
		return v.blockBesideWait(w), true
	case w == forLimit && v.keepsItsBlock():
		// Blocked rollouts take turns to try again. If each showed that another one is trying, their phases would flap.
		d := v.wait(v.o.Status.Reason, noPod, 2*time.Second, v.o.Status.Message)
		d.Outcome = Blocked
		return d, true
	default:
		return v.judgeAndWait(w, v.next.pod), true
	}
}

// endWait removes a window or a hold that is over from the annotations, if they show one. It takes no step yet, because
// the trigger must first see the change and say whose turn it is.
func (v *view) endWait() (Decision, bool) {
	isPending := v.o.Status.Phase == rollout.PhasePending
	if !isPending && v.rec.BlockedWhile == "" {
		return Decision{}, false
	}
	d := v.step(rollout.StepNote, rollout.ReasonResumed, noPod, "the rollout no longer waits for another StatefulSet or for its time")
	if isPending {
		return d, true
	}
	// The objection to the template stays.
	d.Write.Record.BlockedWhile = ""
	return v.withSameStatus(d), true
}

// blockBesideWait reports a cluster that is not healthy while the next pod waits for w. The message has the faults, any
// objection to the template, and then the wait.
func (v *view) blockBesideWait(w wait) Decision {
	// An unready pod is reported even if its member serves.
	strict := v.o.Snapshot
	strict.Serving = nil
	verdict := guard.Judge(strict, snapshot.HealthOnly).For(guard.ForHealth)
	verdict = append(verdict, v.templateObjections()...)
	_, reason, why, _ := v.describe(w, v.next.pod)
	if v.next.cause == upgradingRepair && w != forFlaw && v.mayRaiseVersion(v.next.pod) {
		why = "its repair waits, because it may raise the minor version of etcd: " + why
	}
	d := v.report(v.gateReason(verdict), v.next.pod, verdict, explain(verdict)+"; "+why)
	d.Write.Record.AlsoWaits = reason
	if w == forFlaw || w == forJobs {
		d.Write.Record.RehearsalSays = safetext.EachCause(strings.TrimPrefix(v.rehearsalWords(), ": "), rehearsalRoom)
	}
	return v.withWayOut(d)
}

// keepsItsBlock says that the rollout was blocked when it last had its turn, and that nothing shows this block to be over
// or outdated.
func (v *view) keepsItsBlock() bool {
	stored := &v.o.Record
	switch {
	case !v.o.Blocked(), v.o.blockedWhileWaiting(), v.o.storedVerdict() == verdictDue:
		return false
	case !v.o.OnlyMetadata && blockedByTemplate(*stored) != (len(v.templateObjections()) > 0):
		// An objection to the template has come or gone.
		return false
	case len(stored.BlockedBy) == 0:
		// The cause is no gate but, for example, a Job. Only its next turn can show whether that lasts.
		return true
	}
	return !v.judge(v.o.planFor(v.next.pod)).Allows()
}

// jobsWaitForThePod says that the next pod is down, and that the status must show this instead of a Job: none could help
// a pod that only waits for a node, and the report of a failure would hide that a member is down.
func (v *view) jobsWaitForThePod() bool {
	next := v.next.pod
	switch {
	case !v.o.state(next).down():
		return false
	case v.flawFor(next) != "":
		return true
	case v.o.isStranded(next):
		return v.rehearses() && v.retries(v.rehearsalFor(next))
	}
	return v.o.factsOf(next).hasNoNode
}

// describe says how the status shows a wait. Pending is a phase of its own, because tools count Rolling as a running
// rollout, and take Blocked for a fault and Paused for the act of a person.
func (v *view) describe(w wait, index int) (_ rollout.Phase, _ rollout.Reason, message string, until time.Time) {
	name, hold := v.o.Set.PodName(index), v.rec.Hold
	switch w {
	case forHalt, forFailure:
		return rollout.PhaseHalted, v.o.Status.Reason, "the rollout is halted; change the template, or run: " + v.pluginCommand("resume"), until
	case forPause:
		return rollout.PhasePaused, rollout.ReasonPaused, "paused by the annotation etcdroll.dev/paused; to continue, run: " + v.pluginCommand("resume"), until
	case forApproval:
		return rollout.PhasePaused, rollout.ReasonNotApproved, "the annotation etcdroll.dev/approved does not name the revision in status.updateRevision", until
	case forFlaw:
		return rollout.PhaseBlocked, rollout.ReasonGatesFailed, name + " is not repaired, because " + v.flawFor(index) + v.rehearsalWords(), until
	case forJobs:
		if v.o.isStranded(index) && v.rehearsalWords() != "" {
			return rollout.PhaseBlocked, rollout.ReasonRehearsalFailed, name + " gets the new template when its rehearsal passes" + v.rehearsalWords(), until
		}
		return rollout.PhaseBlocked, rollout.ReasonNotReady, "rehearsals and hooks wait until " + name + " is up", until
	case forWave:
		if namespace, isLost := lostNamespace(hold); isLost {
			return rollout.PhasePending, rollout.ReasonWaitingForNamespace, fmt.Sprintf("etcdroll may not read namespace %s, where a lower wave may be "+
				"unfinished; restore %[1]s and etcdroll's permissions in it, or remove it from etcdroll's namespaces", namespace), until
		}
		return rollout.PhasePending, rollout.ReasonWaitingForWave, hold.WaitsFor + " has a lower wave, and has not finished its rollout", until
	case forLimit:
		return rollout.PhasePending, rollout.ReasonWaitingForTurn, fmt.Sprintf("%s comes first, because --max-rolling is %d", hold.WaitsFor, hold.MaxRolling), until
	case forWindow:
		return rollout.PhasePending, rollout.ReasonWaitingForWindow, name + " is next; the next window opens " + OpeningText(v.o.Schedule.Opens), v.o.Schedule.Opens
	}
	message = name + " is the last member, and waits for approval; to approve, run: "
	if _, until = v.lastMemberHeld(index); !until.IsZero() {
		message = name + " is the last member, and waits until " + OpeningText(until.UTC()) + "; to continue earlier, run: "
	}
	return rollout.PhasePending, rollout.ReasonLastMemberHeld, message + v.pluginCommand("approve"), until
}

// standStill notes the wait on the StatefulSet, once. No event follows until something changes or its time is over.
func (v *view) standStill(w wait, index int) Decision {
	d := v.noteWait(w, index)
	if jobs := &d.Write.Record.Jobs; !v.o.OnlyMetadata && v.next.pod != noPod {
		jobs.Untried = v.whyUntried(w)
		if jobs.Early { // the control of a trial that was given up would keep the trigger awake
			jobs.Undecided = 0
		}
	}
	if v.showsWait(d.Write) {
		d.Write, d.Step = nil, rollout.NoStep
	}
	return d
}

// noteWait is the decision that shows the wait in the status. It always writes, so its callers ask showsWait.
func (v *view) noteWait(w wait, index int) Decision {
	phase, reason, message, until := v.describe(w, index)
	if words := v.rehearsalWords(); w == forWindow && words != "" && v.rehearses() {
		message += "; its last rehearsal has not passed, and is repeated then" + words
	}
	if v.lacksVerdict() {
		message = safetext.EachCause(v.whyNoVerdict(), objectionsRoom) + "; " + message
	}
	if v.wokeOnOldTemplate() {
		message += "; " + wokeOnOldTemplate
	}
	d := v.step(rollout.StepNote, reason, index, message)
	d.Outcome, d.After, d.Write.Status.Phase = Done, 0, phase
	r := &d.Write.Record
	beginReport(r)
	r.WaitsUntil, r.About = until.UTC(), nil
	r.RecentRevisions = latest(1, r.RecentRevisions) // templates that come and go now restart no member
	return d
}
