package sim

import (
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// write sends etcdroll's decision to the API server, and chooses the next phase.
func (w *world) write(f *rollFn) {
	d := f.decision
	if w.callWindowOver(f) {
		w.log("the observation is too old, so the function writes nothing")
		f.phase = idle
		return
	}
	if !w.acceptWrite(f, d) {
		w.coverage.conflicts++
		w.log("conflict")
		if w.movesAfterConflict && d.Effect.Kind != roll.NoEffect { // a mistake that a test adds to etcdroll
			f.phase = callingEffect
			return
		}
		w.retryRun(f)
		return
	}
	f.seq, f.announced = d.Write.Record.Seq, true
	if w.happens(loseWriteAnswer) {
		w.log("the answer to the write is lost")
		f.phase = idle // etcdroll's trigger sends another event later
		return
	}
	switch d.Effect.Kind {
	case roll.DeletePod:
		f.phase = checkingLast // again, right before the delete
	case roll.MoveLeader, roll.CreateJob, roll.DeleteJob:
		f.phase = callingEffect
	default:
		f.phase = answering
	}
}

// retryRun starts the run again after another write was faster, at most twice. The new run reads
// everything again.
func (w *world) retryRun(f *rollFn) {
	if f.retries >= 2 {
		f.phase = idle
		return
	}
	*f = rollFn{phase: readSet, intent: f.intent, wakeAt: w.tick, retries: f.retries + 1}
}

// callEffect deletes the pod, moves the leader, or creates or deletes a Job, as the decision says.
func (w *world) callEffect(f *rollFn) {
	f.phase = answering
	if w.callWindowOver(f) && !w.ignoresCallWindow {
		w.log("the observation is too old, so the function does not act")
		return
	}
	e := f.decision.Effect
	switch e.Kind {
	case roll.DeletePod:
		w.deleteByFunction(f, e)
	case roll.MoveLeader:
		w.checkMoveWasAnnounced()
		w.moveLeader(indexOf(e.From), indexOf(e.To))
	case roll.CreateJob, roll.DeleteJob:
		w.callForJob(f)
	}
}

// deleteByFunction lets etcdroll delete a pod, but only if it is the same pod with the same readiness
// as when etcdroll decided.
func (w *world) deleteByFunction(f *rollFn, e roll.Effect) {
	p, seen := &w.pods[e.Index], &f.pods[e.Index]
	if !w.mayDelete {
		w.log("the delete is forbidden")
		return
	}
	if !p.exists || uidName(p.uid) != e.PodUID || p.ready != seen.ready || p.terminating {
		w.log("the pod was recreated or has changed, so it is not deleted")
		return
	}
	if w.logging() {
		w.logf("function deletes %s (%s)", podName(e.Index), uidName(p.uid))
	}
	w.checkOthersWereHealthy(f, e.Index)
	w.deletePod(e.Index, byEtcdroll)
}

// moveLeader moves the leadership. The move can fail. It can also succeed after etcdroll has
// received an error.
func (w *world) moveLeader(from, to int) {
	switch {
	case w.happens(failMove):
		w.log("the leader move fails")
	case w.happens(lateMove):
		w.lateMove = lateTransfer{from, to, w.tick + w.between(1, 6)}
	default:
		if !w.transfer(from, to) {
			w.log("the leader move is refused")
		}
	}
}
