// Package timeline lists everything that happened in a round, sorted by time.
package timeline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

type entry struct {
	at     time.Time
	source string
	text   string
}

// Text returns the timeline. Times are in seconds since the start of the round.
func Text(r judge.Record, v judge.Verdict) string {
	var all []entry
	add := func(at time.Time, source, format string, args ...any) {
		if !at.Before(r.Started.Add(-time.Second)) {
			all = append(all, entry{at, source, fmt.Sprintf(format, args...)})
		}
	}
	add(r.Started, "owner", "changes the template")
	for _, i := range r.Incidents {
		add(i.From, "FAULT", "%s, member %d", i.Fault, i.Member)
		add(i.To, "undo", "%s %s", i.Fault.Kind, i.Note)
	}
	for _, e := range r.Report.Elections {
		add(e.At, "ELECTION", "term %d -> %d, member %x -> %x, planned %v", e.OldTerm, e.NewTerm, e.OldLeader, e.NewLeader, e.Planned)
	}
	for _, e := range v.Explained {
		add(e.Election.At, "reason", "%s", e.Reason)
	}
	for _, f := range v.Findings {
		add(f.At, "BROKEN "+f.Invariant, "%s", f.Text)
	}
	addFeatures(r, add)
	addSets(r.History.Sets, add)
	addPods(r.History.Pods, add)
	addMembers(r.History.Samples, add)
	add(r.Converged, "converged", "and locked")
	slices.SortStableFunc(all, func(a, b entry) int { return a.at.Compare(b.at) })
	var b strings.Builder
	for _, e := range all {
		fmt.Fprintf(&b, "%8.3f  %-12s %s\n", e.at.Sub(r.Started).Seconds(), e.source, e.text)
	}
	return b.String()
}

type adder func(at time.Time, source, format string, args ...any)

func addSets(states []observer.SetState, add adder) {
	var before observer.SetState
	for n, s := range states {
		if n > 0 {
			for _, line := range setChanges(before, s) {
				add(s.At, "set", "%s", line)
			}
		}
		before = s
	}
}

func setChanges(before, s observer.SetState) (lines []string) {
	say := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if s.Partition != before.Partition {
		say("partition %d -> %d", before.Partition, s.Partition)
	}
	if s.UpdateRevision != before.UpdateRevision {
		say("update revision %s", s.UpdateRevision)
	}
	if s.CurrentRevision != before.CurrentRevision {
		say("current revision %s", s.CurrentRevision)
	}
	if a, b := s.Record(), before.Record(); a.Seq != b.Seq {
		step := "no step"
		if a.Step != nil {
			step = fmt.Sprintf("%s %d", a.Step.Kind, a.Step.Index)
		}
		say("step %d: %s", a.Seq, step)
	}
	for _, key := range []string{keys.AnnotationPhase, keys.AnnotationReason, keys.AnnotationPaused, keys.AnnotationConvergedRevision, keys.AnnotationResume, keys.AnnotationHaltID} {
		if s.Annotations[key] != before.Annotations[key] {
			say("%s %q", strings.TrimPrefix(key, keys.Prefix), s.Annotations[key])
		}
	}
	if s.Annotations[keys.AnnotationReason] != before.Annotations[keys.AnnotationReason] && s.Annotations[keys.AnnotationMessage] != "" {
		say("message %q", s.Annotations[keys.AnnotationMessage])
	}
	return lines
}

func addPods(states []observer.PodState, add adder) {
	before := map[int]observer.PodState{}
	for _, p := range states {
		old, known := before[p.Index]
		before[p.Index] = p
		switch {
		case !known && p.Ready:
		case old.UID != p.UID:
			add(p.At, "pod", "%d created on %s", p.Index, p.Revision)
		case p.Deleted != old.Deleted:
			add(p.At, "pod", "%d deleted", p.Index)
		case p.Terminating != old.Terminating:
			add(p.At, "pod", "%d terminating", p.Index)
		case p.Ready != old.Ready:
			add(p.At, "pod", "%d ready %v", p.Index, p.Ready)
		case p.Restarts != old.Restarts:
			add(p.At, "pod", "%d restarted", p.Index)
		}
	}
}

func addMembers(samples []observer.Sample, add adder) {
	before := map[int]string{}
	for _, s := range samples {
		state := "answers"
		if s.Down {
			state = "cannot be reached"
		} else if s.Slow {
			state = "does not answer in time"
		}
		if last, known := before[s.Index]; known && last != state {
			add(s.At, "member", "%d %s", s.Index, state)
		}
		before[s.Index] = state
	}
}
