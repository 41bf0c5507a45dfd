// Package otlp sends tracing spans to an OpenTelemetry collector. It does nothing unless the
// environment variables of OpenTelemetry name a collector.
package otlp

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/etcdroll/etcdroll/pkg/events"
)

// Exporter sends spans in batches, in the background. A nil Exporter sends none.
type Exporter struct {
	provider *sdktrace.TracerProvider
	tracer   trace.Tracer
}

// Wanted says whether the environment variables of OpenTelemetry name a collector.
func Wanted(getenv func(string) string) bool {
	if strings.EqualFold(getenv("OTEL_SDK_DISABLED"), "true") || getenv("OTEL_TRACES_EXPORTER") == "none" {
		return false
	}
	return getenv("OTEL_EXPORTER_OTLP_ENDPOINT") != "" || getenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT") != ""
}

// New returns an exporter for the collector in the environment variables, or nil if there is
// none. It does not connect yet, so a collector that is down causes no delay.
func New(ctx context.Context, getenv func(string) string, service, version string, log *slog.Logger) (*Exporter, error) {
	if !Wanted(getenv) {
		return nil, nil
	}
	for _, name := range []string{"OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL"} {
		if p := getenv(name); p != "" && p != "http/protobuf" {
			return nil, fmt.Errorf("%s %q: only http/protobuf is supported; use port 4318 of the collector", name, p)
		}
	}
	client, err := otlptracehttp.New(ctx)
	if err != nil {
		return nil, fmt.Errorf("OTEL_EXPORTER_OTLP_*: %w", err)
	}
	process, err := resource.New(ctx, resource.WithAttributes(
		attribute.String("service.name", service), attribute.String("service.version", version)), resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		log.Warn("traces not sent", "error", strings.Join(strings.Fields(err.Error()), " "))
	}))
	provider := sdktrace.NewTracerProvider(sdktrace.WithBatcher(client), sdktrace.WithResource(process), sdktrace.WithIDGenerator(idsOfEvent{}))
	return &Exporter{provider: provider, tracer: provider.Tracer("github.com/etcdroll/etcdroll")}, nil
}

// Export sends a span of work that is done.
func (e *Exporter) Export(s events.Span) {
	if e == nil {
		return
	}
	produced := trace.SpanContextFromContext(contextWithSpan(s.Produced))
	ctx := context.WithValue(contextWithSpan(s.Parent), idsKey{}, produced) // idsOfEvent takes the IDs of the new span from here
	kind := trace.SpanKindConsumer                                          // the work was to handle an event
	if s.Parent == (events.Trace{}) {
		kind = trace.SpanKindProducer // there was no event yet, and the work was to send the first one
	}
	_, span := e.tracer.Start(ctx, s.Name, trace.WithTimestamp(s.Start), trace.WithSpanKind(kind), trace.WithAttributes(attributes(s.Attrs)...))
	if s.Failure != "" {
		span.SetStatus(codes.Error, s.Failure)
	}
	span.End(trace.WithTimestamp(s.End))
}

// closeTimeout limits how long the last spans may delay the end of the process.
const closeTimeout = 2 * time.Second

// CloseAndLog must be called before the process ends. Otherwise the last spans would be lost.
// If the collector is down, it only logs a warning.
func (e *Exporter) CloseAndLog(log *slog.Logger) {
	if e == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := e.provider.Shutdown(ctx); err != nil {
		log.Warn("last traces not sent", "error", err.Error())
	}
}

// contextWithSpan returns a context whose current span is the one in the trace context of an
// event.
func contextWithSpan(t events.Trace) context.Context {
	carrier := propagation.MapCarrier{"traceparent": t.Parent, "tracestate": t.State}
	return propagation.TraceContext{}.Extract(context.Background(), carrier)
}

// attributes converts log attributes to attributes of a span. It drops empty ones.
func attributes(attrs []slog.Attr) []attribute.KeyValue {
	list := make([]attribute.KeyValue, 0, len(attrs))
	for _, a := range attrs {
		key := attribute.Key("etcdroll." + a.Key)
		switch a.Value.Kind() {
		case slog.KindInt64:
			list = append(list, key.Int64(a.Value.Int64()))
		case slog.KindBool:
			list = append(list, key.Bool(a.Value.Bool()))
		default:
			if text := a.Value.String(); text != "" {
				list = append(list, key.String(text))
			}
		}
	}
	return list
}
