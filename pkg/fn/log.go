package fn

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// span describes the reconciliation for tracing. parent is the event that was handled, and next is
// the event in the response; it may be nil.
func (v *Reconciliation) span(r events.Request, parent, next *event.Event, start, end time.Time) events.Span {
	s := events.Span{
		Name: "reconciliation", Parent: events.TraceOf(parent), Produced: events.TraceOf(next), Start: start, End: end,
		Attrs: v.attrs(r),
	}
	if err := cmp.Or(v.Err, v.Execution.CallErr); err != nil {
		s.Failure = safetext.OneLine(err.Error(), 300)
	}
	return s
}

// logReconciliation writes one log line per event. It shortens texts that come from outside.
func logReconciliation(log *slog.Logger, r events.Request, v *Reconciliation, status int, took time.Duration) {
	attrs := append(v.attrs(r), slog.Int("status", status), slog.Int64("durationMs", took.Milliseconds()))
	level := slog.LevelInfo
	if v.Observation != nil {
		if notes := v.notes(); notes != "" {
			attrs = append(attrs, slog.String("notes", safetext.OneLine(notes, 500)))
		}
		if v.Decision.Outcome == roll.Blocked || v.Decision.Outcome == roll.Halted {
			level = slog.LevelWarn
		}
	} else if v.Err == nil { // a newer event checks the StatefulSet instead; there may be many such lines
		level = slog.LevelDebug
		attrs = append(attrs, slog.String("message", v.Decision.Message))
	}
	if v.Execution.CallErr != nil {
		level = slog.LevelWarn
		attrs = append(attrs, slog.String("callError", safetext.OneLine(v.Execution.CallErr.Error(), 300)))
	}
	if v.Err != nil {
		level = slog.LevelError
		attrs = append(attrs, slog.String("error", safetext.OneLine(v.Err.Error(), 500)))
	}
	log.LogAttrs(context.Background(), level, "reconciliation", attrs...)
}

// notes joins what is unusual about the settings, and about gates that have passed.
func (v *Reconciliation) notes() string {
	remarks, _ := v.Observation.Remarks()
	list := slices.Concat(v.Observation.Notes, remarks.Warnings, remarks.Notes)
	for _, f := range v.Decision.Verdict.Notes() {
		list = append(list, string(f.Gate)+": "+f.Note)
	}
	return strings.Join(list, "; ")
}

// attrs describes the event, the decision and the state of the cluster, for logs and tracing.
// The outcome is what was decided, and the result is what came of it.
func (v *Reconciliation) attrs(r events.Request) []slog.Attr {
	ofEvent := []slog.Attr{slog.String("set", r.Target.String()), slog.String("event", string(r.Kind))}
	if v.Observation == nil {
		return ofEvent
	}
	decision, observed := v.Decision, v.Observation
	partition := observed.Set.Partition
	if v.hasWritten() && decision.Write.SetPartition {
		partition = decision.Write.Partition
	}
	leader, term := leaderAndTerm(observed.Snapshot)
	return append(ofEvent,
		slog.String("target", observed.Set.UpdateRevision),
		slog.String("step", string(decision.Step)),
		slog.String("reason", string(decision.Reason)),
		slog.Int("partition", partition),
		slog.String("leader", leader),
		slog.String("term", term),
		slog.Int64("seq", v.seq()),
		slog.String("outcome", decision.Outcome.String()),
		slog.String("result", v.Execution.Result.String()),
		slog.String("rule", decision.Rule),
		slog.String("pod", v.podName()),
		slog.String("message", safetext.OneLine(decision.Message, 500)),
	)
}
