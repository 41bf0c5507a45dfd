package events

import (
	"regexp"
	"strings"

	"github.com/cloudevents/sdk-go/v2/event"
	"github.com/cloudevents/sdk-go/v2/extensions"
)

// Trace is a W3C trace context. The zero value is no trace.
type Trace struct {
	// Parent is "00-<trace id>-<span id>-<flags>".
	Parent string
	// State is the tracestate. etcdroll passes it on unchanged.
	State string
}

var traceParent = regexp.MustCompile(`^00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$`)

const maxTraceState = 512

// TraceOf returns the trace context of an event. It returns the zero Trace if the event is nil or its trace context is
// invalid, because a broken trace must not stop a rollout.
func TraceOf(e *event.Event) Trace {
	if e == nil || e.Context == nil {
		return Trace{}
	}
	sent, _ := extensions.GetDistributedTracingExtension(*e)
	if !traceParent.MatchString(sent.TraceParent) {
		return Trace{}
	}
	t := Trace{Parent: sent.TraceParent}
	if state := sent.TraceState; len(state) <= maxTraceState && !strings.ContainsAny(state, "\r\n") {
		t.State = state
	}
	return t
}

// sampled are the flags of a trace that tracing tools should record.
const sampled = "01"

// rootTrace is the trace context of an event that answers no other event. The trace id is derived from about, which names
// the rollout, so that all events about one rollout are in one trace. The span id is derived from the event id, so that a
// repeated event gets the same span.
func rootTrace(about, id string) Trace {
	return Trace{Parent: "00-" + fingerprint("trace", about) + "-" + fingerprint("span", id)[:16] + "-" + sampled}
}

// childTrace continues the trace of parent, or starts a new trace if parent has none.
func childTrace(id string, parent *event.Event) Trace {
	from := TraceOf(parent)
	if from.Parent == "" {
		return rootTrace(id, id)
	}
	parts := strings.Split(from.Parent, "-") // version, trace id, span id, flags
	parts[2] = fingerprint("span", id)[:16]
	return Trace{Parent: strings.Join(parts, "-"), State: from.State}
}

// setTrace stores the trace context in the attributes of the event.
func setTrace(e *event.Event, t Trace) {
	extensions.DistributedTracingExtension{TraceParent: t.Parent, TraceState: t.State}.AddTracingAttributes(e)
}
