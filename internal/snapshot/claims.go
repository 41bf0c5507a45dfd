package snapshot

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// Claims says which PersistentVolumeClaims with the data of a member are being deleted.
type Claims struct {
	// Denied says that the function lacks the permission to read them. If only a person lacks it, Read is No, and this is false.
	Denied bool

	Read    Answer         // No: the right to read them is missing. Unknown: no deletion of a pod was in question
	Deleted []DeletedClaim // by the index of the pod

	// Further has, by the index of the pod, its deleted claims after the first, such as that of a separate WAL.
	Further [][]DeletedClaim

	// Newest has, by the index of a pod without a node, when the last of its claims was created. It is zero unless all are Bound.
	Newest []time.Time
}

// DeletedClaim is a claim that only its pod keeps from going. The zero value is none.
type DeletedClaim struct {
	Name, Volume string
	Retained     bool // the reclaim policy of its volume is Retain; only the plugin reads this
}

// Of gives the first claim of the pod at index i that is being deleted.
func (c Claims) Of(i int) DeletedClaim { return lookup.At(c.Deleted, i) }

// AllOf gives each claim of the pod at index i that is being deleted.
func (c Claims) AllOf(i int) []DeletedClaim {
	if c.Of(i).Name == "" {
		return nil
	}
	return append([]DeletedClaim{c.Of(i)}, lookup.At(c.Further, i)...)
}
