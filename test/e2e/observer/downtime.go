package observer

import "time"

// timeWithAMemberDown is how long at least one member did not answer between from and to. A member counts from its
// first request without an answer until its next answer, so the time for which a pod is Ready does not matter.
// The samples are sorted by time.
func timeWithAMemberDown(samples []Sample, from, to time.Time) (total time.Duration) {
	down := map[int]bool{}
	counted := from
	countUntil := func(at time.Time) {
		if !at.After(counted) {
			return
		}
		if len(down) > 0 {
			total += at.Sub(counted)
		}
		counted = at
	}
	for _, s := range samples {
		countUntil(s.At)
		if s.Answered() {
			delete(down, s.Index)
		} else {
			down[s.Index] = true
		}
	}
	countUntil(to)
	return total
}
