package guard

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

const oneDisruption = "allows 1 disruption"

// disruptionAllowed holds a rollout only if the spec of a PodDisruptionBudget never lets a pod stop, which says that its
// owner wants no restart. The budget's count is left to evictions: it can be outdated for hours, or be used up by the pods
// of other workloads, and the other gates count the members themselves.
//
// Without the right to list budgets the gate passes with a note, and the rollout ignores them as Kubernetes does.
func disruptionAllowed(s snapshot.Snapshot, p snapshot.Plan) Finding {
	b := s.Budget
	switch {
	case b.Read != snapshot.Yes:
		f := pass("not readable", oneDisruption)
		f.Note = `missing permission: verb "list" on resource "poddisruptionbudgets"; no budget is honoured`
		return f
	case !b.Found:
		return pass("no budget selects the pods", oneDisruption)
	case p.Evicts:
		return budgetLetsEvict(b, s.Pod(p.Pod))
	case b.Forbids == "":
		return pass("PodDisruptionBudget "+b.Name+" lets a pod stop", oneDisruption)
	}
	measured := "PodDisruptionBudget " + b.Name + " never lets a pod stop, with " + b.Forbids
	if p.PodBroken { // the pod is down already
		return pass(measured, oneDisruption)
	}
	if !advice.IsPlainName(b.Name) {
		return fail(measured, oneDisruption)
	}
	return fail(measured, oneDisruption).advising(advice.Say("Set maxUnavailable: 1 in PodDisruptionBudget " + b.Name + ", and remove its minAvailable."))
}

// budgetLetsEvict fails only if Kubernetes would refuse the eviction itself. Kubernetes does that after the webhook, when
// the leadership has moved in vain.
func budgetLetsEvict(b snapshot.Budget, pod snapshot.Pod) Finding {
	if overlap := b.WhyEvictionsFail(); overlap != "" {
		return fail(overlap+"; "+KeepOneBudget, "one budget for each pod")
	}
	measured := fmt.Sprintf("PodDisruptionBudget %s allows %d", b.Name, b.Allowed)
	if b.Allowed >= 1 || !pod.Ready && !b.HoldsUnready {
		return pass(measured, oneDisruption)
	}
	return fail(safetext.WithDetail(measured, b.Detail), oneDisruption)
}

// KeepOneBudget is the way out of what WhyEvictionsFail says.
const KeepOneBudget = "keep one of them, and delete the others or narrow their selectors"
