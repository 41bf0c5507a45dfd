package fn

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Reconciliation is the result of handling one event: what etcdroll observed, decided and did.
type Reconciliation struct {
	Observation *observe.Observation // nil if a newer event checks the StatefulSet instead, or after an error
	Decision    roll.Decision
	Execution   Execution
	Err         error // why etcdroll could not observe or write; the sender should try again

	// at is taken before the write, so that its Events come before those of everything that it causes.
	at time.Time

	gaveWay bool // the request has ended without a step, to leave its place to another one
}

// skipped is the result of an event that has given way before its first check.
func skipped() *Reconciliation {
	return &Reconciliation{Decision: roll.Decision{Outcome: roll.Waiting, Message: errGaveWay.Error()}, gaveWay: true}
}

// hasWritten reports whether the decision's write was accepted.
func (v *Reconciliation) hasWritten() bool {
	return v.Execution.Result == Written && v.Decision.Write != nil
}

// seq returns the current sequence number of the rollout record.
func (v *Reconciliation) seq() int64 {
	if v.hasWritten() {
		return v.Decision.Write.Record.Seq
	}
	return v.Observation.Record.Seq
}

// reportEvent returns the event that reports what was written, or nil if nothing was. Each write succeeds only once, so
// each change is reported only once.
func (v *Reconciliation) reportEvent(at time.Time, parent *event.Event) *event.Event {
	if !v.hasWritten() {
		return nil
	}
	var change events.Report
	switch decision := v.Decision; decision.Outcome {
	case roll.Stepped:
		change = v.stepped()
	case roll.Blocked:
		change = v.blocked()
	case roll.Halted:
		change = events.Halted{
			Seq: v.seq(), TargetRevision: v.Observation.Set.UpdateRevision, HaltID: decision.Write.Status.HaltID,
			Reason: string(decision.Reason), Message: decision.Message, Remedy: v.haltRemedy().String(),
			Pod: v.podName(), Node: v.Observation.Pod(decision.Pod).Node,
		}
	case roll.Converged:
		change = v.converged()
	default:
		return nil
	}
	return new(events.NewReport(v.Observation.Target, change, at, parent))
}

// blocked describes what is missing for the next step, or for an eviction.
func (v *Reconciliation) blocked() events.Blocked {
	decision := v.Decision
	return events.Blocked{
		Seq: v.seq(), TargetRevision: v.Observation.Set.UpdateRevision,
		Reason: string(decision.Reason), Message: decision.Message, Objections: objections(decision.Verdict),
		Temporary: v.Observation.Intent.Kind == roll.Evict && decision.Eviction != roll.Refuses,
	}
}

// podName returns the name of the pod that the decision is about, or "".
func (v *Reconciliation) podName() string {
	if v.Decision.Pod < 0 {
		return ""
	}
	return v.Observation.Set.PodName(v.Decision.Pod)
}

// stepped returns the data of the event that reports the step.
func (v *Reconciliation) stepped() events.Stepped {
	decision := v.Decision
	step := events.Stepped{
		Seq: v.seq(), TargetRevision: v.Observation.Set.UpdateRevision, Step: string(decision.Step),
		Reason: string(decision.Reason), Message: decision.Message, Pod: v.podName(),
	}
	if decision.Write.SetPartition {
		step.Partition = new(int32(decision.Write.Partition))
	}
	step.Leader, step.Term = leaderAndTerm(v.Observation.Snapshot)
	return step
}

// leaderAndTerm returns the leader's member ID and the raft term; "" if unknown. They are
// strings, because many JSON parsers round such large numbers.
func leaderAndTerm(s snapshot.Snapshot) (leader, term string) {
	if i := s.LeaderIndex(); i >= 0 {
		leader = s.Member(i).ID.String()
	}
	if t := s.AgreedTerm(); t > 0 {
		term = strconv.FormatUint(t, 10)
	}
	return leader, term
}

// objections lists the safety checks (gates) that failed, for the event that says why the next pod must wait.
func objections(verdict guard.Verdict) []events.Objection {
	return lookup.Map(verdict.Objections(), func(f guard.Finding) events.Objection {
		return events.Objection{Gate: string(f.Gate), Measured: f.Measured, Threshold: f.Threshold, Hard: f.Kind == guard.Hard}
	})
}

// converged summarises the finished rollout.
func (v *Reconciliation) converged() events.Converged {
	c := events.Converged{Seq: v.seq(), TargetRevision: v.Observation.Set.UpdateRevision, Release: v.Observation.Release}
	summary := v.Decision.Write.Record.Last()
	if summary == nil {
		return c
	}
	c.StartedAt, c.FinishedAt = formatTime(summary.Started), formatTime(summary.Ended)
	c.Steps = summary.Steps
	c.LeaderMoves, c.UnplannedElections, c.Overrides = summary.LeaderMoves, int64(summary.UnplannedElections), summary.Overrides
	if summary.WorstLag > 0 {
		c.WorstLag = strconv.FormatUint(summary.WorstLag, 10)
	}
	for _, n := range summary.Attempts {
		c.Attempts += n
	}
	for _, i := range slices.Sorted(maps.Keys(summary.Pods)) {
		took := summary.Pods[i].Finished.Sub(summary.Pods[i].Began)
		c.Members = append(c.Members, events.MemberTime{Pod: v.Observation.Set.PodName(i), Seconds: took.Round(time.Millisecond).Seconds()})
	}
	return c
}

// formatTime returns "" for the zero time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
