package sim

import (
	"strconv"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// firstChange is the tick of the first change of the template.
const firstChange = 8

// peopleTurn simulates people and tools that change the StatefulSet.
func (w *world) peopleTurn() {
	if w.tick == firstChange && w.start != halfUpdated && w.start != withoutPods { // these have a rollout already
		w.applyTemplate(w.newRevision())
	}
	if !w.faultsOn {
		return
	}
	w.maybeChangeTemplate()
	if w.happens(togglePause) {
		w.set.paused = !w.set.paused
		w.set.resourceVersion++
		w.log("a person sets paused to " + strconv.FormatBool(w.set.paused))
	}
	if w.happens(approveTemplate) { // from now on, each new template needs an approval
		w.set.approved = revisionName(w.set.template)
		w.set.resourceVersion++
		w.log("a person approves " + w.set.approved)
	}
	if w.set.status.HaltID != "" && w.chance(0.015) {
		w.resume()
	}
	if w.set.unlocked() && w.happens(lockByOthers) {
		w.setPartitionByOthers(w.replicas)
	}
	if w.happens(loseRecord) && w.set.record != nil {
		w.log("a tool deletes the annotations of etcdroll")
		w.set.record, w.set.status = nil, rollout.Status{}
		w.abandonJobs()
		w.invariants.halts = nil // the history of the rollouts was in the annotations
		w.set.resourceVersion++
	}
	if !w.admissionPolicy && w.happens(unlockByOthers) { // the admission policy forbids it
		w.setPartitionByOthers(w.IntN(w.replicas))
	}
}

// maybeChangeTemplate applies a new template or an earlier one, if this fault happens now.
func (w *world) maybeChangeTemplate() {
	if !w.happens(changeTemplate) {
		return
	}
	if w.chance(0.35) {
		earlier := w.IntN(len(w.behaviors))
		w.applyTemplate(earlier)
		return
	}
	w.applyTemplate(w.newRevision())
}

// newRevision makes a new template and returns its revision. Some templates are broken.
func (w *world) newRevision() int {
	b := works
	if !w.noFaults && w.chance(0.25) {
		b = oneOf(w.dice, crashes, noImage, fitsNoNode, neverJoins, startsLate)
	}
	w.behaviors = append(w.behaviors, b)
	return len(w.behaviors) - 1
}

// applyTemplate changes the template. While the StatefulSet is unlocked, the admission policy
// refuses this, unless the request also locks it.
func (w *world) applyTemplate(revision int) {
	s := &w.set
	if revision == s.template {
		return
	}
	if s.unlocked() && w.admissionPolicy {
		if w.chance(0.5) {
			w.log("the admission policy refuses a template")
			return
		}
		w.setPartition(s.replicas, byOthers)
	}
	if s.currentUnlock != nil {
		s.currentUnlock.templateChanged = true
	}
	s.template = revision
	s.release = "r" + strconv.Itoa(len(w.behaviors)) + "-" + strconv.Itoa(revision)
	s.generation++
	s.resourceVersion++
	if w.logging() {
		w.logf("a person applies template %s", revisionName(revision))
	}
}

// resume ends a halt as a person does: with an annotation, or with an event, which can be lost.
func (w *world) resume() {
	id := w.set.status.HaltID
	if id == "" {
		return
	}
	w.log("a person resumes halt " + id)
	if w.faultsOn && w.chance(0.4) {
		w.send(roll.Intent{Kind: roll.Resume, HaltID: id}, 1)
		return
	}
	w.set.resume = id
	w.set.resourceVersion++
}

// setPartitionByOthers changes the partition as a person or another tool does, without asking etcdroll.
func (w *world) setPartitionByOthers(p int) {
	if p == w.set.partition {
		return
	}
	if w.logging() {
		w.logf("another program sets partition to %d", p)
	}
	w.setPartition(p, byOthers)
	w.set.resourceVersion++
}
