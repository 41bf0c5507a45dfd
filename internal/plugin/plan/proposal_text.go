package plan

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
)

func (p proposal) lines(style terminal.Style) []string {
	verdict := style.Paint(terminal.Good, "etcdroll would roll this out")
	switch {
	case p.Blocked:
		verdict = style.Paint(terminal.Bad, "do not apply this")
	case len(p.PodsToReplace) == 0:
		verdict = "no pod would be replaced"
	}
	lines := []string{style.Paint(terminal.Bold, p.Namespace+"/"+p.Name) + ": " + verdict}
	for _, c := range p.Changes {
		lines = append(lines, style.Wrap("  change   ", "           ", terminal.OneLine(c.String()))...)
	}
	if len(p.PodsToReplace) > 0 {
		lines = append(lines, style.Wrap("  order    ", "           ", stepsToCome(p.PodsToReplace, p.LeaderMoves))...)
	}
	for _, f := range p.Findings {
		lines = append(lines, check.Finding{Severity: check.Stop, What: f.Key + ": " + f.What, Remedy: f.Remedy}.Lines(style)...)
	}
	for _, f := range p.Findings {
		lines = append(lines, report.OverrideLines(style, []report.Finding{f.Finding})...)
	}
	for _, note := range p.Notes {
		severity := check.Note
		if slices.Contains(p.Warnings, note) {
			severity = check.Warn
		}
		lines = append(lines, check.Finding{Severity: severity, What: note}.Lines(style)...)
	}
	return lines
}
