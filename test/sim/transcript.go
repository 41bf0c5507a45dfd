package sim

import (
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// timeline lists the events of one walk.
type timeline struct{ lines []string }

// last returns the last n lines.
func (t *timeline) last(n int) []string { return t.lines[max(0, len(t.lines)-n):] }

// logging says whether there is a timeline. Without one, the walk is faster, because it
// formats no text.
func (w *world) logging() bool { return w.timeline != nil }

// logf adds a line to the timeline. Call it only if logging is true.
func (w *world) logf(format string, args ...any) {
	at := float64(w.tick) * tickLength.Seconds()
	w.timeline.lines = append(w.timeline.lines, fmt.Sprintf("%7.2fs  ", at)+fmt.Sprintf(format, args...))
}

func (w *world) log(line string) {
	if w.logging() {
		w.logf("%s", line)
	}
}

// logDecision logs which event etcdroll has received, what it has read, and what it has decided.
func (w *world) logDecision(f *rollFn) {
	d := f.decision
	w.logf("function %d on %s (read %.2fs, rv %d): [%s] %s", w.number(f), eventName(f.intent), float64(f.readAt)*tickLength.Seconds(), f.set.resourceVersion, d.Rule, d)
}

// number is the index of a running function.
func (w *world) number(f *rollFn) int {
	for i := range w.functions {
		if f == &w.functions[i] {
			return i
		}
	}
	return -1
}

func eventName(i roll.Intent) string {
	switch i.Kind {
	case roll.Continue:
		return fmt.Sprintf("continue %d", i.Seq)
	case roll.Resume:
		return "resume " + i.HaltID
	case roll.Hint:
		return "hint"
	}
	if i.Hold != nil && *i.Hold != (rollout.Hold{}) {
		return fmt.Sprintf("check %+v", *i.Hold)
	}
	return "check"
}

// state describes the StatefulSet, its pods and its members in one line. A star marks the leader.
func (w *world) state() string {
	var b strings.Builder
	fmt.Fprintf(&b, "set rv%d gen%d/%d partition %d template %s current %s update %s |", w.set.resourceVersion, w.set.observedGeneration, w.set.generation, w.set.partition,
		revisionName(w.set.template), revisionName(w.set.currentRevision), revisionName(w.set.updateRevision))
	for i := range w.replicas {
		p, m := &w.pods[i], &w.members[i]
		mark := " "
		if w.leader == i {
			mark = "*"
		}
		fmt.Fprintf(&b, " %d%s%s", i, mark, podState(p))
		if !m.up() {
			b.WriteString("/down")
		} else if m.lag > 0 {
			fmt.Fprintf(&b, "/lag%d", m.lag)
		}
		if m.downBecause == byEtcdroll {
			b.WriteString("/by-etcdroll")
		}
	}
	return b.String()
}

func podState(p *pod) string {
	switch {
	case !p.exists:
		return "missing"
	case p.terminating:
		return fmt.Sprintf("r%d terminating", p.revision)
	case p.failed:
		return fmt.Sprintf("r%d failed", p.revision)
	case p.ready:
		return fmt.Sprintf("r%d ready", p.revision)
	case p.onlySidecarFails:
		return fmt.Sprintf("r%d sidecar fails", p.revision)
	case p.running:
		return fmt.Sprintf("r%d running", p.revision)
	}
	return fmt.Sprintf("r%d pending", p.revision)
}

// String is the first line of a timeline.
func (p profile) String() string {
	strategies := [...]string{snapshot.RollingUpdate: "RollingUpdate", snapshot.OnDelete: "OnDelete"}
	managements := [...]string{snapshot.OrderedReady: "OrderedReady", snapshot.Parallel: "Parallel"}
	starts := [...]string{convergedSet: "converged", newLocked: "new and locked", newUnlocked: "new and unlocked", halfUpdated: "half updated", withoutPods: "without pods"}
	return fmt.Sprintf("%d replicas, %s, %s, starts %s; controller counts unavailable pods %v, admission policy %v, right to delete %v, %d functions, no faults %v; %+v",
		p.replicas, strategies[p.strategy], managements[p.management], starts[p.start], p.countsUnavailable, p.admissionPolicy, p.mayDelete, p.functions, p.noFaults, p.features)
}
