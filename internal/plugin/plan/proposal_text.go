package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/findings"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/plugin/terminal"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// linesOfAll begins with the worst verdict, because a reader may stop at the first line.
func linesOfAll(proposals []proposal, style terminal.Style, wide bool) (lines []string) {
	isRenamed := slices.ContainsFunc(proposals, func(p proposal) bool { return p.basis == noSuccessor && p.Blocked })
	worstFirst := slices.SortedStableFunc(slices.Values(proposals), func(a, b proposal) int { return b.gravity() - a.gravity() })
	for _, p := range worstFirst {
		if isNewName := isRenamed && p.basis == noPredecessor; !isNewName || p.Blocked {
			lines = append(lines, p.lines(style, wide)...)
		}
	}
	return lines
}

func (p proposal) gravity() int {
	switch {
	case p.Blocked && p.basis == noSuccessor:
		return 4
	case p.Blocked:
		return 3
	case p.doubt != "", len(p.Warnings) > 0, len(p.Waived) > 0:
		return 2
	case len(p.PodsToReplace) > 0:
		return 1
	}
	return 0
}

// isShort holds for a comparison of files, because a job prints it for each pull request.
func (p proposal) isShort(wide bool) bool { return !wide && p.basis != liveMembers }

func (p proposal) lines(style terminal.Style, wide bool) []string {
	isShort := p.isShort(wide)
	lines := []string{style.Paint(terminal.Bold, p.Namespace+"/"+p.Name) + ": " + p.verdict(style)}
	add := func(label, text string) {
		lines = append(lines, style.Wrap("  "+label+": ", "    ", terminal.OneLine(text))...)
	}
	for _, text := range p.ofInput {
		lines = append(lines, check.ListLines(style, []check.Finding{{Severity: check.Warn, What: text}}, plugin.Problem{})...)
	}
	for _, text := range p.changeTexts(isShort && !p.Blocked) {
		add("change", text)
	}
	if len(p.PodsToReplace) > 0 {
		add("order", p.orderText(isShort))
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
		if !isShort && !slices.Contains(p.Warnings, note) {
			remarks = append(remarks, check.Finding{Severity: check.Note, What: note})
		}
	}
	lines = append(lines, check.ListLines(style, remarks, plugin.Problem{})...)
	if isShort && !p.Blocked && p.basis != noSuccessor {
		add("not checked", "the cluster, and whether a new pod really starts. -o wide shows the details")
	}
	return lines
}

// changeTexts prefers an image if there is room for only one change.
func (p proposal) changeTexts(onlyOne bool) (texts []string) {
	for _, c := range p.Changes {
		texts = append(texts, c.String())
	}
	if !onlyOne || len(texts) <= 1 {
		return texts
	}
	image := slices.IndexFunc(p.Changes, func(c revisions.Change) bool { return strings.HasSuffix(c.Field, "].image") })
	return []string{fmt.Sprintf("%s (and %d more)", texts[max(0, image)], len(texts)-1)}
}

func (p proposal) orderText(isShort bool) string {
	switch pods := strings.Join(p.PodsToReplace, ", "); {
	case p.predictsLeader():
		return stepsToCome(p.PodsToReplace, p.LeaderMoves)
	case isShort && slices.Contains(p.Notes, noteOfInterruption):
		return pods + "; " + noteOfInterruption
	default:
		return pods
	}
}

func (p proposal) problemLines(style terminal.Style, wide bool) []string {
	var problems []check.Finding
	var keys []string
	for _, f := range p.Findings {
		problems = append(problems, check.Finding{Severity: check.Stop, Code: p.shownCode(f), What: f.What, Remedy: f.Remedy})
		keys = append(keys, f.Key)
	}
	refused := plugin.Problem{What: "the change of " + p.Namespace + "/" + p.Name + " is refused", Etcd: p.etcd}
	if p.onlyMembersFail() {
		refused.What = "the state of its members would block a rollout of " + p.Namespace + "/" + p.Name
	}
	if p.isShort(wide) && len(problems) > 0 {
		return p.firstProblemLines(style, problems, refused)
	}
	lines := check.ListLines(style, problems, refused)
	switch {
	case p.Unguarded && p.basis == liveMembers, len(keys) == 0:
		return lines
	case p.basis == liveMembers:
		return append(lines, plugin.Problem{LastResorts: findings.Overrides(p.Findings, wide)}.WhatToDo(style)...)
	}
	const when = "If this does no harm, for example because --against is not what runs, add:"
	flag := "--waive " + plugin.ShellQuoted(terminal.OneLine(strings.Join(slices.Compact(keys), ",")))
	return append(lines, style.WrapCommand("  last resort: ", "    ", when, flag)...)
}

// firstProblemLines only names the other problems, because one mistake often breaks several rules. The findings begin
// with the most basic one.
func (p proposal) firstProblemLines(style terminal.Style, problems []check.Finding, refused plugin.Problem) []string {
	lines := check.ListLines(style, problems[:1], refused)
	var others []string
	for _, problem := range problems[1:] {
		if code := terminal.OneLine(string(problem.Code)); problem.Code != problems[0].Code && !slices.Contains(others, code) {
			others = append(others, code)
		}
	}
	if len(others) > 0 {
		lines = append(lines, "  also found, perhaps for the same reason: "+strings.Join(others, ", ")+". -o wide shows each cause")
	}
	if !slices.ContainsFunc(p.Findings, isRefusedByServer) {
		lines = append(lines, "  last resort: A finding can be waived; -o wide shows how.")
	}
	return lines
}

// shownCode leaves out the digest of a script, which only a setting needs.
func (p proposal) shownCode(f finding) guard.Code {
	if p.isStranger && f.Setting.Key != "" {
		return f.Code
	}
	return guard.Code(f.Key)
}

func isRefusedByServer(f finding) bool {
	return f.Code == codeImmutableField || f.Code == codeSelectorMismatch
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
		return style.Paint(terminal.Warning, "not refused, but "+p.doubt)
	case len(p.Warnings) == 1:
		return style.Paint(terminal.Warning, "not refused, but read the warning")
	case len(p.Warnings) > 1:
		return style.Paint(terminal.Warning, "not refused, but read the warnings")
	case len(p.Waived) > 0:
		return style.Paint(terminal.Warning, "the files show no mistake but what you have waived")
	case len(p.PodsToReplace) == 0:
		return "no pod would be replaced"
	case p.basis == olderFiles:
		return "the files show no mistake in this change"
	}
	return style.Paint(terminal.Good, "etcdroll would roll this out")
}
