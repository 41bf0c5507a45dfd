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

// report records the result of sending an event in the metrics, the health probe, the log and the trace.
func (t *Trigger) report(observed roll.Observed, e event.Event, response events.Response, err error, begin time.Time) {
	end, result, detail := time.Now(), events.ResultOf(response, err), response.Text
	if err != nil {
		detail = err.Error()
	}
	t.Metrics.Sent(e.Type(), result, end.Sub(begin))
	if response.Reply != nil {
		t.Metrics.Replied(response.Reply.Type())
	}
	if result == events.ResultFailed && !failedInTheFunction(response) {
		t.Health.notDelivered(targetOf(observed).String(), detail)
	} else {
		t.Health.SetSinkProblem("")
	}
	// roll-fn answers with 503 if the namespace has lost its Roles, while the trigger's watch can stay open.
	if c, isCache := t.Store.(*Cache); isCache && response.Status == http.StatusServiceUnavailable {
		c.doubt(observed.Set.Namespace)
	}
	attrs := []slog.Attr{
		slog.String("set", targetOf(observed).String()), slog.String("target", observed.Set.UpdateRevision), slog.String("phase", string(observed.Status.Phase)),
		slog.String("event", e.Type()), slog.String("result", result),
	}
	level, failure := slog.LevelDebug, ""
	if result != events.ResultAccepted {
		level, failure = slog.LevelWarn, detail
	}
	t.Log.LogAttrs(context.Background(), level, "event sent", append(attrs,
		slog.String("id", e.ID()), slog.Int("status", response.Status), slog.String("detail", detail))...)
	if t.Spans == nil {
		return
	}
	s := events.Span{Start: begin, End: end, Attrs: attrs, Failure: failure}
	if e.Type() == events.TypeContinue { // roll-fn has made this event, so this span belongs below that of roll-fn
		s.Name, s.Parent = "continue", events.TraceOf(&e)
	} else { // the trigger has made this event, to ask roll-fn for a step
		s.Name, s.Produced = "ask", events.TraceOf(&e)
	}
	t.Spans.Export(s)
}

// failedInTheFunction says that the event has arrived, so the fault may be that of one StatefulSet, such as a missing
// Role in its namespace. The function gives each of its 503s a Retry-After, unlike an ingress that has no function behind it.
func failedInTheFunction(response events.Response) bool {
	return response.Status == http.StatusServiceUnavailable && response.RetryAfter > 0
}
