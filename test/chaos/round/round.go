// Package round runs one round: it makes a rollout, injects the faults of the plan, and
// records what the judge needs.
package round

import (
	"context"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/testbed"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

const (
	writesPerSecond = 2 // of each client
	// revisionTimeout is how long Kubernetes may take to process a new template.
	revisionTimeout = 30 * time.Second
	// anchorTimeout is how long a fault waits for its moment. Then it is left out.
	anchorTimeout = 2 * time.Minute
)

// MaxDuration is how long the rollout may take after the last fault (invariant I5). Each
// pod may need another restart with its cooldown, and clients need time to reconnect to it. The constant part is for
// clients that reconnect after the last fault, and for retries with long delays: after an outage of the API server,
// the controllers of Kubernetes try again after half a minute.
func MaxDuration(members int) time.Duration {
	return 90*time.Second + time.Duration(members)*30*time.Second
}

// Round is one rollout that is disturbed by faults.
type Round struct {
	*testbed.Testbed
	seat         *Seat
	record       judge.Record
	trouble      *fault.Trouble // nil unless the round has a trouble that begins before the rollout
	reportFrom   observer.Mark  // right before the template changes; the observer's report begins there
	writer       writer.Clients
	resumedHalts map[string]bool // ids of the halts that the round has resumed, as a person would
	schedule     schedule
}

// Run makes a rollout on a new testbed. An error means that the round could not run. Errors
// of etcdroll are in the record.
func Run(ctx context.Context, s *testbed.Testbed, seat *Seat) (judge.Record, error) {
	p := seat.Plan
	r := &Round{Testbed: s, seat: seat, resumedHalts: map[string]bool{}, record: judge.Record{Plan: p, MaxDuration: MaxDuration(p.Shape.Members) + p.Features.Delay(p.Shape.Members)}}
	if err := r.start(ctx); err != nil {
		if r.writer != nil {
			_ = r.writer.Stop(ctx)
		}
		return r.record, fmt.Errorf("start: %w", err)
	}
	r.waitForEnd(ctx)
	r.checkNothingHappens(ctx)
	return r.record, r.collectRecord(ctx)
}

// start moves the leader to the member of the plan, starts to write, causes the trouble, and changes the
// template. The report begins with this change.
func (r *Round) start(ctx context.Context) error {
	if r.Shape.Members > 1 {
		// On younger pods, the early faults would be over before etcdroll takes its first step.
		time.Sleep(dnscache.Reconnected(dnscache.Current()) - r.Observer.ReadyFor()[0])
		if err := r.Set.MoveLeader(ctx, r.record.Plan.Leader); err != nil {
			return err
		}
	}
	var err error
	if r.writer, err = writer.StartClients(ctx, r.Set, writesPerSecond); err != nil {
		return err
	}
	if r.trouble, err = fault.Cause(ctx, r.Testbed); err != nil {
		return fmt.Errorf("%s: %w", r.Trouble.Kind, err)
	}
	r.seat.waitForOthers() // so that a shared fault meets every rollout
	if err := r.changeTemplate(ctx); err != nil {
		return err
	}
	r.seat.waitForOthers() // so that it disturbs no start
	return nil
}

func (r *Round) changeTemplate(ctx context.Context) error {
	r.reportFrom, r.record.Started = r.Observer.Mark(), time.Now()
	r.record.OldRevision = r.Observer.Set().UpdateRevision
	if err := r.StartRollout(ctx, r.record.Plan.Number); err != nil {
		return err
	}
	if r.Trouble.Kind == plan.ScaleUp {
		if err := r.ObserveAllMembers(ctx); err != nil {
			return err
		}
		r.reportFrom, r.record.Started = r.Observer.Mark(), time.Now() // what the new observer has found is no change
	}
	return r.Observer.Until(ctx, revisionTimeout, "Kubernetes has not processed the new template",
		func(v observer.View) bool { return v.Set.UpdateRevision != r.record.OldRevision })
}

// collectRecord adds the reports of the writer and the observer.
func (r *Round) collectRecord(ctx context.Context) error {
	r.record.Acked = r.writer.Stats(r.record.Started).Acked
	if err := r.writer.Stop(ctx); err != nil {
		r.record.WriterError = err.Error()
	}
	if r.trouble != nil {
		r.record.Incidents = append(r.record.Incidents, r.trouble.Incident)
		r.record.Alarmed = r.trouble.Alarmed(ctx)
	}
	r.record.Cordons = fault.Cordons()
	r.record.History = r.Observer.History()
	var err error
	r.record.Report, err = r.Observer.Report(r.reportFrom)
	r.record.Halts = haltsIn(r.record)
	endWithPods(&r.record)
	return err
}

// endWithPods ends each fault of a member when its pod is deleted, because the new pod is
// another process with another network.
func endWithPods(r *judge.Record) {
	for n, i := range r.Incidents {
		for _, p := range r.History.Pods {
			if i.UID != "" && p.UID == i.UID && p.Deleted && p.At.Before(i.To) {
				r.Incidents[n].To = p.At
			}
		}
	}
}
