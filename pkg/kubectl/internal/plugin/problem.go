package plugin

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// Problem is the shape that a failure has in every command: what is wrong, the evidence, the state of etcd, and what to
// do. All parts come from one observation. Empty ones are left out.
type Problem struct {
	// What names its subject, as in "the rollout of db/etcd has halted".
	What string
	// Code is a word that the command explain knows.
	Code string
	// Evidence has one fact in each element, the root cause first.
	Evidence []string
	// Names has the keys of the findings that Evidence tells.
	Names     []string
	Witnesses []diagnosis.Witnesses
	// Etcd is what its clients have now.
	Etcd string
	// Advice is in the order in which to try it. Its commands have no placeholders.
	Advice []advice.Advice
	// LastResorts have a risk, and are for when Advice does not help.
	LastResorts []advice.Advice
	Runbook     string
	Flags       ClusterFlags
}

// Fail returns an error with which the program prints the problem, and ends with this exit code.
func (p Problem) Fail(code int) error { return &Failure{code, p} }

// Error has a line for each part. They are not wrapped, because most of them end up in the log of a pipeline.
func (p Problem) Error() string {
	return strings.Join(append([]string{p.headline()}, p.details(terminal.Style{})...), "\n")
}

// Lines shows the problem below the title of a report.
func (p Problem) Lines(style terminal.Style) []string {
	label := indent + style.Paint(terminal.Bad, "problem") + ": "
	return append(style.Wrap(label, deeper, p.headline()), p.details(style)...)
}

const indent, deeper = "  ", "    "

func (p Problem) headline() string {
	if p.Code == "" {
		return terminal.OneLine(p.What)
	}
	return terminal.OneLine(p.What + " (" + p.Code + ")")
}

func (p Problem) details(style terminal.Style) (lines []string) {
	label := "cause: "
	for i, fact := range p.Evidence {
		if fact != "" && !slices.Contains(p.Evidence[:i], fact) {
			lines = append(lines, style.Wrap(indent+label, deeper, p.Flags.InMessage(terminal.OneLine(unlessSaid(fact, p.Evidence[:i]))))...)
			label = "also: "
		}
	}
	lines = append(lines, p.Quotes(style)...)
	if p.Etcd != "" {
		lines = append(lines, style.Wrap(indent+"etcd: ", deeper, terminal.OneLine(p.Etcd))...)
	}
	return append(lines, p.WhatToDo(style)...)
}

// unlessSaid shortens a long fact that an earlier one has said of another subject.
func unlessSaid(fact string, earlier []string) string {
	const oneRow = 72
	subject, rest, _ := strings.Cut(fact, " ")
	for _, other := range earlier {
		if otherSubject, otherRest, _ := strings.Cut(other, " "); otherRest == rest && len(fact) > oneRow {
			return subject + " has the same fault as " + otherSubject
		}
	}
	return fact
}

// ofOnePod matches the addresses and IDs by which the same words differ from pod to pod.
const ofOnePod = `\d+\.[\d.:]+|[0-9a-f-]{12,}`

// newWitnesses leaves out the quotes that the evidence has, and what another pod has said already.
func (p Problem) newWitnesses() (list []diagnosis.Witnesses) {
	evidence, saidBy := strings.Join(p.Evidence, "\n"), map[string]string{}
	for i, w := range p.Witnesses {
		// Only the ordinals of pods count as the same, and not those of nodes or zones.
		ownWords := regexp.MustCompile(regexp.QuoteMeta(strings.TrimRight(w.Pod, "0123456789")) + `\d+|` + ofOnePod)
		w.Quotes = lookup.Where(w.Quotes, func(q diagnosis.Quote) bool {
			gist := ownWords.ReplaceAllString(q.Words, "")
			saidBy[gist] = cmp.Or(saidBy[gist], w.Pod)
			return saidBy[gist] == w.Pod && !strings.Contains(evidence, q.Words)
		})
		if len(w.Quotes) > 0 || i == 0 {
			list = append(list, w)
		}
	}
	return list
}

// Quotes shows the witnesses.
func (p Problem) Quotes(style terminal.Style) (lines []string) {
	for _, w := range p.newWitnesses() {
		for i, q := range w.Quotes {
			if i == 0 {
				lines = append(lines, indent+"seen in "+w.Pod+":")
			}
			lines = append(lines, style.Wrap(deeper, deeper+indent, terminal.OneLine(q.Source+": "+q.Words))...)
		}
	}
	return lines
}

// WhatToDo shows the advice, the last resorts, and where to read more. Of several pieces with one command, the first counts.
func (p Problem) WhatToDo(style terminal.Style) (lines []string) {
	shown := map[string]bool{"": true}
	add := func(first string, list []advice.Advice) {
		for _, a := range list {
			a.Command = p.Flags.Command(a.Command)
			if key := cmp.Or(a.Command, a.Text); !shown[key] {
				lines = append(lines, AdviceLines(style, first, deeper, a)...)
				shown[key], first = true, deeper
			}
		}
	}
	add(indent+"what to do: ", p.Advice)
	add(indent+"last resort: ", p.LastResorts)
	for _, w := range p.newWitnesses() {
		lines = append(lines, style.WrapCommand(indent, deeper, "to read more:", w.Command)...)
	}
	if !strings.Contains(strings.Join(lines, " "), p.Runbook) {
		lines = append(lines, indent+"runbook: "+p.Runbook)
	}
	return lines
}

// AdviceLines wraps the advice, and keeps its command whole.
func AdviceLines(style terminal.Style, first, rest string, a advice.Advice) []string {
	text := a.Text
	if a.Command != "" {
		text += " " + a.Purpose + ", run:"
	}
	return style.WrapCommand(first, rest, terminal.OneLine(text), strings.Map(withoutControl, a.Command))
}

// withoutControl is for commands, in whose quoted words OneLine would also change the spaces.
func withoutControl(r rune) rune {
	if unicode.IsControl(r) {
		return ' '
	}
	return r
}
