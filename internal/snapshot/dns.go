package snapshot

import "time"

// DNS is what the cluster's DNS has answered. The zero value is a DNS that could not be asked.
type DNS struct {
	CacheTime time.Duration // how long a cache may keep an answer; 0 when unknown
	Names     []Name        // by the index of the pod

	// PublishesUnready says that the headless Services are known to give a pod its name before it is Ready.
	PublishesUnready bool
}

// Name is the answer for the name of one pod.
type Name struct {
	Current Answer // Yes: the pod's address; No: another address; Unknown: the name did not resolve
	Address string // the other address
}
