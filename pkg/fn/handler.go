package fn

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const (
	// maxRequestBody has room for Knative's events, which contain a whole object. Our own
	// events are much smaller.
	maxRequestBody = 64 << 10

	// A step ends at the latest MaxWait + stepTime after its event has arrived, because the HTTP server drops the
	// response after MaxWait + 15 s. So an event that has waited long for its turn gets less than stepTime.
	maxTurnWait = 4 * time.Second         // how much longer than MaxWait an event waits while another event for the same StatefulSet is handled
	stepTime    = 9500 * time.Millisecond // the longest time for one step
	minActTime  = 1500 * time.Millisecond // the part of a step that is reserved for the write; nothing is written if less is left

	// maxTries limits how often a step starts again because the StatefulSet has changed
	// before the write.
	maxTries = 3

	// minPause is the shortest time between two checks while a request polls.
	minPause = 100 * time.Millisecond
)

// Handler takes one step of a rollout for each event, if the step is safe.
type Handler struct {
	Observer   observe.Observer
	Actor      Actor
	Namespaces Namespaces
	Senders    AllowedSenders
	MaxWait    time.Duration // how long a continue event may poll until the next step is possible
	Sink       Poster        // receives the event for the next step; nil: it is in the HTTP response
	Clock      observe.Clock
	Log        *slog.Logger
	Instance   string          // name of this process in Kubernetes Events
	Stopping   <-chan struct{} // closed when the process must end; may be nil
	Spans      events.Spans    // receives a span for each event; nil: no tracing

	// Started is when the process began; see networkGrace. With the zero time there is no grace.
	Started time.Time

	turns turns
}

// Namespaces says where etcdroll may act. The zero value allows no namespace.
type Namespaces struct {
	All   bool
	Named map[string]bool
}

// Allows says whether etcdroll may change StatefulSets in the namespace.
func (n Namespaces) Allows(namespace string) bool { return n.All || n.Named[namespace] }

// ServeHTTP handles one event: it takes a step if one is due, and reports it.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	start := h.Clock()
	parent, request, refusal := h.readRequest(r)
	if refusal != nil {
		level := slog.LevelInfo
		if refusal.Status == http.StatusOK {
			level = slog.LevelDebug // an ignored event; there may be many
		}
		h.Log.Log(r.Context(), level, "event ignored or refused", "status", refusal.Status,
			"type", safetext.OneLine(refusal.Type, 80), "why", safetext.OneLine(refusal.Text, 300))
		refusal.send(r.Context(), w)
		return
	}
	intent := toIntent(parent, request)
	if intent.DryRun {
		h.answerDryRun(w, r, request, intent, parent)
		return
	}
	result := skipped()
	if !h.isSurplus(parent, intent) {
		result = h.handle(r.Context(), request.Target, intent, start)
	}
	detached := context.WithoutCancel(r.Context()) // the step is reported even if the sender has hung up
	var kubeEventsWritten sync.WaitGroup
	withText := !wantsReply(r.Header)
	kubeEventsWritten.Go(func() { h.recordEvents(detached, result, intent, withText) })
	if h.Sink != nil {
		h.postToSink(detached, result, intent, parent)
	}
	withEvent := h.Sink == nil && wantsReply(r.Header)
	response := result.response(intent, withEvent, withText, h.Clock(), parent)
	response.send(detached, w)
	if intent.Kind == roll.Evict {
		h.storeRefusal(detached, result, request.Eviction)
	}
	kubeEventsWritten.Wait() // the caller already has the response
	end := h.Clock()
	logReconciliation(h.Log, request, result, response.Status, end.Sub(start))
	if h.Spans != nil {
		h.Spans.Export(result.span(request, parent, result.nextEvent(intent, end, parent), start, end))
	}
}

// readRequest returns the event and what it asks for, or else the response that refuses
// it. An event that asks for nothing gets status 200 and no event in return, because a
// broker could send that event back to us in an endless loop.
func (h *Handler) readRequest(r *http.Request) (*event.Event, events.Request, *Response) {
	if r.Method != http.MethodPost {
		return nil, events.Request{}, &Response{Status: http.StatusMethodNotAllowed, Text: "only POST"}
	}
	user, refusal := h.Senders.identify(r)
	if refusal != nil {
		return nil, events.Request{}, refusal
	}
	e, err := events.Decode(r.Header, r.Body, maxRequestBody)
	switch {
	case errors.Is(err, events.ErrTooLarge):
		return nil, events.Request{}, &Response{Status: http.StatusRequestEntityTooLarge, Text: err.Error()}
	case errors.Is(err, events.ErrCutOff):
		return nil, events.Request{}, &Response{Status: http.StatusServiceUnavailable, Text: err.Error()}
	case errors.Is(err, events.ErrNotEvent):
		return nil, events.Request{}, &Response{Status: http.StatusUnsupportedMediaType, Text: err.Error()}
	case err != nil:
		return nil, events.Request{}, &Response{Status: http.StatusBadRequest, Text: err.Error()}
	}
	request, err := events.Parse(*e)
	switch {
	case errors.Is(err, events.ErrNoSuchType) && !wantsReply(r.Header): // a broker or a newer trigger has made no slip
		return nil, events.Request{}, &Response{Status: http.StatusBadRequest, Type: e.Type(), Text: err.Error()}
	case errors.Is(err, events.ErrUnknownType):
		return nil, events.Request{}, &Response{Status: http.StatusOK, Type: e.Type()}
	case err != nil && e.Type() == events.TypeResume:
		return nil, events.Request{}, &Response{Status: http.StatusBadRequest, Text: notResumed + err.Error()}
	case err != nil:
		return nil, events.Request{}, &Response{Status: http.StatusBadRequest, Text: err.Error()}
	case !h.Senders.allows(user, request.Kind):
		return nil, events.Request{}, &Response{Status: http.StatusForbidden, Text: user + " may only resume halted rollouts; add it to --senders if it may also start rollouts"}
	case !h.Namespaces.Allows(request.Target.Namespace):
		text := "namespace " + request.Target.Namespace + " is not among --namespaces"
		if request.Kind == events.KindResume {
			text = notResumed + text + ", so this installation does not manage it. Check the subject of the event, which is NAMESPACE/NAME"
		}
		return nil, events.Request{}, &Response{Status: http.StatusForbidden, Text: text}
	}
	return e, request, nil
}

// toIntent returns what the event asks for.
func toIntent(e *event.Event, r events.Request) roll.Intent {
	switch r.Kind {
	case events.KindContinue:
		return roll.Intent{Kind: roll.Continue, Seq: r.Seq}
	case events.KindResume:
		return roll.Intent{Kind: roll.Resume, HaltID: r.HaltID}
	case events.KindHint:
		return roll.Intent{Kind: roll.Hint}
	}
	check := toCheck(e, r)
	if r.Eviction.PodUID != "" {
		return roll.Intent{
			Kind: roll.Evict, PodUID: r.Eviction.PodUID, Request: r.Eviction.Request, Dropped: check.Dropped,
			CanWait: r.Eviction.OnlyReviewed, DryRun: r.Eviction.DryRun, WaitedSeconds: max(0, r.Eviction.WaitedSeconds),
		}
	}
	return check
}

// handle waits until no other event of its queue is handled, and then takes one step. If
// a continue event must first wait, for example until a pod is Ready, handle checks again and
// again until MaxWait is over, or until it must give way. Other events have their turn between these checks.
func (h *Handler) handle(ctx context.Context, target events.Target, intent roll.Intent, start time.Time) *Reconciliation {
	turn := h.turns.join(target, intent)
	defer turn.leave()
	if turn.mustHandle { // even if its sender hangs up
		ctx = context.WithoutCancel(ctx)
	}
	err := turn.wait(ctx, start.Add(h.MaxWait+maxTurnWait))
	if errors.Is(err, errGaveWay) {
		return skipped()
	}
	if err != nil {
		return &Reconciliation{Err: fmt.Errorf("wait until no other event of %s is handled: %w", target, err)}
	}
	for {
		end := earlier(h.Clock(), start.Add(h.MaxWait)).Add(stepTime) // a step that begins after MaxWait gets less time, so that the response is not too late
		result := h.step(ctx, target, intent, end)
		turn.end()
		if result.Err != nil || !result.mayPoll(intent) {
			return result
		}
		if err := h.waitForNextCheck(ctx, turn, result.Decision.After, start); err != nil {
			result.gaveWay = errors.Is(err, errGaveWay)
			return result
		}
	}
}

// step observes, decides and acts. If the StatefulSet has changed before the write, step starts again. It stops
// at the given end.
func (h *Handler) step(ctx context.Context, target events.Target, intent roll.Intent, end time.Time) *Reconciliation {
	observing, cancel := context.WithDeadline(ctx, end.Add(-minActTime)) // leaves time for the write
	defer cancel()
	for try := 1; ; try++ {
		result := h.reconciliation(h.Observer.Decide(observing, target, intent))
		if result.Err != nil {
			return result
		}
		result.Execution, result.Err = h.act(ctx, result.Observation, result.Decision, end)
		for result.Execution.Result == Conflict && h.followRefusal(observing, result) {
			result.Execution, result.Err = h.act(ctx, result.Observation, result.Decision, end)
		}
		if result.Err != nil || result.Execution.Result != Conflict || try == maxTries {
			if intent.Kind == roll.Evict {
				result.settleEviction()
			}
			return result
		}
	}
}

// reconciliation completes what the Observer has decided.
func (h *Handler) reconciliation(observed *observe.Observation, decision roll.Decision, err error) *Reconciliation {
	result := &Reconciliation{Observation: observed, Decision: decision, Err: err}
	if err == nil {
		result.at = h.Clock()
		result.excuseColdStart(h.Started)
		result.nameFaults()
	}
	return result
}

// act carries out the decision if there is enough time until end. It does not stop when the caller
// hangs up.
func (h *Handler) act(ctx context.Context, observed *observe.Observation, decision roll.Decision, end time.Time) (Execution, error) {
	if decision.Write == nil && decision.Effect.Kind == roll.NoEffect {
		return Execution{}, nil
	}
	if decision.Effect.Kind != roll.NoEffect {
		end = earlier(end, observed.CallsEnd()) // later, another instance of roll-fn may take over, and this call could take down a second member
	}
	if ctx.Err() != nil || end.Sub(h.Clock()) < minActTime {
		return Execution{Result: Declined}, nil
	}
	detached, cancel := context.WithDeadline(context.WithoutCancel(ctx), end)
	defer cancel()
	return h.Actor.Act(detached, observed, decision)
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

// waitForNextCheck waits for the given time, and then for the event's turn. After an error there must be no next check,
// for example because the request has no time left.
func (h *Handler) waitForNextCheck(ctx context.Context, turn *turn, wait time.Duration, start time.Time) error {
	wait = max(wait, minPause)
	if h.Clock().Add(wait).After(start.Add(h.MaxWait)) {
		return context.DeadlineExceeded
	}
	turn.poll()
	select {
	case <-time.After(wait):
		return turn.wait(ctx, start.Add(h.MaxWait+maxTurnWait))
	case <-turn.givesWay:
		return errGaveWay
	case <-ctx.Done():
		return ctx.Err()
	case <-h.Stopping:
		return context.Canceled
	}
}

// postToSink sends the events of a step to the sink. Errors are only logged, because the
// trigger sends a new event if the rollout does not continue.
func (h *Handler) postToSink(ctx context.Context, result *Reconciliation, intent roll.Intent, parent *event.Event) {
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	const wantReply = false
	for _, e := range []*event.Event{result.reportEvent(h.Clock(), parent), result.continueEvent(intent, h.Clock(), parent)} {
		if e == nil {
			continue
		}
		answer, err := h.Sink.Send(ctx, *e, wantReply)
		if err != nil {
			h.Log.Warn("event not sent", "set", result.Observation.Target.String(), "type", e.Type(), "error", safetext.OneLine(err.Error(), 300))
		} else if !answer.Accepted() {
			h.Log.Warn("event not accepted", "set", result.Observation.Target.String(), "type", e.Type(), "status", answer.Status, "text", safetext.OneLine(answer.Text, 200))
		}
	}
}

// postTimeout limits postToSink.
const postTimeout = 2 * time.Second
