// Package render puts a situation into words: as a screen, a row of a list, a story or JSON. It adds the flags of the
// cluster to each command.
package render

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// View shows one situation.
type View struct {
	situation.Situation
	Flags plugin.ClusterFlags
}

// Of returns the view for a user of this cluster.
func Of(c *plugin.Cluster, s situation.Situation) View { return View{s, c.Flags} }

// Command returns a command of the plugin for this StatefulSet.
func (s View) Command(verb string) string {
	return s.Flags.PluginCommand(verb, s.Set.Namespace, s.Set.Name)
}

// Message is that of the function, or what the plugin says in its place.
func (s View) Message() string { return cmp.Or(s.Says, s.Flags.InMessage(s.Report.String())) }

// Problem is the one answer that all commands give about this StatefulSet. If nothing is wrong, What is empty. The
// evidence then says what the rollout waits for, and the advice how a person ends that wait. If wide, it has the commands
// that override the findings.
func (s View) Problem(wide bool) plugin.Problem {
	p, cause := plugin.Problem{Etcd: s.Health.String(), Witnesses: s.witnesses(), Flags: s.Flags}, s.Cause
	p.What, p.Code = s.headline()
	list, then := lookup.Where(s.Open, check.Finding.IsLasting), []advice.Advice(nil)
	switch {
	case cause.Key != "": // the last fact is that finding, which the list has too
		p.Evidence, p.LastResorts = slices.Clone(cause.Evidence[:len(cause.Evidence)-1]), []advice.Advice{cause.LastResort}
		list, then = s.Open, []advice.Advice{cause.Revert}
	case cause.Exists():
		p.Evidence, p.Names = s.causeFacts(), cause.Names
		p.Advice, p.LastResorts = []advice.Advice{cause.Advice}, []advice.Advice{cause.LastResort}
	case s.FindingsLead && s.Kind != situation.Restarts && s.Kind != situation.CoolsDown:
		list, then = s.Open, []advice.Advice{s.Report.Advice(), advice.Say("The rollout then continues by itself.")}
	default:
		p.Evidence, p.Advice = s.activity()
		p.Names = s.Report.Names
	}
	p = check.AddTo(p, list, wide)
	p.Advice = append(p.Advice, then...)
	switch {
	case s.Health.State == situation.NoQuorum && s.Observed.Set.Replicas > 0:
		if s.Operator() == "" {
			p.Runbook = runbook.Address + "etcd-has-lost-its-quorum"
		}
	case s.HaltID != "" && !s.CauseGone:
		p.Advice, p.Runbook = append(p.Advice, s.ResumeAdvice()), runbook.Address+"etcdrollrollhalted"
	}
	return p
}

// headline prefers the reason of a halt or a block as its code, because alerts and runbooks go by that.
func (s View) headline() (what, code string) {
	name, code := s.Name(), cmp.Or(s.Cause.Key, string(s.Reason))
	switch {
	case s.Rollout == situation.Halted:
		what = "the rollout of " + name + " has halted"
	case s.Rollout == situation.Refused && s.Phase == rollout.PhasePaused:
		what, code = "the rollout of "+name+" is paused, and its new template is refused", s.Cause.Key
	case s.Rollout == situation.Refused:
		what = "the new template of " + name + " is refused"
	case s.Rollout == situation.Blocked, s.Rollout == situation.JobStuck:
		what = "the rollout of " + name + " is blocked"
	case s.Cause.Exists():
		return name + " " + s.Cause.Predicate, cmp.Or(s.Cause.Key, s.Cause.Code)
	case s.Kind == situation.Degraded:
		return name + " " + situation.IsNotHealthy, "MemberDown"
	case s.Kind == situation.Forming:
		return name + " " + situation.IsNotHealthy, code
	default:
		return "", ""
	}
	if s.Kind == situation.LosesData {
		what = name + " " + s.Cause.Predicate + ", and " + what
	}
	return what, code
}

// activity says what goes on, apart from a cause.
func (s View) activity() (facts []string, advised []advice.Advice) {
	switch s.Rollout {
	case situation.Restarts:
		return []string{"Kubernetes replaces " + s.Restarting + ", within the usual time so far"}, nil
	case situation.Degraded:
		return slices.Clone(s.Down), []advice.Advice{advice.Say("").Run("To see why", s.Command("status"))}
	case situation.Converged:
		return nil, nil
	case situation.CoolsDown:
		return []string{"all pods are Ready again, and etcdroll waits for the cool-down"}, nil
	case situation.Stepping:
		return []string{s.stepText()}, nil
	case situation.Resumes:
		return []string{"the cause of the halt is gone, and etcdroll resumes the rollout by itself"}, nil
	}
	facts, offered := []string{cmp.Or(s.Says, s.Report.Fact)}, s.Report.Advice()
	switch {
	case s.Report.Cures: // the general remedy only says how to avoid it next time
		return facts, []advice.Advice{offered, advice.Say(s.Remedy.Text)}
	case offered.Command == s.Remedy.Command && !s.CauseGone:
		return facts, []advice.Advice{s.Remedy}
	}
	return facts, []advice.Advice{offered, s.Remedy}
}

func (s View) causeFacts() []string {
	if s.Cause.IsObstacle {
		facts, _ := s.activity()
		return slices.Concat(s.Cause.Evidence, facts)
	}
	return slices.Clone(s.Cause.Evidence)
}

// causeText is the cause in one line.
func (s View) causeText() string {
	text := strings.Join(s.causeFacts(), "; ")
	if s.Cause.Key != "" {
		return s.Cause.Key + ": " + text
	}
	return text
}

func (s View) witnesses() []diagnosis.Witnesses {
	return lookup.Map(s.Witnesses, func(w diagnosis.Witnesses) diagnosis.Witnesses {
		w.Command = s.Flags.Command(w.Command)
		return w
	})
}

// sentence joins a warning and its advice.
func sentence(f check.Finding) advice.Advice {
	a := f.Advice()
	if a == (advice.Advice{}) {
		return advice.Say(f.What)
	}
	a.Text = terminal.OneLine(f.What + ". " + a.Text)
	return a
}

// Warning is one of the warnings as text.
func (s View) Warning(f check.Finding) string { return s.Flags.Advice(sentence(f)) }
