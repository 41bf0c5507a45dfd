package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/scale/fakefunction"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
)

// bench measures one size.
type bench struct {
	cluster  *cluster.Cluster
	programs product.Programs
	sets     int
	idle     time.Duration
	row      row // the results

	fleet    *fleet.Fleet
	function *fakefunction.Function
	trigger  *product.Part
}

func (b *bench) stop() {
	if b.trigger != nil {
		b.trigger.Stop()
	}
	if b.function != nil {
		b.function.Stop()
	}
}

// startTrigger measures the time until the trigger is ready, which means that its caches are
// filled.
func (b *bench) startTrigger(context.Context) error {
	var err error
	if b.function, err = fakefunction.Start(b.fleet); err != nil {
		return err
	}
	began := time.Now()
	b.trigger, err = b.fleet.Installation.StartTrigger(b.function.URL, "--log-level=info")
	if err != nil {
		return err
	}
	b.row.seconds("start_s", time.Since(began))
	return b.measureMemory("start")
}

func (b *bench) measureMemory(when string) error {
	m, err := measure.MemoryOf(b.trigger.PID())
	if err != nil {
		return err
	}
	b.row["rss_"+when+"_mib"] = fmt.Sprintf("%.1f", float64(m.Now)/measure.MiB)
	b.row["peak_"+when+"_mib"] = fmt.Sprintf("%.1f", float64(m.Peak)/measure.MiB)
	return nil
}

// measureIdle measures for a while without any change.
func (b *bench) measureIdle(ctx context.Context) error {
	if err := b.waitNoEvents(ctx); err != nil {
		return err
	}
	events, from := len(b.function.Events()), time.Now()
	before, err := measure.ProcessorTime(b.trigger.PID())
	if err != nil {
		return err
	}
	select {
	case <-time.After(b.idle):
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	after, err := measure.ProcessorTime(b.trigger.PID())
	if err != nil {
		return err
	}
	b.row.seconds("idle_s", b.idle)
	b.row["idle_cpu_percent"] = fmt.Sprintf("%.2f", 100*(after-before).Seconds()/b.idle.Seconds())
	b.row["idle_events"] = fmt.Sprint(len(b.function.Events()) - events)
	entries, err := audit.FinishedBetween(b.cluster.AuditLog, from, time.Now(), b.fleet.Installation.TriggerUser())
	if err != nil {
		return err
	}
	writes, renewals := 0, 0
	for _, e := range entries {
		switch {
		case e.IsWrite() && e.Object.Resource == "leases":
			renewals++
		case e.IsWrite():
			writes++
		}
	}
	b.row["idle_writes"], b.row["idle_lease_renewals"] = fmt.Sprint(writes), fmt.Sprint(renewals)
	return errors.Join(b.countWatches(), b.measureMemory("idle"))
}

// waitNoEvents waits until the trigger has sent no event for 3 s.
func (b *bench) waitNoEvents(ctx context.Context) error {
	return waitUntil(ctx, time.Minute, "the trigger still sends events", func() (bool, error) {
		events := b.function.Events()
		return len(events) == 0 || time.Since(events[len(events)-1].At) > 3*time.Second, b.function.Err()
	})
}

// countWatches counts the watches that the trigger has started so far.
func (b *bench) countWatches() error {
	entries, err := audit.AllRequests(b.cluster.AuditLog, b.fleet.Installation.TriggerUser())
	if err != nil {
		return err
	}
	count := map[string]int{}
	for _, e := range entries {
		if e.Verb == "watch" {
			count[e.Object.Resource]++
		}
	}
	b.row["watches_statefulsets"], b.row["watches_pods"] = fmt.Sprint(count["statefulsets"]), fmt.Sprint(count["pods"])
	delete(count, "statefulsets")
	delete(count, "pods")
	b.row["watches_other"] = fmt.Sprint(len(count))
	return nil
}

// scrape reads the metrics once, as Prometheus does.
func (b *bench) scrape(context.Context) error {
	began := time.Now()
	response, err := http.Get(b.trigger.URL + "/metrics")
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	n, err := io.Copy(io.Discard, response.Body)
	if err != nil {
		return err
	}
	b.row.seconds("scrape_s", time.Since(began))
	b.row["scrape_mib"] = fmt.Sprintf("%.1f", float64(n)/measure.MiB)
	return b.measureMemory("scrape")
}

func waitUntil(ctx context.Context, timeout time.Duration, failure string, condition func() (bool, error)) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(50 * time.Millisecond) {
		switch ok, err := condition(); {
		case err != nil:
			return err
		case ok:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case time.Now().After(deadline):
			return errors.New(failure)
		}
	}
}

func percentile(sorted []time.Duration, p float64) string {
	at := min(len(sorted)-1, int(p*float64(len(sorted))))
	return fmt.Sprintf("%.0f", float64(sorted[at].Microseconds())/1000)
}
