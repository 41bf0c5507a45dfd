package story

import "strconv"

// This file has the tools that drain nodes. README.md says where their times come from.

// drainer asks for the eviction of a pod until it succeeds or reaches its limit.
type drainer struct {
	name string

	// byName says that its requests have no UID. If the pod is replaced during a pause, it asks for the successor.
	byName bool

	// The pause after a refusal doubles from pause up to longestPause.
	pause, longestPause seconds

	// At its limit, a drainer kills the pod or gives up. One that has given up tries once more after returnsAfter, if set.
	limit        seconds
	kills        bool
	returnsAfter seconds
}

var (
	// kubectl has no limit of its own, so a person ends it.
	kubectl = &drainer{name: "kubectl", byName: true, pause: 5, longestPause: 5, limit: 15 * minute}
	// Karpenter's limit is a terminationGracePeriod, and its first pauses are shorter than the second of this world.
	karpenter   = &drainer{name: "karpenter", pause: 1, longestPause: 10, limit: 10 * minute, kills: true}
	autoscaler  = &drainer{name: "autoscaler", byName: true, pause: 10, longestPause: 10, limit: 2 * minute, returnsAfter: 10 * minute}
	eksUpdate   = &drainer{name: "eks-update", pause: minute, longestPause: minute, limit: 15 * minute}
	eksDeletion = &drainer{name: "eks-deletion", pause: minute, longestPause: minute, limit: poolLasts, kills: true}
	spotNotice  = &drainer{name: "spot", byName: true, pause: 5, longestPause: 5, limit: 2 * minute, kills: true}

	// poolDrain has the deadline of EKS and the requests of kubectl.
	poolDrain = &drainer{name: "drain", byName: true, pause: 5, longestPause: 5, limit: poolLasts, kills: true}
	// briefDrain asks only six times, which keeps the enumeration cheap.
	briefDrain = &drainer{name: "drain", pause: 6, longestPause: 96, limit: 3*minute + 10}
)

// drain is the work of a drainer on one pod. The zero value is none.
type drain struct {
	by  *drainer
	uid int

	next, deadline seconds
	pause          seconds // after the next refusal
	request        request
	hasReturned    bool
	ofSuccessor    bool // it asks for a later pod, which is on another node

	noNode seconds // how long the new pod will wait for a node
	patience
}

// drainerActions drain one node, or all at once. Other nodes have room for the new pods; pool.go has the opposite.
func drainerActions() (list []action) {
	for i := range maxPods {
		index := "-" + strconv.Itoa(i)
		possible := func(w *world) bool { return i < w.replicas && w.drains[i].by == nil }
		for _, by := range []*drainer{kubectl, karpenter, autoscaler, eksUpdate, spotNotice} {
			list = append(list, action{name: by.name + index, possible: possible, passes: true, do: func(w, _ *world) {
				w.drainNodes(by, i, func(j int) bool { return j == i && w.hasNode(j) })
			}})
		}
		list = append(list, action{name: eksDeletion.name + index, possible: possible, passes: true, do: func(w, _ *world) {
			w.drainNodes(eksDeletion, i, w.hasNode)
		}})
	}
	return list
}

func (w *world) hasNode(i int) bool { return w.alive(i) && w.now >= w.slots[i].scheduled }

func (w *world) isDrained() bool { return w.drains != [maxPods]drain{} }

func (w *world) newDrain(by *drainer, i int) drain {
	return drain{by: by, uid: w.slots[i].uid, next: w.now, deadline: w.now + by.limit, pause: by.pause}
}

func (w *world) startBriefDrain(i int, noNode seconds) {
	w.drains[i] = w.newDrain(briefDrain, i)
	w.drains[i].noNode = noNode
	w.runDrainers()
}

// drainNodes asks for these pods at once. Whenever their requests come in the same second, that for first arrives first.
func (w *world) drainNodes(by *drainer, first int, takes func(i int) bool) {
	for i := range w.replicas {
		if takes(i) {
			w.drains[i] = w.newDrain(by, i)
		}
	}
	w.firstDrained = first
	w.runDrainers()
}

func (w *world) runDrainers() {
	for n := range maxPods {
		i := (w.firstDrained + n) % maxPods
		d := &w.drains[i]
		if d.next != w.now {
			continue
		}
		if d.by.byName && d.request == (request{}) && w.slots[i].uid != d.uid {
			d.uid, d.ofSuccessor, d.patience = w.slots[i].uid, true, patience{}
		}
		switch {
		case !w.alive(i) || w.slots[i].uid != d.uid:
			*d = drain{}
		case w.now >= d.deadline:
			w.reachDeadline(i)
		default:
			w.askForEviction(i)
		}
		w.kubernetes()
	}
}

// askForEviction asks the webhook, and then the budget.
func (w *world) askForEviction(i int) {
	d := &w.drains[i]
	if d.request == (request{}) {
		d.request = w.newRequest(i)
	}
	w.answer = answer{says: permits}
	if w.has(webhook) {
		w.answer = w.review(i, &d.request)
	}
	switch says := w.answer.says; {
	case says == permits && w.budgetAllows(i):
		w.slots[i].noNodeUntil = w.now + d.noNode
		*d = drain{}
		w.stop(i, pick(w.has(webhook), byEviction, byOthers))
	case says == permits:
		d.pauseFrom(w.now)
	case says == nothing, says == postpones && w.now+1 < d.request.ends:
		d.next = w.now + 1
	default:
		w.judgeRefusal(i)
		d.pauseFrom(pick(says == refuses, w.now, d.request.ends))
	}
}

func (d *drain) pauseFrom(refusal seconds) {
	d.next, d.request = min(refusal+d.pause, d.deadline), request{}
	d.pause = min(2*d.pause, d.by.longestPause)
}

// budgetAllows is a PodDisruptionBudget with maxUnavailable 1. An unready pod may leave if it is the only one, and
// Kubernetes asks no budget about one that is Pending.
func (w *world) budgetAllows(i int) bool {
	return w.noBudget || w.neverStarted(i) || w.readyPods() >= w.replicas-pick(w.slots[i].ready, 0, 1)
}

func (w *world) reachDeadline(i int) {
	d := w.drains[i]
	w.drains[i] = drain{}
	if d.ofSuccessor {
		return // the drained node is empty
	}
	if d.by.kills {
		w.transcript.say(w, "> the node of pod %d is terminated", i)
		w.noteKill(i, d)
		w.stop(i, byOthers)
	} else if d.by.returnsAfter > 0 && !d.hasReturned {
		again := w.newDrain(d.by, i)
		again.next += d.by.returnsAfter
		again.deadline += d.by.returnsAfter
		again.hasReturned = true
		w.drains[i] = again
	}
}
