package roll

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// A locked StatefulSet creates a missing pod from status.currentRevision. Kubernetes advances this field only after all
// pods are updated and Ready, which is too late for a pod that cannot run on it. So for a repair, etcdroll advances the
// field itself. The StatefulSet stays locked throughout, and its spec, which other tools apply, is not touched. ADR 23
// compares this with the other ways.

// Promotion says that etcdroll has changed the current revision, and that no pod has proved the new one yet.
type Promotion struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Writes int    `json:"writes"`
}

// maxPromotionWrites ends a fight over the field. The controller overwrites it only with a sync that began earlier.
const maxPromotionWrites = 10

func (v *view) mayPromote() bool {
	p := v.rec.Promotion
	return v.o.MaySetRevision == guard.Yes && (p == nil || p.To != v.target() || p.Writes < maxPromotionWrites)
}

// promote makes the new revision the current one, for the repair of this pod. A later step deletes the pod, after it
// has seen that the controller keeps the value.
func (v *view) promote(index int) Decision {
	next := Promotion{From: v.o.Set.CurrentRevision, To: v.target()}
	if earlier := v.rec.Promotion; earlier != nil && earlier.To == next.To {
		next = *earlier
	} else if earlier != nil {
		next.From = earlier.From
	}
	return v.setCurrentRevision(next, next.To, index, v.o.Set.PodName(index)+" needs the new template, so Kubernetes now creates missing pods from it")
}

func (v *view) setCurrentRevision(p Promotion, revision string, index int, message string) Decision {
	d := v.step(StepSetCurrentRevision, ReasonCurrentRevisionSet, index, message)
	p.Writes++
	d.Write.CurrentRevision, d.Write.Record.Promotion = revision, &p
	return d
}

// settleCurrentRevision takes a promotion back if the new template does not work either, so that a healthy member that
// is evicted does not get it. If the template works after all, it promotes again. No pod restarts because of this, so
// the rule comes before those for halts and pauses.
func settleCurrentRevision(v *view) (Decision, bool) {
	p := v.rec.Promotion
	if p == nil {
		return Decision{}, false
	}
	wanted := v.o.Set.CurrentRevision
	waitsForThePod := v.rec.Step.replaces() && v.o.Pod(v.rec.Step.Index).Missing()
	switch {
	case v.runs(p.To), p.To == v.target() && waitsForThePod: // the controller may have overwritten it
		wanted = p.To
	case v.runs(p.From) && !v.rec.Step.replaces() && v.hasFailed(p.To):
		wanted = p.From
	}
	switch {
	case wanted == v.o.Set.CurrentRevision:
		return Decision{}, false
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(noPod), true
	case v.o.MaySetRevision != guard.Yes || wanted == p.To && p.Writes >= maxPromotionWrites:
		return Decision{}, false
	}
	d := v.setCurrentRevision(*p, wanted, noPod, fmt.Sprintf("Kubernetes now creates missing pods from revision %s", wanted))
	d.Write.Status = v.o.Status
	return d, true
}

func (v *view) runs(revision string) bool {
	for i, pod := range v.o.Pods {
		if pod.Revision == revision && v.ready(i) {
			return true
		}
	}
	return false
}

// hasFailed says that the owner has given the revision up, or that a pod has tried it in vain.
func (v *view) hasFailed(revision string) bool {
	return revision != v.target() || v.o.Halted() ||
		slices.ContainsFunc(v.o.Pods, func(p guard.Pod) bool { return p.Revision == revision && v.cannotStart(p) })
}

// endPromotion makes a promotion final once a pod has been Ready on the revision for the cool-down. From then on that
// member may depend on it. The promotion is also over when Kubernetes has moved on to a third revision.
func (r *Record) endPromotion(o Observed) {
	p, current := r.Promotion, o.Set.CurrentRevision
	if p == nil {
		return
	}
	proved := false
	for i, pod := range o.Pods {
		longEnough := o.Halted() || guard.ReadyFor(o.Snapshot, i) >= o.Limits.ReadyTime(o.Set.MinReady) // no event follows in a halt
		proved = proved || pod.Revision == p.To && pod.Usable() && longEnough
	}
	if current == p.To && proved && !r.Step.replaces() || current != p.To && current != p.From {
		r.Promotion = nil
	}
}
