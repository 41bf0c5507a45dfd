package check

import (
	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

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
