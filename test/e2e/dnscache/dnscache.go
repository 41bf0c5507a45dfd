// Package dnscache says how long the test clusters cache DNS names. A recreated pod has a new address, so this time
// decides what clients and peers notice of a rollout.
package dnscache

import (
	"os"
	"strconv"
	"time"
)

const (
	// Fast is for tests that are not about clients. On such a cluster, they also use FastGates.
	Fast = 1 * time.Second
	// CoreDNS is the default of CoreDNS. The tests of the guarantees and the chaos rounds use it.
	CoreDNS = 5 * time.Second
	// AddOn is the value in Kubernetes' add-on manifest for CoreDNS.
	AddOn = 30 * time.Second
)

// FastGates is the key "gates" of config.yaml that belongs to Fast: etcdroll hardly waits for clients to reconnect.
func FastGates() map[string]any {
	return map[string]any{"othersReachable": map[string]any{"dnsCacheSeconds": Fast.Seconds(), "reconnectSeconds": 1}}
}

// Current is the cache time of the cluster of test/nodes in which this process runs, or 0 outside of one.
func Current() time.Duration {
	seconds, _ := strconv.Atoi(os.Getenv("ETCDROLL_DNS_CACHE"))
	return time.Duration(seconds) * time.Second
}

// Realistic says whether this process runs in a cluster of test/nodes with a cache as in production.
func Realistic() bool { return Current() > Fast }

// Reconnected is how long after a pod has become Ready every client has a connection to it: the cache has expired,
// and so have gRPC's attempt with the old address and its backoff. etcdroll waits for this, so a rollout that is
// timed must not begin on younger pods.
func Reconnected(cache time.Duration) time.Duration { return cache + 27*time.Second }
