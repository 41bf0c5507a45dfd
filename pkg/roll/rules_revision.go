package roll

import (
	"cmp"
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// A locked StatefulSet creates a missing pod from status.currentRevision. Kubernetes advances this field only after all
// pods are updated and Ready, which is too late for a pod that cannot run on it. So etcdroll sets the field itself. The
// StatefulSet stays locked throughout, and its spec, which other tools apply, is not touched. ADR 23 has the reasons.

// Promotion says that etcdroll has changed the current revision, and that no finished step has proved the new one since.
type Promotion struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Writes int    `json:"writes"` // of To; 0 if it has never been the current revision
}

// maxPromotionWrites ends a fight over the field. The controller overwrites it only with a sync that began earlier.
const maxPromotionWrites = 10

func (v *view) mayPromote() bool {
	p := v.rec.Promotion
	return v.o.MaySetRevision == guard.Yes && (p == nil || p.To != v.target() || p.Writes < maxPromotionWrites)
}

// promote makes the new revision the current one, for this pod. A later step deletes the pod, after it has seen that the
// controller keeps the value. A missing pod needs no deletion, so its step begins now.
func (v *view) promote(index int) Decision {
	d := v.setCurrentRevision(v.target(), index, v.o.Set.PodName(index)+" needs the new template, so Kubernetes now creates missing pods from it")
	if !v.o.Pod(index).Exists {
		d.Write.Record.begin(&Step{Kind: StepDelete, Index: index, Target: v.target(), Partition: v.o.Set.Partition, Started: v.o.Now})
	}
	return d
}

func (v *view) setCurrentRevision(revision string, index int, message string) Decision {
	p := Promotion{From: revision, To: v.target()}
	if earlier := v.rec.Promotion; earlier != nil && earlier.To == p.To {
		p.Writes = earlier.Writes
	}
	if revision == p.To {
		p.From, p.Writes = v.o.Set.CurrentRevision, p.Writes+1
	} else if v.o.Set.CurrentRevision == p.To {
		p.Writes = max(p.Writes, 1)
	}
	d := v.step(StepSetCurrentRevision, ReasonCurrentRevisionSet, index, message)
	d.Write.CurrentRevision, d.Write.Record.Promotion = revision, &p
	return d
}

// wrongRevision keeps the current revision on a template that works, for whichever pod is deleted next. No pod restarts
// because of this, so the rule comes before those for halts and pauses. The trigger cannot tell what works; it reports
// each change of a pod instead.
func wrongRevision(v *view) (Decision, bool) {
	current := v.o.Set.CurrentRevision
	abandoned := current != v.target() && current != cmp.Or(v.rec.Base, current)
	inDoubt := v.rec.Promotion != nil || abandoned || current == v.target() && v.withheld() || v.allHaveLeft()
	if v.o.Set.Strategy != guard.RollingUpdate || v.o.OnlyMetadata || !inDoubt {
		return Decision{}, false
	}
	if !v.o.Probed {
		return v.readFirst(Members), true
	}
	switch wanted := v.wantedRevision(); {
	case wanted == current:
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(noPod), true
	case v.mayPromote() || v.o.MaySetRevision == guard.Yes && wanted != v.target():
		return v.withSameStatus(v.setCurrentRevision(wanted, noPod, "Kubernetes now creates missing pods from revision "+wanted)), true
	}
	return Decision{}, false
}

// withheld says that a pod that others delete must not get the new template: it has failed, or the last member waits.
func (v *view) withheld() bool {
	return v.templateHalted() || v.applies(forLastMember, v.next.pod) && !v.o.allOnTarget()
}

// wantedRevision is the revision that a missing pod should get now. Without evidence, it is the current one.
func (v *view) wantedRevision() string {
	current, p, step := v.o.Set.CurrentRevision, v.rec.Promotion, v.rec.Step
	promoted := p != nil && p.To == v.target()
	failsOnCurrent := func(p guard.Pod) bool { return p.Revision == current && p.Trouble == guard.CrashLoop }
	switch e := v.rec.Eviction; {
	case (promoted || current == v.target()) && step.replaces() && (v.o.Pod(step.Index).Missing() || step.isOldPod(v.o.Pod(step.Index))):
		return v.target()
	case e != nil && (v.o.Pod(e.Index).Missing() || v.o.Pod(e.Index).UID == e.PodUID): // the eviction was judged by it
		return current
	case current == v.target() && !step.replaces() && v.awaitsDeletion():
		return current
	case (promoted && p.Writes > 0 || v.target() == v.rec.Base) && v.proven():
		return v.target()
	case current == v.rec.Base && current != v.target() && !v.allHaveLeft() && !slices.ContainsFunc(v.o.Pods, failsOnCurrent):
		return current // its last pod may be on its way to another node, and an abandoned revision has proved less
	}
	candidates := []string{v.rec.Base, cmp.Or(p, &Promotion{}).From, current} // the best first
	for _, pod := range v.o.Pods {
		candidates = append(candidates, pod.Revision)
	}
	for _, revision := range candidates {
		if revision != v.target() && v.worksOn(revision) {
			return revision
		}
	}
	// Kubernetes is about to do this by itself, but a higher cluster version of etcd makes each second count.
	upgraded := slices.ContainsFunc(v.o.Members, func(m guard.Member) bool { return m.Reached && minorOf(m) != v.rec.OldVersion })
	if v.allHaveLeft() && v.worksOn(v.target()) && upgraded {
		return v.target()
	}
	return current
}

// awaitsDeletion says that etcdroll or a person is about to delete a pod that needs the new template, or has just done so.
func (v *view) awaitsDeletion() bool {
	missing := slices.IndexFunc(v.o.Pods, guard.Pod.Missing)
	byPerson := v.o.Record.Command != "" || missing >= 0 && !v.o.heldBack(missing)
	byEtcdroll := v.next.pod != noPod && (v.o.state(v.next.pod).down() || len(v.o.Serving) > 0) && v.waitOf(v.next) == noWait
	return byEtcdroll || byPerson && !v.templateHalted()
}

func minorOf(m guard.Member) string { return guard.ParseVersion(m.Version).MajorMinor() }

// noteOldVersion records which version of etcd the current revision has. Once all members run a higher one, it can no
// longer join them.
func (r *Record) noteOldVersion(o Observed) {
	for i, pod := range o.Pods {
		if m := o.Member(i); m.Reached && pod.Revision == o.Set.CurrentRevision && o.OutdatedAt(i) {
			r.OldVersion = minorOf(m)
		}
	}
}

// allHaveLeft says that etcd runs in every pod, and in none on the current revision.
func (v *view) allHaveLeft() bool {
	mayBeThere := func(p guard.Pod) bool { return p.Revision == v.o.Set.CurrentRevision || p.Started.IsZero() }
	return len(v.o.Pods) > 0 && !slices.ContainsFunc(v.o.Pods, mayBeThere)
}

// worksOn says that a member serves on this revision. Without a quorum none can, so an answer is enough.
func (v *view) worksOn(revision string) bool {
	works := func(m guard.Member) bool { return serves(m) || m.Reached && !v.o.hasQuorum() }
	return v.o.anyPod(func(i int) bool { return v.o.Pod(i).Exists && v.o.Pod(i).Revision == revision && works(v.o.Member(i)) })
}

// proven says that a step to the new revision has finished, its hook included, and that it is not withheld. After a revert,
// the members that have run it all along are the proof.
func (v *view) proven() bool {
	cooldown := v.o.Limits.ReadyTime(v.o.Set.MinReady)
	works := v.o.anyPod(func(i int) bool {
		return v.hasNewPod(i) && serves(v.o.Member(i)) && v.o.Up(i) && guard.ReadyFor(v.o.Snapshot, i) >= cooldown
	})
	_, hookDue := v.dueAfterEach()
	return works && !v.withheld() && (v.target() == v.rec.Base || !hookDue && !v.rec.Step.replaces())
}

// promotionIsOver says that it has been proved, or taken back for a template that is gone, or that Kubernetes or a person
// has moved on to a third revision.
func (v *view) promotionIsOver(p Promotion) bool {
	if v.o.Set.CurrentRevision == p.To {
		return p.To == v.target() && v.proven()
	}
	return v.o.Set.CurrentRevision != p.From || p.To != v.target()
}
