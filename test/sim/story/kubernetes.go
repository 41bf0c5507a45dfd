package story

import (
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/sim/statefulset"
)

const (
	stopTakes     seconds = 2
	recreateTakes seconds = 1 // so that etcdroll can see a missing pod
)

func (w *world) minReady() seconds { return pick[seconds](w.twin, 30, 0) }

// kubernetes lets the kubelets, etcd and the StatefulSet controller catch up with the present moment.
func (w *world) kubernetes() {
	for again := true; again; again = w.controller() {
		for i := range w.slots {
			w.kubelet(i)
		}
		w.raft()
		for i := range w.slots {
			if p, ready := &w.slots[i], w.passesProbes(i); p.ready != ready {
				p.ready, p.readyChanged = ready, w.now
				w.podStatusChanged()
			}
		}
	}
	w.watchTemplates()
	w.judgeLock()
	w.transcript.state(w)
}

func (w *world) kubelet(i int) {
	switch p := &w.slots[i]; {
	case p.gone > 0 && w.now >= p.gone+recreateTakes:
		p.pod = pod{}
		w.changed()
	case p.exists && p.gone > 0 && w.now >= p.gone:
		p.exists = false
		w.changed()
	case w.alive(i) && (w.now == p.starts || w.now == p.scheduled):
		p.hasRun = p.hasRun || w.now == p.starts
		w.podStatusChanged()
	case w.alive(i) && (w.now == p.nodeAway.until || w.now == w.crashesAt(i)):
		w.podStatusChanged()
	case w.now == p.mute.until, w.now == p.partitioned.until, w.now == w.blindness.until:
		w.unwatchedChange()
	}
}

func (w *world) alive(i int) bool { return w.slots[i].exists && w.slots[i].gone == 0 }

// neverStarted says that the pod is Pending: it waits for a node, for its image or for its first start.
func (w *world) neverStarted(i int) bool {
	p := &w.slots[i]
	return p.exists && (!p.hasRun || w.templateOf(i).flaw == unpullable)
}

func (w *world) templateOf(i int) template { return w.templates[w.slots[i].revision] }

func (w *world) sidecarFails(i int) bool {
	return w.slots[i].revision <= w.slots[i].badSidecar || w.during(w.slots[i].sidecarAway)
}

func (w *world) probeFails(i int) bool { return w.slots[i].revision <= w.slots[i].badProbe }

// passesProbes needs a quorum only under Parallel. Under OrderedReady such a probe would never let the second pod start.
func (w *world) passesProbes(i int) bool {
	unreadyAnyway := w.sidecarFails(i) || w.probeFails(i)
	if !w.runs(i) || unreadyAnyway || w.lacksPeers(i) && !w.slots[i].probeMissesIt {
		return false
	}
	return w.templateOf(i).flaw == neverJoins || (w.quorum || !w.parallel) && (!w.alarm || !w.alarmUnready)
}

func (w *world) trouble(i int) snapshot.Trouble {
	switch p := &w.slots[i]; {
	case w.now < p.scheduled:
		return snapshot.Unschedulable
	case !p.hasRun:
		return snapshot.NoTrouble
	case w.templateOf(i).flaw == unpullable:
		return snapshot.ImageTrouble
	case w.cannotRun(i), w.sidecarFails(i) && p.sidecarCrashes:
		return snapshot.CrashLoop
	}
	return snapshot.NoTrouble
}

// controller makes one sync, and says whether it has created or deleted a pod.
func (w *world) controller() (acted bool) {
	in := statefulset.Input{
		Replicas: w.replicas, Partition: w.partition, MinReady: w.minReady().duration(),
		OnDelete: w.onDelete, Parallel: w.parallel, Template: w.update, Current: w.current,
	}
	condemned := nobody // the highest pod above the replicas
	for i := range w.slots {
		if p := &w.slots[i]; p.uid != 0 {
			in.Pods[i] = statefulset.Pod{
				Phase: statefulset.Running, Terminating: p.gone > 0, Revision: p.revision,
				Ready: p.ready, ReadyFor: (w.now - p.readyChanged).duration(),
			}
			condemned = pick(i >= w.replicas, i, condemned)
		}
	}
	plan := statefulset.Decide(&in)
	for i := range w.replicas {
		switch {
		case plan.Creates[i] != statefulset.Unset && !w.admits(plan.Creates[i]):
			return acted // the sync ends with the error
		case plan.Creates[i] != statefulset.Unset:
			w.create(i, plan.Creates[i])
			acted = true
		case plan.Deletes[i] != 0 && (w.parallel || condemned == nobody):
			w.stop(i, byUnlock)
			acted = true
		}
	}
	if condemned != nobody {
		return w.scaleDown(condemned) || acted
	}
	if w.current != plan.Status.CurrentRevision {
		w.current, w.currentByEtcdroll = plan.Status.CurrentRevision, false
		w.changed()
	}
	return acted
}

func (w *world) admits(revision int) bool {
	return !w.during(w.noPods) && w.templates[revision].flaw != notAdmitted
}

// scaleDown deletes the pods above the replicas. Under OrderedReady it takes one at a time, and only while all pods that
// stay are Ready.
func (w *world) scaleDown(highest int) (acted bool) {
	if !w.parallel && w.readyPods() < w.replicas {
		return false
	}
	for i := pick(w.parallel, w.replicas, highest); i <= highest; i++ {
		if w.alive(i) {
			w.stop(i, byScaling)
			acted = true
		}
	}
	return acted
}

func (w *world) readyPods() (n int) {
	for i := range w.replicas {
		if w.slots[i].ready {
			n++
		}
	}
	return n
}

func (w *world) create(i, revision int) {
	w.judgeCreation(i, revision)
	w.uids++
	scheduled := w.findsNodeAt(i, revision)
	w.slots[i].pod = pod{
		uid: w.uids, revision: revision, exists: true,
		created: w.now, readyChanged: w.now, scheduled: scheduled, starts: scheduled + w.startTakes(),
	}
	w.changed()
}

// findsNodeAt is when a pod that is created now gets a node, whether it is the member's or that of its rehearsal.
func (w *world) findsNodeAt(i, revision int) seconds {
	if w.templates[revision].placement < w.slots[i].fitsFrom {
		return never
	}
	return max(w.now, w.slots[i].noNodeUntil)
}

func (w *world) stop(i int, by cause) {
	if w.alive(i) {
		w.judgeStop(i, by)
		w.slots[i].deleted = w.now
		w.slots[i].gone = max(w.now, w.slots[i].nodeAway.until) + stopTakes
		w.fates[i].goneAt = w.slots[i].gone
		w.changed()
	}
}
