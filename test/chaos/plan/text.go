package plan

import (
	"fmt"
	"strings"
	"time"
)

// String is the shape as in the tables, for example "3 OnDelete TLS".
func (s Shape) String() string {
	text := fmt.Sprintf("%d RollingUpdate", s.Members)
	if s.OnDelete {
		text = fmt.Sprintf("%d OnDelete", s.Members)
	}
	if s.TLS {
		text += " TLS"
	}
	if s.Parallel {
		text += " Parallel"
	}
	return text
}

// String is the plan in one line.
func (r Round) String() string {
	text := fmt.Sprintf("seed %d round %d: %s, leader %d", r.Seed, r.Number, r.Shape, r.Leader)
	if features := r.Features.String(); features != "" {
		text += ", with " + features
	}
	for _, f := range r.Faults {
		text += "; " + f.String()
	}
	return text
}

// String describes the fault, for example "cut-member leader for 2s at start+1s".
func (f Fault) String() string {
	text := []string{string(f.Kind)}
	if hasMember(f.Kind) {
		text = append(text, memberText(f.Member))
	}
	text = append(text, f.amount()...)
	if f.Variant != "" {
		text = append(text, "("+string(f.Variant)+")")
	}
	if f.Duration > 0 {
		text = append(text, "for "+shortText(f.Duration))
	}
	return strings.Join(append(text, f.When.String()), " ")
}

func (f Fault) amount() []string {
	switch f.Kind {
	case KillAt:
		return []string{f.At}
	case MoreFunctions, LoseResponse:
		return []string{fmt.Sprint(f.Count)}
	case Duplicate:
		return []string{fmt.Sprintf("x%d", f.Count)}
	case Lose, Slow:
		return []string{fmt.Sprintf("%g %%", float64(f.Count)/10)}
	case Delay, Reorder:
		return []string{"by " + shortText(f.Every)}
	case StaleReads:
		return []string{shortText(f.Every) + " old"}
	case BrokenMember:
		return []string{fmt.Sprint(f.Broken())}
	case ResetPartition, GitOpsApply:
		return []string{"every " + shortText(f.Every)}
	}
	return nil
}

// String is for example "at opened 2+0.3s": 0.3 seconds after the StatefulSet was opened
// for the second pod.
func (m Moment) String() string {
	anchor := string(m.Anchor)
	if m.Nth > 0 {
		anchor += fmt.Sprintf(" %d", m.Nth)
	}
	return fmt.Sprintf("at %s+%s", anchor, shortText(m.After))
}

func hasMember(k Kind) bool {
	return disturbsMember(k) || k == MoveLeader || k == Drain || k == PauseDrain
}

func memberText(index int) string {
	if index == Leader {
		return "leader"
	}
	return fmt.Sprint(index)
}

func shortText(d time.Duration) string { return d.Round(10 * time.Millisecond).String() }
