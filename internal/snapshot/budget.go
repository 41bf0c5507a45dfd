package snapshot

import "strings"

// Budget is what the PodDisruptionBudgets say about a rollout, or about the eviction of one pod.
type Budget struct {
	Read  Answer // No: the right to list them is missing
	Found bool
	Name  string // of one that selects the pods; if some forbid a rollout, the first of those

	// Overlap has the names of the budgets that select the same pod, if there are several.
	Overlap []string

	// For a rollout: Forbids is the part of the spec that never lets a pod stop, such as "maxUnavailable: 0"; "" if there
	// is none. AnotherBlocks says that a second budget has such a spec too.
	Forbids       string
	AnotherBlocks bool

	// For an eviction: Allowed is the number of disruptions as Kubernetes has counted it, and Detail says why that is 0.
	// HoldsUnready says that this number also decides about a pod that is not Ready.
	Allowed      int
	Detail       string
	HoldsUnready bool
}

// WhyEvictionsFail names the budgets that select the same pod; "" if no pod has more than one.
func (b Budget) WhyEvictionsFail() string {
	last := len(b.Overlap) - 1
	if last < 1 {
		return ""
	}
	names := strings.Join(b.Overlap[:last], ", ") + " and " + b.Overlap[last]
	return "the PodDisruptionBudgets " + names + " select the same pod, so Kubernetes fails each eviction of it"
}
