package roll

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Each restart begins a probation anew, so a liveness probe that keeps killing a pod would hold the rollout for ever, and
// nothing would say so.

// restartsOnProbation halt a rollout. A single one may be chance.
const restartsOnProbation = 2

// noteProbation counts from when a new pod is first Ready. Restarts before that are not the work of its liveness probe.
func noteProbation(r *rollout.Record, o *Observed) {
	if !o.Probed || len(o.Successors) == 0 {
		return
	}
	before := r.Probation
	if r.Probation = nil; !guard.Probation(o.Snapshot) {
		return
	}
	for i, pod := range o.Pods {
		restarts, isKnown := before[pod.UID]
		if !isKnown {
			restarts = pod.Restarts
		}
		if isKnown || pod.Usable() && !o.OutdatedAt(i) {
			r.Probation = copied(r.Probation)
			r.Probation[pod.UID] = restarts
		}
	}
}

func killedOnProbation(v *view) (Decision, bool) {
	for i, pod := range v.o.Pods {
		if before, isKnown := v.rec.Probation[pod.UID]; isKnown && pod.Restarts-before >= restartsOnProbation {
			if !v.o.Probed { // the probation may have ended while nobody looked
				return v.readFirst(Members), true
			}
			return v.halt(rollout.ReasonPodBroken, i, fmt.Sprintf("%s was restarted %d times since it became Ready; "+
				"check its liveness probe, which is unproven on this template", v.o.Set.PodName(i), pod.Restarts-before)), true
		}
	}
	return Decision{}, false
}
