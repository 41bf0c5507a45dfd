package past

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/render"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// Lines tells everything in the order of its times, indented for a title above.
func (h History) Lines(style terminal.Style) (lines []string) {
	if len(h.Rollouts) == 0 {
		lines = append(lines, "  no rollout yet")
	}
	untold := h.incidents()
	tellUntil := func(end time.Time) {
		for _, incident := range untold.takeBefore(end) {
			lines = append(lines, style.Wrap("  at "+timestamp(incident.At)+"  ", "    ", incident.Text)...)
		}
	}
	for i, r := range h.Rollouts {
		tellUntil(r.Started)
		lines = append(lines, h.entryLines(i, &untold, style)...)
	}
	for _, s := range h.Targets {
		lines = append(lines, fmt.Sprintf("    the template became %s at %s", s.Target, timestamp(s.At)))
	}
	tellUntil(time.Time{})
	if len(h.Events) > 0 {
		lines = append(lines, "  latest Events")
	}
	for _, e := range h.Events {
		colour := terminal.Plain
		if e.Type == corev1.EventTypeWarning {
			colour = terminal.Warning
		}
		// A note is not wrapped, because it can end with a command.
		first := fmt.Sprintf("    %s %s: ", e.At.UTC().Format(time.TimeOnly), style.Paint(colour, e.Reason))
		lines = append(lines, first+terminal.OneLine(e.Note))
	}
	for _, n := range h.Notes {
		lines = append(lines, style.Wrap("  note: ", "    ", n)...)
	}
	return lines
}

// entryLines tells one entry of Rollouts, with the incidents of its time.
func (h History) entryLines(i int, untold *incidents, style terminal.Style) (lines []string) {
	r := h.Rollouts[i]
	// A member that is replaced between two rollouts is stored with the earlier one.
	var later []rollout.ReplacedMember
	if n := slices.IndexFunc(r.Replaced, func(m rollout.ReplacedMember) bool { return m.At.After(r.Ended) }); n >= 0 && !r.Ended.IsZero() {
		r.Replaced, later = r.Replaced[:n], r.Replaced[n:]
	}
	story := render.StoryOf(r, h.observed)
	happenings := func() []string { return h.happeningLines(story, untold.takeBefore(r.Ended), style) }
	restartedNothing := r.HasConverged() && !r.Restarted && len(r.Pods)+len(r.Unguarded)+len(r.Replaced) == 0
	switch {
	case i == 0 && len(h.Rollouts) < stored.HistoryLength && restartedNothing:
		lines = []string{"  adopted with " + r.Target + " at " + timestamp(r.Ended)}
	case i > 0 && r.KeptAllPods(h.Rollouts[i-1]):
		lines = append([]string{"  without a rollout, from " + timestamp(r.Started)}, happenings()...)
	case restartedNothing && r.Target == h.baseOf(i):
		lines = append([]string{"  back to " + r.Target + " at " + timestamp(r.Started) + ", which restarted nothing"}, happenings()...)
	default:
		lines = []string{fmt.Sprintf("  rollout to %s, begun at %s", r.Target, timestamp(r.Started))}
		for _, change := range h.Changes[i] {
			lines = append(lines, style.Wrap("    change: ", "      ", change)...)
		}
		lines = slices.Concat(lines, happenings(), exceptionLines(r, style), []string{"    " + result(story)})
	}
	for _, happening := range render.StoryOf(rollout.Summary{Replaced: later}, h.observed).Happenings() {
		lines = append(lines, "  "+happening.Text+" at "+timestamp(happening.At))
	}
	return lines
}

func (h History) happeningLines(story render.Story, incidents []render.Happening, style terminal.Style) (lines []string) {
	previous := story.Started
	for _, happening := range slices.SortedStableFunc(slices.Values(append(story.Happenings(), incidents...)), byTime) {
		text := happening.Text
		if happening.Stop != nil {
			text += h.flags.InMessage(stopDetails(*happening.Stop, story.Ended))
		}
		lines = append(lines, style.Wrap("    "+timeAfter(previous, happening.At)+"  ", "      ", text)...)
		previous = happening.At
	}
	return lines
}

// stopDetails needs the end of the rollout, because that can come during a halt.
func stopDetails(s rollout.Stop, ended time.Time) (text string) {
	if s.Phase == rollout.PhasePending || s.Reason == rollout.ReasonNotApproved {
		text = " (" + string(s.Reason) + ")"
	}
	if until := cmp.Or(s.Until, ended); !until.IsZero() {
		text += " for " + elapsed(s.From, until)
	}
	// The command of an old message would read as something still to do.
	message := stored.ReadMessage(terminal.OneLine(s.Message)).Fact
	if message == "" || s.Reason == rollout.ReasonPaused {
		return text
	}
	return text + ": " + message
}

// exceptionLines shows what was not checked, and what a person has overridden.
func exceptionLines(r rollout.Summary, style terminal.Style) (lines []string) {
	if len(r.Jobs.NotChecked) > 0 {
		lines = style.Wrap("    not rehearsed: ", "      ", terminal.OneLine(strings.Join(r.Jobs.NotChecked, "; ")))
	}
	for _, o := range r.Overrides {
		lines = append(lines, style.Wrap("    gate overridden by a person: ", "      ", o)...)
	}
	return lines
}

// result says how the rollout has ended, or that it has not.
func result(s render.Story) string {
	switch {
	case s.HasConverged():
		return s.Result()
	case s.Superseded:
		return "ended by another template after " + elapsed(s.Started, s.Ended) + ": " + s.LeaderChanges()
	}
	return "not finished; so far " + s.LeaderChanges()
}

// timeAfter leaves out the day while it stays the same. It is a time of day, so that it can be found in other logs.
func timeAfter(previous, t time.Time) string {
	if previous.UTC().Format(time.DateOnly) == t.UTC().Format(time.DateOnly) {
		return t.UTC().Format(time.TimeOnly)
	}
	return timestamp(t)
}

// elapsed returns "?" if the end is not recorded, or is before the start.
func elapsed(from, to time.Time) string {
	if to.IsZero() || to.Before(from) {
		return "?"
	}
	return terminal.ShortDuration(to.Sub(from).Seconds())
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
