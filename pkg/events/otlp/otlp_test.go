package otlp

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/collector"
)

var target = events.Target{Namespace: "ns", Name: "etcd"}

// setEnv sets environment variables for the test, because the library of OpenTelemetry reads them itself. It also
// returns a function that reads them, which New needs.
func setEnv(t *testing.T, pairs ...string) func(string) string {
	values := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		values[pairs[i]] = pairs[i+1]
		t.Setenv(pairs[i], pairs[i+1])
	}
	return func(name string) string { return values[name] }
}

func TestNothingIsSentUnlessACollectorIsNamed(t *testing.T) {
	for name, pairs := range map[string][]string{
		"nothing set": nil,
		"disabled":    {"OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1", "OTEL_SDK_DISABLED", "true"},
		"no exporter": {"OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1", "OTEL_TRACES_EXPORTER", "none"},
	} {
		t.Run(name, func(t *testing.T) {
			e, err := New(t.Context(), setEnv(t, pairs...), "roll-fn", "v1", slog.Default())
			if e != nil || err != nil {
				t.Errorf("exporter %v, error %v", e, err)
			}
			e.Export(events.Span{Name: "reconciliation"}) // a nil exporter must not panic
			e.CloseAndLog(slog.Default())
		})
	}
}

func TestUnsupportedProtocolIsAnError(t *testing.T) {
	_, err := New(t.Context(), setEnv(t, "OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1", "OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"),
		"roll-fn", "v1", slog.Default())
	if err == nil || !strings.Contains(err.Error(), "OTEL_EXPORTER_OTLP_PROTOCOL") || !strings.Contains(err.Error(), "http/protobuf") {
		t.Errorf("error %v", err)
	}
}

// The trigger sends an event. roll-fn answers it with a second event, and this one with
// a third. There is a span for each event and for the last reconciliation.
func TestEachSpanIsTheChildOfTheSpanBefore(t *testing.T) {
	c := collector.New()
	defer c.Close()
	e, err := New(t.Context(), setEnv(t, "OTEL_EXPORTER_OTLP_ENDPOINT", c.URL), "roll-fn", "v1", slog.Default())
	if err != nil {
		t.Fatal(err)
	}
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	asked := events.NewDiverged(target, events.Diverged{UID: "u"}, at)
	first := events.NewContinue(target, 1, at, at, &asked)
	second := events.NewContinue(target, 2, at, at, &first)
	e.Export(events.Span{Name: "ask", Produced: events.TraceOf(&asked), Start: at, End: at.Add(time.Second)})
	e.Export(events.Span{Name: "reconciliation", Parent: events.TraceOf(&asked), Produced: events.TraceOf(&first), Start: at, End: at.Add(time.Second)})
	e.Export(events.Span{Name: "reconciliation", Parent: events.TraceOf(&first), Produced: events.TraceOf(&second), Start: at, End: at.Add(time.Second),
		Attrs: []slog.Attr{slog.String("set", "ns/etcd"), slog.String("reason", "")}, Failure: "it broke"})
	e.Export(events.Span{Name: "reconciliation", Parent: events.TraceOf(&second), Start: at, End: at.Add(time.Second)})
	e.CloseAndLog(slog.Default())
	spans := c.Spans()
	if len(spans) != 4 {
		t.Fatalf("%d spans: %+v", len(spans), spans)
	}
	for i, s := range spans {
		parent := ""
		if i > 0 {
			parent = spans[i-1].ID
		}
		if s.Parent != parent || s.Trace != spans[0].Trace || s.Service != "roll-fn" {
			t.Errorf("span %d: %+v", i, s)
		}
	}
	if got := spans[2]; got.Error != "it broke" || got.Attrs["etcdroll.set"] != "ns/etcd" {
		t.Errorf("%+v", got)
	}
	if _, has := spans[2].Attrs["etcdroll.reason"]; has {
		t.Error("the empty attribute was sent")
	}
}

func TestUnreachableCollectorCausesNoDelay(t *testing.T) {
	c := collector.New()
	c.Close() // the address now refuses connections
	var log bytes.Buffer
	e, err := New(t.Context(), setEnv(t, "OTEL_EXPORTER_OTLP_ENDPOINT", c.URL, "OTEL_EXPORTER_OTLP_TIMEOUT", "100"), "roll-fn", "v1",
		slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	for range 5000 { // more than the exporter keeps in memory
		e.Export(events.Span{Name: "reconciliation", Start: start, End: start})
	}
	if took := time.Since(start); took > time.Second {
		t.Errorf("sending 5000 spans took %s", took)
	}
	e.CloseAndLog(slog.New(slog.DiscardHandler)) // it fails, but must return in time
	if took := time.Since(start); took > 4*time.Second {
		t.Errorf("closing took %s", took)
	}
}
