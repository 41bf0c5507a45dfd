package measure

import "time"

// Request is the way of one event to the function, from the broker until the answer. It includes the wait for a slot.
type Request struct {
	Set  string
	At   time.Time
	Took time.Duration
}

// Load is the worst that some requests have come to.
type Load struct {
	AtOnce    int // requests under way at the same moment
	ForOneSet int // the same for one StatefulSet
	Longest   time.Duration
}

// LoadOf looks at the beginning of each request, because only then can their number rise.
func LoadOf(requests []Request) (load Load) {
	for _, r := range requests {
		all, ofItsSet := 0, 0
		for _, other := range requests {
			if other.At.After(r.At) || !other.At.Add(other.Took).After(r.At) {
				continue
			}
			all++
			if other.Set == r.Set {
				ofItsSet++
			}
		}
		load = Load{AtOnce: max(load.AtOnce, all), ForOneSet: max(load.ForOneSet, ofItsSet), Longest: max(load.Longest, r.Took)}
	}
	return load
}
