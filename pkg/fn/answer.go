package fn

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// retryAfterSeconds is how long the sender should wait after a response with status 503.
const retryAfterSeconds = "2"

// Response is the HTTP response to an event. For a sender with "Prefer: reply", a 2xx body is an event or empty:
// Knative's broker always sends this header, turns any other body into status 502, and retries.
type Response struct {
	Status int
	Event  *event.Event
	Text   string // explains an error status, or what came of a resume
	Type   string // type of an ignored event, for the log
}

// continueEvent returns the event that requests the next step, or nil. Each write leads to
// one such event, unless the rollout stops. If nothing was written, only an event with the
// current sequence number of the rollout leads to another one. So repeated events do not
// multiply. An eviction and a hint lead to none, and neither does the lock of a StatefulSet that was found
// unlocked. These happen also while the trigger holds a rollout back, when there is no next step.
// A request that has given way leads to none either, because a broker would deliver it again at once.
func (v *Reconciliation) continueEvent(intent roll.Intent, at time.Time, parent *event.Event) *event.Event {
	wanted := false
	switch {
	case intent.Kind == roll.Evict, intent.Kind == roll.Hint, v.Decision.Reason == rollout.ReasonFoundUnlocked:
		return nil
	case v.gaveWay, v.Err != nil:
		return nil
	case v.hasWritten():
		wanted = v.Decision.Outcome == roll.Stepped || v.Decision.Outcome == roll.Waiting
	case v.mustCheckAgain():
		wanted = intent.Kind == roll.Continue && intent.Seq == v.Observation.Record.Seq
	}
	if !wanted {
		return nil
	}
	return new(events.NewContinue(v.Observation.Target, v.seq(), at, at.Add(v.Decision.After), parent))
}

// mustCheckAgain reports whether etcdroll must observe the StatefulSet again later: it could not carry
// out the decision, does not know whether it has, or only waits.
func (v *Reconciliation) mustCheckAgain() bool {
	switch v.Execution.Result {
	case Declined, Conflict, WriteUnknown:
		return true
	case Nothing, DeletedAgain:
		return v.Decision.Outcome == roll.Waiting
	}
	return false
}

// mayPoll reports whether the request may wait for the next check itself. Only a continue event does, because a broker
// delivers it before its time. The sender of any other event asks again by itself, so its requests would pile up.
func (v *Reconciliation) mayPoll(intent roll.Intent) bool {
	changedMeanwhile := v.Execution.Result == Conflict                     // each change of the StatefulSet or its pods leads to a new event
	mayHaveWritten := v.hasWritten() || v.Execution.Result == WriteUnknown // another check could take a second step
	return intent.Kind == roll.Continue && v.mustCheckAgain() && !changedMeanwhile && !mayHaveWritten
}

// mustResumeLater reports whether the halt or the doubt outlasts the event that resumes it. For example,
// the StatefulSet has changed before each write. Only the sender can send this event again.
func (v *Reconciliation) mustResumeLater(intent roll.Intent) bool {
	if intent.Kind != roll.Resume || v.Observation == nil {
		return false
	}
	if v.resumesDoubt(intent.HaltID) {
		return !v.hasWritten()
	}
	haltEnded := v.hasWritten() && v.Decision.Write.Status.HaltID != intent.HaltID
	return v.Observation.Halted() && v.Observation.Status.HaltID == intent.HaltID && !haltEnded
}

// statusWithoutEvent returns the HTTP status of a response without an event. It tells the sender
// whether the rollout needs more events.
func (v *Reconciliation) statusWithoutEvent() int {
	switch {
	case v.Err != nil:
		return http.StatusServiceUnavailable // the sender must send this event again
	case v.Decision.Reason == rollout.ReasonNotManaged:
		return http.StatusForbidden // etcdroll may not change this StatefulSet
	case v.mustCheckAgain():
		return http.StatusAccepted // a later event continues the rollout
	}
	switch v.Decision.Outcome {
	case roll.Stepped, roll.Waiting, roll.Blocked:
		return http.StatusAccepted
	}
	return http.StatusOK // nothing is left to do
}

// response returns the response to the sender. It contains an event only if withEvent is
// true, and a text with a 2xx status only if withText is.
func (v *Reconciliation) response(intent roll.Intent, withEvent, withText bool, at time.Time, parent *event.Event) Response {
	r := Response{Status: v.statusWithoutEvent()}
	switch {
	case v.Err != nil:
		r.Text = v.Err.Error()
	case v.mustResumeLater(intent):
		r.Status, r.Text = http.StatusServiceUnavailable, "not resumed yet, send the event again: "+v.Decision.Message
	case intent.Kind == roll.Resume && v.Observation != nil && (withText || r.Status == http.StatusForbidden):
		r.Text = v.resumeAnswer(intent.HaltID)
	case r.Status == http.StatusForbidden:
		r.Text = v.Decision.Message
	case withEvent:
		r.Event = v.nextEvent(intent, at, parent)
		if intent.Kind == roll.Evict && v.deniesEviction() { // the tool that wants to evict the pod shows the reason
			r.Event = new(events.NewReport(v.Observation.Target, v.blocked(), at, parent))
		}
	}
	if r.Event != nil {
		r.Status = http.StatusOK
	}
	return r
}

// nextEvent returns the event that requests the next step. If there is none, it returns the
// event that reports the change, or nil.
func (v *Reconciliation) nextEvent(intent roll.Intent, at time.Time, parent *event.Event) *event.Event {
	if e := v.continueEvent(intent, at, parent); e != nil {
		return e
	}
	return v.reportEvent(at, parent)
}

// send writes the whole response at once, with its length. So the sender need not wait
// until the handler has written the Kubernetes Events.
func (r Response) send(ctx context.Context, w http.ResponseWriter) {
	defer http.NewResponseController(w).Flush() // without support for this, the response is sent when the handler ends
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set(events.HeaderHandled, "true")
	if r.Event != nil {
		// etcdroll's own events are valid, so this fails only if the sender hung up. It will send its event again.
		_ = cehttp.WriteResponseWriter(ctx, binding.ToMessage(r.Event), r.Status, w)
		return
	}
	switch r.Status {
	case http.StatusServiceUnavailable:
		w.Header().Set("Retry-After", retryAfterSeconds)
	case http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", "Bearer")
	case http.StatusMethodNotAllowed:
		w.Header().Set("Allow", http.MethodPost)
	}
	body := ""
	if r.Text != "" { // http.Error would remove the length
		body = safetext.OneLine(r.Text, maxNoteLength) + "\n"
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(r.Status)
	_, _ = fmt.Fprint(w, body)
}

// wantsReply reports whether the sender accepts an event in the response. Such a sender
// sets the header "Prefer: reply".
func wantsReply(h http.Header) bool {
	preferences := strings.FieldsFunc(strings.Join(h.Values("Prefer"), ","), func(r rune) bool { return r == ',' || r == ';' || r == ' ' })
	return slices.ContainsFunc(preferences, func(p string) bool { return strings.EqualFold(p, "reply") })
}
