package sim

import "github.com/etcdroll/etcdroll/internal/snapshot"

// planNode lets a new pod wait for a node, as for an autoscaler. Some wait for longer than ReadyTimeout.
func (w *world) planNode(p *pod) {
	if w.scarceNodes && w.faultsOn && w.chance(0.4) {
		p.nodeAt = w.tick + oneOf(w.dice, w.between(2, 40), w.between(40, 160))
	}
}

// waitsForNode shows the wait in the status of the pod. After the last fault, every pod gets its node.
func (w *world) waitsForNode(p *pod) bool {
	switch {
	case p.nodeAt == 0:
		return false
	case w.faultsOn && w.tick < p.nodeAt:
		p.trouble = snapshot.Unschedulable
		return true
	}
	p.nodeAt, p.trouble = 0, snapshot.NoTrouble
	return false
}
