package observer

import "slices"

// History is everything that the observer has seen, for tests that make their own checks.
type History struct {
	Sets    []SetState
	Pods    []PodState
	Jobs    []JobState
	Samples []Sample // by time
}

// History returns everything since the start of the observer.
func (o *Observer) History() History {
	o.mu.Lock()
	defer o.mu.Unlock()
	h := History{Sets: slices.Clone(o.sets), Pods: slices.Clone(o.pods), Jobs: slices.Clone(o.jobs), Samples: slices.Clone(o.samples)}
	slices.SortStableFunc(h.Samples, func(a, b Sample) int { return a.At.Compare(b.At) })
	return h
}
