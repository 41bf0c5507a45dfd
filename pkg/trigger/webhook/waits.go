package webhook

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
)

// givenUpAfter is the pause after which a request belongs to another drain. Some tools pause for a minute.
const givenUpAfter = 5 * time.Minute

// waits remembers since when tools ask for each pod, for the history. The function cannot know that, because a refusal
// leaves no trace in the record. The zero value is ready.
type waits struct {
	prepare sync.Once
	since   *cache.Expiring
}

// asked returns the time of the first request for this pod.
func (w *waits) asked(podUID string, now time.Time) time.Time {
	w.prepare.Do(func() { w.since = cache.NewExpiring() })
	stored, _ := w.since.Get(podUID)
	first, isKnown := stored.(time.Time)
	if !isKnown {
		first = now
	}
	w.since.Set(podUID, first, givenUpAfter)
	return first
}
