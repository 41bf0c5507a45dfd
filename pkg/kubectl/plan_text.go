package kubectl

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// lines shows the next step and the gates that prevent it. If all is true, it shows every gate and every setting.
func (p plan) lines(style style, all bool) []string {
	lines := []string{fmt.Sprintf("%s  %s  %d of %d pods updated", style.paint(bold, p.Namespace+"/"+p.Name), style.paint(phaseColours[p.Phase], string(p.Phase)), p.Updated, p.Replicas)}
	add := func(label, text string) { lines = append(lines, style.wrap("  "+label+": ", "    ", text)...) }
	message := p.Next.Message
	if p.Next.Reason == string(roll.ReasonGatesFailed) {
		message = "etcdroll waits until the gates below pass" // they have the same measurements as the message
	}
	add(p.Next.label(), p.Next.Reason+": "+message)
	if p.Next.Remedy != "" {
		add("what to do", p.Next.Remedy)
	}
	if p.Problem != nil && p.Problem.Reason != p.Next.Reason {
		add("but", "the next rollout cannot start: "+style.paint(bad, p.Problem.Reason)+": "+p.Problem.Message)
		add("what to do", p.Problem.Remedy)
	}
	if len(p.PodsToReplace) > 0 {
		add("still to replace", p.stepsToCome())
	}
	lines = append(lines, p.gateLines(style, all)...)
	if all && len(p.Configuration) > 0 {
		lines = append(append(lines, "  settings"), p.configurationTable(style)...)
	}
	for _, n := range p.Notes {
		add("note", n)
	}
	if !all {
		lines = append(lines, "  To see all gates and settings, add -o wide.")
	}
	return lines
}

// label is the question that the reason and the message answer.
func (n nextStep) label() string {
	switch n.Outcome {
	case roll.Stepped.String():
		return "next step"
	case roll.Blocked.String(), roll.Halted.String():
		return "why"
	}
	return "now"
}

// stepsToCome returns text such as "etcd-2, etcd-1, etcd-0; leader moves to come: 2".
func (p plan) stepsToCome() string {
	moves := "unknown, because the leader is not known"
	if p.MovesToCome != nil {
		moves = fmt.Sprint(*p.MovesToCome)
	}
	return fmt.Sprintf("%s; leader moves to come: %s", strings.Join(p.PodsToReplace, ", "), moves)
}

// gateLines shows how many gates pass, and a line for each that does not. If all is true, each gate gets a line.
func (p plan) gateLines(style style, all bool) []string {
	if len(p.Gates) == 0 && p.Problem != nil {
		return []string{"  gates: not checked, because etcdroll asks no member until this is corrected"}
	}
	if len(p.Gates) == 0 {
		return nil
	}
	var lines []string
	passed := 0
	colours := map[string]colour{"pass": good, "fail": bad, "overridden": warning}
	for _, g := range p.Gates {
		if g.Verdict == "pass" {
			passed++
			if !all {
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
		verdict := style.paint(colours[g.Verdict], g.Verdict) + strings.Repeat(" ", len("overridden")-len(g.Verdict))
		lines = append(lines, style.wrap(fmt.Sprintf("    %s %-20s ", verdict, g.Name), strings.Repeat(" ", 36), text)...) // 36 columns are before the text
	}
	title := fmt.Sprintf("  gates: %d of %d pass", passed, len(p.Gates))
	if p.GatesFor != "" {
		title = fmt.Sprintf("  gates before %s can be replaced: %d of %d pass", p.GatesFor, passed, len(p.Gates))
	}
	return append([]string{title}, lines...)
}

func (p plan) configurationTable(style style) []string {
	t := &table{indent: "    ", columns: []column{{"KEY", neverLeftOut}, {"VALUE", neverLeftOut}, {"FROM", neverLeftOut}, {"MEANING", neverLeftOut}}}
	for _, s := range p.Configuration {
		source := cell{string(s.Origin), plain}
		if s.Origin == "default" {
			source.colour = faint
		}
		t.rows = append(t.rows, []cell{{s.Key, plain}, {cmp.Or(s.Value, "-"), plain}, source, {s.About, faint}})
	}
	const allColumns = true
	return t.lines(style, allColumns)
}
