// Package repeat counts a write that something undoes. It says when to write again, and when to tell people. The
// function, the trigger and the webhook all keep to it, so that none of them loops in silence.
package repeat

import "time"

const (
	// tries is how often a write is made until it is reported.
	tries = 5
	// reportEvery repeats the report before its Kubernetes Event expires, if the write is made once a minute.
	reportEvery = 50

	longestPause = time.Minute

	// Memory is how long a write counts. It outlasts the usual intervals of Argo CD and Flux, 3 and 10 minutes.
	Memory = 15 * time.Minute
)

// Count says how often the same write was made, and when last. The zero value stands for none.
type Count struct {
	Times int       `json:"times"`
	At    time.Time `json:"at"`
}

// Again counts one more write.
func (c Count) Again(now time.Time) Count {
	if !c.IsRecent(now) {
		c.Times = 0
	}
	return Count{Times: c.Times + 1, At: now}
}

// IsRecent says that another write would continue this count.
func (c Count) IsRecent(now time.Time) bool { return now.Sub(c.At) < Memory }

// Wait is the time until the write may be repeated. The first repetition needs none, because an ordinary race, such as
// a late write of the StatefulSet controller, can undo a write once.
func (c Count) Wait(now time.Time) time.Duration {
	if c.Times < 2 {
		return 0
	}
	const doublings = 6
	pause := min(time.Second<<min(c.Times-2, doublings), longestPause)
	// A time in the future comes from a wrong clock, and must not stop the write until then.
	return max(0, pause-now.Sub(c.At).Abs())
}

// IsLoop says that the write has been undone too often for a race.
func (c Count) IsLoop() bool { return c.Times >= tries }

// IsNews says that the last write is worth an Event or a line in the log.
func (c Count) IsNews() bool { return c.IsLoop() && (c.Times-tries)%reportEvery == 0 }
