// Package fakebroker replaces Knative between the trigger and a function that runs in this process. It has the traits
// of config/broker that let events pile up: it accepts each event at once, lets only ten requests into the function
// while the others wait in one queue, and delivers a continue event from an answer at once. It retries nothing.
package fakebroker

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// The settings of the function in config/broker.
const (
	slots   = 10
	maxWait = 20 * time.Second
)

// Delivery is an event that the function has answered.
type Delivery struct {
	measure.Request
	Event  event.Event
	Queued time.Duration // until it had a slot
	Status int
}

// Broker delivers events to one function.
type Broker struct {
	// Loses says whether an event gets lost on its way. If it is nil, none does.
	Loses func(event.Event) bool

	function http.Handler
	slots    chan struct{}
	underWay sync.WaitGroup

	mu         sync.Mutex
	deliveries []Delivery
}

// ServeHTTP accepts an event.
func (b *Broker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e, err := events.Decode(r.Header, r.Body, events.MaxRequestData)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	b.Post(*e)
	w.WriteHeader(http.StatusAccepted)
}

// Post delivers the event in the background.
func (b *Broker) Post(e event.Event) {
	if b.Loses != nil && b.Loses(e) {
		return
	}
	b.underWay.Go(func() {
		if reply := b.deliver(e); reply != nil && reply.Type() == events.TypeContinue {
			b.Post(*reply)
		}
	})
}

func (b *Broker) deliver(e event.Event) (reply *event.Event) {
	ctx := context.WithValue(context.Background(), subjectKey{}, e.Subject())
	request, answer := httptest.NewRequestWithContext(ctx, http.MethodPost, "/", nil), httptest.NewRecorder()
	_ = cehttp.WriteRequest(ctx, binding.ToMessage(&e), request) // after an error, the function answers with one
	request.Header.Set("Prefer", "reply")
	began := time.Now()
	b.slots <- struct{}{}
	queued := time.Since(began)
	b.function.ServeHTTP(answer, request)
	<-b.slots
	b.mu.Lock()
	defer b.mu.Unlock()
	b.deliveries = append(b.deliveries, Delivery{
		Request: measure.Request{Set: e.Subject(), At: began, Took: time.Since(began)}, Event: e, Queued: queued, Status: answer.Code,
	})
	reply, _ = events.Decode(answer.Header(), answer.Body, events.MaxData) // nil if the answer is no event
	return reply
}

// Drain waits until no event is under way, and returns all deliveries. Stop the trigger first.
func (b *Broker) Drain() []Delivery {
	b.underWay.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.deliveries)
}
