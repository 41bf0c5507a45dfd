package plan

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Lines shows the next step and the gates that prevent it. If all is true, it shows every gate and every setting.
func (p Plan) Lines(style terminal.Style, all bool) []string {
	lines := []string{p.Health.Line(style), fmt.Sprintf("%s  %s  %d of %d pods updated", style.Paint(terminal.Bold, p.Namespace+"/"+p.Name), style.Paint(report.PhaseColours[p.Phase], string(p.Phase)), p.Updated, p.Replicas)}
	add := func(label, text string) { lines = append(lines, style.Wrap("  "+label+": ", "    ", text)...) }
	message := p.Next.Message
	if p.Next.Reason == string(roll.ReasonGatesFailed) {
		message = "etcdroll waits until the gates below pass" // they have the same measurements as the message
		if p.Next.offer != "" {
			message += "; " + p.Next.offer
		}
	}
	if p.NotRunning != "" {
		add("warning", p.NotRunning)
	}
	if p.Cause != "" {
		add("cause", p.Cause)
		add("what to do", p.Advice)
	}
	if p.LastResort != "" {
		add("last resort", p.LastResort)
	}
	if p.Cause != "" && !all && p.Next.Outcome != roll.Stepped.String() && p.Problem == nil {
		message, p.Next.Remedy = roll.Explain(roll.Reason(p.Next.Reason)).Meaning, ""
	}
	if p.Next.Reason == string(roll.ReasonPaused) && p.Next.Remedy != "" {
		message = roll.Explain(roll.ReasonPaused).Meaning // its own text has the command of the remedy
	}
	add(p.Next.label(), p.Next.Reason+": "+message)
	if p.Next.Remedy != "" {
		add("what to do", p.Next.Remedy)
	}
	if p.Problem != nil && p.Problem.Reason != p.Next.Reason {
		add("but", "the next rollout cannot start: "+style.Paint(terminal.Bad, p.Problem.Reason)+": "+p.Problem.Message)
		add("what to do", p.Problem.Remedy)
	}
	if len(p.PodsToReplace) > 0 {
		add("still to replace", stepsToCome(p.PodsToReplace, p.MovesToCome))
	}
	if len(p.Jobs) > 0 {
		add("Jobs", strings.Join(p.Jobs, "; "))
	}
	if len(p.NotChecked) > 0 {
		add("not rehearsed", terminal.OneLine(strings.Join(p.NotChecked, "; ")))
	}
	lines = append(lines, p.gateLines(style, all)...)
	lines = append(lines, report.OverrideLines(style, p.Findings)...)
	if all && len(p.Configuration) > 0 {
		lines = append(append(lines, "  settings"), p.configurationTable(style)...)
	}
	for _, w := range p.Warnings {
		add("warning", w)
	}
	for _, n := range p.Notes {
		add("note", n)
	}
	if !all {
		lines = append(lines, "  To see all gates and settings, add -o wide.")
	}
	return lines
}

// label is the question that the reason and the message answer.
func (n nextStep) label() string {
	switch n.Outcome {
	case roll.Stepped.String():
		return "next step"
	case roll.Blocked.String(), roll.Halted.String():
		return "why"
	}
	return "now"
}

// gateLines shows how many gates pass, and a line for each that does not or has a note. If all is true, each gate gets a line.
func (p Plan) gateLines(style terminal.Style, all bool) []string {
	if len(p.Gates) == 0 && p.Problem != nil {
		return []string{"  gates: not checked, because etcdroll asks no member until this is corrected"}
	}
	if len(p.Gates) == 0 {
		return nil
	}
	var lines []string
	passed, folded := 0, 0
	colours := map[string]terminal.Colour{"pass": terminal.Good, "fail": terminal.Bad, "overridden": terminal.Warning}
	for _, g := range p.Gates {
		if g.follows && !all {
			folded++
			continue
		}
		if g.Verdict == "pass" {
			passed++
			if !all && g.Note == "" {
				continue
			}
		}
		text := g.Measured
		if g.Threshold != "" {
			text += " (needed: " + g.Threshold + ")"
		}
		if g.Note != "" {
			text += "; note: " + g.Note
		}
		verdict := style.Paint(colours[g.Verdict], g.Verdict) + strings.Repeat(" ", len("overridden")-len(g.Verdict))
		lines = append(lines, style.Wrap(fmt.Sprintf("    %s %-20s ", verdict, g.Name), strings.Repeat(" ", 36), text)...) // 36 columns are before the text
	}
	if folded > 0 {
		lines = append(lines, fmt.Sprintf("    %d fail only because of the cause above", folded))
	}
	title := fmt.Sprintf("  gates: %d of %d pass", passed, len(p.Gates))
	if p.GatesFor != "" {
		title = fmt.Sprintf("  gates before %s can be replaced: %d of %d pass", p.GatesFor, passed, len(p.Gates))
	}
	return append([]string{title}, lines...)
}

func (p Plan) configurationTable(style terminal.Style) []string {
	t := &terminal.Table{Indent: "    ", Columns: []terminal.Column{{Title: "KEY"}, {Title: "VALUE"}, {Title: "FROM"}, {Title: "MEANING"}}}
	for _, s := range p.Configuration {
		source := terminal.Cell{Text: string(s.Origin)}
		if s.Origin == "default" {
			source.Colour = terminal.Faint
		}
		t.Rows = append(t.Rows, []terminal.Cell{{Text: s.Key}, {Text: cmp.Or(s.Value, "-")}, source, {Text: s.About, Colour: terminal.Faint}})
	}
	const allColumns = true
	return t.Lines(style, allColumns)
}
