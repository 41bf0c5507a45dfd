package webhook

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/cache"

	"github.com/etcdroll/etcdroll/internal/stored"
)

const (
	// SilenceLimit is how long a drain waits for the function. That is enough for its pod to move to another node.
	SilenceLimit = 2 * time.Minute
	// longestPause is how long a silence lasts without another request. A tool may pause for a minute after each refusal,
	// and each trigger gets only some of its requests.
	longestPause = 10 * time.Minute
)

// silences remembers since when the function has said nothing about each pod. The zero value is ready.
type silences struct {
	mu    sync.Mutex
	byUID *cache.Expiring
}

type silence struct {
	// since is the arrival of the first request that has got no answer. It is zero after an answer.
	since time.Time
	// lastRefusal is all that a tool learns from a function whose answers always come after the request has ended.
	lastRefusal string
	// storedFor is the request of the last refusal that was found on the StatefulSet.
	storedFor string
}

// update changes the silence about a pod, and returns it.
func (s *silences) update(podUID string, change func(*silence)) silence {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byUID == nil {
		s.byUID = cache.NewExpiring()
	}
	entry, _ := s.byUID.Get(podUID)
	known, _ := entry.(silence)
	if change != nil {
		change(&known)
		s.byUID.Set(podUID, known, longestPause)
	}
	return known
}

// about changes nothing.
func (s *silences) about(podUID string) silence { return s.update(podUID, nil) }

// extend is for a request that has got no answer.
func (s *silences) extend(podUID string, arrived time.Time) silence {
	return s.update(podUID, func(known *silence) {
		if known.since.IsZero() {
			known.since = arrived
		}
	})
}

// end is for each answer. A permission has no refusal.
func (s *silences) end(podUID, refusal string) {
	s.update(podUID, func(known *silence) { known.since, known.lastRefusal = time.Time{}, refusal })
}

// FunctionHasWritten must be called after each write of the function to the StatefulSet. A refusal that it stores is an
// answer about that pod, even if its request has ended, or has gone to another trigger.
func (v *Reviewer) FunctionHasWritten(key string) {
	set, _, found := v.Store.Observe(key, time.Now())
	if !found {
		return
	}
	if r := stored.LastRefusal(set.Annotations); r != nil {
		v.silences.update(r.PodUID, func(known *silence) {
			if known.storedFor != r.Request {
				*known = silence{lastRefusal: r.Why, storedFor: r.Request}
			}
		})
	}
}

func (s silence) exceedsLimit() bool { return !s.since.IsZero() && time.Since(s.since) > SilenceLimit }
