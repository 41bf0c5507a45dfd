package plan

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
)

func (p proposal) lines(style terminal.Style) []string {
	lines := []string{style.Paint(terminal.Bold, p.Namespace+"/"+p.Name) + ": " + p.verdict(style)}
	const indent = "           "
	for _, c := range p.Changes {
		lines = append(lines, style.Wrap("  change   ", indent, terminal.OneLine(c.String()))...)
	}
	if len(p.PodsToReplace) > 0 {
		order := strings.Join(p.PodsToReplace, ", ")
		if p.predictsLeader() {
			order = stepsToCome(p.PodsToReplace, p.LeaderMoves)
		}
		lines = append(lines, style.Wrap("  order    ", indent, order)...)
	}
	var keys []string
	for _, f := range p.Findings {
		lines = append(lines, check.Finding{Severity: check.Stop, What: f.Key + ": " + f.What, Remedy: f.Remedy}.Lines(style)...)
		keys = append(keys, f.Key)
	}
	for _, f := range p.Findings {
		lines = append(lines, report.OverrideLines(style, []report.Finding{f.Finding})...)
	}
	for _, f := range p.Waived {
		lines = append(lines, style.Wrap("  waived   ", indent, terminal.OneLine(f.Key+": "+f.What))...)
	}
	for _, text := range p.Warnings {
		lines = append(lines, check.Finding{Severity: check.Warn, What: text}.Lines(style)...)
	}
	for _, note := range p.Notes {
		if !slices.Contains(p.Warnings, note) {
			lines = append(lines, check.Finding{Severity: check.Note, What: note}.Lines(style)...)
		}
	}
	if p.basis != liveMembers && len(keys) > 0 {
		const when = "Last resort: if this does no harm, for example because --against is not what runs, add:"
		flag := "--waive " + plugin.ShellQuoted(terminal.OneLine(strings.Join(slices.Compact(keys), ",")))
		lines = append(append(lines, style.Wrap("  ", "    ", when)...), "    "+flag) // never wrapped, so that it can be pasted
	}
	return lines
}

// verdict promises a rollout only if the members were asked, and etcdroll guards them.
func (p proposal) verdict(style terminal.Style) string {
	switch {
	case p.Blocked:
		return style.Paint(terminal.Bad, "do not apply this")
	case p.basis == noSuccessor:
		return style.Paint(terminal.Warning, "only --against has this StatefulSet")
	case len(p.Waived) > 0:
		return style.Paint(terminal.Warning, "the files show no mistake but what you have waived")
	case p.basis == noPredecessor:
		return "the files show no mistake in this new StatefulSet"
	case len(p.PodsToReplace) == 0:
		return "no pod would be replaced"
	case p.basis == olderFiles:
		return "the files show no mistake in this change"
	case p.Unguarded:
		return "this command has found no mistake in the change"
	}
	return style.Paint(terminal.Good, "etcdroll would roll this out")
}
