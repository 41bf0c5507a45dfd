package trigger

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The results of sending an event, as in the label "result" of the metrics.
const (
	accepted = "accepted"
	refused  = "refused" // roll-fn works, but refuses this event
	failed   = "failed"  // the event did not arrive; it must be sent again
)

// resultOf says whether the event was accepted, refused or not delivered.
func resultOf(response events.Response, err error) string {
	if err != nil {
		return failed
	}
	switch response.Status {
	case http.StatusBadRequest, http.StatusForbidden, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType:
		return refused
	}
	if response.Accepted() {
		return accepted
	}
	return failed
}

// report records the result of sending an event in the metrics, the health probe, the log and the trace.
func (t *Trigger) report(observed roll.Observed, e event.Event, response events.Response, err error, begin time.Time) {
	end, result, detail := time.Now(), resultOf(response, err), response.Text
	if err != nil {
		detail = err.Error()
	}
	t.Metrics.Sent(e.Type(), result, end.Sub(begin))
	if response.Reply != nil {
		t.Metrics.Replied(response.Reply.Type())
	}
	if result == failed {
		t.Health.notDelivered(targetOf(observed).String(), detail)
	} else {
		t.Health.SetSinkProblem("")
	}
	attrs := []slog.Attr{
		slog.String("set", targetOf(observed).String()), slog.String("target", observed.Set.UpdateRevision), slog.String("phase", string(observed.Status.Phase)),
		slog.String("event", e.Type()), slog.String("result", result),
	}
	level := slog.LevelDebug
	if result != accepted {
		level = slog.LevelWarn
	}
	t.Log.LogAttrs(context.Background(), level, "event sent", append(attrs,
		slog.String("id", e.ID()), slog.Int("status", response.Status), slog.String("detail", detail))...)
	if t.Spans == nil {
		return
	}
	s := events.Span{Start: begin, End: end, Attrs: attrs}
	if e.Type() == events.TypeContinue { // roll-fn has made this event, so this span belongs below that of roll-fn
		s.Name, s.Parent = "continue", events.TraceOf(&e)
	} else { // the trigger has made this event, to ask roll-fn for a step
		s.Name, s.Produced = "ask", events.TraceOf(&e)
	}
	if result != accepted {
		s.Failure = detail
	}
	t.Spans.Export(s)
}
