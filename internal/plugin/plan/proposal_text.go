package plan

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/findings"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func (p proposal) lines(style terminal.Style, wide bool) []string {
	lines := []string{style.Paint(terminal.Bold, p.Namespace+"/"+p.Name) + ": " + p.verdict(style)}
	add := func(label, text string) {
		lines = append(lines, style.Wrap("  "+label+": ", "    ", terminal.OneLine(text))...)
	}
	for _, text := range p.ofInput {
		lines = append(lines, check.ListLines(style, []check.Finding{{Severity: check.Warn, What: text}}, plugin.Problem{})...)
	}
	for _, c := range p.Changes {
		add("change", c.String())
	}
	switch {
	case len(p.PodsToReplace) == 0:
	case p.predictsLeader():
		add("order", stepsToCome(p.PodsToReplace, p.LeaderMoves))
	default:
		add("order", strings.Join(p.PodsToReplace, ", "))
	}
	lines = append(lines, p.problemLines(style, wide)...)
	for _, f := range p.Waived {
		add("waived", f.Key+": "+f.What)
	}
	var remarks []check.Finding
	for _, text := range p.Warnings {
		if !slices.Contains(p.ofInput, text) {
			remarks = append(remarks, check.Finding{Severity: check.Warn, What: text})
		}
	}
	for _, note := range p.Notes {
		if !slices.Contains(p.Warnings, note) {
			remarks = append(remarks, check.Finding{Severity: check.Note, What: note})
		}
	}
	return append(lines, check.ListLines(style, remarks, plugin.Problem{})...)
}

func (p proposal) problemLines(style terminal.Style, wide bool) []string {
	var problems []check.Finding
	var keys []string
	for _, f := range p.Findings {
		problems = append(problems, check.Finding{Severity: check.Stop, Code: guard.Code(f.Key), What: f.What, Remedy: f.Remedy})
		keys = append(keys, f.Key)
	}
	refused := plugin.Problem{What: "the change of " + p.Namespace + "/" + p.Name + " is refused", Etcd: p.etcd}
	if p.onlyMembersFail() {
		refused.What = "the state of its members would block a rollout of " + p.Namespace + "/" + p.Name
	}
	lines := check.ListLines(style, problems, refused)
	switch {
	case p.Unguarded && p.basis == liveMembers, len(keys) == 0:
		return lines
	case p.basis == liveMembers:
		return append(lines, plugin.Problem{LastResorts: findings.Overrides(p.Findings, wide)}.WhatToDo(style)...)
	case !wide:
		return append(lines, "  last resort: A finding can be waived; -o wide shows how.")
	}
	const when = "If this does no harm, for example because --against is not what runs, add:"
	flag := "--waive " + plugin.ShellQuoted(terminal.OneLine(strings.Join(slices.Compact(keys), ",")))
	return append(lines, style.WrapCommand("  last resort: ", "    ", when, flag)...)
}

// onlyMembersFail says that no finding is about the change, which may even be the cure.
func (p proposal) onlyMembersFail() bool {
	ofMembers := []guard.Gate{guard.PodsReady, guard.MembersReachable, guard.LinearizableRead, guard.LeaderAgreed, guard.QuorumRemains}
	isAboutMore := func(f finding) bool { return !slices.Contains(ofMembers, f.Gate) || f.Setting.Key != "" }
	return p.basis == liveMembers && !slices.ContainsFunc(p.Findings, isAboutMore)
}

// verdict promises a rollout only if the members were asked, and there is no warning, such as that nothing guards them.
func (p proposal) verdict(style terminal.Style) string {
	switch {
	case p.Blocked && p.onlyMembersFail():
		return style.Paint(terminal.Bad, "do not apply this, unless it repairs the members. status has their fault and the next step")
	case p.Blocked:
		return style.Paint(terminal.Bad, "do not apply this")
	case p.basis == noSuccessor:
		return style.Paint(terminal.Warning, "only --against has this StatefulSet")
	case p.doubt != "":
		return style.Paint(terminal.Warning, "nothing is refused, but "+p.doubt)
	case len(p.Warnings) == 1:
		return style.Paint(terminal.Warning, "nothing is refused, but read the warning")
	case len(p.Warnings) > 1:
		return style.Paint(terminal.Warning, "nothing is refused, but read the warnings")
	case len(p.Waived) > 0:
		return style.Paint(terminal.Warning, "the files show no mistake but what you have waived")
	case len(p.PodsToReplace) == 0:
		return "no pod would be replaced"
	case p.basis == olderFiles:
		return "the files show no mistake in this change"
	}
	return style.Paint(terminal.Good, "etcdroll would roll this out")
}
