package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// Worded returns the findings with each remedy as one text, and the flags in each command.
func Worded(flags plugin.ClusterFlags, list ...Finding) []Finding {
	return lookup.Map(list, func(f Finding) Finding {
		f.Remedy, f.Next = flags.Advice(f.Advice()), advice.Advice{}
		f.Override, f.overrideByPerson = flags.Command(f.Override), flags.Command(f.overrideByPerson)
		return f
	})
}

// Lines shows each finding without its Commands.
func Lines(style terminal.Style, flags plugin.ClusterFlags, list ...Finding) (lines []string) {
	const indent = "           "
	colours := map[Severity]terminal.Colour{Passed: terminal.Good, Stop: terminal.Bad, Unknown: terminal.Warning, Warn: terminal.Warning, Note: terminal.Faint}
	for _, f := range Worded(flags, list...) {
		label := cmp.Or(map[Severity]string{Stop: "problem", Warn: "warning"}[f.Severity], string(f.Severity))
		first := "  " + style.Paint(colours[f.Severity], label) + strings.Repeat(" ", len(indent)-len("  ")-len(label))
		lines = append(lines, style.Wrap(first, indent, terminal.OneLine(f.What))...)
		if f.Remedy != "" {
			// A remedy can hold a command or a piece of YAML. If only the terminal breaks the line, these can be pasted.
			lines = append(lines, indent+"What to do: "+terminal.OneLine(f.Remedy))
		}
	}
	return lines
}

// ListLines shows the findings about one StatefulSet. Each one that stops it is the cause of a problem with the headline
// of about, or else with only its code. The state of etcd comes once, and neighbours with the same code and remedy make
// one problem.
func ListLines(style terminal.Style, findings []Finding, about plugin.Problem) (lines []string) {
	for i, f := range findings {
		switch f.Severity {
		case Stop:
			about.Code, about.Evidence = string(f.Code), append(about.Evidence, f.What)
			if rest := findings[i+1:]; len(rest) > 0 && areOfOneKind(f, rest[0]) {
				continue
			}
			problem := about
			if about.What == "" {
				problem.What, problem.Code = about.Code, ""
			}
			lines = append(lines, problem.Lines(style)...)
			about.Evidence, about.Etcd = nil, ""
		case Warn:
			lines = append(lines, "  "+style.Paint(terminal.Warning, "warning")+": "+terminal.OneLine(f.What))
		default:
			lines = append(lines, "  "+style.Paint(terminal.Faint, "note")+": "+terminal.OneLine(f.What))
		}
		// A remedy can hold a command or YAML. If only the terminal breaks the line, these can be pasted.
		for _, line := range (plugin.Problem{Advice: []advice.Advice{advice.Say(f.Remedy)}}).WhatToDo(terminal.Style{}) {
			if f.Severity != Stop {
				line = "  " + line
			}
			lines = append(lines, line)
		}
	}
	return lines
}

func areOfOneKind(a, b Finding) bool {
	return a.Severity == b.Severity && a.Code == b.Code && a.Remedy == b.Remedy
}

// AddTo is how all commands tell the findings. It adds those that the problem does not name yet.
func AddTo(p plugin.Problem, findings []Finding, wide bool) plugin.Problem {
	named := p.Names
	for _, f := range findings {
		if slices.Contains(named, f.Key) {
			continue
		}
		fact := f.What
		if f.Key != p.Code {
			fact = f.Key + ": " + fact
		}
		p.Evidence, p.Advice, p.Names = append(p.Evidence, fact), append(p.Advice, f.Advice()), append(slices.Clip(p.Names), f.Key)
	}
	p.LastResorts = append(p.LastResorts, Overrides(findings, wide)...)
	return p
}

// Overrides has the commands only if wide, because people paste what they see, and an override switches a check off.
func Overrides(findings []Finding, wide bool) (list []advice.Advice) {
	var keys []string
	for _, f := range lookup.Where(findings, func(f Finding) bool { return f.Overridable }) {
		if wide && f.Override != "" {
			list = append(list, advice.Say("If "+f.Key+" does no harm, set REASON to why.").Run("To override it", f.overrideByPerson))
		} else if !slices.Contains(keys, string(f.Code)) {
			keys = append(keys, string(f.Code))
		}
	}
	if len(keys) > 0 {
		list = append(list, advice.Say(strings.Join(keys, ", ")+" can be overridden; status -o wide shows how."))
	}
	return list
}
