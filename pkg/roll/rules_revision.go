package roll

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// A locked StatefulSet creates a missing pod from status.currentRevision. Kubernetes advances this field only after all
// pods are updated and Ready, which is too late for a pod that cannot run on it. So etcdroll sets the field itself. The
// StatefulSet stays locked throughout, and its spec, which other tools apply, is not touched. ADR 23 has the reasons.

// maxPromotionWrites limits the promotions of one template that etcdroll itself takes back in between.
const maxPromotionWrites = 10

func (v *view) mayPromote() bool {
	return v.maySetRevision(v.target()) && v.promotionOfTarget().Writes < maxPromotionWrites
}

// maySetRevision treats a revision that does not stay like a missing permission.
func (v *view) maySetRevision(revision string) bool {
	return v.o.MaySetRevision == snapshot.Yes && !v.rec.CountOf(rollout.Aim{Kind: rollout.WritesRevision, Value: revision}).IsLoop()
}

// mayTakeBack goes on in a loop, while the other rules decide between its writes. An eviction causes none of them, because
// the gates would then judge a template that the pod does not get.
//
// Kubernetes resets a revision that this StatefulSet never had, as after a new selector. There is nothing to take back
// then, so such a revision is wanted only while the new template is kept from the members.
func (v *view) mayTakeBack(revision string) bool {
	if v.maySetRevision(revision) {
		return true
	}
	isDue := v.rec.CountOf(rollout.Aim{Kind: rollout.WritesRevision, Value: revision}).Wait(v.o.Now) == 0 && v.o.Intent.Kind != Evict
	targetIsHeld := v.withheld() || v.o.StandsStill() || v.o.Blocked()
	return v.o.MaySetRevision == snapshot.Yes && isDue && (v.rec.Base != "" || targetIsHeld)
}

// takingBackIsUndone lets the trigger send events during the back-off, which no change of an object ends.
func (v *view) takingBackIsUndone() bool {
	last := v.rec.LastWrite(rollout.WritesRevision)
	isRepeated := last.Times > 1 && last.Value != v.target()
	isProven := v.targetIsCurrent() && v.rec.Promotion == nil
	return isRepeated && v.o.showsUndone(last.Aim) && !isProven
}

// promote makes the new revision the current one, for this pod. A later step deletes the pod, after it has seen that the
// controller keeps the value. A missing pod needs no deletion, so its step begins now.
func (v *view) promote(index int) Decision {
	d := v.setCurrentRevision(v.target(), index, v.o.Set.PodName(index)+" needs the new template, so Kubernetes now creates missing pods from it")
	d.Write.Record.PromotedForNode = v.o.isStranded(index) && !v.taskFor(index).repairs()
	if !v.o.Pod(index).Exists {
		beginStep(&d.Write.Record, &rollout.Step{Kind: rollout.StepDelete, Index: index, Target: v.target(), Partition: v.o.Set.Partition, Started: v.o.Now})
	}
	return d
}

func (v *view) setCurrentRevision(revision string, index int, message string) Decision {
	p := rollout.Promotion{From: revision, To: v.target(), Writes: v.promotionOfTarget().Writes}
	if revision == p.To {
		p.From, p.Writes = v.o.Set.CurrentRevision, p.Writes+1
	} else if v.o.Set.CurrentRevision == p.To {
		p.Writes = max(p.Writes, 1)
	}
	d := v.step(rollout.StepSetCurrentRevision, rollout.ReasonCurrentRevisionSet, index, message)
	d.Write.CurrentRevision, d.Write.Record.Promotion = revision, &p
	return d
}

// wrongRevision keeps the current revision on a template that works, for whichever pod is deleted next. No pod restarts
// because of this, so the rule comes before those for halts and pauses. The trigger cannot tell what works; it reports
// each change of a pod instead.
func wrongRevision(v *view) (Decision, bool) {
	current := v.o.Set.CurrentRevision
	if v.o.OnlyMetadata {
		return v.readFirst(Members), v.takingBackIsUndone()
	}
	if v.o.Set.Strategy != snapshot.RollingUpdate || !v.revisionInDoubt() {
		return Decision{}, false
	}
	if !v.o.Probed {
		return v.readFirst(Members), true
	}
	switch wanted := v.wantedRevision(); {
	case wanted == current:
	case v.o.MayDelete == snapshot.Unknown:
		return v.readRights(noPod), true
	case wanted == v.target() && v.mayPromote(), wanted != v.target() && v.mayTakeBack(wanted):
		return v.withSameStatus(v.setCurrentRevision(wanted, noPod, "Kubernetes now creates missing pods from revision "+wanted)), true
	}
	return Decision{}, false
}

func minorOf(m snapshot.Member) string { return snapshot.ParseVersion(m.Version).MajorMinor() }

// noteOldVersion records which version of etcd the current revision has. Once all members run a higher one, it can no
// longer join them.
func noteOldVersion(r *rollout.Record, o Observed) {
	for i, pod := range o.Pods {
		if m := o.Member(i); m.Reached && pod.Revision == o.Set.CurrentRevision && o.OutdatedAt(i) {
			r.OldVersion = minorOf(m)
		}
	}
}

// promotionIsOver says that it has been proved, or taken back for a template that is gone, or that Kubernetes or a person
// has moved on to a third revision.
func (v *view) promotionIsOver(p rollout.Promotion) bool {
	if v.o.Set.CurrentRevision == p.To {
		return p.To == v.target() && v.proven()
	}
	return v.o.Set.CurrentRevision != p.From || p.To != v.target()
}

// insistedAt is since when a withheld target has been current beside a printed command; zero if it is not.
func (v *view) insistedAt() time.Time {
	switch {
	case !v.targetIsCurrent() || v.o.Record.Command == "":
		return time.Time{}
	case v.rec.InsistedAt.IsZero() && v.o.Probed && v.withheld():
		return v.o.Now
	}
	return v.rec.InsistedAt
}
