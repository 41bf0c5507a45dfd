package otlp

import (
	"context"
	"crypto/rand"

	"go.opentelemetry.io/otel/trace"
)

// idsKey is the context key for the IDs of a new span.
type idsKey struct{}

// idsOfEvent makes the IDs of new spans. If the work of a span ends with sending an event, the
// span has the IDs from the traceparent of that event. So the receiver of the event finds this
// span as its parent.
type idsOfEvent struct{}

// NewIDs returns the IDs for a span that has no parent. They are random, unless the work of the span has sent an
// event: the receiver already knows the span by the IDs in this event.
func (ids idsOfEvent) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	if wanted, ok := ctx.Value(idsKey{}).(trace.SpanContext); ok && wanted.IsValid() {
		return wanted.TraceID(), wanted.SpanID()
	}
	var random trace.TraceID
	_, _ = rand.Read(random[:]) // never returns an error
	return random, ids.NewSpanID(ctx, random)
}

// NewSpanID returns the ID for a span in an existing trace. It is random, unless the work of the span has sent an
// event: the receiver already knows the span by the ID in this event.
func (idsOfEvent) NewSpanID(ctx context.Context, traceID trace.TraceID) trace.SpanID {
	if wanted, ok := ctx.Value(idsKey{}).(trace.SpanContext); ok && wanted.IsValid() && wanted.TraceID() == traceID {
		return wanted.SpanID()
	}
	var random trace.SpanID
	_, _ = rand.Read(random[:])
	return random
}
