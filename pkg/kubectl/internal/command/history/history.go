package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/report"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// history is what the command history shows of a StatefulSet.
type history struct {
	Namespace string                 `json:"namespace"`
	Name      string                 `json:"name"`
	Rollouts  []rollout.Summary      `json:"rollouts"`                       // the oldest first; the last one may still be running
	Targets   []rollout.SeenRevision `json:"targetsOfTheLastHour,omitempty"` // if the template has changed during the running rollout
	Events    []rolloutEvent         `json:"recent"`
	Changes   [][]string             `json:"changes,omitempty"` // for each of Rollouts
	Notes     []string               `json:"notes,omitempty"`

	observed roll.Observed
}

// rolloutEvent is a Kubernetes Event of roll-fn.
type rolloutEvent struct {
	At     time.Time `json:"at"`
	Type   string    `json:"type"`
	Reason string    `json:"reason"`
	Note   string    `json:"note"`
}

func Command(c *plugin.CLI) *cobra.Command {
	maxEvents := 10
	command := &cobra.Command{
		Use: "history [NAME]", Short: "Show the last ten rollouts and the latest Events",
		Long: `Shows the last ten rollouts, the latest at the end: how long each one took, when and why it
stopped, how often the leader changed, and which pods restarted without the checks of etcdroll.
Below them are the latest Events that add something; with --events, also the others.
Kubernetes deletes Events after about an hour.

Exit codes: 0 shown, 1 error.`,
		Example: "  kubectl etcdroll history etcd -n prod",
		Args:    plugin.OptionalName, ValidArgsFunction: c.CompleteStatefulSet(keys.ManagedSelector),
		RunE: func(command *cobra.Command, args []string) error {
			return printHistory(command.Context(), c, strings.Join(args, ""), maxEvents, command.Flags().Changed("events"))
		},
	}
	command.Flags().IntVar(&maxEvents, "events", maxEvents, "how many of the latest Events to show")
	c.AddOutputFlag(command, "json", "yaml")
	return command
}

func printHistory(ctx context.Context, c *plugin.CLI, name string, maxEvents int, alsoTold bool) error {
	cluster, set, err := c.ConnectTo(ctx, name)
	if err != nil {
		return err
	}
	observed := observe.Read(set, nil, cluster.Clock())
	h := history{Namespace: set.Namespace, Name: set.Name, Rollouts: append([]rollout.Summary{}, observed.Record.History...), observed: observed}
	if r := observed.Record; report.HasRollout(observed) {
		h.Rollouts = append(h.Rollouts, r.Summary())
		if len(r.RecentRevisions) > 1 {
			h.Targets = r.RecentRevisions
		}
	}
	templates, _ := revisions.Read(ctx, cluster, set) // without them, only the changes are missing
	base := ""
	for i, rollout := range h.Rollouts {
		dropOffers(rollout.Stops)
		from := base
		if rollout.Target == base && i > 0 { // a revert
			from = h.Rollouts[i-1].Target
		}
		h.Changes = append(h.Changes, templates.Between(from, rollout.Target))
		if !rollout.Superseded {
			base = rollout.Target
		}
	}
	// observe.Read does not report an annotation that it cannot read.
	if err := stored.Read(set.Annotations).HistoryErr; err != nil {
		h.Notes = append(h.Notes, "earlier rollouts cannot be shown, because their annotation is damaged: "+terminal.OneLine(err.Error()))
	}
	found, err := readEvents(ctx, cluster, observed.Set)
	if err != nil {
		h.Notes = append(h.Notes, terminal.OneLine(plugin.WithRemedy("list events", err).Error()))
	}
	if !alsoTold && !c.Structured() {
		found = slices.DeleteFunc(found, h.tells)
	}
	h.Events = latest(found, maxEvents)
	return c.Print(h, h.lines(c.Style()))
}

// dropOffers takes the commands that delete a pod off old messages. They were safe then, and may not be now.
func dropOffers(stops []rollout.Stop) {
	for i := range stops {
		stops[i].Message, _ = deletion.Cut(stops[i].Message)
	}
}

// readEvents returns the Events of roll-fn about the StatefulSet, the oldest first. It
// leaves out those about an earlier StatefulSet with the same name.
func readEvents(ctx context.Context, c *plugin.Cluster, set snapshot.Set) ([]rolloutEvent, error) {
	found := []rolloutEvent{} // not nil, because JSON would show null
	aboutSet := fields.Set{"involvedObject.kind": "StatefulSet", "involvedObject.name": set.Name}.AsSelector().String()
	list, err := c.Client.CoreV1().Events(set.Namespace).List(ctx, metav1.ListOptions{FieldSelector: aboutSet})
	if err != nil {
		return found, err
	}
	for _, e := range list.Items {
		if e.ReportingController != keys.ReportingController || string(e.InvolvedObject.UID) != set.UID {
			continue
		}
		at := cmp.Or(e.EventTime.Time, e.LastTimestamp.Time, e.CreationTimestamp.Time) // Kubernetes requires none of them
		note, _ := deletion.Cut(e.Message)
		found = append(found, rolloutEvent{At: at, Type: e.Type, Reason: e.Reason, Note: c.Flags.InMessage(note)})
	}
	slices.SortStableFunc(found, func(a, b rolloutEvent) int { return a.At.Compare(b.At) })
	return found, nil
}

func latest(found []rolloutEvent, maxEvents int) []rolloutEvent {
	count := min(len(found), max(0, maxEvents)) // the user may have given a negative number
	return found[len(found)-count:]
}

func (h history) lines(style terminal.Style) []string {
	lines := []string{style.Paint(terminal.Bold, h.Namespace+"/"+h.Name)}
	if len(h.Rollouts) == 0 {
		lines = append(lines, "  no rollout yet")
	}
	for i, r := range h.Rollouts {
		// A member that is replaced between two rollouts is stored with the earlier one.
		var later []rollout.ReplacedMember
		if n := slices.IndexFunc(r.Replaced, func(m rollout.ReplacedMember) bool { return m.At.After(r.Ended) }); n >= 0 && !r.Ended.IsZero() {
			r.Replaced, later = r.Replaced[:n], r.Replaced[n:]
		}
		isFirst := i == 0 && len(h.Rollouts) < stored.HistoryLength
		if isFirst && hasConverged(r) && len(r.Pods)+len(r.Unguarded)+len(r.Replaced) == 0 {
			lines = append(lines, "  adopted with "+r.Target+" at "+timestamp(r.Ended))
		} else if i > 0 && keptAllPods(h.Rollouts[i-1], r) {
			lines = append(lines, "  without a rollout, from "+timestamp(r.Started))
			lines = append(lines, happeningLines(report.StoryOf(r, h.observed), style)...)
		} else {
			lines = append(lines, h.rolloutLines(r, h.Changes[i], style)...)
		}
		for _, happening := range report.StoryOf(rollout.Summary{Replaced: later}, h.observed).Happenings() {
			lines = append(lines, "  "+happening.Text+" at "+timestamp(happening.At))
		}
	}
	for _, s := range h.Targets {
		lines = append(lines, fmt.Sprintf("    the template became %s at %s", s.Target, timestamp(s.At)))
	}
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

func (h history) rolloutLines(r rollout.Summary, changes []string, style terminal.Style) []string {
	story := report.StoryOf(r, h.observed)
	lines := []string{fmt.Sprintf("  rollout to %s, begun at %s", r.Target, timestamp(r.Started))}
	for _, change := range changes {
		lines = append(lines, style.Wrap("    change: ", "      ", change)...)
	}
	lines = append(lines, happeningLines(story, style)...)
	lines = append(lines, jobLines(r.Jobs, style)...)
	for _, o := range r.Overrides {
		lines = append(lines, style.Wrap("    gate overridden by a person: ", "      ", o)...)
	}
	return append(lines, "    "+result(story))
}

// keptAllPods says that r has only waited for the members, as after a drain. The function stores that like a rollout.
func keptAllPods(before, r rollout.Summary) bool {
	hasRestarted := len(r.Pods) > 0 || r.Restarted
	return hasConverged(before) && before.Target == r.Target && !hasRestarted && len(r.Stops) > 0
}

func happeningLines(story report.Story, style terminal.Style) (lines []string) {
	previous := story.Started
	for _, happening := range story.Happenings() {
		text := happening.Text
		if happening.Stop != nil {
			text += stopDetails(*happening.Stop, story.Ended)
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
	message, _ := plugin.SplitMessage(terminal.OneLine(s.Message))
	if message == "" || s.Reason == rollout.ReasonPaused {
		return text
	}
	return text + ": " + message
}

// jobLines shows what the rehearsals have tried. A failure is among the stops.
func jobLines(jobs rollout.Jobs, style terminal.Style) (lines []string) {
	if jobs.Rehearsals > 0 {
		lines = append(lines, fmt.Sprintf("    rehearsals passed: %d", jobs.Rehearsals))
	}
	if jobs.Trial.Stage == rehearsal.StageServed {
		lines = append(lines, "    etcd has served on scratch data")
	}
	if len(jobs.NotChecked) > 0 {
		lines = append(lines, style.Wrap("    not rehearsed: ", "      ", terminal.OneLine(strings.Join(jobs.NotChecked, "; ")))...)
	}
	return lines
}

func hasConverged(r rollout.Summary) bool { return !r.Ended.IsZero() && !r.Superseded }

// result says how the rollout has ended, or that it has not.
func result(s report.Story) string {
	switch {
	case hasConverged(s.Summary):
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
	return report.ShortDuration(to.Sub(from).Seconds())
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
