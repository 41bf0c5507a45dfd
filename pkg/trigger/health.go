package trigger

import (
	"io"
	"net/http"
	"sync"
	"time"
)

// Health says whether the trigger can do its work. The zero value is not ready.
type Health struct {
	// reviewsEvictions keeps the trigger ready while the function is silent. The API server calls the webhook only on Ready
	// pods, and without one it evicts any member.
	reviewsEvictions bool

	mu          sync.Mutex
	synced      bool      // the cache is filled
	sinkProblem string    // why no event can be delivered; empty after a successful delivery
	failedSet   string    // the StatefulSet of the last event that was not delivered
	readyUntil  time.Time // until then, sinkProblem does not count
}

// SetSynced records that the cache is filled.
func (h *Health) SetSynced() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.synced = true
}

// SetSinkProblem records why no event can be delivered, or "" after a delivery.
func (h *Health) SetSinkProblem(problem string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sinkProblem = problem
}

// readyDespiteSink is long enough for the function to move to another node.
const readyDespiteSink = 2 * time.Minute

// notDelivered records that an event about a StatefulSet did not arrive.
func (h *Health) notDelivered(key, problem string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.reviewsEvictions {
		return
	}
	if h.sinkProblem == "" {
		h.readyUntil = time.Now().Add(readyDespiteSink)
	}
	h.sinkProblem, h.failedSet = problem, key
}

// forgetFailure is for an idle StatefulSet. It gets no more events, so no delivery would clear its failure.
func (h *Health) forgetFailure(key string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.failedSet == key {
		h.sinkProblem = ""
	}
}

// WhyNotReady returns "" if the trigger can do its work, or else the reason why not.
func (h *Health) WhyNotReady() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.sinkProblem != "" && time.Now().After(h.readyUntil):
		return "no event can be delivered: " + h.sinkProblem
	case !h.synced:
		return "the cache is not filled yet"
	}
	return ""
}

// statusHandler answers a health probe: with status 200, or with 503 if problem returns a text.
func statusHandler(problem func() string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		if text := problem(); text != "" {
			http.Error(w, text, http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n")
	}
}
