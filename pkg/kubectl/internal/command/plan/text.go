package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Lines shows the next step and the gates that prevent it. If all is true, it shows every gate and every setting.
func (p explained) Lines(style terminal.Style, all bool) []string {
	lines := []string{p.view.HealthLine(style), p.view.ShortTitle(style)}
	add := func(label, text string) { lines = append(lines, style.Wrap("  "+label+": ", "    ", text)...) }
	// These texts can end with a command, which must stay in one line.
	addWhole := func(label, text string) { lines = append(lines, "  "+label+": "+terminal.OneLine(text)) }
	if p.NotRunning != "" {
		addWhole("warning", p.NotRunning)
	}
	lines = append(lines, p.answerLines(style)...)
	if p.Problem != nil && p.Problem.Reason != p.answer.problem.Code && !p.hasTold("") {
		addWhole("but", "the next rollout cannot start: "+p.Problem.Reason+": "+p.Problem.Message)
		addWhole("what to do", p.Problem.Remedy)
	}
	if len(p.PodsToReplace) > 0 {
		add("still to replace", stepsToCome(p.PodsToReplace, p.MovesToCome))
	}
	if len(p.Jobs) > 0 && !p.functionIsBlind {
		add("Jobs", strings.Join(p.Jobs, "; "))
	}
	if len(p.NotChecked) > 0 {
		add("not rehearsed", terminal.OneLine(strings.Join(p.NotChecked, "; ")))
	}
	lines = append(lines, p.gateLines(style, all)...)
	untold := lookup.Where(p.findings, func(f finding) bool { return !p.hasTold(string(f.Gate)) })
	lines = append(lines, plugin.Problem{LastResorts: check.Overrides(untold, all), Flags: p.view.Flags}.WhatToDo(style)...)
	if all && len(p.Configuration) > 0 {
		lines = append(append(lines, "  settings"), p.configurationTable(style)...)
	}
	for _, w := range p.Warnings {
		addWhole("warning", w)
	}
	for _, n := range p.Notes {
		if n != p.answer.toldNote {
			addWhole("note", n)
		}
	}
	if !all {
		lines = append(lines, "  To see all gates and settings, add -o wide.")
	}
	return lines
}

func (p explained) answerLines(style terminal.Style) (lines []string) {
	var step []string
	switch {
	case p.answer.step == "":
	case p.Next.Outcome == roll.Stepped.String():
		step = style.Wrap("  next step: ", "    ", p.answer.step)
	default:
		step = style.Wrap("  now: ", "    ", p.answer.step)
	}
	if p.answer.problem.What == "" {
		return append(step, p.answer.problem.WhatToDo(style)...)
	}
	return append(p.answer.problem.Lines(style), step...)
}

// gateLines shows how many gates pass, and a line for each that does not or has a note. If all is true, each gate gets a line.
func (p explained) gateLines(style terminal.Style, all bool) []string {
	switch {
	case len(p.Gates) == 0 && p.Problem != nil:
		return []string{"  gates: not checked, because etcdroll asks no member until this is corrected"}
	case len(p.Gates) == 0, p.functionIsBlind && !all:
		return nil
	case p.unreached != "" && !all:
		return style.Wrap("  gates: ", "    ", terminal.OneLine(p.unreached))
	}
	var lines []string
	passed, folded := 0, 0
	colours := map[string]terminal.Colour{"pass": terminal.Good, "fail": terminal.Bad, "overridden": terminal.Warning}
	for _, g := range p.Gates {
		if slices.Contains(p.following, g.Name) && !all {
			folded++
			continue
		}
		if !all && p.hasTold(g.Name) {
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

func (p explained) configurationTable(style terminal.Style) []string {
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
