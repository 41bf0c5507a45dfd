package snapshot

import "time"

// Successor is the result of comparing a running member with the pod that would replace it.
type Successor struct {
	Conflicts  []Conflict
	NotChecked []string // what stays the same, and cannot be read
	Warnings   []string // risks without enough evidence for a conflict
	Notes      []string // what a person should do before the rollout

	// Probation is how long a new pod must be Ready until an unproven liveness probe would have killed it.
	Probation time.Duration

	HigherQuota int64 // of the new pod, in bytes; 0 unless it is higher than the member's

	HigherMinor Answer // the new image has a higher minor version of etcd than the pod's, as far as their names tell

	// MayChangeMinor says that the names of the two images do not show the same minor version. It is false while all members serve.
	MayChangeMinor bool
}

// Conflict is one way in which a new pod disagrees with the stored state, or may do so.
type Conflict struct {
	Code Code
	Kind string // tells conflicts with the same code apart, such as the name of a flag
	What string

	// Root is the one mistake from which this conflict and others follow; "" if none is known.
	Root string

	SafeWay    string // replaces that of the code
	Unreadable bool   // it rests only on an object that etcdroll may not read, so it holds no eviction
	MayEnd     bool   // it rests on the content of a ConfigMap, or lasts only until the next snapshot
}
