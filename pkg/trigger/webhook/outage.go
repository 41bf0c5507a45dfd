package webhook

import (
	"sync"
	"time"
)

// Outage measures for how long roll-fn has not answered events about evictions. After OutageLimit, evictions are allowed
// without it. Any answer ends the outage: a response or, also behind a broker, a change of a StatefulSet.
type Outage struct {
	mu          sync.Mutex
	since, last time.Time // the first and the last event without an answer
}

// longestPause is how long an outage lasts without another event. A tool may pause for a minute after each refusal, and
// each trigger gets only some of its requests.
const longestPause = 10 * time.Minute

// noAnswer records an event without a response.
func (o *Outage) noAnswer(now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if now.Sub(o.last) > longestPause { // nothing is known about the time in between
		o.since = now
	}
	o.last = now
}

// End is called when roll-fn has shown that it works. From now on, evictions need its permission again.
func (o *Outage) End() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.since, o.last = time.Time{}, time.Time{}
}

// exceedsLimit says that there is an outage, and that it has lasted for more than OutageLimit.
func (o *Outage) exceedsLimit() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.since.IsZero() && time.Since(o.since) > OutageLimit
}
