package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// Table shows a line for each StatefulSet. On a narrow terminal, the columns with the
// highest numbers are left out first.
func Table(sets []View, style terminal.Style, withNamespace, wide bool) []string {
	t := &terminal.Table{Columns: []terminal.Column{
		{Title: "NAMESPACE"}, {Title: "NAME"}, {Title: "HEALTH"}, {Title: "PHASE"}, {Title: "UPDATED"},
		{Title: "READY", Optional: 2}, {Title: "LOCK", Optional: 1}, {Title: "REVISION", Optional: 4}, {Title: "AGE", Optional: 3}, {Title: "REASON"}, {Title: "MESSAGE", Optional: 5},
	}}
	for _, s := range sets {
		t.Rows = append(t.Rows, s.row(style))
	}
	if !withNamespace {
		t.Drop(0) // the column NAMESPACE
	}
	lines := t.Lines(style, wide)
	for _, s := range sets {
		for _, f := range s.mistakes() {
			lines = append(lines, "warning: "+terminal.OneLine(safetext.WithDetail(f.What, s.Flags.Advice(f.Advice()))))
		}
		for _, w := range s.Warnings {
			lines = append(lines, s.adviceLines(style, "warning: "+s.Name()+": ", "  ", sentence(w))...)
		}
	}
	if slices.ContainsFunc(sets, func(s View) bool { return s.Observed.Status.Unauthenticated }) {
		lines = append(lines, style.Wrap("", "", style.Paint(terminal.Faint, "note: "+situation.Unauthenticated))...)
	}
	return lines
}

// mistakes are what the table has no room for. Of the restarts, they have only the latest.
func (s View) mistakes() []check.Finding {
	list := slices.Clone(s.Evidence.Mistakes)
	if restarts := s.Evidence.Restarts; len(restarts) > 0 && (!s.Cause.Exists() || s.Cause.IsObstacle) {
		latest := slices.MaxFunc(restarts, func(a, b situation.Restart) int { return a.At.Compare(b.At) })
		list = append(list, check.Finding{What: s.Name() + ": restarted " + s.restartText(latest)})
	}
	list = append(list, lookup.Where(s.SharedNode, func(f check.Finding) bool { return f.Severity == check.Warn })...)
	if s.Cause.IsObstacle {
		list = append(list, *s.Evidence.Obstacle)
	}
	return list
}

func (s View) row(style terminal.Style) []terminal.Cell {
	set, reason, message := s.Observed.Set, string(s.Reason), s.Message()
	switch {
	case s.IsDegraded():
		reason, message = "MemberDown", strings.Join(s.Down, "; ")
	case s.Converged && s.DrainRefused != nil:
		reason, message = "DrainRefused", s.Flags.InMessage(s.DrainRefused.Why)
	case s.Converged && s.Observed.Paused:
		reason, message = "Paused", "to allow the next rollout, run: "+s.Command("resume")
	case s.Converged:
		reason, message = "", ""
	case s.Rollout == situation.Evicting:
		reason = s.PhaseWord()
	case s.Rollout == situation.Stepping:
		message = s.stepText()
	}
	row := []terminal.Cell{
		{Text: set.Namespace}, {Text: set.Name}, {Text: s.Health.State, Colour: healthColours[s.Health.State]},
		{Text: string(s.Phase), Colour: s.phaseText().Colour}, // one word, for scripts
		{Text: fmt.Sprintf("%s %d/%d", style.Bar(s.Updated, set.Replicas, 6), s.Updated, set.Replicas)},
		{Text: fmt.Sprintf("%d/%d", s.Ready, set.Replicas)},
	}
	lock, age := strings.Replace(lockOf(set), "open", "unlocked", 1), s.Observed.Now.Sub(s.Set.CreationTimestamp.Time)
	for _, text := range []string{lock, set.UpdateRevision, duration.HumanDuration(age), reason, cmp.Or(s.causeText(), message)} {
		row = append(row, terminal.Cell{Text: cmp.Or(text, "-")})
	}
	return row
}
