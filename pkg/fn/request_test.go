package fn

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"

	"github.com/etcdroll/etcdroll/pkg/events"
)

var target = events.Target{Namespace: "db", Name: "etcd"}

// newHandler returns the handler under test. It may change the StatefulSets of the namespace db.
func newHandler(cluster *fakeCluster) *Handler {
	return &Handler{
		Observer: *newObserver(cluster), Actor: Actor{API: cluster}, Namespaces: Namespaces{Named: map[string]bool{"db": true}}, Senders: knownSenders,
		Clock: time.Now, Log: slog.New(slog.DiscardHandler), Instance: "test",
	}
}

// divergedEvent is a request to check the StatefulSet. It names no state, so it is never outdated.
func divergedEvent() event.Event {
	return events.NewDiverged(target, events.Diverged{}, noon)
}

// continueEvent is etcdroll's own request for the next step. seq is the sequence number
// of the rollout record.
func continueEvent(seq int64) event.Event {
	return events.NewContinue(target, seq, noon, time.Time{}, nil)
}

// newRequest returns an HTTP request with the event. The options change the request.
func newRequest(t *testing.T, e event.Event, options ...func(*http.Request)) *http.Request {
	t.Helper()
	r := httptest.NewRequest(http.MethodPost, "/", nil)
	if err := cehttp.WriteRequest(t.Context(), binding.ToMessage(&e), r); err != nil {
		t.Fatal(err)
	}
	for _, o := range options {
		o(r)
	}
	return r
}

// preferReply asks for an event in the response.
func preferReply(r *http.Request) { r.Header.Set("Prefer", "reply") }

// checkedResponse is a response that has passed the checks of sendRequest.
type checkedResponse struct {
	status     int
	event      *event.Event
	text       string
	retryAfter string
}

// sendRequest sends a request as the trigger, unless it has another token. It checks what
// must be true for every response.
func sendRequest(t *testing.T, h http.Handler, r *http.Request) checkedResponse {
	t.Helper()
	if r.Header.Get("Authorization") == "" {
		withToken(triggerToken)(r)
	}
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, r)
	a := checkedResponse{status: recorder.Code, text: recorder.Body.String(), retryAfter: recorder.Header().Get("Retry-After")}
	if e, err := events.Decode(recorder.Header(), bytes.NewReader(recorder.Body.Bytes()), 64<<10); err == nil {
		a.event = e
	}
	switch {
	case recorder.Header().Get("Etcdroll-Handled") == "":
		t.Error("the trigger would take this response for that of a broker")
	case a.status == http.StatusNotFound:
		t.Error("status 404, after which a broker would try again")
	case a.status < 300 && a.text != "" && a.event == nil && (wantsReply(r.Header) || r.Header.Get("Ce-Type") != events.TypeResume):
		t.Errorf("status %d with a body that is not an event: %q", a.status, a.text)
	case a.status == http.StatusServiceUnavailable && a.retryAfter == "":
		t.Error("status 503 without the header Retry-After")
	case a.event != nil && a.status != http.StatusOK:
		t.Errorf("status %d with an event, want 200", a.status)
	}
	return a
}

func sendEvent(t *testing.T, h *Handler, e event.Event, options ...func(*http.Request)) checkedResponse {
	t.Helper()
	return sendRequest(t, h, newRequest(t, e, options...))
}

// eventType returns the type of the event in the response, or "".
func (a checkedResponse) eventType() string {
	if a.event == nil {
		return ""
	}
	return a.event.Type()
}

// seq returns the sequence number of the event in the response.
func (a checkedResponse) seq(t *testing.T) int64 {
	t.Helper()
	text, _ := a.event.Extensions()[events.ExtSequence].(string)
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatalf("sequence %q: %v", text, err)
	}
	return n
}
