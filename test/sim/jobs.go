package sim

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// job is a rehearsal or a hook, from the write that announces it. It is remembered after its deletion.
type job struct {
	rollout.Job // as it was announced

	uid              int // 0 until it is created
	exists           bool
	state            roll.JobState
	created, endsAt  int // ticks
	stuck, willFail  bool
	noNode           bool // its pod is that of a template that fits no node
	announcedDeletes int
	abandoned        bool // etcdroll may leave it to its ttlSecondsAfterFinished
	spent            bool // its rollout has converged, so its result counts for no other
}

// jobCall is a request that creates or deletes a Job.
type jobCall struct {
	effect roll.Effect
	due    int // tick
}

// jobAPI is the part of Kubernetes that runs Jobs.
type jobAPI struct {
	all          []*job
	calls        []jobCall // that have not reached the API server yet
	refusesUntil int       // tick; a quota or a policy forbids new Jobs
}

func (w *world) jobNamed(name string) *job {
	if i := slices.IndexFunc(w.jobs.all, func(j *job) bool { return j.Name == name }); i >= 0 {
		return w.jobs.all[i]
	}
	return nil
}

func (w *world) jobFault(probability float64) bool {
	return w.jobFaults && w.faultsOn && w.chance(probability)
}

func (w *world) refusesJobs() bool { return w.faultsOn && w.tick < w.jobs.refusesUntil }

// jobsTurn lets late calls arrive and Jobs run.
func (w *world) jobsTurn() {
	if !w.rehearsal && !w.beforeHook && !w.afterEachHook {
		return
	}
	if w.jobFault(0.004) {
		w.jobs.refusesUntil = w.tick + w.between(10, 80)
		w.log("the API server refuses Jobs for a while")
	}
	w.jobs.calls = slices.DeleteFunc(w.jobs.calls, func(c jobCall) bool {
		if c.due <= w.tick {
			w.serveJobCall(c.effect)
		}
		return c.due <= w.tick
	})
	for _, j := range w.jobs.all {
		if j.exists {
			w.runJob(j)
		}
	}
}

// runJob moves a Job towards its end. A rehearsal also shows most of the ways in which a template can be broken.
func (w *world) runJob(j *job) {
	if w.jobFault(0.003) {
		j.exists = false
		w.log("a person deletes Job " + j.Name)
		return
	}
	if j.state == roll.JobPassed || j.state == roll.JobFailed {
		return
	}
	template := works
	for revision, b := range w.behaviors {
		if j.Kind == rollout.JobRehearsal && revisionName(revision) == j.Target {
			template = b
		}
	}
	if j.Early && template == fitsNoNode { // its pod stays on the member's node
		template = works
	}
	switch due := w.tick >= j.endsAt || !w.faultsOn && w.tick >= j.created+quickJob; {
	case template == noImage, j.stuck && !due:
		j.state = roll.JobStuck
	case template == fitsNoNode, !due:
		j.state, j.noNode = roll.JobRunning, template == fitsNoNode
	case template == crashes, j.willFail:
		j.state = roll.JobFailed
		w.log("Job " + j.Name + " fails")
	default:
		j.state, j.endsAt = roll.JobPassed, w.tick
		w.log("Job " + j.Name + " passes")
	}
}

// quickJob is how many ticks a Job without a fault needs at most.
const quickJob = 6

// callForJob sends the request. It can be lost, or arrive at any time until the function gives it up.
func (w *world) callForJob(f *rollFn) {
	const roundingError = time.Second // pkg/fn ends its calls this much earlier, because others count whole seconds
	lastTick := f.observedAt + ticksOf(w.limits.CallWindow-roundingError) - 1
	switch e := f.decision.Effect; {
	case w.tick > lastTick && !w.ignoresCallWindow, w.jobFault(0.15):
		w.log("the call for Job " + e.Job + " is lost")
	case w.jobFault(0.25):
		w.jobs.calls = append(w.jobs.calls, jobCall{e, w.between(w.tick, lastTick)})
	default:
		w.serveJobCall(e)
	}
}

func (w *world) serveJobCall(e roll.Effect) {
	j := w.jobNamed(e.Job)
	switch {
	case j == nil:
		w.violated(noStrayJobs, "a call for Job %s, which no write has announced", e.Job)
	case e.Kind == roll.DeleteJob && j.exists && uidName(j.uid) == e.JobUID:
		j.exists = false
		w.log("function deletes Job " + j.Name)
	case e.Kind == roll.CreateJob && !j.exists && !w.refusesJobs():
		w.log("function creates Job " + j.Name)
		w.checkJobCreation(j)
		w.nextUID++
		j.uid, j.exists, j.state, j.created = w.nextUID, true, roll.JobRunning, w.tick
		j.endsAt, j.stuck, j.willFail = w.tick+w.between(1, quickJob), false, w.jobFault(0.12)
		if w.jobFault(0.2) {
			j.endsAt, j.stuck = w.tick+w.between(20, 180), w.chance(0.5)
		}
	}
}

// readJob answers roll.JobProgress.
func (w *world) readJob(f *rollFn) {
	f.phase = deciding
	status := &roll.JobStatus{At: f.observed.Now, State: roll.JobAbsent}
	f.observed.Job = status
	switch j := w.jobNamed(f.observed.Record.Jobs.Current.Name); {
	case w.jobFault(0.03):
		status.State, status.Words = roll.JobUnknown, "the request has timed out"
	case j != nil && j.exists:
		status.State, status.UID = j.state, uidName(j.uid)
		status.NoNode = j.state == roll.JobRunning && j.noNode
		if j.state == roll.JobStuck || j.state == roll.JobFailed {
			status.Words = "its pod does not work"
		}
		if j.state == roll.JobPassed && j.Kind != rollout.JobRehearsal {
			status.Finished = timestamp(j.endsAt)
		}
	}
}

// tryJob answers roll.JobAdmission.
func (w *world) tryJob(f *rollFn) {
	f.phase = deciding
	f.observed.Draft = &roll.JobDraft{Name: f.decision.Job.Name}
	if w.refusesJobs() {
		f.observed.Draft.Problem = "exceeded quota"
	}
}

// rehearsalObjects says that the status blames a rehearsal of the present template, and that one really has not passed.
func (w *world) rehearsalObjects() bool {
	return w.set.status.Reason == rollout.ReasonRehearsalFailed && slices.ContainsFunc(w.jobs.all, func(j *job) bool {
		lost := j.uid != 0 && !j.exists && j.announcedDeletes == 0
		return j.Kind == rollout.JobRehearsal && j.Target == revisionName(w.set.template) && (j.state != roll.JobPassed || lost)
	})
}

// answerRehearsal is the remedy for a failed rehearsal: another template, or a repair of the cause and an override.
func (w *world) answerRehearsal() {
	if w.chance(0.5) {
		w.applyTemplate(w.workingRevision())
		return
	}
	w.fixCauses()
	w.set.skipsRehearsal = revisionName(w.set.template)
	w.set.resourceVersion++
	w.log("a person overrides the rehearsal")
	w.resume()
}
