package story

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// This file judges P12, P13 and P14, and says why a deadline has cost the quorum.

const (
	// coolDown is the default of cooldownSeconds, for which a drain may wait after a member has come back.
	coolDown seconds = 30
	// joinsWithin is the default of the health timeout. A function that is blind cannot see a new member join, and waits as long.
	joinsWithin seconds = minute
	// clientsReturnWithin covers DNS caches and the longest backoff of a client whose member was down.
	clientsReturnWithin seconds = 3 * minute
	// moveTakes covers a move of the leadership. A tool that asks seldom needs a further request.
	moveTakes       seconds = 15
	requestsForMove int     = 2
)

// patience is what the properties remember about one drain.
type patience struct {
	// These count the refusals in a row for which the world shows no reason.
	needless      int
	needlessSince seconds

	heldByStep bool // a step has held it, and nothing else has since
	overtaken  bool // a step has begun while it waited, so it has had its one chance
}

// isSettled says that the member has served in a Ready pod for a cool-down, and that a function that sees can know it.
func (w *world) isSettled(i int) bool {
	p := &w.slots[i]
	since := max(p.readyChanged, p.starts, p.partitioned.until, p.mute.until)
	return p.ready && w.serves(i) && w.now-since >= coolDown
}

// nextRevision is the one from which Kubernetes would create the pod again.
func (w *world) nextRevision(i int) int {
	return pick(w.onDelete || i >= w.partition, w.update, w.current)
}

// trustsPods says that the last answer to a drain has come from somebody who can ask no member.
func (w *world) trustsPods() bool { return w.blind() || w.answer.by == triggerAlone }

// mayHoldDrain says that the world has one of the reasons for which an eviction may wait, other than the leader move.
func (w *world) mayHoldDrain(index int) bool {
	if w.neverStarted(index) {
		return w.templateHoldsDrain(index)
	}
	for i, p := range w.slots {
		switch {
		case i >= w.replicas:
			if p.exists || p.member {
				return true
			}
		case i == index && !w.votes(i) && !p.ready: // a member that is down costs no vote
		case !w.isSettled(i):
			return true
		case i == index, !w.trustsPods():
		case w.now-max(p.readyChanged, p.starts) < joinsWithin, w.wasShown(i) != shown{}:
			return true
		}
	}
	mayStillBeUnhealthy := w.trustsPods() && w.haltedAsUnhealthy()
	return mayStillBeUnhealthy || w.othersMayBeUnfound(index) || w.templateHoldsDrain(index)
}

// othersMayBeUnfound says that a client may not have found any member that stays, or that two of them may not have found
// each other while no reading shows it.
func (w *world) othersMayBeUnfound(index int) bool {
	areNew := 0
	for i, p := range w.slots[:w.replicas] {
		if i != index && w.now-max(p.readyChanged, p.starts) < clientsReturnWithin {
			areNew++
		}
	}
	return areNew == w.replicas-1 || areNew > 1 && w.trustsPods()
}

func (w *world) haltedAsUnhealthy() bool {
	return w.status.HaltID != "" && w.status.Reason == rollout.ReasonNotHealthy
}

// templateHoldsDrain says that the pod would not come back, or would get a template that it must not get yet.
func (w *world) templateHoldsDrain(i int) bool {
	next := w.nextRevision(i)
	t := w.templates[next]
	switch {
	case t.objection == conflicts, t.minor < w.clusterMinor:
		return true
	case next == w.slots[i].revision:
		return false
	case w.flawed(next), t.placement == nowhere, w.trustsPods() && w.bringsNewMinor(next):
		return true
	}
	return next == w.update && (w.heldAsLast(i) || w.keepsWayBack(i) || w.status.HaltID != "")
}

// keepsWayBack is the last member's hold after the template has changed again: only this pod has the one from before.
func (w *world) keepsWayBack(index int) bool {
	for i := range w.replicas {
		if hasIt := w.slots[i].revision == w.finished; hasIt != (i == index) {
			return false
		}
	}
	return w.has(holdTime|holdApproval) && w.lastApproved != w.update
}

func (w *world) bringsNewMinor(revision int) bool {
	hasIt := func(p slot) bool { return p.exists && w.templates[p.revision].minor >= w.templates[revision].minor }
	return !slices.ContainsFunc(w.slots[:], hasIt)
}

// stepIsUnderWay says that etcdroll has stopped a pod whose successor has not settled yet.
func (w *world) stepIsUnderWay() bool {
	for i, f := range w.fates[:w.replicas] {
		isNew := f.startedByUs && w.now < w.slots[i].starts+coolDown
		if isNew || f.by >= byUnlock {
			return true
		}
	}
	return false
}

// judgeRefusal is P12.
func (w *world) judgeRefusal(i int) {
	d := &w.drains[i]
	if w.answer.by == nobodyYet && w.outageEnds() > 0 {
		d.heldByStep = false
		return
	}
	if w.mayHoldDrain(i) {
		d.needless, d.heldByStep = 0, w.stepIsUnderWay()
		return
	}
	if d.needless++; d.needless == 1 {
		d.needlessSince = w.now
	}
	if d.needless > requestsForMove && w.now-d.needlessSince > moveTakes {
		how := pick(w.blind(), "a blind", "the") + " function holds a drain without a cause, as " + string(w.answer.reason)
		w.violate(waitsForEvidence, i, pick(w.answer.by == triggerAlone, "a trigger alone holds a drain without a cause", how))
	}
}

// judgeOrder is P13. A step stops the pod at this index. Only punctual stories have the seconds that this is about.
func (w *world) judgeOrder(index int) {
	isExempt := w.drains[index].by != nil || !w.isSettled(index) || w.movesPod(index)
	for i := range w.replicas {
		d := &w.drains[i]
		stillWaits := d.heldByStep && w.alive(i) && w.slots[i].uid == d.uid
		hasItsChance := stillWaits && !d.overtaken
		if !hasItsChance || isExempt || w.movesPod(i) {
			continue
		}
		d.overtaken = true
		if w.punctual && d.by.longestPause <= minute && !w.mayHoldDrain(i) {
			w.violate(drainGoesFirst, i, "the next step goes ahead of a drain that the last one has held")
		}
	}
}

// judgeEviction is the half of P12 and P14 about what the pod gets.
func (w *world) judgeEviction(i int) {
	for j := range w.drains {
		w.drains[j].heldByStep = false // the rollout waits once, and not for each drain
		w.drains[j].needless = 0       // the others were refused while this eviction was prepared
	}
	w.blindEvictions += pick(w.blind(), 1, 0)
	w.unaidedEvictions += pick(w.answer.by == triggerAlone, 1, 0)
	next := w.nextRevision(i)
	if next == w.slots[i].revision || !w.serves(i) || !w.slots[i].ready {
		return
	}
	if w.records[next].refused {
		w.violate(waitsForEvidence, i, "an eviction gives a healthy member a template whose flaw has failed a rehearsal")
	}
	if w.trustsPods() && w.bringsNewMinor(next) {
		w.violate(blindIsCareful, i, "a blind eviction brings a minor version that no pod runs")
	}
}

// judgeBlindStep is P14 for rollouts. Kubernetes may still act on an unlock from before the blindness.
func (w *world) judgeBlindStep(i int) {
	if w.blind() && w.now-w.blindness.from > timeToAct && w.serves(i) {
		w.violate(blindIsCareful, i, "a blind function stops a member that serves")
	}
}

// judgeBlame is P14 for a write.
func (w *world) judgeBlame(status rollout.Status) {
	blames := status.HaltID != w.status.HaltID && status.HaltID != "" && status.Reason == rollout.ReasonNotHealthy
	if !blames || !w.blind() {
		return
	}
	for i := range w.replicas {
		if !w.serves(i) {
			return
		}
	}
	w.violate(blindIsCareful, nobody, "a blind function halts about a member, and all are healthy")
}

// noteKill is called before a drainer kills the pod at its deadline.
func (w *world) noteKill(i int, d drain) {
	if w.lostQuorum || !w.quorum || w.hasQuorumWithout(i) {
		return
	}
	w.noteLostQuorum()
	w.lostAtDeadline, w.lostBesideOutage = true, w.outageEnds() > d.deadline-d.by.limit
	w.lostBeside = "at a deadline" + pick(w.lostBesideOutage, ", after an outage during the drain: ", ": ") + w.whyAnotherIsDown(i, d.by)
}

func (w *world) whyAnotherIsDown(killed int, by *drainer) string {
	why := fmt.Sprintf("earlier evictions have used up the time of %s for %d members", by.name, w.replicas)
	for i := range w.replicas {
		switch f := w.fates[i]; {
		case i == killed, w.votes(i):
		case w.alive(i) && !w.hasNode(i):
			return "a pod has no node" + w.whyStillStranded(i)
		case f.by >= byUnlock, f.startedByUs && !w.slots[i].hasRun:
			why = "a step has stopped another member during the drain of " + by.name
		case w.alive(i) && w.slots[i].hasRun:
			return "another member has a fault"
		}
	}
	return why
}

func (w *world) whyStillStranded(i int) string {
	switch {
	case !w.stranded(i):
		return ""
	case w.rights == noRights:
		return ", and etcdroll lacks the permissions to give it the new template"
	case w.barrier(i) != "":
		return ", and the new template waits for " + w.barrier(i)
	}
	return ""
}
