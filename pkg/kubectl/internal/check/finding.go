package check

import (
	"cmp"
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// Severity says how bad a finding is.
type Severity string

// The severities.
const (
	Stop Severity = "stop" // the next rollout would not work, or would do harm
	Warn Severity = "warn" // a rollout works, but is less safe than it could be
	Note Severity = "note"

	// Only doctor has these.
	Passed  Severity = "ok"
	Unknown Severity = "unknown" // never counts as ok
)

// Finding is one result of adopt or doctor, for example a problem and how to fix it.
type Finding struct {
	Severity Severity         `json:"severity"`
	Check    string           `json:"check,omitempty"`  // of doctor
	Code     snapshot.Code    `json:"code"`             // for programs; What and Remedy are for people
	Setting  snapshot.Setting `json:"setting,omitzero"` // of config.yaml, which solves the problem
	What     string           `json:"what"`
	Remedy   string           `json:"remedy,omitempty"`
	// Commands fix the whole problem. A problem without commands must be fixed by hand.
	Commands []string `json:"commands,omitempty"`
	// Unproven says that the commands may not be enough: they only wait or fetch, or something could not be checked.
	Unproven bool `json:"unproven,omitempty"`
}

// NeedsPerson reports whether the finding prevents rollouts, and no command fixes it.
func (f Finding) NeedsPerson() bool { return f.Severity == Stop && len(f.Commands) == 0 }

// Lines returns the finding without its commands.
func (f Finding) Lines(style terminal.Style) []string {
	colours := map[Severity]terminal.Colour{Passed: terminal.Good, Stop: terminal.Bad, Unknown: terminal.Warning, Warn: terminal.Warning, Note: terminal.Faint}
	label := cmp.Or(map[Severity]string{Stop: "problem", Warn: "warning"}[f.Severity], string(f.Severity))
	const indent = "           "
	lines := style.Wrap("  "+style.Paint(colours[f.Severity], label)+strings.Repeat(" ", len(indent)-len("  ")-len(label)), indent, terminal.OneLine(f.What))
	if f.Remedy != "" {
		// A remedy can hold a command or a piece of YAML. If only the terminal breaks the line, these can be pasted.
		lines = append(lines, indent+"What to do: "+terminal.OneLine(f.Remedy))
	}
	return lines
}
