package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

var PhaseColours = map[rollout.Phase]terminal.Colour{
	rollout.PhaseConverged: terminal.Good, rollout.PhaseRolling: terminal.Busy, rollout.PhaseBlocked: terminal.Warning, rollout.PhaseHalted: terminal.Bad, rollout.PhasePaused: terminal.Warning,
	rollout.PhasePending: terminal.Busy, phaseNew: terminal.Busy, phaseUnmanaged: terminal.Faint, phaseDeleting: terminal.Faint,
}

// Lines shows the StatefulSet with its members. Beside a problem, it leaves out what only follows from that, unless wide.
func (s Status) Lines(style terminal.Style, wide bool) []string {
	lines := []string{s.Health.Line(style), s.title(style)}
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, style.Wrap("  "+label+": ", "    ", text)...)
		}
	}
	if changes := strings.Join(s.Changes, ", "); wide {
		add("change", changes)
	} else {
		add("change", safetext.OneLine(changes, 120))
	}
	p := s.ProblemFor(wide)
	// The first line has the state of etcd, and nobody is sent to the command that they have just run.
	p.Etcd = ""
	for i, a := range p.Advice {
		if s.Flags.Command(a.Command) == s.Command("status") {
			p.Advice[i] = advice.Say(a.Text)
		}
	}
	// The runbook of a halt begins with this diagnosis, and the screen should fit a small terminal.
	if s.Cause != "" && s.Health.State != noQuorum && !wide {
		p.Runbook = ""
	}
	if p.What != "" {
		lines = append(lines, p.Lines(style)...)
	} else {
		add("now", s.activity(p))
		lines = append(lines, p.Quotes(style)...)
		lines = append(lines, p.WhatToDo(style)...)
		add("no action needed", s.whyNoAction())
	}
	if wide && s.Cause != "" && !s.Converged {
		add("etcdroll's last report", s.Flags.InMessage(s.offer.fact))
	}
	for _, text := range s.restartTexts(wide) {
		add("restarted", text)
	}
	if r := s.DrainRefused; r != nil {
		why := s.Flags.InMessage(stored.ReadMessage(r.Why).Fact)
		add("drain", "refused "+ShortDuration(max(0, s.now.Sub(r.At).Seconds()))+" ago: "+why)
	}
	if s.Job != nil {
		add("Job", s.Job.Name+", for "+s.Job.For)
	}
	add("checked", s.checked)
	add("not rehearsed", terminal.OneLine(strings.Join(s.NotChecked, "; ")))
	// Whoever sees a rollout stand still may delete a pod to help it. One that goes well tempts nobody.
	if goesWell := s.Phase == rollout.PhaseRolling && p.What == ""; wide || !goesWell {
		add("a deleted pod gets", s.DeletedPodGets)
	}
	if s.Lock == "open" && s.Step == nil && s.Phase != phaseUnmanaged { // otherwise the step says why
		lines = append(lines, fmt.Sprintf("  unlocked, so Kubernetes may replace pods now (partition %d)", s.Partition))
	}
	hasRollout := HasRollout(s.observed) || s.MovesToCome != nil
	if hasRollout && (wide || p.What == "") {
		lines = append(lines, "  "+s.leaderMoves())
	}
	lines = append(lines, s.memberTable(wide).Lines(style, wide)...)
	lines = append(lines, s.sharedNodeLines(style, wide)...)
	for _, w := range s.Warnings {
		lines = append(lines, plugin.AdviceLines(style, "  "+style.Paint(terminal.Warning, "warning")+": ", "    ", s.partsOf(w))...)
	}
	return append(lines, s.noteLines(style, p)...)
}

// activity says what happens while nothing is wrong.
func (s Status) activity(p plugin.Problem) string {
	text := s.Flags.InMessage(strings.Join(p.Evidence, "; "))
	switch {
	case text == "", s.Reason == "", s.Reason == rollout.ReasonPaused, s.hasNothingToRoll(), s.isInStep():
		return text
	}
	return text + " (" + string(s.Reason) + ")"
}

// betweenRestarts are the waits of a healthy rollout outside a step.
var betweenRestarts = []rollout.Reason{rollout.ReasonReconnecting, rollout.ReasonRehearsing, rollout.ReasonRunningHook, rollout.ReasonCoolingDown}

// whyNoAction is for the states that look like a fault or a standstill, and are none. It is "" once a step is overdue.
func (s Status) whyNoAction() string {
	isOnTime := s.isInStep() && s.Step.Left > 0
	switch {
	case s.Paused, s.DrainRefused != nil, s.notRunning, s.podWarning != "", evictionsInTheWay(s.observed) > 0:
	case isOnTime && s.onlyRestarts():
		return "this restart is planned, and within its time"
	case s.onlyRestarts() && s.observed.Record.Eviction != nil:
		return "etcdroll has allowed this eviction, and the restart is within its time"
	case len(s.Down) > 0, len(s.Witnesses) > 0:
	case onlyEvicts(s.observed) && !s.evictionIsOverdue():
		return "this is no rollout, and no member is down"
	case s.Phase == rollout.PhaseRolling && !s.isInStep() && slices.Contains(betweenRestarts, s.Reason):
		return "this is a normal part of a rollout"
	case isOnTime, s.WaitsUntil.After(s.now) && s.Reason == rollout.ReasonWaitingForWindow:
		return "the rollout continues by itself"
	}
	return ""
}

// noteLines leaves out a command that the problem has shown.
func (s Status) noteLines(style terminal.Style, p plugin.Problem) (lines []string) {
	var shown []string
	for _, a := range slices.Concat(p.Advice, p.LastResorts) {
		shown = append(shown, strings.Split(s.Flags.Command(a.Command), " && ")...)
	}
	for _, text := range s.Notes {
		note := s.partsOf(text)
		if slices.Contains(shown, note.Command) {
			note = advice.Say(note.Text)
		}
		for _, line := range plugin.AdviceLines(style, "  note: ", "    ", note) {
			lines = append(lines, style.Paint(terminal.Faint, line))
		}
	}
	return lines
}

func (s Status) isInStep() bool { return s.Step != nil && s.Phase == rollout.PhaseRolling }

func (s Status) title(style terminal.Style) string {
	phase := s.phaseText()
	title := style.Paint(terminal.Bold, s.Namespace+"/"+s.Name) + "  " + style.Paint(phase.Colour, phase.Text)
	if followsADrain := IsRolling(s.observed) && !HasRollout(s.observed); followsADrain || onlyEvicts(s.observed) {
		return title
	}
	title += "  " + style.Bar(s.Updated, s.Replicas, 12) + "  " + s.Progress()
	if s.Started != nil {
		title += " after " + ShortDuration(s.Seconds)
	}
	return title
}

// Progress counts as Kubernetes does, for which a pod is updated even before it has a node. So until the rollout has
// converged, it also says how many of these are not Ready.
func (s Status) Progress() string {
	text := fmt.Sprintf("%d of %d pods updated", s.Updated, s.Replicas)
	if s.updatedNotReady > 0 && !s.Converged {
		text += fmt.Sprintf(" (%d not Ready)", s.updatedNotReady)
	}
	return text
}

// leaderMoves says how often the leader has moved in this rollout, and how often it will still move.
func (s Status) leaderMoves() string {
	text := fmt.Sprintf("leader moves: %d done", s.Moves)
	if s.MovesToCome != nil {
		text += fmt.Sprintf(", %d to come", *s.MovesToCome)
	}
	return fmt.Sprintf("%s; unplanned elections: %d", text, s.Unplanned)
}

// String returns text such as "waiting for the cool-down of etcd-2 (at most 12s more)".
func (s stepStatus) String() string {
	left := ""
	if s.Left >= 1 {
		left = " (at most " + ShortDuration(s.Left) + " more)"
	}
	return terminal.OneLine(s.State + left)
}

// memberTable shows a line for each member. On a narrow terminal, the columns with the highest
// numbers are left out first.
func (s Status) memberTable(wide bool) *terminal.Table {
	t := &terminal.Table{Indent: "  ", Columns: []terminal.Column{
		{Title: "MEMBER"}, {Title: "TEMPLATE"}, {Title: "READY"}, {Title: "ROLE"}, {Title: "LAG"}, {Title: "AGE"},
		{Title: "VERSION", Optional: 1}, {Title: "MEMBER ID", Optional: 4}, {Title: "NODE", Optional: 2}, {Title: "REVISION", Optional: 3}, {Title: ""}, // the last one has the details
	}}
	hasDetails := false
	for _, m := range s.Members {
		if isExplainedAbove := s.Cause != "" || m.Pod == s.restarting; isExplainedAbove && !wide {
			m.Detail = ""
		}
		hasDetails = hasDetails || m.Detail != ""
		t.Rows = append(t.Rows, m.row())
	}
	if hasDetails {
		t.MinLastWidth = 36
	} else {
		t.Drop(len(t.Columns) - 1)
	}
	return t
}

var memberColours = map[string]terminal.Colour{"new": terminal.Good, "yes": terminal.Good, "no": terminal.Warning, "terminating": terminal.Warning, "missing": terminal.Warning, "leader": terminal.Bold, "silent": terminal.Warning, "leaderless": terminal.Warning, "learner": terminal.Warning}

// shownRole is Role for people, to whom a follower would look healthy.
func (m memberStatus) shownRole() string {
	if m.leaderless {
		return "leaderless"
	}
	return m.Role
}

// row returns the cells for memberTable.
func (m memberStatus) row() []terminal.Cell {
	lag, age := "-", "-"
	if m.Lag != nil && !m.leaderless {
		lag = fmt.Sprint(*m.Lag)
	}
	if m.Age != nil {
		age = duration.HumanDuration(time.Duration(*m.Age * float64(time.Second)))
	}
	row := []terminal.Cell{{Text: m.Pod}, {Text: m.Revision, Colour: memberColours[m.Revision]}, {Text: m.Ready, Colour: memberColours[m.Ready]}, {Text: m.shownRole(), Colour: memberColours[m.shownRole()]}, {Text: lag}, {Text: age}}
	for _, text := range []string{m.Version, m.ID, m.Node, m.RevisionName, m.Detail} {
		row = append(row, terminal.Cell{Text: cmp.Or(text, "-"), Colour: terminal.Faint})
	}
	return row
}

// Table shows a line for each StatefulSet. On a narrow terminal, the columns with the
// highest numbers are left out first.
func Table(sets []Status, style terminal.Style, withNamespace, wide bool) []string {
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
		for _, f := range s.mistakes {
			lines = append(lines, "warning: "+terminal.OneLine(safetext.WithDetail(f.What, f.Remedy)))
		}
		for _, w := range s.Warnings {
			lines = append(lines, plugin.AdviceLines(style, "warning: "+s.Namespace+"/"+s.Name+": ", "  ", s.partsOf(w))...)
		}
	}
	if slices.ContainsFunc(sets, func(s Status) bool { return s.Unauthenticated }) {
		lines = append(lines, style.Wrap("", "", style.Paint(terminal.Faint, "note: "+unauthenticated))...)
	}
	return lines
}

// row returns the cells for Table.
func (s Status) row(style terminal.Style) []terminal.Cell {
	reason, message := string(s.Reason), s.Message
	phase := terminal.Cell{Text: string(s.Phase), Colour: s.phaseText().Colour} // one word, for scripts
	switch {
	case s.IsDegraded():
		reason, message = "MemberDown", strings.Join(s.Down, "; ")
	case s.Converged && s.DrainRefused != nil:
		reason, message = "DrainRefused", s.Flags.InMessage(s.DrainRefused.Why)
	case s.Converged && s.Paused:
		reason, message = "Paused", "to allow the next rollout, run: "+s.Command("resume")
	case s.Converged:
		reason, message = "", ""
	case onlyEvicts(s.observed):
		reason = s.PhaseWord()
	case s.isInStep():
		message = s.Step.String()
	}
	updated := fmt.Sprintf("%s %d/%d", style.Bar(s.Updated, s.Replicas, 6), s.Updated, s.Replicas)
	row := []terminal.Cell{{Text: s.Namespace}, {Text: s.Name}, {Text: s.Health.State, Colour: healthColours[s.Health.State]}, phase, {Text: updated}, {Text: fmt.Sprintf("%d/%d", s.Ready, s.Replicas)}}
	lock := s.Lock
	if lock == "open" {
		lock = "unlocked"
	}
	for _, text := range []string{lock, s.UpdateRevision, duration.HumanDuration(s.now.Sub(s.set.CreationTimestamp.Time)), reason, cmp.Or(s.Cause, message)} {
		row = append(row, terminal.Cell{Text: cmp.Or(text, "-")})
	}
	return row
}

// ShortDuration returns text such as 45s, 4m12s or 1h20m.
func ShortDuration(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second)).Round(time.Second)
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
	}
	return fmt.Sprintf("%dh%02dm", int(d.Hours()), int(d.Minutes())%60)
}
