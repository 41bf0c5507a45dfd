package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// linesOfAll begins with the worst verdict, because a reader may stop at the first line.
func linesOfAll(proposals []proposal, style terminal.Style, wide bool) (lines []string) {
	isRenamed := slices.ContainsFunc(proposals, func(p proposal) bool { return p.basis == noSuccessor && p.Blocked })
	byGravity := func(a, b proposal) int { return b.verdict().gravity - a.verdict().gravity }
	worstFirst := slices.SortedStableFunc(slices.Values(proposals), byGravity)
	for _, p := range worstFirst {
		if isNewName := isRenamed && p.basis == noPredecessor; !isNewName || p.Blocked {
			lines = append(lines, p.lines(style, wide)...)
		}
	}
	return lines
}

// isShort holds for a comparison of files, because a job prints it for each pull request.
func (p proposal) isShort(wide bool) bool { return !wide && p.basis != liveMembers }

func (p proposal) lines(style terminal.Style, wide bool) []string {
	isShort, v := p.isShort(wide), p.verdict()
	lines := []string{style.Paint(terminal.Bold, p.Namespace+"/"+p.Name) + ": " + style.Paint(v.colour, v.text)}
	add := func(label, text string) {
		lines = append(lines, style.Wrap("  "+label+": ", "    ", terminal.OneLine(text))...)
	}
	remark := func(severity check.Severity, texts, shownElsewhere []string) {
		for _, text := range texts {
			if !slices.Contains(shownElsewhere, text) {
				lines = append(lines, check.ListLines(style, []check.Finding{{Severity: severity, What: text}}, plugin.Problem{})...)
			}
		}
	}
	remark(check.Warn, p.ofInput, nil)
	lines = append(lines, p.problemLines(style, wide)...)
	for _, text := range p.changeTexts(wide) {
		add("change", text)
	}
	if len(p.PodsToReplace) > 0 && !p.Blocked {
		add("order", p.orderText(isShort))
	}
	for _, f := range p.Waived {
		add("waived", f.Key+": "+f.What)
	}
	remark(check.Warn, p.Warnings, p.ofInput)
	if !isShort {
		remark(check.Note, p.Notes, p.Warnings)
	}
	if isShort && !p.Blocked && p.basis != noSuccessor {
		add("not checked", "the cluster, and whether a new pod really starts. -o wide shows the details")
	}
	return lines
}

// changeTexts shortens a long list. Labels, annotations and variables go first, because a new chart changes many.
func (p proposal) changeTexts(wide bool) []string {
	const room = 10
	changes := p.Changes
	if !wide && len(changes) > room {
		byWeight := func(a, b revisions.Change) int { return weightOf(b) - weightOf(a) }
		changes = slices.SortedStableFunc(slices.Values(changes), byWeight)[:room-1]
	}
	texts := lookup.Map(changes, revisions.Change.String)
	if left := len(p.Changes) - len(changes); left > 0 {
		texts = append(texts, fmt.Sprintf("%d more, which -o wide shows", left))
	}
	return texts
}

func weightOf(c revisions.Change) int {
	switch {
	case strings.HasPrefix(c.Field, "template.metadata."):
		return 0
	case strings.Contains(c.Field, "].env["):
		return 1
	case strings.HasSuffix(c.Field, "].image"):
		return 3
	}
	return 2
}

func (p proposal) orderText(isShort bool) string {
	switch pods := strings.Join(p.PodsToReplace, ", "); {
	case p.isAsleep:
		return pods + ", at their next start, which no gate guards"
	case p.predictsLeader():
		return stepsToCome(p.PodsToReplace, p.LeaderMoves)
	case isShort && slices.Contains(p.Notes, noteOfInterruption):
		return pods + "; " + noteOfInterruption
	default:
		return pods
	}
}

func (p proposal) problemLines(style terminal.Style, wide bool) []string {
	if len(p.Findings) == 0 {
		return nil
	}
	if p.isShort(wide) {
		return p.firstProblemLines(style)
	}
	lines := p.causeLines(style, p.Findings)
	switch {
	case p.Unguarded && p.basis == liveMembers:
		return lines
	case p.basis == liveMembers:
		return append(lines, plugin.Problem{LastResorts: check.Overrides(p.Findings, wide)}.WhatToDo(style)...)
	}
	const when = "If this does no harm, for example because --against is not what runs, add:"
	keys := slices.Compact(lookup.Map(p.Findings, func(f finding) string { return f.Key }))
	flag := "--waive " + plugin.ShellQuoted(terminal.OneLine(strings.Join(keys, ",")))
	return append(lines, style.WrapCommand("  last resort: ", "    ", when, flag)...)
}

// causeLines does not repeat the verdict, so the code of a finding is its whole headline.
func (p proposal) causeLines(style terminal.Style, list []finding) []string {
	causes := lookup.Map(list, func(f finding) check.Finding {
		return check.Finding{Severity: check.Stop, Code: snapshot.Code(p.shownCode(f)), What: f.What, Remedy: f.Remedy}
	})
	return check.ListLines(style, causes, plugin.Problem{Etcd: p.etcd})
}

// firstProblemLines only names the other problems, because one mistake often breaks several rules. The findings begin
// with the most basic one.
func (p proposal) firstProblemLines(style terminal.Style) []string {
	lines := p.causeLines(style, p.Findings[:1])
	var codes []string
	for _, f := range p.Findings {
		if code := p.shownCode(f); !slices.Contains(codes, code) {
			codes = append(codes, code)
		}
	}
	if others := codes[1:]; len(others) > 0 {
		lines = append(lines, "  also found: "+strings.Join(others, ", ")+". -o wide shows each cause")
	}
	if !slices.ContainsFunc(p.Findings, isRefusedByServer) {
		lines = append(lines, "  last resort: A finding can be waived; -o wide shows how.")
	}
	return lines
}

// shownCode leaves out the digest of a script, which only a setting needs.
func (p proposal) shownCode(f finding) string {
	if p.isStranger && f.Setting.Key != "" {
		return string(f.Code)
	}
	return terminal.OneLine(f.Key)
}

func isRefusedByServer(f finding) bool {
	return f.Code == codeImmutableField || f.Code == codeSelectorMismatch
}

// onlyMembersFail says that no finding is about the change, which may even be the cure.
func (p proposal) onlyMembersFail() bool {
	ofMembers := []snapshot.Gate{guard.PodsReady, guard.MembersReachable, guard.LinearizableRead, guard.LeaderAgreed, guard.QuorumRemains}
	isAboutMore := func(f finding) bool { return !slices.Contains(ofMembers, f.Gate) || f.Setting.Key != "" }
	// Alone, QuorumRemains says that there are too few members, and not that one has failed.
	isFault := func(f finding) bool { return f.Gate != guard.QuorumRemains }
	return p.basis == liveMembers && !slices.ContainsFunc(p.Findings, isAboutMore) && slices.ContainsFunc(p.Findings, isFault)
}

const notCheckedInFull = "not checked in full, because this command reaches no member"

// isRefused is false if the only finding is that this command reaches no member.
func (p proposal) isRefused() bool {
	return p.Blocked && (!p.reachesNoMember || len(p.Findings) > 1)
}

// verdict is the first line about a StatefulSet.
type verdict struct {
	gravity int // the highest is printed first
	colour  terminal.Colour
	text    string
}

// verdict promises a rollout only if the members were asked, and there is no warning, such as that nothing guards them.
func (p proposal) verdict() verdict {
	switch {
	case p.Blocked && p.basis == noSuccessor:
		return verdict{5, terminal.Bad, "do not apply this"}
	case p.Blocked && p.onlyMembersFail():
		return verdict{4, terminal.Bad, "do not apply this, unless it repairs the members. status has their fault and the next step"}
	case p.isRefused():
		return verdict{4, terminal.Bad, "do not apply this"}
	case p.Blocked:
		return verdict{3, terminal.Warning, notCheckedInFull}
	case p.basis == noSuccessor:
		return verdict{2, terminal.Warning, "only --against has this StatefulSet"}
	case p.doubt != "":
		return verdict{2, terminal.Warning, "not refused, but " + p.doubt}
	case len(p.Warnings) == 1:
		return verdict{2, terminal.Warning, "not refused, but read the warning"}
	case len(p.Warnings) > 1:
		return verdict{2, terminal.Warning, "not refused, but read the warnings"}
	case len(p.Waived) > 0:
		return verdict{2, terminal.Warning, "the files show no mistake but what you have waived"}
	case len(p.PodsToReplace) == 0:
		return verdict{0, terminal.Plain, "no pod would be replaced"}
	case p.basis == olderFiles, p.isAsleep:
		return verdict{1, terminal.Plain, "the files show no mistake in this change"}
	}
	return verdict{1, terminal.Good, "etcdroll would roll this out"}
}
