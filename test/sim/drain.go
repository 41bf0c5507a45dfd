package sim

import (
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// A request to evict a pod waits up to reviewLength ticks for the answer of etcdroll's webhook. If
// etcdroll does not allow the eviction in this time, the tool waits for retryPause ticks and asks
// again. A refusal for a fault ends the request at once.
const (
	reviewLength = 12
	retryPause   = 8
)

const (
	// awaitsDrainFor is how long a rollout may wait, once, for a drain that no longer asks. No limit of the walks shortens it.
	awaitsDrainFor = 80 * time.Second
	// movesBeforeEviction is how often etcdroll must have tried to move the leadership before a drain may take the leader.
	movesBeforeEviction = 2
)

// drain is a tool that drains the node of one pod, such as kubectl drain.
type drain struct {
	until         int  // when the node accepts pods again; 0 if it is not being drained
	volumeIsLocal bool // the new pod can only run on this node, because its volume is there

	podUID   int // the pod to evict
	request  int // the number of the current request to evict it
	began    int // when the tool made this request
	cachedAt int // the webhook reads the StatefulSet from a cache, which is as old as this tick

	ofNoVoter bool // when etcdroll allowed it. The member may recover before the eviction, which then costs no quorum
}

func (w *world) draining(i int) bool { return w.tick < w.drains[i].until }

// drainTurn lets tools drain nodes. Each of them tries to evict the pod that was on the node when
// the drain began.
func (w *world) drainTurn() {
	i := w.IntN(w.replicas)
	if w.happens(drainNode) && !w.draining(i) && w.pods[i].exists {
		const longAgo = -reviewLength - retryPause // so the tool makes its first request at once
		w.drains[i] = drain{until: w.tick + w.between(20, 200), volumeIsLocal: w.chance(0.3), podUID: w.pods[i].uid, began: longAgo}
		w.log("a tool drains the node of " + podName(i))
	}
	for i := range w.replicas {
		p := &w.pods[i]
		if w.draining(i) && p.exists && !p.terminating && p.uid == w.drains[i].podUID {
			w.tryEviction(i, &w.drains[i])
		}
	}
}

// endRefusedRequest is for the function's response to the webhook. It counts whether or not the function has written.
func (w *world) endRefusedRequest(f *rollFn) {
	if f.intent.Kind != roll.Evict || f.decision.Eviction != roll.Refuses {
		return
	}
	for i := range w.replicas {
		if d := &w.drains[i]; strconv.Itoa(d.request) == f.intent.Request {
			d.began = min(d.began, w.tick-reviewLength)
		}
	}
}

// tryEviction simulates a request to evict the pod, and etcdroll's webhook, which reviews it. The
// webhook asks etcdroll's function by events. The function writes its permission into the record in
// the StatefulSet. When the webhook finds the permission there, it lets the request pass.
func (w *world) tryEviction(i int, d *drain) {
	if w.tick-d.began >= reviewLength+retryPause {
		w.evictionRequests++
		d.request, d.began = w.evictionRequests, w.tick
	}
	age := w.tick - d.began
	if age >= reviewLength {
		return // the request was denied, and the tool waits
	}
	if age%4 == 0 { // events can be lost, so the webhook repeats them
		w.send(roll.Intent{Kind: roll.Evict, PodUID: uidName(d.podUID), Request: strconv.Itoa(d.request)}, 1)
	}
	d.cachedAt = max(d.cachedAt, w.tick-w.between(0, 8), w.tick-historyLength/2, 0)
	cached := &w.set
	if d.cachedAt < w.tick {
		cached = &w.history[d.cachedAt%historyLength].set
	}
	if cached.record == nil || cached.record.Eviction == nil || cached.record.Eviction.AllowedRequest != strconv.Itoa(d.request) {
		return
	}
	w.log("the eviction of " + podName(i) + " is allowed")
	w.countSituation("a pod was evicted with the permission of etcdroll")
	if d.ofNoVoter {
		w.deletePod(i, byOthers)
	} else {
		w.deletePod(i, byEtcdroll)
	}
}
