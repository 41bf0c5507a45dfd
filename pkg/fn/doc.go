// Package fn is the main part of the program roll-fn, which the documents call etcdroll. For
// each event, roll-fn takes at most one step of a rollout:
//
//   - It reads the StatefulSet, its pods and its members (package observe).
//   - Package roll decides what the next step is.
//   - roll-fn writes the step to the StatefulSet. The API server refuses the write if
//     the StatefulSet has changed since it was read.
//   - If the step needs it, roll-fn then moves the leader or deletes a pod.
//   - The HTTP response contains the event that requests the next step.
//
// Handling one event in this way is called a reconciliation. roll-fn keeps nothing between
// two events: no cache, no connection to a member, no certificate.
//
// The files: handler.go reads the event, turns.go handles one event at a time for each
// StatefulSet and for each pod to evict, and keeps slots free, act.go carries out the decision,
// refusals.go keeps a decision valid beside refused evictions, reconciliation.go,
// kubeevents.go and log.go report what happened, and answer.go makes the response.
package fn
