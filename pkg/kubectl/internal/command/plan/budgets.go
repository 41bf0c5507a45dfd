package plan

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// warnOfBudgets is for a change after which no PodDisruptionBudget keeps a drain from taking the quorum. The gates ask
// only whether a budget allows too little.
func (p *proposal) warnOfBudgets(c change, before, after []policyv1.PodDisruptionBudget) {
	replicas := podspec.Replicas(c.proposed)
	if name := protectingBudget(before, c.live); name != "" && replicas > 1 && protectingBudget(after, c.proposed) == "" {
		p.warn(fmt.Sprintf("PodDisruptionBudget %s would no longer keep evictions from taking the quorum of %d members. "+
			"Keep one that selects the pods, with maxUnavailable: 1", name, replicas))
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
