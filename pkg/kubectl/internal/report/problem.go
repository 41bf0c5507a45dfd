package report

import (
	"cmp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/findings"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Problem is the one answer that all commands give about this StatefulSet. If nothing is wrong, What is empty. The
// evidence then says what the rollout waits for, and the advice how a person ends that wait.
func (s Status) Problem() plugin.Problem { return s.ProblemFor(false) }

// ProblemFor has the commands that override the findings, if wide.
func (s Status) ProblemFor(wide bool) plugin.Problem {
	p := plugin.Problem{Etcd: s.Health.String(), Witnesses: s.Witnesses, Flags: s.Flags}
	p.What, p.Code = s.headline()
	list, then := lookup.Where(s.open, findings.Finding.IsLasting), []advice.Advice(nil)
	switch {
	case s.Cause != "" && s.cause.key != "":
		p = findings.AddTo(p, s.open, wide)
		p.Evidence, p.LastResorts = append(p.Evidence, s.cause.evidence...), slices.Insert(p.LastResorts, 0, s.cause.lastResort)
		then = []advice.Advice{s.revert.For(advice.Subject{Set: s.observed.Set})}
	case s.Cause != "":
		p.Evidence, p.Advice = slices.Clone(s.cause.evidence), []advice.Advice{s.cause.advice}
		p.LastResorts = []advice.Advice{s.cause.lastResort}
	case s.onlyRestarts() && s.hasNothingToRoll():
		p.Evidence = []string{"Kubernetes replaces " + s.restarting + ", within the usual time so far"}
	case s.IsDegraded():
		p.Evidence = slices.Clone(s.Down)
		p.Advice = []advice.Advice{advice.Say("").Run("To see why", s.Command("status"))}
	case s.Converged:
	case s.podsAreBack():
		p.Evidence = []string{"all pods are Ready again, and etcdroll waits for the cool-down"}
	case s.isInStep():
		p.Evidence = []string{s.Step.String()}
	case s.findingsLead:
		list, then = s.open, []advice.Advice{s.offer.advice, advice.Say("The rollout then continues by itself.")}
	default:
		p.Evidence, p.Advice = s.lastReport()
	}
	p = findings.AddTo(p, list, wide)
	p.Advice = append(p.Advice, then...)
	switch {
	case s.Health.State == noQuorum && s.Replicas > 0:
		if s.operator == "" {
			p.Runbook = runbook.Address + "etcd-has-lost-its-quorum"
		}
	case s.HaltID != "" && !s.CauseGone:
		p.Advice, p.Runbook = append(p.Advice, s.resumeAdvice()), runbook.Address+"etcdrollrollhalted"
	}
	return p
}

// hasNothingToRoll includes the reason Forming, with which the function only waits for members, as after a drain.
func (s Status) hasNothingToRoll() bool {
	return s.Converged || s.Phase == phaseUnmanaged || s.Reason == rollout.ReasonForming
}

// podsAreBack says that the function still reports a pod that is Ready by now. It writes again after the cool-down.
func (s Status) podsAreBack() bool {
	return s.Reason == rollout.ReasonForming && s.Healthy && slices.Contains(s.observed.Record.BlockedBy, string(guard.PodsReady))
}

// headline prefers the reason of a halt or a block as its code, because alerts and runbooks go by that.
func (s Status) headline() (what, code string) {
	name, reason := s.Namespace+"/"+s.Name, string(s.Reason)
	switch {
	case s.Phase == rollout.PhaseHalted && s.AutoResumes && s.Cause == "":
		return "", ""
	case s.Phase == rollout.PhaseHalted:
		return "the rollout of " + name + " has halted", reason
	case s.Refused && s.Phase == rollout.PhasePaused:
		return "the rollout of " + name + " is paused, and its new template is refused", s.cause.key
	case s.Refused:
		return "the new template of " + name + " is refused", cmp.Or(s.cause.key, reason)
	case s.Phase == rollout.PhaseBlocked && s.Reason != rollout.ReasonForming:
		return "the rollout of " + name + " is blocked", cmp.Or(s.cause.key, reason)
	case s.Cause != "":
		return name + " " + s.cause.predicate, cmp.Or(s.cause.key, s.cause.code)
	case s.onlyRestarts(), s.podsAreBack():
	case s.IsDegraded():
		return name + " " + isNotHealthy, "MemberDown"
	case s.Phase == rollout.PhaseBlocked:
		return name + " " + isNotHealthy, reason
	}
	return "", ""
}

// lastReport is for what only the function knows.
func (s Status) lastReport() (evidence []string, advised []advice.Advice) {
	switch {
	case !s.showsMessage:
		return []string{s.Message}, []advice.Advice{s.remedy}
	case s.AutoResumes:
		return []string{"the cause of the halt is gone, and etcdroll resumes the rollout by itself"}, nil
	case s.offer.Text != "": // it is the cure, and the general remedy only says how to avoid it next time
		return []string{s.offer.fact}, []advice.Advice{s.offer.advice, advice.Say(s.remedy.Text)}
	case s.offer.advice.Command == s.remedy.Command && !s.CauseGone:
		return []string{s.offer.fact}, []advice.Advice{s.remedy}
	}
	return []string{s.offer.fact}, []advice.Advice{s.offer.advice, s.remedy}
}

// resumeAdvice has the command that ends a halt, and when to run it.
func (s Status) resumeAdvice() advice.Advice {
	purpose := "When the cause is fixed"
	switch {
	case s.Paused:
		purpose = "To end both the halt and the pause"
	case s.Reason.NeedsNewTemplate():
		purpose = "Another template ends the halt by itself. To try the same one again"
	}
	return advice.Say("").Run(purpose, s.Command("resume"))
}

// ResumeAdvice is resumeAdvice as text.
func (s Status) ResumeAdvice() string { return s.resumeAdvice().String() }
