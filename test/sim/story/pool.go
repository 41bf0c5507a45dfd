package story

import "strconv"

// This file has a node pool that is replaced without waiting for etcd, as EKS does with a node group. Pods of the first
// placement run on it, and apply-placement selects its successor.

const (
	poolLasts       = 5 * minute // after its drain has begun
	firstOfNewPools = 1          // a placement
)

// poolActions are told by pool_test.go, walk_drains.go and in replays. The other stories leave them out, because their
// question is how long things take, and key.go knows only rough ages.
var poolActions = listPoolActions()

func listPoolActions() (list []action) {
	for i := range maxPods {
		for _, by := range []*drainer{poolDrain, eksDeletion} {
			list = append(list, action{
				name:     by.name + "-pool-" + strconv.Itoa(i),
				possible: func(w *world) bool { return i < w.replicas && w.poolEnds == 0 },
				do:       func(w, _ *world) { w.startPoolDrain(by, i) },
			})
		}
	}
	moves := func(name string, change func(*template)) {
		list = append(list, action{name: "apply-placement-" + name, possible: hasRoom, applies: true, do: func(w, _ *world) {
			w.applyNew(func(t *template) { t.placement++; change(t) })
		}})
	}
	moves("minor", func(t *template) { t.minor = 1 })
	moves("crashing", func(t *template) { t.flaw = crashes })
	moves("unpullable", func(t *template) { t.flaw = unpullable })
	moves("conflicting", func(t *template) { t.objection = conflicts })
	return list
}

func (w *world) startPoolDrain(by *drainer, first int) {
	for i := range w.slots {
		w.slots[i].fitsFrom = max(w.slots[i].fitsFrom, firstOfNewPools)
	}
	w.poolEnds = w.now + by.limit
	w.drainNodes(by, first, w.onOldPool)
}

func (w *world) onOldPool(i int) bool {
	return w.hasNode(i) && w.templateOf(i).placement < firstOfNewPools
}
