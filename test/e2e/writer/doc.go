// Package writer writes to an etcd cluster at a steady rate during a rollout. It measures
// the pauses, and checks that no acknowledged write is lost. Clients are three such writers, each with a watch
// and a lease.
package writer
