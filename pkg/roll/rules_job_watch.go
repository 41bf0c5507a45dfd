package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// This file follows the Job in the record to its end. rules_jobs.go says which Job is due, and what waits for it.

// maxJobDeletes ends the attempts to delete a Job. It is then left to its ttlSecondsAfterFinished.
const maxJobDeletes = 5

// maxUndecided ends a rehearsal whose pods are evicted again and again. Without such a fault, it needs fewer Jobs.
const maxUndecided = 6

// watchJob records what has become of the Job, and deletes it when it is over. It comes before the rules for halts and
// pauses, so that these leave no Job behind. It applies only when it has something to write, so it delays no repair.
func watchJob(v *view) (Decision, bool) {
	if v.rec.Jobs.Current == nil {
		return Decision{}, false
	}
	job, status := *v.rec.Jobs.Current, v.o.Job
	over := job.Over || v.unwanted(job)
	switch {
	case job.Failure != "" && !over:
		return Decision{}, false
	case status == nil: // always so in the trigger, which therefore goes on sending events
		return v.readFirst(JobProgress), true
	}
	job.Seen = job.Seen || status.UID != ""
	creations := v.rec.CountOf(rollout.Aim{Kind: rollout.CreatesJob, Value: job.Name})
	switch {
	case over:
		return v.removeJob(job)
	case job.Early && (status.State == JobPassed || status.State == JobSkipped && v.rec.Jobs.MaySkipEarlyTrial()):
		return v.earlyTrialEnded(job), true
	case status.State == JobPassed:
		return v.jobPassed(job), true
	case status.State == JobUndecided && v.rec.Jobs.Undecided < maxUndecided:
		return v.rehearsalGoesOn(job), true
	case status.State == JobSkipped && !v.rec.Jobs.RehearsalRefused():
		return v.rehearsalSkipped(job), true
	case status.State == JobSkipped:
		return v.jobFailed(job, "it has failed before, and cannot be repeated: "+status.Words), true
	case status.State == JobFailed, status.State == JobUndecided:
		return v.jobFailed(job, status.Words), true
	case status.State == JobAbsent && job.Seen:
		return v.jobFailed(job, "the Job was deleted before etcdroll saw its result"), true
	case status.State == JobAbsent && v.standsStillFor(job) && !v.callUnderWay(job):
		return v.removeJob(job)
	case status.State == JobAbsent && creations.IsLoop() && !v.callUnderWay(job):
		return v.jobFailed(job, fmt.Sprintf("etcdroll has asked for the Job %d times, and has never found it; "+
			"something deletes it, or the log of the function has the error of its creation", creations.Times)), true
	case job.Kind == rollout.JobRehearsal && job.Seen && v.since(job.Started) >= v.o.Limits.ReadyTimeout+time.Hour:
		return v.jobFailed(job, cmp.Or(status.Words, "it has not ended")), true
	case job.Seen && !v.rec.Jobs.Current.Seen:
		return v.noteJob(&job, "Job "+job.Name+" exists"), true
	}
	return Decision{}, false
}

// callUnderWay says that the process that has announced a call for the Job could still make it when the
// Job was read. Now may be later, because the members are asked afterwards.
func (v *view) callUnderWay(job rollout.Job) bool {
	return v.o.Job.At.Sub(job.Announced) < v.o.Limits.CallWindow
}

// unwanted says that no step will ask for the result. A pause does not end a hook, which may be half done.
func (v *view) unwanted(job rollout.Job) bool {
	settingsKnown := !v.o.OnlyMetadata && v.o.ConfigProblem == nil
	switch {
	case job.Target != v.target(), job.Index >= v.o.Set.Replicas:
		return true
	case job.Kind == rollout.JobRehearsal:
		isOutOfTime := v.standsStillFor(job)
		if job.Early {
			isOutOfTime = v.o.NeedsPerson() || settingsKnown && !v.applies(forWindow, job.Index)
		}
		return isOutOfTime || v.o.Pod(job.Index).UID != job.PodUID || settingsKnown && !v.rehearses()
	case job.Kind == rollout.JobBefore:
		return settingsKnown && job.CronJob != v.o.Limits.BeforeHook
	}
	return settingsKnown && job.CronJob != v.o.Limits.AfterEachHook
}

func (v *view) standsStillFor(job rollout.Job) bool {
	isForHeldMove := v.rec.HeldMove != nil && v.rec.HeldMove.Index == job.Index && job.Kind == rollout.JobRehearsal
	return v.o.StandsStill() && !isForHeldMove
}

// removeJob deletes the Job, and forgets it when it is gone and no process may still create it.
func (v *view) removeJob(job rollout.Job) (Decision, bool) {
	status := v.o.Job
	mayAppear := !job.Seen && status.At.Sub(job.Announced) < v.o.Limits.CallWindow*3/2 // clocks may differ by half of it
	switch {
	case status.State == JobAbsent && !mayAppear:
		return v.noteJob(nil, "Job "+job.Name+" is gone"), true
	case status.UID == "" && status.Denied && !mayAppear, job.Deletes >= maxJobDeletes && !v.callUnderWay(job):
		return v.noteJob(nil, "etcdroll cannot delete Job "+job.Name+"; Kubernetes deletes it a day after its end"), true
	case !job.Over, status.UID != "" && (job.Deletes == 0 || !v.callUnderWay(job)):
		return v.endJob(job, "Job "+job.Name+" is no longer needed"), true
	}
	return Decision{}, false
}

// endJob writes that the Job is over, and deletes it if it was found.
func (v *view) endJob(job rollout.Job, message string) Decision {
	job.Over = true
	if v.o.Job.UID == "" {
		return v.noteJob(&job, message)
	}
	job.Announced, job.Deletes = v.o.Now, job.Deletes+1
	d := v.noteJob(&job, message)
	d.Effect = Effect{Kind: DeleteJob, Job: job.Name, JobUID: v.o.Job.UID}
	return d
}

// noteJob writes the Job into the record. The status stays, unless it is about an earlier template and shows no wait.
func (v *view) noteJob(job *rollout.Job, message string) Decision {
	d := v.step(rollout.StepNote, v.rec.Jobs.Current.Reason(), noPod, message)
	d.Outcome, d.Write.Record.Jobs.Current = Waiting, job
	if v.rec.Target == v.o.Record.Target || v.o.StandsStill() && v.o.Status.Phase != rollout.PhaseHalted {
		d.Write.Status = v.o.Status
	}
	if v.leavesVerdictDue(job == nil) {
		d.Write.Record.VerdictIsDue = true
	}
	return d
}

// leavesVerdictDue says that the status shows a wait, and that the Job in the record has not cleared the template for it:
// it belongs to an earlier template, or it is an early trial that is gone without a pass, for whatever cause.
func (v *view) leavesVerdictDue(isGone bool) bool {
	jobs := v.rec.Jobs
	if jobs.Current.Target != v.target() {
		return v.o.StandsStill()
	}
	lacksAPass := jobs.Current.Early && earlyTrialOf(jobs) != earlyOver
	return isGone && lacksAPass && v.o.Status.Phase == rollout.PhasePending
}

func (v *view) jobPassed(job rollout.Job) Decision {
	d := v.endJob(job, job.Describe(v.o.Set)+" has passed")
	r, at := &d.Write.Record, cmp.Or(v.o.Job.Finished, v.o.Now)
	switch job.Kind {
	case rollout.JobRehearsal:
		v.noteVerdict(&r.Jobs, &rollout.Rehearsal{PodUID: job.PodUID, At: v.o.Now})
		r.Jobs.Version, r.Jobs.Untried = v.o.Job.Version, ""
		r.Jobs.Rehearsals++
		r.Jobs.FirstPassed = cmp.Or(r.Jobs.FirstPassed, v.o.Now)
		addNotChecked(&r.Jobs, v.o.Job.Words)
		if len(r.Jobs.NotChecked) > 0 {
			d.Message += "; not checked: " + strings.Join(r.Jobs.NotChecked, "; ")
		}
	case rollout.JobBefore:
		r.Jobs.Before, r.Jobs.BeforeJob, r.Jobs.BeforeRuns = at, job.Name, r.Jobs.BeforeRuns+1
	case rollout.JobAfterEach:
		r.Jobs.Owed = slices.DeleteFunc(slices.Clone(r.Jobs.Owed), func(i int) bool { return i == job.Index })
		if times, replaced := r.Pods[job.Index]; replaced && !times.Began.After(job.Started) {
			times.AfterEach, times.AfterEachJob = at, job.Name
			r.Pods[job.Index] = times
		}
	}
	return v.shownUnlessHeld(d)
}

// shownUnlessHeld puts the end of a Job into the status. A halt or another wait stays there.
func (v *view) shownUnlessHeld(d Decision) Decision {
	if !v.o.StandsStill() {
		d.Write.Status = rollout.Status{Phase: rollout.PhaseRolling, Reason: d.Reason, Message: d.Message}
	}
	return d
}

// jobFailed only records the failure. It is reported by the rules that wait for the Job, which come after the repairs.
func (v *view) jobFailed(job rollout.Job, words string) Decision {
	words = cmp.Or(words, "no reason given") // an empty failure would count as a pass
	message := fmt.Sprintf("%s has failed: %s", job.Describe(v.o.Set), words)
	if job.Kind != rollout.JobRehearsal {
		job.Failure = words
		return v.noteJob(&job, message)
	}
	d := v.endJob(job, message)
	result := &rollout.Rehearsal{PodUID: job.PodUID, At: v.o.Now, Failure: words, Final: v.o.Job.Final, OtherCause: !v.rec.Jobs.Refused}
	result.FailsSince = v.o.Now
	if last := v.lastRehearsal(job); v.retries(job) {
		result.Retries, result.FailsSince = last.Retries+1, cmp.Or(last.FailsSince, last.At)
		if last.Final && !result.Final { // a retry that did not get as far disproves nothing
			result.Failure, result.Final = last.Failure, true
		}
	}
	v.noteVerdict(&d.Write.Record.Jobs, result)
	return d
}

// rehearsalGoesOn records no result, so the rehearsal is still due, and its next Job follows at once.
func (v *view) rehearsalGoesOn(job rollout.Job) Decision {
	d := v.endJob(job, job.Describe(v.o.Set)+" needs another Job: "+v.o.Job.Words)
	jobs := &d.Write.Record.Jobs
	jobs.Trial = v.o.Job.Trial
	jobs.Undecided++
	return d
}

// rehearsalSkipped lets the rollout go on, because a namespace without room for one more pod could otherwise never
// change its template. It does not count as a pass.
func (v *view) rehearsalSkipped(job rollout.Job) Decision {
	why := v.o.Job.Words
	d := v.endJob(job, job.Describe(v.o.Set)+" is skipped, because "+why)
	jobs := &d.Write.Record.Jobs
	v.noteVerdict(jobs, &rollout.Rehearsal{PodUID: job.PodUID, At: v.o.Now})
	jobs.Skipped = why
	addNotChecked(jobs, "the whole template, because "+why)
	return v.shownUnlessHeld(d)
}

func (v *view) noteVerdict(jobs *rollout.Jobs, result *rollout.Rehearsal) {
	jobs.Rehearsal, jobs.Trial, jobs.Undecided = result, v.o.Job.Trial, 0
}
