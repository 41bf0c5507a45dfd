package sim

// maxReconciliationsWithoutFaults is how many events etcdroll may handle from the last fault until the
// rollout is stable, with n replicas.
//
// Per replica, 160 events are enough. The replacement of a pod causes about 16 changes, and each change
// causes an event. etcdroll answers an event with the next one, which arrives a second later, until a
// step makes these events invalid. That takes about 10 events for each of the 16 changes.
//
// Once per rollout, two timeouts can pass, which take 38 seconds together. If eight such sequences of
// events are running, each adds one event per second: 8 * 38, about 310 events.
func maxReconciliationsWithoutFaults(n int) int { return 310 + 160*n }

// checkReconciliations checks how many events etcdroll has handled. The limit is twice as high if the
// channel still repeats some of them.
func (w *world) checkReconciliations(reconciliations int, when string) {
	n, limit := w.replicas, maxReconciliationsWithoutFaults(w.replicas)+w.allowance().reconciliations
	if w.badChannel() {
		limit *= 2
	} else {
		w.coverage.maxReconciliations[n] = max(w.coverage.maxReconciliations[n], reconciliations-w.allowance().reconciliations)
	}
	if reconciliations > limit {
		w.violated(rolloutEnds, "%d reconciliations %s, with %d replicas", reconciliations, when, n)
	}
}
