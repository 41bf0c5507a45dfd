package story

import (
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// transcript tells a story to a person. A nil transcript does nothing.
type transcript struct {
	strings.Builder
	start                   seconds
	lastState, lastDecision string
}

const legend = `A pod is INDEX=REVISION:STATE, and * marks the leader. "serves" is a healthy member in an unready pod.
">" is an action, "=" the world, and [the rule] precedes each decision; "!" marks one that writes or calls.
`

func (t *transcript) follow(s *story) {
	if t != nil {
		t.start, s.ours.transcript = s.ours.now, t
		t.WriteString(legend)
		t.state(&s.ours)
	}
}

func (t *transcript) say(w *world, format string, args ...any) {
	if t != nil {
		t.WriteString(fmt.Sprintf("%10s ", (w.now-t.start).duration()) + fmt.Sprintf(format, args...) + "\n")
	}
}

func (t *transcript) state(w *world) {
	if t == nil {
		return
	}
	if state := w.describe(); state != t.lastState {
		t.lastState = state
		t.say(w, "= %s", state)
	}
}

// decision leaves out polls that end in the same way as the one before.
func (t *transcript) decision(w *world, d *roll.Decision, r result) {
	if t == nil {
		return
	}
	acts, gist := d.Write != nil || d.Effect.Kind != roll.NoEffect, d.Rule+string(d.Reason)
	if acts && r == carriedOut || gist != t.lastDecision {
		fate := [...]string{declined: "; DECLINED by the last check", notStored: "; NOT STORED"}[r]
		t.say(w, "  %s [%s] %s%s", pick(acts, "!", " "), d.Rule, d, fate)
	}
	t.lastDecision = gist
}

// unaided tells what a trigger has decided without the function.
func (t *transcript) unaided(w *world, trigger int, message string) {
	t.say(w, "    [the %s trigger alone] %s", pick(trigger == leading, "leading", "standby"), message)
}

func (w *world) describe() string {
	var words []string
	add := func(condition bool, format string, args ...any) {
		if condition {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	for i := range w.slots {
		p := &w.slots[i]
		add(p.exists, "%d=r%d:%s%s", i, p.revision, w.describePod(i), pick(w.leader == i, "*", ""))
		add(!p.exists && i < w.replicas, "%d=missing", i)
	}
	add(true, "| current r%d update r%d", w.current, w.update)
	add(!w.onDelete, "partition %d/%d", w.partition, w.replicas)
	add(!w.twin, "| %s/%s", w.status.Phase, w.status.Reason)
	add(!w.quorum, "NO-QUORUM")
	add(w.alarm, "NOSPACE")
	add(w.clusterMinor > 0, "cluster-3.7")
	add(w.blind(), "%s", barredNames[w.barred])
	add(w.during(w.silent[standby]), "%s", pick(w.during(w.silent[leading]), "silent", "silent-to-standby"))
	add(w.during(w.noWrites), "no-writes")
	add(w.paused, "paused")
	add(w.now < w.opens, "window-closed")
	add(w.otherFirst, "other-first")
	add(w.job.name != "", "job:%s", w.job.kind)
	return strings.Join(words, " ")
}

func (w *world) describePod(i int) string {
	switch p := &w.slots[i]; {
	case p.gone > 0:
		return "stopping"
	case w.trouble(i) == snapshot.Unschedulable:
		return "no-node"
	case w.now < p.starts:
		return "starting"
	case !w.runs(i):
		return pick(w.trouble(i) == snapshot.ImageTrouble, "no-image", "crashing")
	case w.lacksPeers(i):
		return "cut-off"
	case !w.votes(i):
		return pick(p.ready, "ready-not-joined", "not-joined")
	case !p.ready:
		return pick(w.quorum, "serves", "unready")
	}
	return "up"
}
