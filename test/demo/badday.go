package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/upgrade"
)

// badDayLasts leaves time to connect and to read the writes back, within a minute.
const badDayLasts = 35 * time.Second

// badDay gives the upgraded clusters the same harmful template, at the same time.
func (d demo) badDay(ctx context.Context, clusters []*upgrade.Cluster) ([]result, error) {
	d.screen.say("\nNow a bad day. The tuned cluster and that of etcdroll get %s, less than their data needs.", upgrade.QuotaBelowSize)
	results, errs := make([]result, len(clusters)), make([]error, len(clusters))
	var changes sync.WaitGroup
	for i, c := range clusters {
		changes.Go(func() {
			results[i].method = c.Method
			results[i].Result, errs[i] = c.Measure(ctx, upgrade.Rollout{
				Change: etcdset.WithFlag(upgrade.QuotaBelowSize), WritesPerSecond: d.writesOfEachClient(), For: badDayLasts, Brief: true,
			})
		})
	}
	changes.Wait()
	return results, errors.Join(errs...)
}

// reportBadDay prints what each method has done, and etcdroll's reason.
func reportBadDay(to io.Writer, results []result) {
	for _, r := range results {
		_, _ = fmt.Fprintf(to, "\n%s, after %.0f s: %d of %d members restarted, %.0f s without writes, %d failed writes\n",
			r.name(), r.measuredFor().Seconds(), len(r.Report.Deletions), upgrade.Members, r.WithoutWrites.Seconds(), r.Writes.Failed)
		if written := r.Report.Final.Set.Annotations; r.method.Etcdroll {
			_, _ = fmt.Fprintf(to, "  %s: %s\n", written[events.AnnotationPhase], written[events.AnnotationMessage])
		}
	}
}
