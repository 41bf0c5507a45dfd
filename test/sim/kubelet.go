package sim

import "github.com/etcdroll/etcdroll/internal/snapshot"

// createPod creates the pod. It also decides when the container runs, when the member joins
// the cluster and when the pod is Ready. The pod can be Ready before its member has joined.
func (w *world) createPod(i, revision int) {
	if w.behaviorOf(i, revision) == isRefused {
		return
	}
	w.nextUID++
	p := pod{
		exists: true, uid: w.nextUID, resourceVersion: 1, revision: revision, created: w.tick, readyChange: w.tick,
		stopAt: never, deletedAt: never, runAt: w.tick + w.between(1, 3*w.slowness),
	}
	if w.behaviorOf(i, revision) == startsLate {
		p.runAt += w.between(20, 140)
	}
	w.planNode(&p)
	w.planStart(i, &p, p.runAt)
	w.pods[i] = p
	w.members[i].running = false
	if w.logging() {
		w.logf("controller creates %s of %s (%s)", podName(i), revisionName(revision), uidName(p.uid))
	}
}

// planStart decides when the member joins and when the pod is Ready, if the container
// starts at this tick.
func (w *world) planStart(i int, p *pod, at int) {
	p.joinAt = at + w.between(1, 3*w.slowness)
	p.readyAt = p.joinAt + w.between(0, 4)
	if !w.noFaults && w.chance(0.3) {
		p.readyAt = at + 1 // the pod is Ready before its member has joined
	}
	if w.behaviorOf(i, p.revision) == neverJoins {
		p.joinAt = never
	}
}

// kubeletTurn updates the state of every pod. A change that the API server shows also changes the
// resourceVersion of the pod.
func (w *world) kubeletTurn() {
	for i := range w.replicas {
		p := &w.pods[i]
		if !p.exists {
			continue
		}
		if w.nodeReturnsAt[i] > 0 {
			w.podOnLostNode(i, p)
			continue
		}
		before := *p
		switch {
		case p.terminating:
			w.terminatePod(i, p)
		case p.failed: // it stays until the controller deletes it
		case !p.running:
			w.startContainer(i, p)
		default:
			w.runContainer(i, p)
		}
		if p.exists && p.visible() != before.visible() {
			p.resourceVersion++
		}
	}
}

// visible returns only what the API server shows about the pod: not its plans for the future.
func (p pod) visible() pod {
	p.runAt, p.joinAt, p.readyAt, p.stopAt, p.deletedAt = 0, 0, 0, 0, 0
	p.nodeAt, p.onlySidecarFails = 0, false
	return p
}

// podOnLostNode sets the pod to not Ready, because Kubernetes notices after some time that the node is
// lost.
func (w *world) podOnLostNode(i int, p *pod) {
	p.onlySidecarFails = false
	lostSince := w.nodeReturnsAt[i] - lostFor // or later
	if p.ready && w.tick > lostSince+12 {
		p.ready, p.readyChange = false, w.tick
		p.resourceVersion++
	}
}

// terminatePod stops the member of a terminating pod, and later deletes the pod. Meanwhile the pod
// can still be Ready.
func (w *world) terminatePod(i int, p *pod) {
	if w.tick >= p.stopAt && w.members[i].running {
		w.stopMember(i)
	}
	if w.tick >= p.stopAt && p.ready && w.chance(0.5) {
		p.ready, p.readyChange = false, w.tick
	}
	if w.tick >= p.deletedAt {
		*p = pod{}
		w.members[i].running = false
		if w.logging() {
			w.logf("%s is deleted", podName(i))
		}
	}
}

// startContainer starts the container of a pod, if its node, its image and its time allow that.
func (w *world) startContainer(i int, p *pod) {
	if w.waitsForNode(p) {
		return
	}
	if w.draining(i) && w.drains[i].volumeIsLocal && p.uid != w.drains[i].podUID {
		p.trouble = snapshot.Unschedulable // the new pod needs the volume on the drained node
		return
	}
	switch w.behaviorOf(i, p.revision) {
	case fitsNoNode:
		p.trouble = snapshot.Unschedulable
		return
	case noImage:
		if w.tick >= p.runAt {
			p.trouble = snapshot.ImageTrouble
		}
		return
	}
	if w.tick < p.runAt {
		return
	}
	p.running, p.started, p.trouble, p.alarmed = true, w.tick, snapshot.NoTrouble, w.probeFails(p.revision)
	if p.joinAt < w.tick { // the container starts later than createPod has planned
		w.planStart(i, p, w.tick)
	}
}

// runContainer lets a running container crash, become Ready or restart.
func (w *world) runContainer(i int, p *pod) {
	if w.behaviorOf(i, p.revision) == crashes {
		p.ready = false
		w.members[i].running = false
		if w.tick >= p.started+4 {
			p.trouble = snapshot.CrashLoop
		}
		p.joinAt = w.tick + 2 // if the cause is fixed
		p.readyAt = p.joinAt + 1
		return
	}
	p.trouble = snapshot.NoTrouble
	if w.tick >= p.joinAt && !w.members[i].running {
		w.joinMember(i)
	}
	p.alarmed = w.probeFails(p.revision)
	unready := w.runSidecar(i, p) || p.alarmed
	if ready := w.tick >= p.readyAt && !unready; ready && !p.ready || unready && p.ready {
		p.ready, p.readyChange = ready, w.tick
	}
	if w.happens(containerRestart) {
		w.restartContainer(i, p)
	}
}

// restartContainer restarts etcd in the same pod, for example after a crash.
func (w *world) restartContainer(i int, p *pod) {
	if w.logging() {
		w.logf("the container of %s restarts", podName(i))
	}
	w.stopMember(i)
	p.ready, p.readyChange, p.started = false, w.tick, w.tick+1
	p.onlySidecarFails = false
	w.planStart(i, p, w.tick+1)
}

// deletePod begins to delete the pod. The invariants allow only one member that is down because of
// etcdroll, so it remembers who deleted the pod.
func (w *world) deletePod(i int, who cause) {
	p := &w.pods[i]
	if !p.exists || p.terminating {
		return
	}
	if w.members[i].downBecause == notDown {
		w.members[i].downBecause = who
	}
	p.terminating, p.resourceVersion = true, p.resourceVersion+1
	if p.running {
		p.stopAt = w.tick + w.between(1, 4)
		p.deletedAt = p.stopAt + w.between(0, 4*w.slowness)
	} else {
		p.stopAt, p.deletedAt = w.tick, w.tick+w.between(0, 2)
		if w.behaviorOf(i, p.revision) == fitsNoNode {
			p.deletedAt = w.tick // no kubelet has to stop a pod without a node
		}
	}
	if p.deletedAt == w.tick {
		*p = pod{}
		w.members[i].running = false
	}
}

func podName(i int) string { return "etcd-" + string(rune('0'+i)) }
