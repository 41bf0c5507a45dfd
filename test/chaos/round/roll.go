package round

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/relay"
)

// watchDelay is how long the observer may need until it sees a change that a fault has
// made.
const watchDelay = 500 * time.Millisecond

const pollInterval = 100 * time.Millisecond

// maxResumes is how often a round resumes a halted rollout.
const maxResumes = 3

// waitForEnd injects the faults and waits until the rollout has converged and all faults
// are over, or until the time is over.
func (r *Round) waitForEnd(ctx context.Context) {
	faults := r.startFaults(ctx)
	defer func() { r.record.Incidents = append(r.record.Incidents, faults.finish()...) }()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for ctx.Err() == nil {
		<-tick.C
		v := r.Observer.View()
		over, at := faults.allOver()
		r.record.FaultsOver = at
		if r.trouble != nil {
			r.trouble.FollowAdvice(ctx, v.Set)
		}
		r.followSchedule(ctx, v.Set)
		needsPerson := isHalted(v) && !r.record.Plan.AutoResume()
		switch {
		case !over:
			// The moments of the other faults will not come any more.
			if v.Converged() || needsPerson || time.Since(r.record.Started) > anchorTimeout {
				faults.cancelPending()
			}
		case v.Converged() && v.Set.Record().Done && time.Since(at) > watchDelay: // a drain can last longer than the rollout
			r.record.Converged = convergedAt(r.Observer.History(), at)
			return
		case time.Since(at) > r.record.MaxDuration*time.Duration(1+r.record.Resumed):
			return
		case needsPerson && r.record.Resumed < maxResumes:
			r.resume(ctx, v)
		}
	}
}

func isHalted(v observer.View) bool {
	return v.Set.Annotations[keys.AnnotationPhase] == string(rollout.PhaseHalted)
}

// resume resumes the rollout, as a person does who has read the reason of the halt.
func (r *Round) resume(ctx context.Context, v observer.View) {
	id := v.Set.Annotations[keys.AnnotationHaltID]
	if id == "" || r.resumedHalts[id] {
		return
	}
	r.resumedHalts[id] = true
	if fault.Annotate(ctx, r.Testbed, map[string]any{keys.AnnotationResume: id}) == nil {
		r.record.Resumed++
	}
}

// convergedAt is the time of the last write to the StatefulSet, or the end of the last
// fault if that was later.
func convergedAt(h observer.History, faultsOver time.Time) time.Time {
	at := faultsOver
	if last := h.Sets[len(h.Sets)-1].At; last.After(at) {
		at = last
	}
	return at
}

// haltsIn returns each halt once.
func haltsIn(r judge.Record) (found []judge.Halt) {
	last := ""
	for _, s := range r.History.Sets {
		id := s.Annotations[keys.AnnotationHaltID]
		halted := s.Annotations[keys.AnnotationPhase] == string(rollout.PhaseHalted)
		if halted && id != last && s.At.After(r.Started) {
			found = append(found, judge.Halt{At: s.At, ID: id, Reason: s.Annotations[keys.AnnotationReason], Message: s.Annotations[keys.AnnotationMessage]})
		}
		if halted {
			last = id
		}
	}
	return found
}

const (
	// eventPause is how long no event must arrive until the rollout counts as finished. Delayed events of
	// the last step can still arrive before that.
	eventPause   = 1500 * time.Millisecond
	eventTimeout = 15 * time.Second
	// quietFor is how long nothing may happen after that.
	quietFor = 2500 * time.Millisecond
)

// checkNothingHappens waits until the last events have ended. After that, it records all
// changes, writes and events, because there should be none.
func (r *Round) checkNothingHappens(ctx context.Context) {
	deadline := time.Now().Add(eventTimeout)
	for time.Now().Before(deadline) && ctx.Err() == nil && time.Since(r.lastEvent()) < eventPause {
		time.Sleep(pollInterval)
	}
	after := judge.Aftermath{From: time.Now()}
	select {
	case <-ctx.Done():
	case <-time.After(quietFor):
	}
	after.To = time.Now()
	if r.record.Converged.IsZero() {
		return // the rollout has not converged, which is already an error
	}
	after.StatefulSetChanges = changesSince(after.From, r.Observer.History().Sets)
	for _, w := range r.Proxy.Writes(after.From) {
		after.FunctionWrites = append(after.FunctionWrites, w.Method+" "+w.Path)
	}
	for _, e := range r.Relay.Events() {
		if e.At.After(after.From) {
			after.TriggerEvents = append(after.TriggerEvents, e.Type)
		}
	}
	r.record.AfterEnd = after
}

// changesSince lists the changes of the spec and the annotations. The status does not count,
// because a controller manager that was stopped updates it late.
func changesSince(from time.Time, states []observer.SetState) (changes []string) {
	var before observer.SetState
	for _, s := range states {
		if s.At.After(from) && (s.Generation != before.Generation || !maps.Equal(s.Annotations, before.Annotations)) {
			changes = append(changes, fmt.Sprintf("version %d, phase %q", s.ResourceVersion, s.Annotations[keys.AnnotationPhase]))
		}
		before = s
	}
	return changes
}

// lastEvent is the time of the last event. For an event that is not answered yet, it is the
// current time: after the function has marked the StatefulSet as converged, it still
// records Kubernetes Events before it answers.
func (r *Round) lastEvent() time.Time { return lastOf(r.Relay.Events(), r.record.Converged) }

func lastOf(list []relay.Event, at time.Time) time.Time {
	for _, e := range list {
		switch {
		case e.Status == 0 && e.Failed == "":
			return time.Now()
		case e.At.After(at):
			at = e.At
		}
	}
	return at
}
