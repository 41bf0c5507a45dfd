package story

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// mostWork is what a rollout that cannot go on may do in a day. It has room for one retry of a rehearsal in each hour,
// and for one last deadline that changes the phase.
var mostWork = work{writes: 200, jobs: 30, backups: 1, restarts: 3, phases: 1}

// mostWorkAtFirst is for the day in which a rehearsal that lacks something is retried every ten minutes, with its control.
var mostWorkAtFirst = work{writes: 1800, jobs: 400, backups: 1, restarts: 3, phases: 1}

// end judges a story that has settled. goOn is as for settle, once all waits have ended.
func (s *story) end(goOn func() bool) {
	w := &s.ours
	w.punctual = false // from here on, days count
	w.judgeWayOut()
	w.watchForADay()
	w.judgeArrival()
	w.judgeRevert()
	s.twin.runUntil(w.now)
	if s.twin.alarm && s.twin.templates[s.twin.update].quota > s.twin.fullQuota {
		s.twin.disarmIfUpdated()
	}
	if s.demanded = w.replicas > 0 && (s.twin.healthy() || w.healed); s.demanded {
		w.transcript.say(w, "> the twin is healthy, or the faults are healed; all waits and passing faults end")
		w.finishWithHelp(goOn)
	} else {
		w.transcript.say(w, "> P1 demands nothing, because the twin ends as %s", s.twin.describe())
	}
}

// disarmIfUpdated is what the owner of the twin does once every member has the higher quota.
func (w *world) disarmIfUpdated() {
	for i := range w.replicas {
		if w.slots[i].revision != w.update {
			return
		}
	}
	w.alarm = false
	w.kubernetes()
}

// judgeWayOut is P6 for a manifest with a partition.
func (w *world) judgeWayOut() {
	if w.status.Phase == rollout.PhaseRolling {
		return // etcdroll is replacing those pods itself, and a slow hook or a late halt has only outlasted the story
	}
	for i := range w.replicas {
		if w.has(pinned) && w.fates[i].wokeStale && w.status.Phase != rollout.PhaseHalted && w.wayOut() == "" {
			w.violate(wakesUpToDate, i, "a pod keeps the old template that it woke with, and no way out is printed")
		}
	}
}

func (w *world) converged() bool {
	return w.status.Phase == rollout.PhaseConverged && w.status.ConvergedRevision == revisionNames[w.update]
}

// watchForADay is P4.
func (w *world) watchForADay() {
	w.transcript.say(w, "> a day passes")
	// A rollout that waits for its time hears of some faults only within the hour. One with slow Jobs may still go on.
	w.runUntil(w.now + pick(w.jobsSlow, 4*hour, hour))
	excess := w.excessInADay(mostWorkAtFirst)
	if excess == "" && (w.work.jobs > mostWork.jobs || w.work.writes > mostWork.writes) {
		excess = w.excessInADay(mostWork)
	}
	if excess != "" && !w.converged() {
		w.violate(boundedWork, nobody, "a rollout that cannot go on "+excess)
	}
}

// excessInADay lets a day pass, and says which limit the rollout has passed; "" if none.
func (w *world) excessInADay(most work) string {
	w.work = work{}
	for end := w.now + day; w.now < end; {
		w.runUntil(w.now + hour)
		switch did := w.work; {
		case did.restarts > most.restarts:
			return "restarts pods without end"
		case did.backups > most.backups:
			return "repeats hooks.before"
		case did.phases > most.phases:
			return "keeps changing its phase"
		case did.jobs > most.jobs:
			return "creates Jobs without end"
		case did.writes > most.writes:
			return "writes without end"
		}
	}
	return ""
}

// finishWithHelp is P1.
func (w *world) finishWithHelp(goOn func() bool) {
	const patience = 3 // how often the person runs the same command
	if w.paused || w.otherFirst || w.templateAwaitsApproval() {
		w.paused, w.otherFirst, w.approved = false, false, pick(w.has(approval), w.update, 0)
		w.changed()
	}
	w.jobsFail, w.jobsSlow = false, false
	w.runUntil(max(w.now, w.opens))
	tries, waited := map[string]int{}, false
	for w.settle(goOn) && (!w.healthy() || !w.converged()) {
		command := w.wayOut()
		switch {
		case command != "" && tries[command] < patience:
			tries[command]++
			w.runCommand(command)
			waited = false
		case !waited: // a retry may be far away
			w.runUntil(w.now + day)
			waited = true
		default:
			w.violate(endsAsWell, nobody, fmt.Sprintf("ends %s/%s with %s, and %s", w.status.Phase, w.status.Reason,
				w.worstFault(), pick(command == "", "prints no way out", "the printed command does not help")))
			return
		}
	}
}

// worstFault tells apart the ways in which P1 fails.
func (w *world) worstFault() string {
	some := func(is func(i int) bool) bool {
		for i := range w.replicas {
			if w.alive(i) && is(i) {
				return true
			}
		}
		return false
	}
	switch {
	case !w.quorum:
		return "no quorum"
	case w.alarm:
		return "NOSPACE"
	case some(func(i int) bool { return w.slots[i].cutOff }):
		return "a member cut off"
	case some(func(i int) bool { return !w.votes(i) }):
		return "a member down"
	case some(w.sidecarFails):
		return "an unready sidecar"
	case w.cluster > 0:
		return "a restored cluster"
	}
	return "healthy members"
}
