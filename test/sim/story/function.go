package story

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/fn/lastcheck"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// result is what has become of a decision.
type result uint8

const (
	carriedOut result = iota
	declined          // by the last check
	notStored
)

// function is pkg/fn for the simulated world. An event takes no time; package sim has the races.
func (w *world) function(intent roll.Intent) (roll.Decision, result) {
	w.work.events++
	o := w.observe(intent)
	d := roll.Next(o)
	for reads := 0; d.Needs != ""; reads++ {
		if reads == 10 {
			w.violate(boundedWork, nobody, "asks for ever for "+string(d.Needs))
			return roll.Decision{}, declined
		}
		w.read(&o, &d)
		d = roll.Next(o)
	}
	switch {
	case !w.passesLastCheck(&o, d):
		w.transcript.decision(w, &d, declined)
		return roll.Decision{}, declined
	case d.Write != nil && w.during(w.noWrites):
		w.transcript.decision(w, &d, notStored)
		return d, notStored
	}
	w.transcript.decision(w, &d, carriedOut)
	if d.Write != nil {
		w.write(d.Write)
	}
	w.call(d.Effect)
	if d.Write != nil || d.Effect.Kind != roll.NoEffect {
		w.kubernetes()
	}
	if intent.Kind != roll.Evict && d.Outcome != roll.Stepped { // another event follows a step at once
		w.judgePrintedCommand()
	}
	return d, carriedOut
}

// passesLastCheck runs the function's own last check. An event takes no time, so the pods are still as it has read them.
func (w *world) passesLastCheck(o *roll.Observed, d roll.Decision) bool {
	return lastcheck.Passes(o, d, lastcheck.Reader{
		Pods: func(indexes []int) (pods []snapshot.Pod) {
			for _, i := range indexes {
				pods = append(pods, o.Pod(i))
			}
			return pods
		},
		MayLead: func(i int) bool {
			neverAsked := w.blind() && w.barred == byPermission
			return neverAsked || w.answers(i) && w.leader == i
		},
	})
}

func (w *world) write(write *rollout.Write) {
	w.judgeWrite(write)
	w.record, w.status = write.Record, write.Status
	if e := write.Record.Eviction; write.Record.Done || e != nil && secondsAt(e.At) >= w.refusedAt {
		w.refusedAt = 0
	}
	if write.SetPartition && !w.onDelete && write.Partition != w.partition {
		w.partition, w.ownsPartition, w.manifestOwns = write.Partition, true, false
		w.generation++
	}
	if write.CurrentRevision != "" && w.maySetRevision() {
		w.setCurrent(revisionNamed(write.CurrentRevision))
		w.judgePromotion()
	}
	w.ownsPartition = w.ownsPartition && !write.GiveUpPartitionOwnership
	w.resume = pick(write.ClearResume, "", w.resume)
	w.lastApproved = pick(write.ClearLastMemberApproval, 0, w.lastApproved)
	w.changed()
}

func (w *world) call(e roll.Effect) {
	switch e.Kind {
	case roll.MoveLeader:
		for i := range w.slots {
			if w.memberID(i) == e.To && w.serves(i) && w.leader == e.Index {
				w.elect(i)
			}
		}
	case roll.DeletePod:
		if p := &w.slots[e.Index]; uidName(p.uid) == e.PodUID && w.mayDelete(p.ready) {
			w.stop(e.Index, byDelete)
		}
	case roll.CreateJob:
		w.createJob(w.record.Jobs.Current)
	case roll.DeleteJob:
		w.job = job{}
	}
}

// job is the Job of a rehearsal or a hook. The zero value is none.
type job struct {
	kind            rollout.JobKind
	name            string
	index, revision int
	scheduled, ends seconds
	early           bool // a trial before the window, on the member's node
	fails           bool
	flawed          bool // a rehearsal that fails because of the template
	stuck           bool // and that Kubernetes retries without end
}

func (w *world) createJob(j *rollout.Job) {
	if j == nil || j.Name == w.job.name {
		return
	}
	revision := revisionNamed(j.Target)
	f := w.templates[revision].flaw
	w.job = job{kind: j.Kind, name: j.Name, index: j.Index, revision: revision, ends: w.now + 10, fails: w.jobsFail}
	switch j.Kind {
	case rollout.JobRehearsal:
		w.job.early, w.job.scheduled = j.Early, pick(j.Early, w.now, w.findsNodeAt(j.Index, revision))
		w.job.ends = w.job.scheduled + w.rehearsalTakes()
		coolsDown := func(p slot) bool { return p.ready && p.revision == revision && w.now-p.readyChanged < 30 }
		w.overlaps += pick(slices.ContainsFunc(w.slots[:], coolsDown), 1, 0)
		w.job.flawed = f == crashes || f == unpullable || f == notAdmitted
		w.job.stuck = w.job.flawed && f != crashes
		w.job.fails = w.job.fails || w.job.flawed
	case rollout.JobAfterEach:
		w.job.fails = w.job.fails || f == failsHook
	case rollout.JobBefore:
		w.work.backups++
	}
	if w.jobsSlow {
		w.job.ends = max(w.now, w.job.scheduled) + pick(j.Kind == rollout.JobRehearsal, 6*minute, 35*minute)
	}
	w.judgeJobStart(j)
	w.work.jobs++
}

func (w *world) endJob() {
	switch j := w.job; {
	case j.fails, j.early: // an early trial covers no restart
	case j.kind == rollout.JobRehearsal:
		w.fates[j.index].rehearsed = j.revision
	case j.kind == rollout.JobBefore:
		w.backedUp = j.revision
	}
	w.unwatchedChange()
}

func (w *world) observeJob() *roll.JobStatus {
	s, j := &roll.JobStatus{At: w.now.time(), State: roll.JobAbsent}, w.job
	switch current := w.record.Jobs.Current; {
	case current == nil || current.Name != j.name:
	case w.now < j.ends:
		s.UID, s.State, s.NoNode = j.name, roll.JobRunning, w.now < j.scheduled
		w.noteRehearsalRead(current)
	case j.fails:
		s.UID, s.State, s.Finished, s.Words = j.name, pick(j.stuck, roll.JobStuck, roll.JobFailed), j.ends.time(), "it fails"
		s.OtherCause, s.Final = !j.flawed, j.flawed && !j.stuck
		if j.flawed && !j.stuck && w.record.Jobs.Undecided == 0 { // a second Job tries the old template as the control
			s.State = roll.JobUndecided
		}
		w.noteRehearsalRead(current)
	default:
		s.UID, s.State, s.Finished = j.name, roll.JobPassed, j.ends.time()
	}
	return s
}
