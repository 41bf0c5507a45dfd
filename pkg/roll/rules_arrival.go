package roll

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// A wait holds only the restart. The template is judged when it arrives, while its author is still looking: by its gates
// during every wait, and before a window also by an early trial. Nothing that passes here allows a step. The gates and the
// rehearsal run again before each member.

// deploymentLasts is how long the other objects of a deployment may take to follow its template.
const deploymentLasts = 10 * time.Minute

// objectionsRoom leaves space for another cause in the message, which the annotation cuts at its end.
const objectionsRoom = 1500

// hasNewTemplate is false for an eviction, for which the pods are compared with other limits.
func (v *view) hasNewTemplate() bool {
	return v.next.pod != noPod && v.o.Set.StatusCurrent() && v.o.Intent.Kind != Evict
}

// canJudgeTemplate needs no credentials, but it needs the overrides and the limits. Without the limits, no pod was
// compared with its successor.
func (v *view) canJudgeTemplate() bool {
	knowsLimits := v.o.ConfigProblem == nil || len(v.o.Successors) > 0 && !v.o.ConfigProblem.HidesOverrides
	return v.hasNewTemplate() && knowsLimits
}

// templateObjections is what the gates have against the template, whatever the silent members would answer. So a lower
// version is no objection while a silent member may still run it. The list is also empty if the template could not be
// judged; gatesPassed tells that from a pass.
func (v *view) templateObjections() guard.Verdict {
	if !v.o.Probed || !v.canJudgeTemplate() {
		return nil
	}
	verdict := onlyTemplate(v.judge(v.o.planFor(v.next.pod).Despite(v.o.withoutVersion()...)))
	if v.o.downgradeIsInDoubt() {
		verdict = verdict.Without(guard.UpgradeSupported)
	}
	return verdict.Objections()
}

// lacksVerdict says that the members were asked, and that the template has neither passed nor met an objection. The gates
// cannot pass it while a member does not tell its version.
func (v *view) lacksVerdict() bool {
	hasTried := v.o.Probed && v.canJudgeTemplate()
	return hasTried && !v.gatesPassed() && len(v.templateObjections()) == 0
}

// whyNoVerdict is the message for lacksVerdict.
func (v *view) whyNoVerdict() string {
	why := explain(v.obstacles())
	if problem := v.o.ConfigProblem; problem != nil {
		why = string(problem.Reason)
	}
	return "the new template is not judged yet: " + why
}

// obstacles are the causes for which the gates would block the next pod now, apart from the cool-down.
func (v *view) obstacles() guard.Verdict {
	return v.judge(v.o.planFor(v.next.pod)).Without(guard.ReadyLongEnough).Causes()
}

// gatesPassed says that the gates about the template pass. Until the members are asked again, the last answer stands.
func (v *view) gatesPassed() bool {
	switch {
	case v.o.ConfigProblem != nil && !v.o.OnlyMetadata:
		return false
	case !v.o.Probed || !v.canJudgeTemplate():
		return v.rec.GatesPassed
	}
	return onlyTemplate(v.judge(v.o.planFor(v.next.pod))).Allows()
}

// verdictIsCurrent says that what was last written about the template is still true.
func (v *view) verdictIsCurrent() bool {
	return v.o.storedVerdict() != verdictDue && v.gatesPassed() == v.o.Record.GatesPassed
}

// trialRefuses says that a rehearsal has proved the template wrong.
func (v *view) trialRefuses() bool { return v.rehearses() && v.rec.Jobs.FailedForGood() }

// needsMembersForVerdict says that the members must be asked about the template, although the rollout waits for a person.
// For the trigger, this means an event.
func (v *view) needsMembersForVerdict() bool {
	switch {
	case v.o.Probed, !v.canJudgeTemplate():
		return false
	case !v.verdictIsCurrent():
		return true
	case v.o.Status.Phase == rollout.PhasePaused && v.o.storedVerdict() == verdictOpen:
		// Nothing rests without a verdict, however long that takes.
		return true
	case v.rec.GatesPassed:
		return false
	case !v.o.OnlyMetadata:
		// The function is awake anyway.
		return true
	}
	// An objection may end with a Secret that comes late. But a person may take weeks, so the trigger gives up.
	return v.o.storedVerdict() != verdictRefused && v.since(v.rec.Started) < deploymentLasts
}

// judgeAndWait reports what is wrong with the template, or why it has no verdict, or else the wait w of the pod at index.
func (v *view) judgeAndWait(w wait, index int) Decision {
	held := *v
	held.heldBy = w
	switch objections := v.templateObjections(); {
	case len(objections) > 0:
		return held.block(rollout.ReasonGatesFailed, v.next.pod, objections, explain(objections))
	case v.earlyTrialIsDue():
		return held.tryEarly()
	case v.trialRefuses() && !v.o.OnlyMetadata && v.canJudgeTemplate():
		return held.blockRehearsal(v.rehearsalFor(v.next.pod), v.rec.Jobs.Rehearsal.Failure)
	case !v.o.NeedsPerson() && v.lacksVerdict():
		// Pending would raise no alert. A pause keeps its phase, and has this in its message.
		obstacles := v.obstacles()
		return held.block(v.gateReason(obstacles), v.next.pod, obstacles, v.whyNoVerdict())
	}
	return v.standStill(w, index)
}

// keepWait completes the report of a block during a wait. A person's wait keeps its phase. Any other shows as Blocked,
// which alerts and deployment tools know, and the record says that the rollout has still not had its turn.
func (v *view) keepWait(d *Decision) {
	phase, reason, message, until := v.describe(v.heldBy, v.next.pod)
	r, status := &d.Write.Record, &d.Write.Status
	r.RecentRevisions = latest(1, r.RecentRevisions)
	if phase != rollout.PhasePaused {
		r.BlockedWhile, r.WaitsUntil = reason, until.UTC()
		return
	}
	status.Phase, status.Reason = phase, reason
	status.Message = "the new template does not pass: " + safetext.EachCause(d.Message, objectionsRoom) + "; also, " + message
}

// refuseMeanwhile is for a template that arrives while etcdroll waits for something that is under way, such as an eviction
// or the pod of the last step. The wait goes on. Only a final objection is reported, because a pod may be down by plan.
func (v *view) refuseMeanwhile(d Decision) Decision {
	onlyWaits := d.Outcome == Waiting && d.Write == nil && d.Needs == "" && d.Effect.Kind == NoEffect
	hasJustArrived := !v.rec.GatesPassed && len(v.rec.Pods) == 0
	switch {
	case !onlyWaits, !hasJustArrived, !v.canJudgeTemplate():
		return d
	case v.o.Set.Unlocked(), v.o.Halted(), v.o.OnlyMetadata: // the lock must not wait for the members
		return d
	case !v.o.Probed:
		return v.readFirst(Members)
	}
	held := *v
	held.heldBy = v.firstWait(noPod, forPause, forApproval)
	objections := v.templateObjections()
	if !isFinal(objections) {
		return d
	}
	refusal := held.block(rollout.ReasonGatesFailed, v.next.pod, objections, explain(objections))
	if refusal.Write == nil {
		return d
	}
	return refusal
}

// earlyTrialIsDue says that the template should be tried now, because the window is closed. What a rehearsal in a window
// has found stands, unless a person asks for a retry: it has also tried the node, which the early trial does not.
func (v *view) earlyTrialIsDue() bool {
	jobs := v.rec.Jobs
	switch {
	case !v.applies(forWindow, v.next.pod), v.o.NeedsPerson(), !v.rehearses():
		return false
	case jobs.Current != nil && !jobs.Current.Early:
		return false
	case jobs.FailedForGood():
		// Only a person can ask for a retry.
		return earlyTrialOf(jobs) == earlyRuns || v.o.ResumeToken != ""
	}
	return earlyTrialOf(jobs) != earlyOver
}

// tryEarly starts or follows the early trial. The status shows the wait and not the Job, unless the trial does not pass.
func (v *view) tryEarly() Decision {
	job := v.rehearsalFor(v.next.pod)
	job.Early = true
	d := v.runOrReport(job)
	if d.Needs != "" || d.Outcome == Blocked || v.retries(job) {
		return d
	}
	shown := v.noteWait(v.heldBy, v.next.pod)
	switch {
	case d.Effect.Kind != NoEffect:
		// The call for the Job needs its announcement in the record.
		shown.Write.Record.Jobs = d.Write.Record.Jobs
		d.Write = shown.Write
	case v.showsWait(shown.Write):
		d.Write, d.Step = nil, rollout.NoStep
	default:
		d.Write, d.Step = shown.Write, rollout.StepNote
	}
	return d
}

// whyUntried says why the template has had no trial, for a rollout that comes to rest in the wait w. It is empty if a trial
// has run, whatever its result.
func (v *view) whyUntried(w wait) string {
	jobs := v.rec.Jobs
	hasEnded := jobs.Rehearsals > 0 || !jobs.Tried.IsZero()
	switch {
	case hasEnded && !jobs.Objects():
		// An early trial that has ended without a start of etcd has left its reason here.
		return jobs.Untried
	case v.o.Draft != nil && v.o.Draft.Skipped != "":
		return v.o.Draft.Skipped
	case !v.o.Limits.Rehearse:
		return "rehearsals are off"
	case !v.rehearses():
		return "the gate Rehearsal is overridden"
	case jobs.Objects():
		return ""
	case w == forPause, w == forApproval, !v.applies(forWindow, v.next.pod):
		// An early trial runs only before a window, and not while a person is awaited.
		return "it waits for " + holdNames[w]
	}
	return jobs.Skipped
}

// earlyTrialEnded records a result that is no failure. It counts for no member, so the rehearsal and its trial stay due.
func (v *view) earlyTrialEnded(job rollout.Job) Decision {
	status := v.o.Job
	message, whyNone := "the early trial has passed", status.Trial.LeftOut
	if status.State == JobSkipped {
		whyNone = status.Words
	}
	if whyNone != "" {
		message = "etcd is not tried before the window, because " + whyNone
	}
	d := v.endJob(job, message)
	jobs := &d.Write.Record.Jobs
	jobs.Rehearsal, jobs.Trial, jobs.Undecided = nil, rollout.Trial{User: status.Trial.User}, 0
	jobs.Tried, jobs.Untried = v.o.Now, whyNone
	if status.State == JobPassed {
		jobs.Version = status.Version
		addNotChecked(jobs, status.Words)
	}
	return d
}
