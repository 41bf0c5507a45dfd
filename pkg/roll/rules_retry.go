package roll

import (
	"cmp"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// A failed rehearsal keeps the new template from a pod that is down. Its cause may be gone by now, as after a registry's
// outage, so the rehearsal is tried again for that pod. The rollout stays Blocked meanwhile, and keeps its command.

// retryDecidesWithin is how long a repair waits for a retry if a member already serves on the template.
const retryDecidesWithin = 45 * time.Second

// rehearsalRoom is the longest Record.RehearsalSays, in characters.
const rehearsalRoom = 400

// rehearsalObjection says what the rehearsals have against the new template for this pod; "" if nothing.
func (v *view) rehearsalObjection(index int) string {
	jobs, pod := v.rec.Jobs, v.o.factsOf(index)
	hasNoVerdict := jobs.Retried.After(jobs.RefusedAt) && v.since(jobs.Retried) >= retryDecidesWithin
	isSwitchedOff := !v.rehearses() && !v.o.hasUnusableSettings()
	switch {
	case isSwitchedOff, hasNoVerdict && v.worksOn(v.target()):
		return ""
	case jobs.RehearsalRefused():
		return "the new template has failed its rehearsal"
	case jobs.NoNode && pod.exists && !pod.hasNoNode: // a pod without a node has none to lose
		return "the rehearsal has found no node that starts the new template"
	}
	return ""
}

// retryRehearsal starts the Job if one is due. watchJob records its result.
func (v *view) retryRehearsal(w wait) (Decision, bool) {
	index, jobs := v.next.pod, v.rec.Jobs
	job := v.rehearsalFor(index)
	waitsForIt := (w == forFlaw || w == forJobs) && (v.rehearsalObjection(index) != "" || v.retries(job))
	creationWasLost := jobs.Current.IsOpen(rollout.JobRehearsal, v.target()) && v.o.Job.State == JobAbsent && !v.callUnderWay(*jobs.Current)
	switch {
	case !waitsForIt, !v.rehearses(), !v.o.Blocked(), !v.o.state(index).down():
		return Decision{}, false
	case v.o.factsOf(index).hasNoNode && !v.o.isStranded(index): // no template would help it
		return Decision{}, false
	case creationWasLost:
		job = *jobs.Current
	case jobs.Current != nil, !v.retryIsDue(job), !onlyTemplate(v.judge(v.o.planFor(index))).Allows():
		return Decision{}, false
	}
	d := v.runJob(job)
	switch {
	case d.Needs != "":
		return d, true
	case d.Outcome == Blocked && creationWasLost:
		return v.endJob(job, d.Message), true
	case d.Outcome == Blocked: // the Job cannot be created, which is no news beside a member that is down
		d = v.step(rollout.StepNote, d.Reason, index, d.Message)
		d.Outcome = Waiting
	}
	if !creationWasLost {
		d.Write.Record.Jobs.Retried = v.o.Now
	}
	d.Write.ClearResume = v.o.ResumeToken != ""
	started := d.Write.Record.Jobs
	d.Write.Record = v.rec.Clone() // with the block about the pod
	d.Write.Record.Jobs = started
	return v.withSameStatus(d), true
}

func (v *view) retryIsDue(job rollout.Job) bool {
	jobs := v.rec.Jobs
	last := *cmp.Or(jobs.Rehearsal, &rollout.Rehearsal{})
	if last.PodUID != job.PodUID { // only the failures for this pod lengthen the wait
		last.Retries = 0
	}
	tried := latestOf(last.At, jobs.RefusedAt, jobs.Retried)
	isBetweenTwoJobs := jobs.UnderWay() && v.since(jobs.Retried) >= time.Second
	return v.o.ResumeToken != "" || isBetweenTwoJobs || v.since(tried) >= rehearsalCounts(last)
}

// rehearsalWords continues a message with what Kubernetes or etcd has last said in a rehearsal that does not pass.
func (v *view) rehearsalWords() string {
	jobs, status := v.rec.Jobs, v.o.Job
	isOpen := jobs.Current.IsOpen(rollout.JobRehearsal, v.target()) && status != nil
	switch {
	case isOpen && (status.State == JobStuck || status.NoNode):
		return ": " + status.Words
	case jobs.Rehearsal != nil && jobs.Rehearsal.Failure != "":
		return ": " + jobs.Rehearsal.Failure
	}
	return ""
}
