package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// hookAfterMember waits for a hook that runs, and starts hooks.afterEach once the cluster is healthy. Unlike the Jobs
// of jobsBeforeMember, these do not depend on the gates for the next pod, and there may be no next pod.
func hookAfterMember(v *view) (Decision, bool) {
	current := v.rec.Jobs.Current
	due := v.dueAfterEach()
	switch {
	case !slices.Contains(table[v.next.cause], forJobs):
		return Decision{}, false
	case v.skipsHooks(v.next.pod) && v.waitOf(v.next) == noWait && (current == nil || current.Failure == ""):
		return Decision{}, false
	case current != nil && (current.Kind != rollout.JobRehearsal || len(v.o.Outdated()) == 0):
		return v.awaitJob(*current), true
	case due == nil:
		return Decision{}, false
	}
	return v.onceSettled(due.Index, v.runJob(*due))
}

// jobsBeforeMember lets no healthy member stop while a Job is due or exists. All gates pass at this point.
func jobsBeforeMember(v *view) (Decision, bool) {
	if v.waitOf(v.next) != forJobs {
		return Decision{}, false
	}
	job, _ := v.dueJob(v.next.pod) // if none is due, one exists
	return v.runOrReport(job), true
}

// runOrReport runs the Job, unless it is a rehearsal that has failed lately. A window is too short to wait for the retry
// of an early trial, so its first rehearsal runs at once.
func (v *view) runOrReport(job rollout.Job) Decision {
	result := v.lastRehearsal(job)
	failedLately := v.retries(job) && v.since(result.At) < rehearsalCounts(*result)
	atOnce := v.o.ResumeToken != "" || v.rec.Jobs.Early && !job.Early
	if failedLately && !atOnce && !v.rec.Jobs.UnderWay() {
		return v.blockRehearsal(job, result.Failure)
	}
	return v.runJob(job)
}

// rehearseAhead starts the rehearsal for the next pod during the cool-down of a step. watchJob records the result. A
// problem is reported only after the step, which must go on watching its member.
func (v *view) rehearseAhead() (Decision, bool) {
	next := v.next.pod
	switch {
	case next == noPod, v.rec.Jobs.Current != nil:
		return Decision{}, false
	case v.o.state(next) != podReady, v.waitOf(v.next) != forJobs:
		return Decision{}, false
	case v.restOfCooldown() > newNodeTakes+emptyNodeLasts: // an autoscaler would remove the node that it has added
		return Decision{}, false
	}
	job, _ := v.dueJob(next)
	aboutTemplate := onlyTemplate(v.judge(v.o.planFor(next)))
	if job.Kind != rollout.JobRehearsal || v.retries(job) || !aboutTemplate.Allows() {
		return Decision{}, false
	}
	d := v.runJob(job)
	return d, d.Outcome != Blocked
}

// dueJob returns the Job that must pass before this pod stops. The rehearsal comes before hooks.before, so that a bad
// template costs no backup, and the backup is recent.
func (v *view) dueJob(index int) (job rollout.Job, due bool) {
	hooksCount := !v.skipsHooks(index)
	if hook := v.dueAfterEach(); hook != nil && hooksCount {
		return *hook, true
	}
	job = v.rehearsalFor(index)
	result := v.lastRehearsal(job)
	if v.rehearses() && (result == nil || result.Failure != "" || !v.counts(result.At, rehearsalLasts) || v.rec.Jobs.Before.Sub(result.At) > emptyNodeLasts) {
		return job, true
	}
	return rollout.Job{Kind: rollout.JobBefore, Index: noPod, CronJob: v.o.Limits.BeforeHook}, hooksCount && v.beforeIsDue()
}

func (v *view) rehearsalFor(index int) rollout.Job {
	return rollout.Job{Kind: rollout.JobRehearsal, Index: index, PodUID: v.o.Pod(index).UID}
}

// skipsHooks is for a stranded pod. Hooks expect a healthy cluster, and its member stays down until it has the template.
// But an upgrade may be impossible to undo, so it never comes before its backup.
func (v *view) skipsHooks(index int) bool { return v.o.isStranded(index) && !v.mayRaiseVersion(index) }

func (v *view) beforeIsDue() bool { return v.o.Limits.BeforeHook != "" && !v.beforeHasPassed() }

func (v *view) hookIsDue() bool { return v.dueAfterEach() != nil || v.beforeIsDue() }

// counts says that the result of a Job is still good. It does not expire while only a person can take the step, who may
// come in a minute or in a week.
func (v *view) counts(at time.Time, lasts time.Duration) bool {
	couldAct := v.mayDelete() && (v.o.RecreatesWithNewTemplate() || v.mayPromote())
	asksAPerson := v.o.Status.Reason == rollout.ReasonDeleteNeeded || v.o.Status.Reason == rollout.ReasonOtherPodBroken
	return v.since(at) < lasts || v.o.Blocked() && asksAPerson && !couldAct
}

// owesAJob says that the rollout must not be reported as finished yet.
func (v *view) owesAJob() bool { return v.dueAfterEach() != nil || v.rec.Jobs.Current != nil }

func (v *view) rehearses() bool { return v.o.Limits.Rehearse && v.o.rehearsalOverride() == "" }

// lastRehearsal is the result for this pod. A mistake in the template is one for all pods.
func (v *view) lastRehearsal(job rollout.Job) *rollout.Rehearsal {
	if result := v.rec.Jobs.Rehearsal; result != nil && (result.PodUID == job.PodUID || result.Final) {
		return result
	}
	return nil
}

// hasNewPod says that the pod runs the new revision.
func (v *view) hasNewPod(index int) bool { return v.o.Pod(index).Exists && !v.o.OutdatedAt(index) }

// beforeHasPassed is true for the rest of the rollout if a member was replaced in time.
func (v *view) beforeHasPassed() bool {
	at := v.rec.Jobs.Before
	if at.IsZero() {
		return false
	}
	lasts := beforeLasts
	if opens := v.rec.Jobs.BeforeFor; opens.After(at) {
		lasts += opens.Sub(at)
	}
	inTime := func(t time.Time) bool { return !t.Before(at) && t.Sub(at) < lasts }
	return v.counts(at, lasts) || v.o.anyPod(func(i int) bool {
		return v.hasNewPod(i) && (inTime(v.rec.Pods[i].Began) || inTime(v.o.Pod(i).Created)) // a person may have deleted the pod
	})
}

// dueAfterEach returns the hook for a pod that this rollout has replaced, and that has not passed it yet; nil if none is due.
func (v *view) dueAfterEach() *rollout.Job {
	if v.o.Limits.AfterEachHook == "" {
		return nil
	}
	for i := range v.o.Set.PodCount() {
		times, replaced := v.rec.Pods[i]
		if (replaced && times.AfterEach.IsZero() || slices.Contains(v.rec.Jobs.Owed, i)) && v.hasNewPod(i) {
			return &rollout.Job{Kind: rollout.JobAfterEach, Index: i, CronJob: v.o.Limits.AfterEachHook}
		}
	}
	return nil
}

// runJob starts the Job, or waits for the one that exists. It ends a rehearsal that is not the one needed now.
func (v *view) runJob(job rollout.Job) Decision {
	switch current := v.rec.Jobs.Current; {
	case current == nil:
		job.Name, job.Target, job.Started = v.jobName(job.Kind), v.target(), v.o.Now
		return v.createJob(job)
	case current.Kind == rollout.JobRehearsal && !current.Over && (job.Kind != rollout.JobRehearsal || job.Index != current.Index):
		return v.endJob(*current, "Job "+current.Name+" is no longer needed")
	default:
		return v.awaitJob(*current)
	}
}

// createJob announces the creation. The answer to the call is not recorded, so a dry run finds a refusal first.
func (v *view) createJob(job rollout.Job) Decision {
	draft := v.o.Draft
	switch {
	case draft == nil || draft.Name != job.Name:
		d := v.readFirst(JobAdmission)
		d.Job = &job
		return d
	case draft.Failure != "":
		return v.blockRehearsal(job, draft.Failure)
	case draft.Problem != "":
		d := v.report(rollout.ReasonJobRefused, job.Index, nil, job.Describe(v.o.Set)+" cannot start: "+draft.Problem)
		d.Write.Record.Jobs.Problem, d.Write.Record.Jobs.Denied = draft.Problem, draft.Denied
		return v.withLatestWords(d)
	}
	job.Announced = v.o.Now
	d := v.step(rollout.StepCreateJob, job.Reason(), job.Index, v.running(job))
	d.Effect = Effect{Kind: CreateJob, Job: job.Name}
	if v.retries(job) {
		d.Write = v.reportRehearsal(job, v.lastRehearsal(job).Failure).Write
		d.Write.ClearResume = v.o.ResumeToken != ""
	}
	jobs := &d.Write.Record.Jobs
	jobs.Current, jobs.Problem, jobs.Early = &job, "", job.Early
	if job.Early || jobs.Tried.IsZero() { // otherwise it says why the early trial has ended without a start of etcd
		jobs.Untried = ""
	}
	return d
}

// retries says that the rehearsal has failed before. The rollout then stays Blocked, so that an alert does not flap.
func (v *view) retries(job rollout.Job) bool {
	result := v.lastRehearsal(job)
	return job.Kind == rollout.JobRehearsal && result != nil && result.Failure != ""
}

func (v *view) running(job rollout.Job) string {
	return job.Describe(v.o.Set) + " runs as Job " + job.Name
}

// awaitJob says what the rollout waits for. watchJob has read the Job, and has recorded any result.
func (v *view) awaitJob(job rollout.Job) Decision {
	status := v.o.Job
	switch {
	case job.Over:
		return v.wait(job.Reason(), job.Index, soon, "Job "+job.Name+" is being deleted")
	case job.Failure != "":
		return v.hookFailed(job)
	case status.State == JobAbsent && v.callUnderWay(job):
		return v.wait(job.Reason(), job.Index, soon, "Job "+job.Name+" is being created")
	case status.State == JobAbsent:
		return v.createJob(job) // with the same name, so that a late request cannot add a second Job
	case status.Denied:
		return v.block(rollout.ReasonJobRefused, job.Index, nil, "etcdroll cannot follow "+job.Describe(v.o.Set)+": "+status.Words)
	case status.State == JobUnknown:
		return v.wait(job.Reason(), job.Index, inASecond, "Job "+job.Name+" cannot be read: "+status.Words)
	case job.Kind == rollout.JobRehearsal && (status.State == JobStuck || v.since(job.Started) >= v.o.Limits.ReadyTimeout):
		return v.blockRehearsal(job, cmp.Or(status.Words, "Job "+job.Name+" has not ended within "+v.o.Limits.ReadyTimeout.String()))
	case status.State == JobStuck:
		return v.withLatestWords(v.report(rollout.ReasonHookStuck, job.Index, nil,
			job.Describe(v.o.Set)+" does not start as Job "+job.Name+": "+status.Words))
	case v.retries(job):
		d := v.blockRehearsal(job, v.lastRehearsal(job).Failure)
		if d.Write == nil {
			d.Outcome, d.After = Waiting, inASecond
		}
		return d
	}
	message := strings.TrimSuffix(v.running(job)+": "+status.Words, ": ")
	return v.withLatestWords(v.waitVisibly(job.Reason(), job.Index, inASecond, message))
}

// hookFailed halts the rollout. But a hook that needs a stranded member fails at each resume, because only the new template
// brings that member back. So its next failure is a block, which lets a person choose to move the pod first.
func (v *view) hookFailed(job rollout.Job) Decision {
	failure, showLog := job.Describe(v.o.Set)+" has failed: "+job.Failure, ""
	if job.Seen {
		showLog = fmt.Sprintf("; to see its log, run: kubectl -n %s logs job/%s", v.o.Set.Namespace, job.Name)
	}
	if !v.o.isStranded(v.next.pod) {
		return v.halt(rollout.ReasonHookFailed, job.Index, failure+showLog)
	}
	failure += "; it cannot use " + v.o.Set.PodName(v.next.pod) + ", which has no node"
	switch hasFailedBefore := slices.ContainsFunc(v.rec.Stops, func(s rollout.Stop) bool { return s.Reason == rollout.ReasonHookFailed }); {
	case !hasFailedBefore:
		return v.halt(rollout.ReasonHookFailed, job.Index, failure+"; if it fails again, etcdroll offers to move that pod first"+showLog)
	case v.o.ResumeToken != "":
		d := v.endJob(job, "the hook runs again")
		d.Write.ClearResume = true
		return d
	}
	return v.blockWithWayOut(rollout.ReasonHookFailed, nil, failure+showLog)
}

func (v *view) blockRehearsal(job rollout.Job, words string) Decision {
	return v.withLatestWords(v.reportRehearsal(job, words))
}

// reportRehearsal keeps etcd's own error in the message while a retry has other trouble.
func (v *view) reportRehearsal(job rollout.Job, words string) Decision {
	if v.trialRefuses() {
		words = v.rec.Jobs.Rehearsal.Failure
	}
	result := "the member keeps running"
	if v.o.state(job.Index).down() {
		result = "the pod keeps its template"
	}
	return v.report(rollout.ReasonRehearsalFailed, job.Index, nil, job.Describe(v.o.Set)+" does not pass, so "+result+": "+words)
}
