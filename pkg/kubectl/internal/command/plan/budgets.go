package plan

import (
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// warnOfBudgets is for what the change does to drains, and for what a new number of replicas does to a budget. The gates
// ask only whether a budget lets one of the present pods stop.
func (p *proposal) warnOfBudgets(c change, before, after []policyv1.PodDisruptionBudget) {
	replicas := podspec.Replicas(c.proposed)
	after = slices.Clone(after)
	for i := range after { // the status counts the pods of all workloads that the budget selects
		after[i].Status.ExpectedPods += int32(min(0, replicas-podspec.Replicas(c.live)))
	}
	old, next := observe.BudgetOfRollout(before, c.live, nil), observe.BudgetOfRollout(after, c.proposed, nil)
	isRefused := slices.ContainsFunc(p.Findings, func(f finding) bool { return f.Gate == guard.DisruptionAllowed })
	switch protecting := protectingBudget(before, c.live); {
	case old.Overlap == nil && next.Overlap != nil:
		p.warn(next.WhyEvictionsFail() + ": " + guard.KeepOneBudget)
	case old.Forbids == "" && next.Forbids != "" && !isRefused:
		p.warn(fmt.Sprintf("PodDisruptionBudget %s would never let a pod stop, with %s. Give it maxUnavailable: 1 instead", next.Name, next.Forbids))
	case protecting != "" && replicas > 1 && protectingBudget(after, c.proposed) == "":
		p.warn(fmt.Sprintf("PodDisruptionBudget %s would no longer keep evictions from taking the quorum of %d members. "+
			"Keep one that selects the pods, with maxUnavailable: 1", protecting, replicas))
	}
}

// protectingBudget is "" if there is none. A budget must let at least one pod go, also if etcd has none to spare.
func protectingBudget(budgets []policyv1.PodDisruptionBudget, set *appsv1.StatefulSet) string {
	replicas := podspec.Replicas(set)
	spare := max(1, replicas-quorum.OfPods(replicas))
	for _, b := range observe.Selecting(budgets, set.Spec.Template.Labels) {
		if observe.AllowedDisruptions(b.Spec, replicas) <= spare {
			return b.Name
		}
	}
	return ""
}
