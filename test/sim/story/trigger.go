package story

import (
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// trigger is pkg/trigger for the simulated world. It sends an event at once after each change, unless it awaits a pod.
// While nothing changes, it polls less often than the real one: after 11, 33, 77, 165 and 341 seconds, just past the
// default deadlines, and so on. A punctual one keeps the real pace.
type trigger struct {
	due, gap seconds // when it looks next, and how long it waits after that
	lastSent seconds
	unseen   bool // the function has got no event since the last change
}

const (
	firstGap      seconds = 11
	quietInterval seconds = 5
)

// changed is called after each change of the StatefulSet, or of the metadata of a pod.
func (w *world) changed() {
	w.lastChange = w.now
	if !w.twin {
		w.due, w.gap, w.unseen = max(w.now, w.lastSent+1), firstGap, true
	}
}

func (w *world) podStatusChanged() {
	if w.status.Phase != rollout.PhaseConverged {
		w.changed()
	}
	w.unwatchedChange()
}

// unwatchedChange causes no event. But if the trigger is polling, the real one would find the change soon.
func (w *world) unwatchedChange() {
	w.lastChange = w.now
	if w.due != never && !w.punctual {
		w.due, w.gap = max(w.now, w.lastSent+1), firstGap
	}
}

func (w *world) runTrigger() {
	o := w.observeMetadata()
	if w.now < w.lastSent+quietInterval && w.awaitsPod(o) {
		w.due = w.lastSent + quietInterval
		return
	}
	w.unseen = w.unseen || o.Scheduled() && w.now-w.lastSent >= hour
	needsEvent := func(hold rollout.Hold) bool {
		o.Intent.Hold = &hold
		d := roll.Next(o)
		if d.NothingToDo() {
			w.judgeRest()
		}
		return !d.NothingToDo() || d.WatchesPods && w.unseen
	}
	hold := rollout.Hold{RequireApproval: w.has(approval)}
	send := needsEvent(hold)
	if send && w.otherFirst && waitsToStart(&o) && (w.has(wave) || !o.Scheduled()) {
		hold.WaitsFor, hold.MaxRolling = "db/other", pick(w.has(wave), 0, 1)
		send = needsEvent(hold)
	}
	w.due, w.gap = w.now+w.gap, min(2*w.gap, day)
	switch {
	case send && w.leaseHolds(nobody) && len(o.Outdated()) > 0 && !o.Set.Unlocked():
		w.unseen, w.due = true, w.now+1
	case send && w.during(w.silent[leading]):
		w.unseen, w.due = true, w.now+w.retryDelay(w.silent[leading])
	case send:
		w.unseen, w.lastSent = false, w.now
		switch d, result := w.function(roll.Intent{Kind: roll.Check, Hold: &hold}); {
		case result == notStored:
			w.unseen, w.due = true, w.now+w.retryDelay(w.noWrites)
		case w.punctual, d.Reason == rollout.ReasonPodMissing && w.awaitsCreation(): // P9 counts these seconds
			w.due = w.now + w.realDelay(&d)
		case d.Write == nil && w.lastChange < w.now:
			w.due = max(w.due, w.now+seconds(d.After.Seconds()))
		}
	case o.Scheduled():
		w.due = max(w.due, w.lastSent+hour)
	default:
		w.due = never
	}
	if w.status.Phase == rollout.PhaseBlocked && w.now < w.opens { // the real one polls often enough to find the opening
		w.due = min(w.due, w.opens)
	}
	if until := secondsAt(w.record.WaitsUntil); o.Scheduled() && until > w.now {
		w.due = min(w.due, until)
	}
}

// awaitsCreation says that the StatefulSet is unlocked for a pod that does not exist.
func (w *world) awaitsCreation() bool {
	return !w.onDelete && w.partition < w.replicas && !w.slots[w.partition].exists
}

// realDelay follows scheduleNext in pkg/trigger. Where that backs off, it takes the longest delay of each stage.
func (w *world) realDelay(d *roll.Decision) seconds {
	switch {
	case w.unseen:
		return 1
	case d.Outcome == roll.Waiting:
		return max(1, seconds(d.After.Seconds()))
	}
	return pick(w.now-w.lastChange < 2*minute, 8, minute)
}

// waitsToStart follows rollout.update in pkg/trigger/fleet.go: only a rollout that has not started gets a hold.
func waitsToStart(o *roll.Observed) bool {
	r := &o.Record
	standsStill := o.StandsStill() && !o.Set.Unlocked() || o.Held()
	madeAStep := len(r.Pods) > 0 || r.Step != nil && r.Eviction == nil
	ranAJob := r.Jobs.Begun() && !o.Blocked()
	started := !o.Converged() && !standsStill && o.RecordUnfinished() && (madeAStep || ranAJob)
	return len(o.Outdated()) > 0 && !started
}

// awaitsPod follows pkg/trigger/quiet.go: few events are sent while Kubernetes replaces one pod as planned.
func (w *world) awaitsPod(o roll.Observed) bool {
	step := o.Record.Step
	if step == nil || step.Kind != rollout.StepReplace || step.Target != o.Set.UpdateRevision {
		return false
	}
	o.Intent.Hold = &rollout.Hold{RequireApproval: w.has(approval)}
	if d := roll.Next(o); d.Write != nil || d.WatchesPods {
		return false
	}
	ready := 0
	for i := range w.slots {
		ready += pick(w.slots[i].exists && w.slots[i].ready, 1, 0)
	}
	if pod := o.Pod(step.Index); !pod.Missing() {
		return pod.UID != step.PodUID && ready == o.Set.Replicas-1
	}
	return ready >= o.Set.Replicas-1
}
