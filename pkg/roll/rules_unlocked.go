package roll

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// unlockedStatefulSet decides while the partition lets Kubernetes replace pods. Normally
// etcdroll has lowered the partition to replace one pod. Now it waits for the new pod, and
// then locks the StatefulSet, which means that it raises the partition again:
//
//   - While the old pod exists, etcdroll locks when Kubernetes takes too long, a gate no
//     longer passes, or Kubernetes could replace another pod instead.
//   - While the pod is missing or terminating, it waits, because Kubernetes would create
//     the pod on the old revision if the StatefulSet was locked. It locks anyway when
//     Kubernetes could replace a second pod. After ReadyTimeout it locks and halts.
//   - When the new pod exists, it locks at once. The pod keeps its revision.
func unlockedStatefulSet(v *view) (Decision, bool) {
	if !v.o.Set.Unlocked() {
		return Decision{}, false
	}
	step := v.unlockingStep()
	if step == nil {
		return v.foundUnlocked(), true
	}
	pod := v.o.Pod(step.Index)
	switch {
	case pod.Missing():
		return v.beingReplaced(*step), true
	case !step.isOldPod(pod):
		return v.lock(ReasonRelocked, step.Index, "the new pod exists; the StatefulSet is locked while the pod starts"), true
	}
	return v.notYetReplaced(*step), true
}

// unlockingStep is the running step that lowered the partition to its present value; nil
// when another tool or a person set this value.
func (v *view) unlockingStep() *Step {
	s := v.rec.Step
	if s.loweredPartition() && !s.PartitionChanged && s.Partition == v.o.Set.Partition {
		return s
	}
	return nil
}

// unlockedPods lists the indexes of the pods that Kubernetes may replace by itself: those at
// or above the partition.
func (v *view) unlockedPods() []int {
	var list []int
	for i := max(0, v.o.Set.Partition); i < v.o.Set.PodCount(); i++ {
		list = append(list, i)
	}
	return list
}

// canLock says that the StatefulSet may be locked now. If a pod is missing when etcdroll
// locks, Kubernetes creates that pod on the old revision. This is acceptable in two
// cases:
//
//   - Scaling up has just added the pod, and there is only one revision. If the template has
//     changed too, the new member may start only with the new one.
//   - Kubernetes could replace a second pod if the StatefulSet stayed unlocked, which is
//     worse.
func (v *view) canLock() bool {
	oneRevision := v.o.Set.StatusCurrent() && v.o.RecreatesWithNewTemplate()
	wouldMissUpdate := func(i int) bool { return v.o.Pod(i).Missing() && (!v.addedByScaling(i) || !oneRevision) }
	return !slices.ContainsFunc(v.unlockedPods(), wouldMissUpdate) || v.anotherPodAtRisk()
}

// anotherPodAtRisk says that Kubernetes may replace another pod while one is missing. Then etcdroll must lock the
// StatefulSet at once, although Kubernetes then creates the missing pod on the old revision.
func (v *view) anotherPodAtRisk() bool {
	set := v.o.Set
	if set.Replicas > set.PodCount() {
		return true // the pods above MaxReplicas were not read, so they may be outdated
	}
	oneByOne := set.Management == guard.OrderedReady && set.MaxUnavailable == 1 // Kubernetes waits for the missing pod
	replaceable := func(i int) bool { return v.o.OutdatedAt(i) && !v.o.Pod(i).Missing() }
	return !oneByOne && slices.ContainsFunc(v.unlockedPods(), replaceable)
}

// addedByScaling says that the last rollout had no member at index i, so the pod is missing only
// because it is new. It reads the stored record, because v.rec may already be the record of the next
// rollout, which has no members yet.
func (v *view) addedByScaling(i int) bool {
	r := v.o.Record
	return r.UID == v.o.Set.UID && len(r.Members) > 0 && r.Members[i] == 0
}

// foundUnlocked locks a StatefulSet whose partition etcdroll did not lower. The StatefulSet
// may be new to etcdroll, or another tool changed the partition. If a pod is missing, a lock could
// bring back its old revision. So foundUnlocked first waits for the pod, but not longer than
// ReadyTimeout. StepAwaitMissingPod records when this wait began.
func (v *view) foundUnlocked() Decision {
	if v.canLock() || v.hasOnlyFirstRevision() {
		return v.lock(ReasonFoundUnlocked, noPod, fmt.Sprintf("the StatefulSet was unlocked, with partition %d", v.o.Set.Partition))
	}
	step := v.rec.Step
	if step == nil || step.Kind != StepAwaitMissingPod {
		d := v.step(StepNote, ReasonFoundUnlocked, noPod, "the StatefulSet is unlocked while a pod is missing; etcdroll locks it when the pod exists")
		d.Write.Record.Step = &Step{Kind: StepAwaitMissingPod, Target: v.target(), Partition: v.o.Set.Partition, Started: v.o.Now}
		return v.keepStatus(d)
	}
	if v.late(*step) {
		return v.haltNotCreated(noPod, "the StatefulSet was found unlocked, and its missing pod was not created again")
	}
	return v.wait(ReasonPodMissing, noPod, inASecond, "waiting for the missing pod before locking")
}

// hasOnlyFirstRevision says that the pods are being created for the first time. Then a lock is
// harmless: there is no older revision on which Kubernetes could create the missing pods. The
// controller may not have set the status yet.
func (v *view) hasOnlyFirstRevision() bool {
	s := v.o.Set
	noStatus := s.ObservedGeneration == 0
	oneRevision := s.StatusCurrent() && s.CurrentRevision != "" && s.CurrentRevision == s.UpdateRevision
	return !v.o.HasFormed() && (noStatus || oneRevision)
}

// keepStatus keeps the status of a halted, finished or paused rollout in a decision that only
// locks the StatefulSet. Tools and people still need to see the halt, or that the rollout is
// finished.
func (v *view) keepStatus(d Decision) Decision {
	if v.o.NeedsPerson() || v.rec.Done {
		d.Write.Status = v.o.Status
	}
	return d
}

// beingReplaced waits for the new pod. If Kubernetes could replace a second pod meanwhile,
// it locks the StatefulSet instead.
func (v *view) beingReplaced(step Step) Decision {
	if v.anotherPodAtRisk() {
		return v.lock(ReasonRelocked, step.Index, "Kubernetes could replace another pod too, so the StatefulSet is locked")
	}
	return v.waitForPod(step, soon)
}

// late says that the step has taken so long that its new pod should be Ready by now.
func (v *view) late(step Step) bool { return v.since(step.Started) >= v.o.Limits.ReadyTimeout }

// waitForPod waits for a missing or terminating pod, and halts after the deadline.
func (v *view) waitForPod(step Step, checkAgainAfter time.Duration) Decision {
	name, pod := v.o.Set.PodName(step.Index), v.o.Pod(step.Index)
	switch {
	case !pod.Exists && !v.o.Probed && v.o.heldBack(step.Index) && slices.ContainsFunc(v.o.Pods, mayBeAlarmed):
		return v.readFirst(Members)
	case !pod.Exists && v.heldBackByAlarm(step.Index) && !(v.late(step) && v.o.Set.Unlocked()):
		return v.reportHeldBack(step.Index)
	case !pod.Exists && v.heldBackByAlarm(step.Index):
		return v.lock(ReasonRelocked, step.Index, name+" is not created while etcd is out of space, so the StatefulSet is locked")
	case !v.late(step):
		return v.wait(ReasonPodMissing, step.Index, checkAgainAfter, name+" is being replaced")
	case pod.Exists:
		return passing(v.halt(ReasonPodStuckTerminating, step.Index, fmt.Sprintf("%s is still terminating on node %q after %s", name, pod.Node, v.o.Limits.ReadyTimeout)))
	}
	return v.haltNotCreated(step.Index, fmt.Sprintf("%s was not created again within %s", name, v.o.Limits.ReadyTimeout))
}

// haltNotCreated halts with the reason why Kubernetes does not create the pod, such as a quota.
func (v *view) haltNotCreated(index int, message string) Decision {
	if v.o.WhyNotCreated == "" {
		return v.readFirst(WhyNotCreated)
	}
	set := v.o.Set
	return v.halt(ReasonPodNotRecreated, index, fmt.Sprintf("%s; %s; to see more, run: kubectl -n %s describe statefulset %s", message, v.o.WhyNotCreated, set.Namespace, set.Name))
}

// notYetReplaced waits until Kubernetes replaces the old pod. This may happen at any time,
// so it must still be safe: all gates are evaluated again, and if one fails, etcdroll locks
// the StatefulSet. But a gate can also fail because Kubernetes is already replacing the pod. So the
// caller reads the pod again right before it locks; see Decision.LocksBeforeReplacement.
func (v *view) notYetReplaced(step Step) Decision {
	name := v.o.Set.PodName(step.Index)
	alsoReplaceable := func(i int) bool { return i != step.Index && (v.o.OutdatedAt(i) || v.o.Pod(i).Missing()) }
	switch {
	case v.windowOver(step):
		return v.lockUnreplaced(step, fmt.Sprintf("%s was not replaced within %s", name, v.o.Limits.ReplaceWindow))
	case v.specChangedSince(step):
		return v.lockUnreplaced(step, "the spec changed before "+name+" was replaced")
	case slices.ContainsFunc(v.unlockedPods(), alsoReplaceable):
		return v.lockUnreplaced(step, "Kubernetes could replace another pod than "+name)
	case !v.o.Probed:
		return v.readFirst(Members)
	}
	verdict := v.judgeAgain(step)
	switch {
	case !verdict.Allows():
		return v.lockUnreplaced(step, "a gate failed before "+name+" was replaced: "+explain(verdict))
	case v.needsLeaderMove(step.Index) && !v.alreadyInterrupted(step.Index):
		return v.lockUnreplaced(step, name+" became the leader before it was replaced")
	case step.Kind == StepRecover:
		return v.deleteAgain(step)
	}
	return v.wait(ReasonReplacing, step.Index, soon, "waiting for Kubernetes to replace "+name)
}

// windowOver says that Kubernetes has had enough time to replace the pod.
func (v *view) windowOver(step Step) bool {
	return v.since(step.Started) >= v.o.Limits.ReplaceWindow
}

// specChangedSince says that the spec of the StatefulSet has changed since the step began.
// The revision alone does not show this in time, because the generation changes first.
func (v *view) specChangedSince(step Step) bool {
	return step.Target != v.target() || v.o.Set.Generation != v.o.Record.Generation
}

// judgeAgain checks whether it is still safe that Kubernetes replaces this pod. If not, etcdroll can still lock
// the StatefulSet. The gate StatusCurrent is left out, because the write that lowered the partition has made the
// status outdated.
func (v *view) judgeAgain(step Step) guard.Verdict {
	if v.rec.Eviction != nil {
		return v.judgeEviction(step.Index).Without(guard.StatusCurrent)
	}
	return v.judge(guard.Plan{Pod: step.Index, PodBroken: step.Kind == StepRecover}).Without(guard.StatusCurrent)
}

// lockUnreplaced locks the StatefulSet before Kubernetes has replaced the pod. The attempt
// to replace it counts only if Kubernetes took too long. Other causes, such as a gate that no
// longer passes, are not the pod's fault.
func (v *view) lockUnreplaced(step Step, why string) Decision {
	d := v.lock(ReasonNotReplaced, step.Index, why)
	r := &d.Write.Record
	r.Step = nil
	if !v.windowOver(step) && r.Attempts[step.Index] > 0 {
		r.Attempts[step.Index]--
	}
	return d
}

// deleteAgain repeats the delete, because the function that announced it may have died
// before the call. This is safe: the call names the UID of the old pod, so it cannot
// delete the new one.
func (v *view) deleteAgain(step Step) Decision {
	if v.since(step.Started) < soon {
		return v.wait(ReasonReplacing, step.Index, soon, "the pod is being deleted")
	}
	d := v.wait(ReasonReplacing, step.Index, soon, "deleting the broken pod again")
	d.Effect = Effect{Kind: DeletePod, Index: step.Index, PodUID: step.PodUID}
	return d
}
