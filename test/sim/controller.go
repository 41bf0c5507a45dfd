package sim

import (
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/sim/statefulset"
)

// controller is the StatefulSet controller. Its caches can be old, but they never go back
// in time, and they contain its own writes.
type controller struct {
	stoppedUntil       int  // tick
	seenSet, seenPods  int  // the ticks at which its caches were up to date
	wroteSet, wrotePod int  // the ticks of its last writes
	resumesAt          int  // when an interrupted sync continues; 0 if there is none
	planExecuted       bool // whether only the write of the status is missing
	plan               syncPlan
}

// syncPlan is the decision of one sync. The unlock is the one that the controller has seen in its
// cache. It says who is responsible for the deleted pods.
type syncPlan struct {
	statefulset.Plan
	unlock *unlock
}

// controllerTurn makes at most one sync. A sync can take several ticks. A stopped controller
// forgets its sync, and fills new caches.
func (w *world) controllerTurn() {
	c := &w.control
	if w.happens(stopController) {
		c.stoppedUntil, c.resumesAt, c.planExecuted = w.tick+w.between(4, 80), 0, false
		c.seenSet, c.seenPods = w.tick, w.tick
		w.log("the controller stops for a while")
	}
	if w.tick < c.stoppedUntil || w.tick < c.resumesAt {
		return
	}
	if c.resumesAt > 0 {
		c.resumesAt = 0
		w.finishSync(c)
		return
	}
	if !w.noFaults && w.chance(0.2) {
		return // the controller is busy with other StatefulSets
	}
	s, pods, hasOwnWrites := w.controllerCache()
	if !hasOwnWrites {
		return
	}
	in := w.controllerInput(s, pods)
	c.plan = syncPlan{statefulset.Decide(&in), s.currentUnlock}
	if w.happens(stallController) {
		c.resumesAt = w.tick + w.between(1, 8)
		return
	}
	w.finishSync(c)
}

// finishSync executes the plan and then writes the status. It can be interrupted in
// between.
func (w *world) finishSync(c *controller) {
	if !c.planExecuted {
		w.executePlan(&c.plan)
		if w.happens(stallController) {
			c.planExecuted = true
			c.resumesAt = w.tick + w.between(1, 8)
			return
		}
	}
	c.planExecuted = false
	w.writeControllerStatus(c.plan.Status)
}

// controllerCache returns the StatefulSet and the pods as in the caches of the controller. Like the
// real controller, it must not use them while they lack its own writes.
func (w *world) controllerCache() (s *set, pods *[maxMembers]pod, hasOwnWrites bool) {
	c := &w.control
	now := w.tick
	ageOfSet, ageOfPods := 0, 0
	if w.happens(lagController) {
		ageOfSet, ageOfPods = w.between(0, 12), w.between(0, 12)
	}
	oldest := now - historyLength/2
	c.seenSet = max(c.seenSet, now-ageOfSet, oldest)
	c.seenPods = max(c.seenPods, now-ageOfPods, oldest)
	s, pods = &w.set, &w.pods
	if c.seenSet < now {
		s = &w.history[c.seenSet%historyLength].set
	}
	if c.seenPods < now {
		pods = &w.history[c.seenPods%historyLength].pods
	}
	return s, pods, c.seenSet >= c.wroteSet && c.seenPods >= c.wrotePod
}

// controllerInput converts the StatefulSet and the pods for the package statefulset.
func (w *world) controllerInput(s *set, pods *[maxMembers]pod) statefulset.Input {
	in := statefulset.Input{
		Generation: s.generation, Replicas: s.replicas, Partition: s.partition, MaxUnavailable: s.maxUnavailable, MinReady: w.minReady,
		OnDelete: w.strategy == snapshot.OnDelete, Parallel: w.management == snapshot.Parallel, CountsUnavailable: w.countsUnavailable,
		Deleting: s.deleting, Template: s.template, Current: s.currentRevision,
	}
	for i := range s.replicas {
		p := &pods[i]
		in.Pods[i] = statefulset.Pod{Phase: p.phase(), Terminating: p.terminating, Ready: p.ready, Revision: p.revision}
		if p.ready && w.minReady > 0 {
			in.Pods[i].ReadyFor = timeAt(w.tick).Sub(timestamp(p.readyChange))
		}
	}
	return in
}

func (p *pod) phase() statefulset.Phase {
	switch {
	case !p.exists:
		return statefulset.Missing
	case p.failed:
		return statefulset.Finished
	case p.running:
		return statefulset.Running
	}
	return statefulset.Pending
}

// executePlan creates and deletes pods.
func (w *world) executePlan(plan *syncPlan) {
	for i := range w.replicas {
		reason := plan.Deletes[i]
		switch {
		case reason&statefulset.IsOutdated != 0:
			w.deleteByController(i, plan.unlock)
		case reason != 0:
			w.deleteByController(i, nil) // the pod has ended, so it is deleted even if the StatefulSet is locked
		}
		if plan.Creates[i] != statefulset.Unset && !w.pods[i].exists {
			w.createPod(i, plan.Creates[i])
			w.control.wrotePod = w.tick
		}
	}
}

// writeControllerStatus writes the status if it has changed. The observed generation never falls.
func (w *world) writeControllerStatus(st statefulset.Status) {
	s := &w.set
	if st.Differs(s.controllerStatus()) {
		s.observedGeneration = max(s.observedGeneration, st.ObservedGeneration)
		s.setControllerStatus(st)
		s.resourceVersion++
		w.control.wroteSet = w.tick
	}
}

// deleteByController deletes a pod. If it is deleted because it is outdated, u is the unlock that
// has allowed this.
func (w *world) deleteByController(i int, u *unlock) {
	p := &w.pods[i]
	if !p.exists || p.terminating {
		return
	}
	if w.logging() {
		w.logf("controller deletes %s (%s)", podName(i), uidName(p.uid))
	}
	w.checkReplacement(i, u)
	w.deletePod(i, causeOf(u))
}
