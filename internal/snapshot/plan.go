package snapshot

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// Plan is a planned replacement of a pod. The gates check whether it is safe.
type Plan struct {
	Pod       int  // index of the pod to replace; -1 to ask only about the health of the cluster
	PodBroken bool // the pod is already down, so it need not be healthy
	Evicts    bool // another program evicts the pod, so an object that is merely unreadable is no objection

	alsoDown          PodSet
	IgnoreUnreachable bool // only for messages, to find out whether a gate fails only because members do not answer
}

// Despite returns the plan for a cluster in which these pods are down too. The others must still be a quorum.
func (p Plan) Despite(down ...int) Plan {
	p.alsoDown |= PodSetOf(down...)
	return p
}

// MayBeDown says that pod i is known to be broken, so it need not be healthy.
func (p Plan) MayBeDown(i int) bool { return p.PodBroken && i == p.Pod || p.alsoDown&PodSetOf(i) != 0 }

// HealthOnly is the plan to replace no pod. The gates then say only whether the cluster is
// healthy.
var HealthOnly = Plan{Pod: -1}

// PodSet has a bit for the index of each pod. Unlike a slice, it lets findings be compared with ==.
type PodSet uint16

// Indexes lists the pods, the lowest index first.
func (p PodSet) Indexes() []int { return lookup.Indexes(MaxReplicas, p.Has) }

func (p PodSet) First() int { return lookup.At(p.Indexes(), 0) }

func (p PodSet) All(holds func(i int) bool) bool {
	return p != 0 && !slices.ContainsFunc(p.Indexes(), func(i int) bool { return !holds(i) })
}

func (p PodSet) Has(i int) bool { return p&PodSetOf(i) != 0 }

func PodSetOf(indexes ...int) (set PodSet) {
	for _, i := range indexes {
		set |= 1 << i
	}
	return set
}
