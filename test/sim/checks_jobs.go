package sim

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// deletesBeforeGivingUp is how often etcdroll must try to delete a Job.
const deletesBeforeGivingUp = 5

// restart is the latest time that etcdroll has taken a pod down in this rollout. hooks.afterEach must follow.
type restart struct {
	target string
	at     int // tick
}

// checkJobs checks an accepted write for I14 and I15.
func (w *world) checkJobs(f *rollFn, before *set) {
	d, restarts := f.decision, &w.invariants.restarts
	for i := range restarts {
		if before.record == nil || restarts[i].target != d.Write.Record.Target {
			restarts[i] = restart{}
		}
	}
	w.noteAnnouncement(d)
	if f.restartsServingMember() {
		w.checkJobsBeforeRestart(f)
	}
	if f.beginsRestart() {
		restarts[d.Pod] = restart{revisionName(w.set.template), w.tick}
	}
	if d.Outcome == roll.Converged {
		w.checkNoJobIsOpen(f, "the rollout converges")
		clear(restarts[:])
		for _, j := range w.jobs.all {
			j.spent = true
		}
	}
	for _, j := range w.jobs.all {
		if j.exists {
			w.checkJobIsRecorded(j)
		}
	}
}

func (w *world) noteAnnouncement(d roll.Decision) {
	switch j, current := w.jobNamed(d.Effect.Job), d.Write.Record.Jobs.Current; {
	case d.Effect.Kind == roll.CreateJob && j == nil && current != nil:
		w.jobs.all = append(w.jobs.all, &job{Job: *current})
	case d.Effect.Kind == roll.DeleteJob && j != nil:
		j.announcedDeletes++
		j.abandoned = j.abandoned || j.announcedDeletes >= deletesBeforeGivingUp
	}
}

// abandonJobs excuses all Jobs so far, because a tool has deleted the record that named them.
func (w *world) abandonJobs() {
	for _, j := range w.jobs.all {
		j.abandoned = true
	}
}

// hasPassed says that such a Job has passed for the present template, since the last rollout has converged.
func (w *world) hasPassed(kind rollout.JobKind, fits func(*job) bool) bool {
	return slices.ContainsFunc(w.jobs.all, func(j *job) bool {
		return j.Kind == kind && j.state == roll.JobPassed && !j.spent && j.Target == revisionName(w.set.template) && fits(j)
	})
}

func (w *world) checkJobsBeforeRestart(f *rollFn) {
	i := f.decision.Pod
	rehearses := w.rehearsal && w.set.skipsRehearsal != revisionName(w.set.template)
	if rehearses && !w.hasPassed(rollout.JobRehearsal, func(j *job) bool { return !j.Early && j.PodUID == uidName(f.pods[i].uid) }) {
		w.violated(jobsComeFirst, "%s is restarted before its rehearsal has passed", podName(i))
	}
	if w.beforeHook && !w.hasPassed(rollout.JobBefore, func(*job) bool { return true }) {
		w.violated(jobsComeFirst, "%s is restarted before hooks.before has passed", podName(i))
	}
	w.checkNoJobIsOpen(f, podName(i)+" is restarted")
}

// checkNoJobIsOpen checks that no Job exists, and that hooks.afterEach has passed for each pod that etcdroll has replaced.
func (w *world) checkNoJobIsOpen(f *rollFn, event string) {
	for _, j := range w.jobs.all {
		if j.exists && !j.abandoned {
			w.violated(jobsComeFirst, "%s while Job %s exists", event, j.Name)
		}
	}
	for i, r := range w.invariants.restarts {
		replaced := r.target != "" && f.pods[i].exists && f.pods[i].revision == w.set.template
		if w.afterEachHook && replaced && !w.hasPassed(rollout.JobAfterEach, func(j *job) bool { return j.Index == i && j.created >= r.at }) {
			w.violated(jobsComeFirst, "%s before hooks.afterEach has passed for %s", event, podName(i))
		}
	}
}

// checkJobCreation checks a Job that the API server is about to create. It may run again only if somebody else has
// deleted it, because etcdroll may never have seen it.
func (w *world) checkJobCreation(j *job) {
	if j.announcedDeletes > 0 && !j.abandoned {
		w.violated(noStrayJobs, "Job %s is created again after its deletion", j.Name)
	}
	w.checkJobIsRecorded(j)
}

// checkJobIsRecorded checks that etcdroll can still find the Job. The record names one Job, so there is no second one.
func (w *world) checkJobIsRecorded(j *job) {
	if current := w.record().Jobs.Current; !j.abandoned && (current == nil || current.Name != j.Name) {
		w.violated(noStrayJobs, "Job %s exists, but the record does not name it", j.Name)
	}
}
