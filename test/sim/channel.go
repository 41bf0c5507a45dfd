package sim

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// message is an event that has not arrived yet.
type message struct {
	due    int // tick
	intent roll.Intent
}

// channel carries the events to etcdroll's function. Like a real broker, it can lose, delay and
// repeat them.
type channel struct{ queue []message }

// maxQueue is how many events can wait in the channel. It drops all others.
const maxQueue = 24

// channelFaultHappens draws whether the channel loses, delays or repeats an event. With a bad
// channel, this also happens after all other faults are over, but less often.
func (w *world) channelFaultHappens(f fault) bool {
	switch {
	case w.faultsOn:
		return w.chance(w.rates[f])
	case w.badChannel():
		return w.chance(min(0.3, w.rates[f]))
	}
	return false
}

// badChannel is true in a quarter of the walks.
func (w *world) badChannel() bool { return w.seed%4 == 1 }

// send sends an event to etcdroll's function. It arrives after this number of ticks.
func (w *world) send(intent roll.Intent, after int) {
	if w.channelFaultHappens(dropEvent) || len(w.channel.queue) >= maxQueue {
		return
	}
	if w.channelFaultHappens(delayEvent) {
		after += w.between(1, 40)
	}
	w.channel.queue = append(w.channel.queue, message{w.tick + after, intent})
	if w.channelFaultHappens(doubleEvent) {
		w.channel.queue = append(w.channel.queue, message{w.tick + after + w.between(0, 20), intent})
	}
}

// deliver gives the events that are due to running functions that have nothing to do. The other
// events wait.
func (w *world) deliver() {
	kept := w.channel.queue[:0]
	for _, m := range w.channel.queue {
		f := w.idleFunction()
		if m.due > w.tick || f == nil {
			kept = append(kept, m)
			continue
		}
		w.reconciliations++
		w.startRun(f, m.intent)
	}
	w.channel.queue = kept
}

// idleFunction returns a running function that has nothing to do, or nil.
func (w *world) idleFunction() *rollFn {
	for i := range w.profile.functions {
		if w.functions[i].phase == idle {
			return &w.functions[i]
		}
	}
	return nil
}

// trigger is etcdroll's trigger. It sends an event when something changes, and every few seconds
// while the rollout is unfinished.
type trigger struct {
	seenPods  [maxMembers]int // uid and resourceVersion in one number
	seenSet   int64           // resourceVersion
	changed   bool            // something has changed since the last event
	nextEvent int             // tick, if the rollout is unfinished
	nextSweep int             // tick, even if there is nothing to do
}

// triggerTurn sends at most one event per tick. The events only say that etcdroll's function must check the
// StatefulSet.
func (w *world) triggerTurn() {
	t := &w.trigger
	w.noticeChanges()
	unfinished := w.isUnfinished()
	switch {
	case t.changed && (unfinished || w.tick%4 == 0):
		w.send(w.triggerIntent(), w.between(0, 2))
	case unfinished && w.tick >= t.nextEvent && !w.triggerSleeps():
		w.send(w.triggerIntent(), w.between(0, 2))
	case w.tick >= t.nextSweep:
		w.send(w.triggerIntent(), 0)
	default:
		return
	}
	t.changed = false
	t.nextEvent = w.tick + ticksOf(5*time.Second)
	t.nextSweep = w.tick + ticksOf(20*time.Second)
}

// noticeChanges lets the trigger compare the StatefulSet and its pods with what it saw last.
func (w *world) noticeChanges() {
	t := &w.trigger
	t.changed = t.changed || t.seenSet != w.set.resourceVersion
	t.seenSet = w.set.resourceVersion
	for i := range w.replicas {
		version := w.pods[i].uid<<16 | w.pods[i].resourceVersion
		t.changed = t.changed || t.seenPods[i] != version
		t.seenPods[i] = version
	}
}

// isUnfinished says whether the rollout still needs etcdroll's function. The function works only
// when it gets an event, so the trigger must then send events even if nothing changes.
func (w *world) isUnfinished() bool {
	s := &w.set
	if s.unlocked() || s.observedGeneration != s.generation {
		return true
	}
	switch s.status.Phase {
	case rollout.PhaseHalted:
		return s.status.HaltedRevision != revisionName(s.updateRevision) // a new template ends the halt
	case rollout.PhasePaused:
		return !s.paused
	case rollout.PhaseConverged:
		isNewRollout := s.status.ConvergedRevision != revisionName(s.updateRevision) || s.status.ConvergedRelease != s.release
		return isNewRollout || w.hasOutdatedPod() || s.claimsPartition || !w.record().Done
	}
	return true
}

func (w *world) hasOutdatedPod() bool {
	for i := range w.replicas {
		if p := &w.pods[i]; p.exists && p.revision != w.set.template {
			return true
		}
	}
	return false
}
