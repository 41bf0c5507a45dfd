package observer

import "time"

func (s Sample) servesPeers() bool { return s.Answered() || s.Stopping }

// timeWithAMemberDown is how long at least one member was down between from and to. A member counts from its first
// sample that is not up until the next one that is. The samples are sorted by time.
func timeWithAMemberDown(samples []Sample, from, to time.Time, up func(Sample) bool) (total time.Duration) {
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
		if up(s) {
			delete(down, s.Index)
		} else {
			down[s.Index] = true
		}
	}
	countUntil(to)
	return total
}
