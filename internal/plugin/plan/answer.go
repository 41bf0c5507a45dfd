package plan

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/report"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// answer is the part of a plan that says whether a person must act, and how.
type answer struct {
	// problem has no What if nothing is wrong. It may still say how to end a wait.
	problem plugin.Problem
	// step is what etcdroll does, or waits for. It is "" if the problem says that already.
	step string
	// phase is the word that status shows.
	phase string

	// The problem includes these, so they are not shown again.
	toldGates []string
	toldNote  string
}

// newAnswer prefers the problem that status shows. But status reports the function's last decision, and a plan makes
// the next one, so it may know of a block that is not recorded yet. causes are the gates that fail by themselves.
func (p Plan) newAnswer(s report.Status, offer report.Offer, causes guard.Verdict) answer {
	a := answer{phase: s.PhaseWord()}
	fact, offered := plugin.SplitMessage(offer.Message)
	isStopped := p.Next.Outcome == roll.Blocked.String() || p.Next.Outcome == roll.Halted.String()
	takesStep := p.Next.Outcome == roll.Stepped.String()
	known, staysHalted := s.Problem(), p.Phase == roll.PhaseHalted && !takesStep
	isKnown := s.Cause != "" || staysHalted || p.Next.refused
	switch {
	case isKnown && known.What != "":
		a.problem, a.toldNote = known, s.ResumeAdvice()
		a.problem.Etcd = ""
		if len(causes) == 1 && causes[0].Key == known.Code {
			a.toldGates = []string{string(causes[0].Gate)}
		}
		if isStopped || staysHalted {
			return a
		}
		if p.Next.Reason == string(roll.ReasonPaused) {
			a.problem.Advice = append(a.problem.Advice, p.Next.advice)
		}
		// The message of a wait would repeat the cause.
		if !takesStep {
			fact = roll.Explain(roll.Reason(p.Next.Reason)).Meaning
		}
	case isStopped:
		a.problem = plugin.Problem{
			What: "the rollout of " + p.Namespace + "/" + p.Name + " cannot continue", Code: p.Next.Reason, Flags: s.Flags,
			Evidence: []string{fact}, Advice: []guard.Advice{offered, p.Next.advice},
		}
		if p.Next.Reason == string(roll.ReasonGatesFailed) && len(causes) > 0 {
			a.blame(causes, offered)
			if i := slices.IndexFunc(p.Findings, report.Finding.IsAboutTemplate); i >= 0 {
				a.problem.Code = p.Findings[i].Key
			}
		}
		return a
	default:
		a.problem = plugin.Problem{Flags: s.Flags, Advice: []guard.Advice{p.Next.advice, offered}}
	}
	a.step = fact
	if isInTitle := p.Next.Reason == a.phase; !isInTitle {
		a.step = p.Next.Reason + ": " + fact
	}
	return a
}

// blame gives each cause a line and its advice. The message has them all in one sentence.
func (a *answer) blame(causes guard.Verdict, offered guard.Advice) {
	a.problem.Evidence, a.problem.Advice = nil, nil
	for _, f := range causes {
		a.problem.Evidence = append(a.problem.Evidence, string(f.Gate)+": "+withThreshold(f.Measured, f.Threshold))
		a.problem.Advice, a.toldGates = append(a.problem.Advice, f.Advice), append(a.toldGates, string(f.Gate))
	}
	a.problem.Advice = append(a.problem.Advice, offered)
}

func (a answer) offersLastResort() bool {
	return slices.ContainsFunc(a.problem.LastResorts, func(advice guard.Advice) bool { return advice.Command != "" })
}

func withThreshold(measured, threshold string) string {
	if threshold == "" {
		return measured
	}
	return measured + " (needed: " + threshold + ")"
}
