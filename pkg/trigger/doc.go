// Package trigger watches StatefulSets, and sends an event to roll-fn when a rollout needs its next step.
//
// Informers keep the managed StatefulSets and the metadata of their pods in memory (cache.go). After each change, the
// trigger makes the same decision as roll-fn ([roll.Next]). If there is nothing to do, it sends nothing. Otherwise it
// sends events until there is nothing to do. An event only starts a check: roll-fn reads the cluster itself before
// it acts. Each event names the state that the trigger has seen, so that roll-fn can tell a late one.
//
// A listed namespace that the trigger may not read is left out until it returns (namespaces.go).
//
// The trigger sends an event
//
//   - at once, after a change that roll-fn has not made itself,
//   - within about a minute, if the settings of a waiting rollout change and it may read them (settings.go),
//   - at the time that roll-fn's last response names. This response contains the event to send,
//   - after a growing delay, if there was no such response: because the StatefulSet is blocked, because a broker answers
//     for roll-fn, or because the last event could not be delivered.
//
// Behind a broker, it also leaves a pause after each event, so that they do not pile up (pace.go).
//
// The user can limit how many rollouts run at the same time, and in which order they start (fleet.go). The trigger tells
// roll-fn for whom a rollout waits, and roll-fn writes this on the StatefulSet. The trigger stores
// nothing, and may be restarted at any time.
package trigger
