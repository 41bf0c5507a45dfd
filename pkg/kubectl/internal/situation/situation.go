// Package situation names the state of one StatefulSet, and finds what a person should do about it. It only computes:
// package evidence reads, and package render prints. All commands that show a rollout or give advice use it, so that
// they give the same answer. Start with the list in kinds.go.
package situation

import (
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Situation is what is going on. Nothing changes it once Of has returned. Its commands lack the flags of the cluster.
type Situation struct {
	// Kind is what a person must know first. Rollout is the same, but looks past the faults that only the plugin has found.
	Kind, Rollout Kind

	Set      *appsv1.StatefulSet
	Observed roll.Observed
	Evidence Evidence

	Standing
	Verdict
	Members
	Diagnosis

	// Step is nil between two steps.
	Step *Step
	// Each of the Warnings has a key. Notes include those of TemplateNotes.
	Warnings      []check.Finding
	Notes         []advice.Advice
	TemplateNotes []string
}

// Of leaves out the pods and the members if the observation does not contain them.
func Of(set *appsv1.StatefulSet, o roll.Observed, e Evidence) Situation {
	s := Situation{Set: set, Observed: o, Evidence: e, Notes: lookup.Map(e.Gaps, advice.Say)}
	if IsRolling(o) {
		s.Step = stepOf(o)
	}
	s.addStanding()
	s.addRemarks()
	s.addMembers()
	s.addVerdict()
	s.addDiagnosis()
	s.name()
	// Each of these becomes the cause only if nothing else is wrong, and then changes the name.
	s.addObstacle()
	s.addOwnProblem()
	s.addWhoManages()
	return s
}

// Beside is the situation with this fault of the installation, which may be nil.
func (s Situation) Beside(obstacle *check.Finding) Situation {
	if obstacle == nil {
		return s
	}
	s.Evidence.Obstacle = obstacle
	return Of(s.Set, s.Observed, s.Evidence)
}

// Undiagnosed is the situation without its faults, for a reader who has reason to expect that they pass.
func (s Situation) Undiagnosed() Situation {
	s.Faults = nil
	s.setCause(Cause{})
	return s
}

// Name is NAMESPACE/NAME.
func (s Situation) Name() string { return s.Set.Namespace + "/" + s.Set.Name }

// run is advice to run a command of the plugin for this StatefulSet.
func (s Situation) run(text, purpose, verb string) advice.Advice {
	return advice.Say(text).Run(purpose, "kubectl etcdroll "+verb).For(advice.Subject{Set: s.Observed.Set})
}
