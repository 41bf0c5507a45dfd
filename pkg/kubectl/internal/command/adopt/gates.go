package adopt

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// checkGates reports each gate that would block a rollout if it started now. A gate is a check that
// must pass before a pod is taken down.
func checkGates(facts adoptFacts) []check.Finding {
	verdict := facts.gatesToReport()
	causes := verdict.Without(guard.TemplateSafe).Causes() // checkTemplate reports that one
	var list []check.Finding
	for _, g := range causes.ByCause(facts.observed.Snapshot, snapshot.HealthOnly).Objections() {
		found := check.Finding{Severity: check.Stop, Code: g.Code, Setting: g.Setting,
			What:   fmt.Sprintf("a rollout could not begin, because %s; needed: %s", g.Measured, g.Threshold),
			Remedy: cmp.Or(facts.howToConfigure(g.Setting), facts.flags.Advice(g.Advice))}
		if g.Gate == guard.ChangeSafe {
			found.What = g.Measured
		}
		if why := reach.WhyNone(facts.observed.Snapshot); g.Gate == guard.MembersReachable && why != "" {
			found.What, found.Remedy = why, cmp.Or(facts.howToConfigure(g.Setting), reach.Remedy)
		}
		if g.Gate == guard.DisruptionAllowed {
			found.Unproven = facts.observed.Budget.AnotherBlocks
			budget := facts.observed.Budget.Name
			found.What = fmt.Sprintf("PodDisruptionBudget %s allows no disruption, so etcdroll could not replace any pod", budget)
			found.Remedy = "set maxUnavailable: 1 in the PodDisruptionBudget, and remove minAvailable"
			found.Commands = []string{facts.kubectlPatch("poddisruptionbudget", budget, `{"spec":{"minAvailable":null,"maxUnavailable":1}}`)}
		}
		list = append(list, found)
	}
	return list
}

// checkWarnings reports what the gates warn of, although they refuse nothing.
func checkWarnings(facts adoptFacts) (list []check.Finding) {
	remarks, _ := facts.observed.Remarks()
	for _, text := range remarks.Warnings {
		list = append(list, check.Finding{Severity: check.Warn, Code: "TemplateRisky", What: text})
	}
	return list
}

// gatesToReport returns the results of the gates. It leaves out the gates that fail for a short time
// only, that cannot be checked yet, or whose problem another check reports with a better remedy.
func (f adoptFacts) gatesToReport() guard.Verdict {
	o := f.observed.Observed
	verdict := verdictOnNextPod(o).Without(guard.StatefulSetSupported) // checkSupported reports it
	reading := func(source guard.Source, more ...snapshot.Gate) guard.Verdict {
		return verdict.Only(append(guard.ForAdopt.Gates(source), more...)...)
	}
	verdict = slices.DeleteFunc(verdict, func(g guard.Finding) bool { return g.Temporary })
	switch {
	case f.fromManifest: // there are no pods and no members
		return reading(guard.ReadsManifests)
	case f.podBeingReplaced() != "": // the user runs adopt again after the update, and it then checks the gates
		return nil
	case o.ConfigProblem != nil || len(o.Members) == 0: // checkConfiguration reports why no member answers
		return reading(guard.ReadsPods)
	case !slices.ContainsFunc(o.Members, func(m snapshot.Member) bool { return m.Reached }): // the other gates would only repeat this
		return reading(guard.ReadsPods, guard.MembersReachable)
	case o.Set.Replicas <= 2 && !o.Limits.AllowDowntime: // checkDowntime reports this, and how to allow it
		return reading(guard.ReadsMembers).Without(guard.QuorumRemains)
	}
	return reading(guard.ReadsMembers)
}

// verdictOnNextPod checks every gate for the pod that is replaced next. If no pod is
// outdated, this is the pod with the highest index, because a rollout starts there.
func verdictOnNextPod(observed roll.Observed) guard.Verdict {
	if prediction := roll.Predict(observed); prediction.Plan.Pod >= 0 {
		return prediction.Verdict
	}
	return guard.Judge(observed.Snapshot, snapshot.Plan{Pod: observed.Set.PodCount() - 1})
}
