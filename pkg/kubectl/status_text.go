package kubectl

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

var phaseColours = map[roll.Phase]colour{
	roll.PhaseConverged: good, roll.PhaseRolling: busy, roll.PhaseBlocked: warning, roll.PhaseHalted: bad, roll.PhasePaused: warning,
	phasePending: busy, phaseNew: busy, phaseUnmanaged: faint, phaseDeleting: faint,
}

// lines shows the StatefulSet with its members. If wide, no column is left out.
func (s status) lines(style style, wide bool) []string {
	lines := []string{s.title(style)}
	add := func(label, text string) { lines = append(lines, style.wrap("  "+label+": ", "    ", text)...) }
	// During a step, its state is newer than the message of the last write.
	if s.Message != "" && s.Phase != roll.PhaseConverged && !s.isInStep() {
		add(s.question(), s.why(style))
	}
	if s.Step != nil && s.Phase != roll.PhaseHalted {
		add("now", s.Step.String())
	}
	if s.Remedy != "" {
		add("what to do", s.Remedy)
	}
	if s.HaltID != "" {
		lines = append(lines, style.wrap("  ", "    ", s.resumeAdvice())...)
	}
	if s.Lock == "open" && s.Step == nil { // otherwise the step says why
		lines = append(lines, fmt.Sprintf("  unlocked, so Kubernetes may replace pods now (partition %d)", s.Partition))
	}
	if s.Started != nil || s.MovesToCome != nil {
		lines = append(lines, "  "+s.leaderMoves())
	}
	lines = append(lines, s.memberTable().lines(style, wide)...)
	for _, n := range s.Notes {
		lines = append(lines, style.wrap("  ", "  ", style.paint(faint, "note: "+n))...)
	}
	return lines
}

func (s status) isInStep() bool { return s.Step != nil && s.Phase == roll.PhaseRolling }

func (s status) title(style style) string {
	title := fmt.Sprintf("%s  %s  %s  %s", style.paint(bold, s.Namespace+"/"+s.Name), style.paint(phaseColours[s.Phase], string(s.Phase)),
		style.bar(s.Updated, s.Replicas, 12), s.progress())
	if s.Started != nil {
		title += " after " + shortDuration(s.Seconds)
	}
	return title
}

func (s status) progress() string { return fmt.Sprintf("%d of %d pods updated", s.Updated, s.Replicas) }

// leaderMoves says how often the leader has moved in this rollout, and how often it will still move.
func (s status) leaderMoves() string {
	text := fmt.Sprintf("leader moves: %d done", s.Moves)
	if s.MovesToCome != nil {
		text += fmt.Sprintf(", %d to come", *s.MovesToCome)
	}
	return fmt.Sprintf("%s; unplanned elections: %d", text, s.Unplanned)
}

// question is what a person wants to know first about the phase.
func (s status) question() string {
	if s.WaitsFor != "" || slices.Contains([]roll.Phase{roll.PhaseBlocked, roll.PhaseHalted, roll.PhasePaused}, s.Phase) {
		return "why"
	}
	return "now"
}

// why returns the reason and the message. If gates fail, the message of etcdroll has old measurements, so
// why replaces it by new ones.
func (s status) why(style style) string {
	if s.Reason == "" {
		return s.Message
	}
	message := s.Message
	newMeasurements := len(s.Gates) > 0 && s.Gates[0].Measured != ""
	if s.Reason == roll.ReasonGatesFailed && newMeasurements {
		var gates []string
		for _, g := range s.Gates {
			gates = append(gates, fmt.Sprintf("%s: %s (needed: %s)", g.Name, g.Measured, g.Threshold))
		}
		message = strings.Join(gates, "; ")
	}
	return style.paint(phaseColours[s.Phase], string(s.Reason)) + ": " + message
}

// String returns text such as "waiting for the cool-down of etcd-2 (at most 12s more)".
func (s stepStatus) String() string {
	left := ""
	if s.Left >= 1 {
		left = " (at most " + shortDuration(s.Left) + " more)"
	}
	return oneLine(s.State + left)
}

// resumeAdvice returns the command that ends a halt, and when to run it.
func (s status) resumeAdvice() string {
	if s.Reason.NeedsNewTemplate() { // a new template ends the halt without this command
		return "To try the same template again, run: " + s.command("resume")
	}
	return "When the cause is fixed, run: " + s.command("resume")
}

// memberTable shows a line for each member. On a narrow terminal, the columns with the highest
// numbers are left out first.
func (s status) memberTable() *table {
	t := &table{indent: "  ", columns: []column{
		{"MEMBER", neverLeftOut}, {"TEMPLATE", neverLeftOut}, {"READY", neverLeftOut}, {"ROLE", neverLeftOut}, {"LAG", neverLeftOut}, {"AGE", neverLeftOut},
		{"VERSION", 1}, {"MEMBER ID", 4}, {"NODE", 2}, {"REVISION", 3}, {"", neverLeftOut}, // the last one has the details
	}}
	hasDetails := false
	for _, m := range s.Members {
		if s.Step != nil && s.Step.Pod == m.Pod && s.Step.detail == m.Detail { // it is above the table already
			m.Detail = ""
		}
		hasDetails = hasDetails || m.Detail != ""
		t.rows = append(t.rows, m.row())
	}
	if hasDetails {
		t.minLastWidth = 36
	} else {
		t.drop(len(t.columns) - 1)
	}
	return t
}

var memberColours = map[string]colour{"new": good, "yes": good, "no": warning, "terminating": warning, "missing": warning, "leader": bold, "silent": warning, "learner": warning}

// row returns the cells for memberTable.
func (m memberStatus) row() []cell {
	lag, age := "-", "-"
	if m.Lag != nil {
		lag = fmt.Sprint(*m.Lag)
	}
	if m.Age != nil {
		age = duration.HumanDuration(time.Duration(*m.Age * float64(time.Second)))
	}
	row := []cell{{m.Pod, plain}, {m.Revision, memberColours[m.Revision]}, {m.Ready, memberColours[m.Ready]}, {m.Role, memberColours[m.Role]}, {lag, plain}, {age, plain}}
	for _, text := range []string{m.Version, m.ID, m.Node, m.RevisionName, m.Detail} {
		row = append(row, cell{cmp.Or(text, "-"), faint})
	}
	return row
}

// statusTable shows a line for each StatefulSet. On a narrow terminal, the columns with the
// highest numbers are left out first.
func statusTable(sets []status, style style, withNamespace, wide bool) []string {
	t := &table{columns: []column{
		{"NAMESPACE", neverLeftOut}, {"NAME", neverLeftOut}, {"PHASE", neverLeftOut}, {"UPDATED", neverLeftOut},
		{"READY", 2}, {"LOCK", 1}, {"REVISION", 4}, {"AGE", 3}, {"REASON", neverLeftOut}, {"MESSAGE", 5},
	}}
	for _, s := range sets {
		t.rows = append(t.rows, s.row(style))
	}
	if !withNamespace {
		t.drop(0) // the column NAMESPACE
	}
	lines := t.lines(style, wide)
	if slices.ContainsFunc(sets, func(s status) bool { return s.Unauthenticated }) {
		lines = append(lines, style.wrap("", "", style.paint(faint, "note: "+unauthenticated))...)
	}
	return lines
}

// row returns the cells for statusTable.
func (s status) row(style style) []cell {
	reason, message := string(s.Reason), s.Message
	switch {
	case s.Converged && s.Paused:
		reason, message = "Paused", "to allow the next rollout, run: "+s.command("resume")
	case s.Converged:
		reason, message = "", ""
	case s.isInStep():
		message = s.Step.String()
	}
	updated := fmt.Sprintf("%s %d/%d", style.bar(s.Updated, s.Replicas, 6), s.Updated, s.Replicas)
	row := []cell{{s.Namespace, plain}, {s.Name, plain}, {string(s.Phase), phaseColours[s.Phase]}, {updated, plain}, {fmt.Sprintf("%d/%d", s.Ready, s.Replicas), plain}}
	lock := s.Lock
	if lock == "open" {
		lock = "unlocked"
	}
	for _, text := range []string{lock, s.UpdateRevision, duration.HumanDuration(s.age), reason, message} {
		row = append(row, cell{cmp.Or(text, "-"), plain})
	}
	return row
}

// line shows the StatefulSet in one line of a log.
func (s status) line() string {
	line := fmt.Sprintf("%s/%s: %s, %s", s.Namespace, s.Name, s.Phase, s.progress())
	switch {
	case s.Converged:
		return line
	case s.Reason != "":
		return line + ": " + string(s.Reason) + ": " + s.Message
	case s.Message != "":
		return line + ": " + s.Message
	}
	return line
}

// shortDuration returns text such as 45s, 4m12s or 1h20m.
func shortDuration(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second)).Round(time.Second)
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
	}
	return fmt.Sprintf("%dh%02dm", int(d.Hours()), int(d.Minutes())%60)
}
