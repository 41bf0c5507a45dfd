package trigger

import (
	"net/http"
	"regexp"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/etcdroll/etcdroll/pkg/trigger/webhook"
)

// Metrics are the trigger's counters. The trigger also serves the metrics of the StatefulSets, because Prometheus
// cannot scrape a function that is scaled to zero.
type Metrics struct {
	Registry *prometheus.Registry

	eventsSent     *prometheus.CounterVec
	eventsReceived *prometheus.CounterVec
	deadLetters    *prometheus.CounterVec
	evictions      *prometheus.CounterVec
	deliveryTime   prometheus.Histogram
	isSending      prometheus.Gauge
	lastSync       *prometheus.GaugeVec
	served         *prometheus.GaugeVec
}

// NewMetrics registers the counters in a new registry.
func NewMetrics() *Metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	factory := promauto.With(registry)
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return factory.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	m := &Metrics{
		Registry:       registry,
		eventsSent:     counter("etcdroll_events_sent_total", "Events posted to the sink, by type and result: accepted, refused or failed.", "type", "result"),
		eventsReceived: counter("etcdroll_events_received_total", "Events in the function's answers, by type.", "type"),
		deadLetters:    counter("etcdroll_dead_letters_total", "Events that a broker could not deliver, by type.", "type"),
		evictions:      counter("etcdroll_evictions_total", "Requests to evict a pod of a managed StatefulSet, by result: allowed, refused, unreviewed if the trigger allowed it without the function, or late if the API server did not wait for the answer.", "result"),
		deliveryTime: factory.NewHistogram(prometheus.HistogramOpts{
			Name: "etcdroll_delivery_seconds", Help: "Histogram of the time from posting an event to the answer.",
			Buckets: []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30},
		}),
		lastSync: factory.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcdroll_informer_last_sync_timestamp_seconds", Help: "When the API server last accepted a list or a watch of this resource. A time over ten minutes ago means that the cache is behind.",
		}, []string{"resource"}),
		served: factory.NewGaugeVec(prometheus.GaugeOpts{
			Name: "etcdroll_namespace_served", Help: "1 if the trigger watches this namespace of its list, 0 if it may not read it.",
		}, []string{"namespace"}),
		isSending: factory.NewGauge(prometheus.GaugeOpts{
			Name: "etcdroll_leading", Help: "1 if this replica sends events.",
		}),
	}
	m.evictions.WithLabelValues(webhook.Unreviewed) // starts at 0, so that an alert notices the first one
	m.evictions.WithLabelValues(webhook.Late)
	return m
}

// Sent counts one event that was posted to the sink.
func (m *Metrics) Sent(eventType, result string, took time.Duration) {
	m.eventsSent.WithLabelValues(shortType(eventType), result).Inc()
	m.deliveryTime.Observe(took.Seconds())
}

// Replied counts one event in a response.
func (m *Metrics) Replied(eventType string) {
	m.eventsReceived.WithLabelValues(shortType(eventType)).Inc()
}

// DeadLetter counts one event that a broker could not deliver.
func (m *Metrics) DeadLetter(eventType string) {
	m.deadLetters.WithLabelValues(shortType(eventType)).Inc()
}

// Evicted counts one request to evict a pod.
func (m *Metrics) Evicted(result string) { m.evictions.WithLabelValues(result).Inc() }

// SetLeading records that this replica sends events.
func (m *Metrics) SetLeading() { m.isSending.Set(1) }

// setServed records whether the trigger serves a namespace. One that watches all namespaces has no list, and no value.
func (m *Metrics) setServed(namespace string, served bool) {
	if namespace != "" {
		m.served.WithLabelValues(namespace).Set(boolValue(served))
	}
}

var knownType = regexp.MustCompile(`^dev\.etcdroll\.[^.]*\.(diverged|held|continue|resume|stepped|blocked|halted|converged)\.v1$`)

// shortType returns the value of the label "type". A sink can respond with events of any type, and each new value would
// cost memory. So all unknown types become "other".
func shortType(eventType string) string {
	if match := knownType.FindStringSubmatch(eventType); match != nil {
		return match[1]
	}
	return "other"
}

// Handler serves all metrics.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.Registry, promhttp.HandlerOpts{})
}
