package sim

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Invariant I5 in pkg/roll/doc.go says that a rollout ends once all faults are gone. These are the
// limits for n replicas.
func maxTicksWithoutFaults(n int) int  { return 300 + 100*n }
func maxWritesWithoutFaults(n int) int { return 12 + 6*n }

// maxTicks is twice as long if the channel still disturbs events.
func (w *world) maxTicks() int {
	limit := maxTicksWithoutFaults(w.replicas) + w.allowance().ticks
	if w.badChannel() {
		return 2 * limit
	}
	return limit
}

// convergeWithoutFaults ends all faults. The rollout must converge, or stop with a reason.
// If it has stopped, a person follows the remedy, and then it must converge. The result is how the
// rollout ended before the first remedy.
func (w *world) convergeWithoutFaults() string {
	w.endFaults()
	end := w.runUntilStable("after the last fault")
	for try := 1; w.invariants.violation == nil && !w.converged(); try++ {
		if try > 4+w.replicas {
			w.violated(rolloutEnds, "not converged after %d remedies (first result: %s): %s", try-1, end, w.state())
			break
		}
		w.followRemedy(try)
		w.runUntilStable("after the remedy")
	}
	if w.invariants.violation == nil {
		w.checkLeaderMoves()
		w.checkHistory()
		w.checkIdleSet()
	}
	if w.invariants.violation == nil {
		w.checkDeletedSet()
	}
	if w.invariants.violation != nil {
		return "broken"
	}
	return end
}

// runUntilStable runs the simulation until the rollout has converged or stopped. It checks that this
// does not take too many ticks, writes and events, and returns the name of the final state.
func (w *world) runUntilStable(when string) string {
	n := w.replicas
	start, writesBefore := w.tick, w.invariants.writes
	watch := newStabilityWatch(w)
	stable := w.runUntil(w.maxTicks(), watch.isStable)
	if w.invariants.violation != nil {
		return "broken"
	}
	if !w.badChannel() {
		w.coverage.maxTicks[n] = max(w.coverage.maxTicks[n], w.tick-start-w.allowance().ticks)
	}
	writes := w.invariants.writes - writesBefore
	w.coverage.maxWrites[n] = max(w.coverage.maxWrites[n], writes-w.allowance().writes)
	w.checkReconciliations(watch.reconciliations, when)
	if writes > maxWritesWithoutFaults(n)+w.allowance().writes {
		w.violated(rolloutEnds, "%d writes %s, with %d replicas", writes, when, n)
	}
	return w.nameStableState(stable, when)
}

// stabilityWatch notices when the rollout has converged or stopped.
type stabilityWatch struct {
	*world
	lastState       changingState
	lastChange      int // the tick at which the state has changed
	timeouts        int // ticks: all timeouts of etcdroll are over if nothing has changed for so long
	decisionsInTime int // decisions while something could still change

	reconciliationsAtStart int
	reconciliations        int // events that etcdroll has handled until the last change
}

func newStabilityWatch(w *world) *stabilityWatch {
	return &stabilityWatch{
		world: w, lastState: w.changingState(), lastChange: w.tick, reconciliationsAtStart: w.reconciliations,
		timeouts: ticksOf(w.limits.ReadyTimeout+w.limits.HealthTimeout) + 8,
	}
}

// isStable is called after each tick. If etcdroll still makes decisions after all timeouts, and they
// change nothing, then nothing will ever change.
func (s *stabilityWatch) isStable() bool {
	if state := s.changingState(); state != s.lastState {
		s.lastState, s.lastChange = state, s.tick
		s.reconciliations = s.world.reconciliations - s.reconciliationsAtStart
	}
	unchangedFor := s.tick - s.lastChange
	awaitsDrain := s.set.status.Reason == rollout.ReasonEvicting && unchangedFor <= ticksOf(awaitsDrainFor)
	// For a missing pod, the ready timeout begins only after the grace period.
	awaitsPod := s.set.status.Phase == rollout.PhaseRolling && unchangedFor <= s.timeouts+ticksOf(gracePeriod)
	if unchangedFor <= s.timeouts || awaitsDrain || awaitsPod {
		s.decisionsInTime = s.decisionsMade()
	}
	idleDecisions := s.decisionsMade() - s.decisionsInTime
	// If the channel loses events, etcdroll may only be waiting for the next one. Then there must be a
	// decision that changes nothing.
	stopped := s.halted() && unchangedFor > 8 && (!s.badChannel() || idleDecisions > 0)
	return s.converged() || stopped || idleDecisions > 1
}

// nameStableState returns "converged", or "halted" or "blocked" with the reason. If the rollout has
// ended in another way, it violates an invariant.
func (w *world) nameStableState(stable bool, when string) string {
	s := &w.set.status
	switch {
	case w.invariants.violation != nil:
	case !stable:
		w.violated(rolloutEnds, "not stable within %d ticks %s: %s", w.maxTicks(), when, w.state())
	case w.converged():
		return "converged"
	case w.halted() && !w.noFaults:
		return "halted: " + string(s.Reason)
	case s.Phase == rollout.PhaseBlocked && (w.hasBrokenPod() || w.rehearsalObjects() || s.Reason == rollout.ReasonDeleteNeeded) && !w.set.unlocked(): // only a person can help
		return "blocked: " + string(s.Reason)
	default:
		w.violated(rolloutEnds, "stopped %s with phase %s (%s): %s", when, s.Phase, s.Reason, w.state())
	}
	return "broken"
}

// decisionsMade counts the decisions, without those for old events.
func (w *world) decisionsMade() int {
	return w.coverage.decisions - w.coverage.reasons[string(rollout.ReasonStaleEvent)]
}

// changingState has the versions of all objects, and the leader. They do not change any more when the
// rollout is stable.
type changingState struct {
	set        int64
	leader     int
	podUID     [maxMembers]int
	podVersion [maxMembers]int
}

func (w *world) changingState() changingState {
	state := changingState{set: w.set.resourceVersion, leader: w.leader}
	for i := range w.replicas {
		state.podUID[i], state.podVersion[i] = w.pods[i].uid, w.pods[i].resourceVersion
	}
	return state
}

// converged says whether etcdroll has marked the StatefulSet as converged, and whether this is true.
func (w *world) converged() bool {
	s := &w.set
	marked := s.status.Phase == rollout.PhaseConverged && s.status.ConvergedRevision == revisionName(s.template) &&
		s.status.ConvergedRelease == s.release && w.record().Done
	if !marked || s.unlocked() || s.claimsPartition || s.observedGeneration != s.generation {
		return false
	}
	for i := range w.replicas {
		if !w.healthy(i) || w.pods[i].revision != s.template {
			return false
		}
	}
	return true
}

// halted says whether etcdroll has halted the rollout of the current template, with a reason.
func (w *world) halted() bool {
	s := &w.set
	return s.status.Phase == rollout.PhaseHalted && s.status.HaltedRevision == revisionName(s.template) && s.status.Reason != "" && !w.set.unlocked()
}

// hasBrokenPod says whether a pod is not healthy because its template is broken.
func (w *world) hasBrokenPod() bool {
	for i := range w.replicas {
		if p := &w.pods[i]; p.exists && w.behaviors[p.revision] != works && !w.healthy(i) {
			return true
		}
	}
	return false
}

// endFaults begins the part of the walk without faults. From now on, people no longer pause the rollout or drain nodes.
func (w *world) endFaults() {
	w.log("---- no more faults ----")
	w.faultsOn = false
	w.control.stoppedUntil = 0
	w.drains = [maxMembers]drain{}
	w.channel.queue = slices.DeleteFunc(w.channel.queue, func(m message) bool { return m.intent.Kind == roll.Evict })
	for i := range w.functions {
		w.functions[i].wakeAt = min(w.functions[i].wakeAt, w.tick+4)
		if w.functions[i].intent.Kind == roll.Evict {
			w.functions[i].phase = idle // the sender no longer waits for the answer
		}
	}
	if w.set.paused || w.set.approved != "" {
		w.set.paused, w.set.approved = false, ""
		w.set.resourceVersion++
	}
}

// checkIdleSet checks that after the rollout has converged, more events cause no write.
func (w *world) checkIdleSet() {
	before := w.invariants.writes
	w.send(roll.Intent{}, 2)
	w.send(roll.Intent{Kind: roll.Continue, Seq: w.record().Seq}, 3)
	w.runTicks(12)
	if w.invariants.violation == nil && (w.invariants.writes != before || !w.converged()) {
		w.violated(noIdleWrites, "%d writes to a converged StatefulSet", w.invariants.writes-before)
	}
}

// checkDeletedSet deletes the StatefulSet. etcdroll must not write to it any more.
func (w *world) checkDeletedSet() {
	before := w.invariants.writes
	w.set.deleting = true
	w.set.resourceVersion++
	w.set.generation++
	w.send(roll.Intent{}, 1)
	w.runTicks(4)
	if w.invariants.writes != before {
		w.violated(noIdleWrites, "wrote to a StatefulSet that is being deleted")
	}
}

// checkLeaderMoves checks a walk without any fault: etcdroll has moved the leader only once, or twice if
// it was in the pod that is replaced first, and there was no other election.
func (w *world) checkLeaderMoves() {
	if !w.noFaults || w.start == withoutPods || w.start == halfUpdated || w.replicas == 1 {
		return
	}
	necessary := 1
	if w.invariants.firstLeader == w.replicas-1 && w.strategy == snapshot.RollingUpdate {
		necessary = 2
	}
	moves := w.invariants.moveCalls
	if moves > necessary {
		w.violated(fewLeaderMoves, "%d leader moves, but only %d are necessary", moves, necessary)
		return
	}
	otherElections := int(w.term-w.invariants.firstTerm) - moves // each move and each election raises the term
	reported := w.record().Last()
	if otherElections != 0 || reported == nil || reported.UnplannedElections != 0 || reported.LeaderMoves != moves {
		w.violated(fewLeaderMoves, "%d unplanned elections; etcdroll reports %+v, and there were %d moves", otherElections, reported, moves)
	}
}

// checkHistory checks that a person can still read about each halt.
func (w *world) checkHistory() {
	for _, reason := range w.invariants.halts {
		isThisHalt := func(s rollout.Stop) bool { return s.Phase == rollout.PhaseHalted && s.Reason == reason }
		hasThisHalt := func(r rollout.Summary) bool { return slices.ContainsFunc(r.Stops, isThisHalt) }
		if !slices.ContainsFunc(w.record().History, hasThisHalt) {
			w.violated(haltsInHistory, "the halt with the reason %s is missing", reason)
		}
	}
}
