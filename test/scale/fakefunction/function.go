// Package fakefunction replaces etcdroll's function in tests with many StatefulSets. Like the real
// function, it processes one event at a time per StatefulSet and answers with the event for the
// next step. But it does not contact etcd, and it records all events.
package fakefunction

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
)

// Event is an event that the function has received.
type Event struct {
	At  time.Time
	Set string // its name
}

// Function is an HTTP server that receives events.
type Function struct {
	URL string

	fleet      *fleet.Fleet
	server     *http.Server
	ctx        context.Context // until Stop
	stop       context.CancelFunc
	replacing  sync.WaitGroup
	mayReplace chan struct{} // closed when pods may be replaced

	mu         sync.Mutex
	rolling    map[string]bool // names of StatefulSets
	maxRolling int
	finished   int
	events     []Event
	errors     []error
}

// Start starts the function.
func Start(f *fleet.Fleet) (*Function, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start function: %w", err)
	}
	s := &Function{URL: "http://" + listener.Addr().String(), fleet: f, rolling: map[string]bool{}, mayReplace: make(chan struct{})}
	close(s.mayReplace)
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.server = &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = s.server.Serve(listener) }()
	return s, nil
}

// Stop ends the function.
func (s *Function) Stop() {
	s.stop()
	_ = s.server.Close()
	s.replacing.Wait()
}

// HoldPods makes rollouts stop when their first pod should be replaced, until the test calls
// resume. Call HoldPods before the first event.
func (s *Function) HoldPods() (resume func()) {
	held := make(chan struct{})
	s.mayReplace = held
	return func() { close(held) }
}

// Events returns all events so far.
func (s *Function) Events() []Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.events)
}

// MaxRolling is how many rollouts ran at the same time at most.
func (s *Function) MaxRolling() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.maxRolling
}

// Finished is how many rollouts have finished.
func (s *Function) Finished() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.finished
}

// Rolling returns the names of the StatefulSets that have a rollout now.
func (s *Function) Rolling() map[string]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.rolling)
}

func (s *Function) setRolling(set string, rolling bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !rolling {
		delete(s.rolling, set)
		return
	}
	s.rolling[set] = true
	s.maxRolling = max(s.maxRolling, len(s.rolling))
}

// Err returns the errors since the last call.
func (s *Function) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := errors.Join(s.errors...)
	s.errors = nil
	return err
}

func (s *Function) addError(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() == nil {
		s.errors = append(s.errors, err)
	}
}

// ServeHTTP processes one event.
func (s *Function) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	at := time.Now()
	e, err := events.Decode(r.Header, r.Body, 64<<10)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	request, err := events.Parse(*e)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	s.events = append(s.events, Event{At: at, Set: request.Target.Name})
	s.mu.Unlock()
	a, err := s.step(s.ctx, request)
	w.Header().Set(events.HeaderHandled, "true")
	switch {
	case err != nil:
		s.addError(err)
		w.Header().Set("Retry-After", "2")
		w.WriteHeader(http.StatusServiceUnavailable)
	case a.continues:
		next := events.NewContinue(request.Target, a.seq, time.Now(), time.Now().Add(a.delay), e)
		_ = cehttp.WriteResponseWriter(r.Context(), binding.ToMessage(&next), http.StatusOK, w)
	default:
		w.WriteHeader(a.status)
	}
}
