// Package events has the CloudEvents of etcdroll: their types (names.go), the payloads with their JSON schemas, and the
// functions that build, send and read them.
//
// An event asks etcdroll to check a StatefulSet, and no event skips a gate. But the events of the trigger also say whether
// a rollout must wait for others ([Hold]). So they name the state for which this was true ([Diverged]), and one about an
// older state lifts no hold and starts no rollout. A forged event can, which is why senders need a token.
//
// The package imports no other package of etcdroll.
package events
