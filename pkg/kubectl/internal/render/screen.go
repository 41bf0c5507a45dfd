package render

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

var phaseColours = map[rollout.Phase]terminal.Colour{
	rollout.PhaseConverged: terminal.Good, rollout.PhaseRolling: terminal.Busy, rollout.PhaseBlocked: terminal.Warning, rollout.PhaseHalted: terminal.Bad, rollout.PhasePaused: terminal.Warning,
	rollout.PhasePending: terminal.Busy, situation.PhaseNew: terminal.Busy, situation.PhaseUnmanaged: terminal.Faint, situation.PhaseDeleting: terminal.Faint,
}

var healthColours = map[string]terminal.Colour{
	situation.AllUp: terminal.Good, situation.SomeDown: terminal.Warning, situation.NoneToSpare: terminal.Warning, situation.WritesRefused: terminal.Bad, situation.NoQuorum: terminal.Bad,
	situation.MembersDiffer: terminal.Bad,
}

// Lines shows the StatefulSet with its members. Beside a problem, it leaves out what only follows from that, unless wide.
func (s View) Lines(style terminal.Style, wide bool) []string {
	j, p, hasCause := s.JSON(), s.Problem(wide), s.Cause.Exists()
	lines := []string{s.HealthLine(style), s.title(style, j)}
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
	p.Etcd, p.Advice = "", lookup.Map(p.Advice, s.elsewhere) // the first line has the state of etcd
	// The runbook of a halt begins with this diagnosis, and the screen should fit a small terminal.
	if hasCause && s.Health.State != situation.NoQuorum && !wide {
		p.Runbook = ""
	}
	if s.Kind.IsProblem() {
		lines = append(lines, p.Lines(style)...)
	} else {
		add("now", s.nowText(p))
		lines = slices.Concat(lines, p.Quotes(style), p.WhatToDo(style))
		add("no action needed", s.whyNoAction())
	}
	if wide && hasCause && !s.Converged {
		add("etcdroll's last report", s.Flags.InMessage(s.Report.Fact))
	}
	for _, r := range s.Evidence.Restarts {
		if wide || r.IsReady || !hasCause { // the cause has the error of a container that is still unready
			add("restarted", s.restartText(r))
		}
	}
	if r := s.DrainRefused; r != nil {
		why := stored.ReadMessage(r.Why)
		add("drain", "refused "+s.ago(r.At)+": "+s.Flags.InMessage(why.Fact))
		lines = append(lines, s.adviceLines(style, "    ", "    ", s.elsewhere(why.Advice()))...)
	}
	if j.Job != nil {
		add("Job", j.Job.Name+", for "+j.Job.For)
	}
	add("checked", s.checked())
	add("not rehearsed", terminal.OneLine(strings.Join(j.NotChecked, "; ")))
	// Whoever sees a rollout stand still may delete a pod to help it. One that goes well tempts nobody.
	if goesWell := s.Phase == rollout.PhaseRolling && !s.Kind.IsProblem(); wide || !goesWell {
		add("a deleted pod gets", j.DeletedPodGets)
	}
	if j.Lock == "open" && s.Step == nil && s.Phase != situation.PhaseUnmanaged { // otherwise the step says why
		lines = append(lines, fmt.Sprintf("  unlocked, so Kubernetes may replace pods now (partition %d)", j.Partition))
	}
	if hasRollout := situation.HasRollout(s.Observed) || j.MovesToCome != nil; hasRollout && (wide || !s.Kind.IsProblem()) {
		lines = append(lines, "  "+leaderMoves(j))
	}
	lines = append(lines, s.memberTable(j.Members, wide).Lines(style, wide)...)
	// This warning gives way to a fault, so that a small terminal shows one thing to do.
	if hasFault := hasCause || s.Phase == rollout.PhaseBlocked || s.Phase == rollout.PhaseHalted; wide || !hasFault {
		lines = append(lines, check.Lines(style, s.Flags, s.SharedNode...)...)
	}
	for _, w := range s.Warnings {
		lines = append(lines, s.adviceLines(style, "  "+style.Paint(terminal.Warning, "warning")+": ", "    ", sentence(w))...)
	}
	return append(lines, s.noteLines(style, p)...)
}

// elsewhere sends nobody to the command that they have just run.
func (s View) elsewhere(a advice.Advice) advice.Advice {
	if s.Flags.Command(a.Command) == s.Command("status") {
		return advice.Say(a.Text)
	}
	return a
}

func (s View) adviceLines(style terminal.Style, first, rest string, a advice.Advice) []string {
	if a == (advice.Advice{}) {
		return nil
	}
	return plugin.AdviceLines(style, first, rest, a.Run(a.Purpose, s.Flags.Command(a.Command)))
}

// HealthLine is the first one of a report.
func (s View) HealthLine(style terminal.Style) string {
	return style.Paint(healthColours[s.Health.State], s.Health.String())
}

// nowText says what happens while nothing is wrong.
func (s View) nowText(p plugin.Problem) string {
	text := s.Flags.InMessage(strings.Join(p.Evidence, "; "))
	switch {
	case text == "", s.Reason == "", s.Reason == rollout.ReasonPaused, s.HasNothingToRoll(), s.Kind == situation.Stepping:
		return text
	}
	return text + " (" + string(s.Reason) + ")"
}

// betweenRestarts are the waits of a healthy rollout outside a step.
var betweenRestarts = []rollout.Reason{rollout.ReasonReconnecting, rollout.ReasonRehearsing, rollout.ReasonRunningHook, rollout.ReasonCoolingDown}

// whyNoAction is for the states that look like a fault or a standstill, and are none. It is "" once a step is overdue.
func (s View) whyNoAction() string {
	o, isOnTime := s.Observed, s.Kind == situation.Stepping && s.Step.Left > 0
	switch {
	case o.Paused, s.DrainRefused != nil, s.NotRunning(), s.PodWarning() != "", situation.EvictionsInTheWay(o) > 0:
	case isOnTime && s.OnlyRestarts():
		return "this restart is planned, and within its time"
	case s.OnlyRestarts() && o.Record.Eviction != nil:
		return "etcdroll has allowed this eviction, and the restart is within its time"
	case len(s.Down) > 0, len(s.Witnesses) > 0:
	case s.Kind == situation.Evicting && !s.EvictionIsOverdue():
		return "this is no rollout, and no member is down"
	case s.Kind == situation.Rolling && slices.Contains(betweenRestarts, s.Reason):
		return "this is a normal part of a rollout"
	case isOnTime, s.WaitsUntil.After(o.Now) && s.Reason == rollout.ReasonWaitingForWindow:
		return "the rollout continues by itself"
	}
	return ""
}

// checked says what has passed while the rollout waits.
func (s View) checked() string {
	o, waits := s.Observed, s.Phase == rollout.PhasePending || s.Phase == rollout.PhasePaused
	switch a := o.Acceptance(); {
	case !waits, s.Objects, o.Record.Target != o.Set.UpdateRevision, !a.GatesPassed:
	case a.Trial == roll.TrialPassed:
		return "the template has passed its gates and its trial; etcdroll checks again before a member stops"
	case a.Trial == roll.TrialNotRun:
		return "the template has passed its gates; no trial has run, because " + a.WhyNoTrial
	}
	return ""
}

// noteLines leaves out a command that the problem has shown.
func (s View) noteLines(style terminal.Style, p plugin.Problem) (lines []string) {
	var shown []string
	for _, a := range slices.Concat(p.Advice, p.LastResorts) {
		shown = append(shown, strings.Split(s.Flags.Command(a.Command), " && ")...)
	}
	for _, note := range s.Notes {
		if slices.Contains(shown, s.Flags.Command(note.Command)) {
			note = advice.Say(note.Text)
		}
		for _, line := range s.adviceLines(style, "  note: ", "    ", note) {
			lines = append(lines, style.Paint(terminal.Faint, line))
		}
	}
	return lines
}

func (s View) title(style terminal.Style, j Status) string {
	phase := s.phaseText()
	title := style.Paint(terminal.Bold, s.Name()) + "  " + style.Paint(phase.Colour, phase.Text)
	if followsADrain := j.Started != nil && !situation.HasRollout(s.Observed); followsADrain || s.Rollout == situation.Evicting {
		return title
	}
	title += "  " + style.Bar(s.Updated, j.Replicas, 12) + "  " + s.Progress()
	if j.Started != nil {
		title += " after " + terminal.ShortDuration(j.Seconds)
	}
	return title
}

// phaseText is the phase, with its colour. Converged alone would look healthy.
func (s View) phaseText() terminal.Cell {
	if s.Rollout == situation.Degraded || s.Converged && s.Health.State == situation.WritesRefused {
		return terminal.Cell{Text: string(s.Phase) + ", but not healthy", Colour: terminal.Warning}
	}
	return terminal.Cell{Text: s.PhaseWord(), Colour: phaseColours[s.Phase]}
}

// PhaseWord is the phase for people, to whom Pending would announce a rollout.
func (s View) PhaseWord() string {
	if s.Rollout == situation.Evicting {
		return string(rollout.ReasonEvicting)
	}
	return string(s.Phase)
}

// ShortTitle has the name, the phase and the progress.
func (s View) ShortTitle(style terminal.Style) string {
	return style.Paint(terminal.Bold, s.Name()) + "  " + style.Paint(phaseColours[s.Phase], s.PhaseWord()) + "  " + s.Progress()
}

// Progress counts as Kubernetes does, for which a pod is updated even before it has a node. So until the rollout has
// converged, it also says how many of these are not Ready.
func (s View) Progress() string {
	text := fmt.Sprintf("%d of %d pods updated", s.Updated, s.Observed.Set.Replicas)
	if s.UpdatedNotReady > 0 && !s.Converged {
		text += fmt.Sprintf(" (%d not Ready)", s.UpdatedNotReady)
	}
	return text
}

// leaderMoves says how often the leader has moved in this rollout, and how often it will still move.
func leaderMoves(s Status) string {
	text := fmt.Sprintf("leader moves: %d done", s.Moves)
	if s.MovesToCome != nil {
		text += fmt.Sprintf(", %d to come", *s.MovesToCome)
	}
	return fmt.Sprintf("%s; unplanned elections: %d", text, s.Unplanned)
}

// stepText is such as "waiting for the cool-down of etcd-2 (at most 12s more)".
func (s View) stepText() string {
	if s.Step.Left < 1 {
		return terminal.OneLine(s.Step.State)
	}
	return terminal.OneLine(s.Step.State + " (at most " + terminal.ShortDuration(s.Step.Left) + " more)")
}

func (s View) ago(at time.Time) string {
	return terminal.ShortDuration(max(0, s.Observed.Now.Sub(at).Seconds())) + " ago"
}

func (s View) restartText(r situation.Restart) string {
	ago := s.ago(r.At)
	if r.Count > 1 {
		ago = fmt.Sprintf("%d times, last %s", r.Count, ago)
	}
	return fmt.Sprintf("container %s of %s, %s: %s", r.Container, r.Pod, ago, r.Cause)
}
