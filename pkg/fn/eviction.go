package fn

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The trigger judges a pod itself once the function has been silent about it for long, and it knows less. So a refusal
// must reach the trigger whatever becomes of its write. A permission exists only as a write, so without one the function
// stays silent, and the drain has a way out.

// deniesEviction says that the function has judged the request, and has no step to take for it now.
func (v *Reconciliation) deniesEviction() bool {
	takesStep := v.Decision.Outcome == roll.Stepped || v.Decision.Outcome == roll.Halted
	return v.Observation != nil && !takesStep
}

// settleEviction says which failures of the write reach the trigger as errors.
func (v *Reconciliation) settleEviction() {
	failure := cmp.Or(v.Err, v.Execution.CallErr)
	switch {
	case v.deniesEviction():
		v.Err, v.Execution.CallErr = nil, failure
	case v.Err != nil, v.Execution.Result == WriteUnknown:
		v.Err, v.Execution.CallErr = fmt.Errorf("it cannot store its decision: %w", failure), nil
	}
}

// storeRefusal comes after the response, which must not wait for an API server that is slow to write.
func (h *Handler) storeRefusal(ctx context.Context, result *Reconciliation, e events.Eviction) {
	d, observed := result.Decision, result.Observation
	isNoNews := d.Reason == rollout.ReasonGone || d.Write != nil // for people; the trigger has its response
	if !result.deniesEviction() || d.Reason == rollout.ReasonNotManaged || isNoNews && !e.NoResponse {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	var err error
	if result.hasWritten() { // its own note has outdated the observed StatefulSet
		later := *observed
		later.Object, _, err = h.Observer.API.GetStatefulSet(ctx, observed.Target.Namespace, observed.Target.Name)
		observed = &later
	}
	if err == nil {
		err = h.Actor.writeRefusal(ctx, observed, e, d)
	}
	if err != nil {
		h.Log.Warn("refusal of an eviction not written", "set", observed.Target.String(), "error", safetext.OneLine(err.Error(), 300))
	}
}

// answerDryRun only decides. It takes no turn, so no other event gives way to it.
//
// The answer is the report that the decision would have. A broker would publish that as if it had happened. So the trigger
// sends a dry run without asking for a reply, and one that comes with that header, as each event of a broker does, gets none.
func (h *Handler) answerDryRun(w http.ResponseWriter, r *http.Request, request events.Request, intent roll.Intent, parent *event.Event) {
	if wantsReply(r.Header) {
		Response{Status: http.StatusOK}.send(r.Context(), w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), stepTime)
	defer cancel()
	start := h.Clock()
	result := h.reconciliation(h.Observer.Decide(ctx, request.Target, intent))
	response := Response{Status: http.StatusOK}
	switch {
	case result.Err != nil:
		response = Response{Status: http.StatusServiceUnavailable, Text: result.Err.Error()}
	case result.Decision.Eviction == roll.Permits:
		response.Event = new(events.NewReport(request.Target, result.stepped(), h.Clock(), parent))
	default:
		response.Event = new(events.NewReport(request.Target, result.blocked(), h.Clock(), parent))
	}
	response.send(ctx, w)
	logReconciliation(h.Log.With("dryRun", true), request, result, response.Status, h.Clock().Sub(start))
}
