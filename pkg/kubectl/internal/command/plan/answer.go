package plan

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// answer is the part of a plan that says whether a person must act, and how.
type answer struct {
	// problem has no What if nothing is wrong. It may still say how to end a wait.
	problem plugin.Problem
	// step is what etcdroll does, or waits for. It is "" if the problem says that already.
	step string

	// The problem includes this note, so it is not shown again.
	toldNote string
}

// newAnswer prefers the problem that status shows. But status reports the function's last decision, and a plan makes
// the next one, so it may know of a block that is not recorded yet.
func (p explained) newAnswer(report situation.Report, wide bool) (a answer) {
	s, fact, offered := p.view, report.Fact, report.Advice()
	isStopped := p.Next.Outcome == roll.Blocked.String() || p.Next.Outcome == roll.Halted.String()
	takesStep := p.Next.Outcome == roll.Stepped.String()
	known, staysHalted := s.Problem(wide), p.Phase == rollout.PhaseHalted && !takesStep
	isKnown := s.Cause.Exists() || staysHalted || p.isRefused
	switch {
	case isKnown && s.Kind.IsProblem():
		a.problem, a.toldNote = known, s.Flags.Advice(s.ResumeAdvice())
		a.problem.Etcd = ""
		if isStopped || staysHalted {
			return a
		}
		if p.Next.Reason == string(rollout.ReasonPaused) {
			a.problem.Advice = append(a.problem.Advice, p.advice)
		}
		// The message of a wait would repeat the cause.
		if !takesStep {
			fact = roll.Explain(rollout.Reason(p.Next.Reason)).Meaning
		}
	case p.restsOnSilence():
		a.step = "the next step is not known. status shows what etcdroll has last reported"
		return a
	case isStopped:
		a.problem = plugin.Problem{
			What: "the rollout of " + p.Namespace + "/" + p.Name + " cannot continue", Code: p.Next.Reason, Flags: s.Flags,
			Evidence: []string{fact}, Names: report.Names, Advice: []advice.Advice{offered, p.advice},
		}
		a.addFindings(p, offered, wide)
		return a
	default:
		a.problem = plugin.Problem{Flags: s.Flags, Advice: []advice.Advice{p.advice, offered}}
	}
	fact = s.Flags.InMessage(fact)
	a.step = fact
	if isInTitle := p.Next.Reason == s.PhaseWord(); !isInTitle {
		a.step = p.Next.Reason + ": " + fact
	}
	return a
}

// addFindings gives each cause a line and its advice, in place of a message that has them all in one sentence.
func (a *answer) addFindings(p explained, offered advice.Advice, wide bool) {
	list := lookup.Where(p.findings, func(f finding) bool { return !slices.Contains(p.following, string(f.Gate)) })
	byGates := p.Next.Reason == string(rollout.ReasonGatesFailed) && len(list) > 0
	besideProblem := p.Problem != nil && p.Problem.Reason == p.Next.Reason && len(list) > 1
	if !byGates && !besideProblem {
		return
	}
	if first := lookup.Find(list, check.Finding.IsAboutTemplate); first != nil {
		a.problem.Code = first.Key
	}
	a.problem.Evidence, a.problem.Names, a.problem.Advice = nil, nil, nil
	a.problem = check.AddTo(a.problem, list, wide)
	a.problem.Advice = append(a.problem.Advice, offered)
}

// hasTold says that the problem names each finding of this gate. The settings and credentials have the gate "".
func (p explained) hasTold(gate string) bool {
	own := lookup.Where(p.findings, func(f finding) bool { return string(f.Gate) == gate })
	return len(own) > 0 && !slices.ContainsFunc(own, func(f finding) bool { return !slices.Contains(p.answer.problem.Names, f.Key) })
}
