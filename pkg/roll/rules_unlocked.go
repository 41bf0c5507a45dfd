package roll

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// unlockedStatefulSet decides while the partition lets Kubernetes replace pods. Normally etcdroll has lowered it to replace
// one pod. It then waits for the new pod, and locks as soon as that exists, so that the pod keeps its revision.
func unlockedStatefulSet(v *view) (Decision, bool) {
	if !v.o.Set.Unlocked() {
		return Decision{}, false
	}
	step := v.rec.Step
	if !step.LoweredPartition() || step.PartitionChanged { // another tool or a person has set the present partition
		return v.foundUnlocked(), true
	}
	pod := v.o.Pod(step.Index)
	switch {
	case pod.Missing():
		return v.beingReplaced(*step), true
	case !step.IsOldPod(pod):
		return v.lock(rollout.ReasonRelocked, step.Index, v.o.Set.PodName(step.Index)+" has its new pod; the StatefulSet is locked again"), true
	}
	return v.notYetReplaced(*step), true
}

// anyUnlocked says whether this is true for one of the pods that Kubernetes may replace by itself.
func (v *view) anyUnlocked(is func(i int) bool) bool {
	return v.o.anyPod(func(i int) bool { return i >= v.o.Set.Partition && is(i) })
}

// canLock says that the StatefulSet may be locked now. If a pod is missing when etcdroll locks, Kubernetes creates that
// pod on the old revision. This is acceptable if there is none, as in a new StatefulSet without a status, if the new
// one has failed, or if Kubernetes could replace a second pod otherwise, which is worse.
func (v *view) canLock() bool {
	oneRevision := v.o.Set.ObservedGeneration == 0 || v.o.Set.StatusCurrent() && v.o.RecreatesWithNewTemplate()
	missing := func(i int) bool { return v.o.Pod(i).Missing() && !v.o.behindARepair(i) }
	return oneRevision || v.templateHalted() || !v.anyUnlocked(missing) || v.anotherPodAtRisk()
}

// anotherPodAtRisk says that Kubernetes may replace another pod while one is missing. Then etcdroll must lock the
// StatefulSet at once, although Kubernetes then creates the missing pod on the old revision.
func (v *view) anotherPodAtRisk() bool {
	set := v.o.Set
	if set.Replicas > set.PodCount() {
		return true // the pods above MaxReplicas were not read, so they may be outdated
	}
	oneByOne := set.Management == snapshot.OrderedReady && set.MaxUnavailable == 1 // Kubernetes waits for the missing pod
	replaceable := func(i int) bool { return v.o.OutdatedAt(i) && !v.o.Pod(i).Missing() }
	return !oneByOne && v.anyUnlocked(replaceable)
}

// foundUnlocked locks a StatefulSet whose partition etcdroll did not lower. The StatefulSet
// may be new to etcdroll, or another tool changed the partition. If a pod is missing, a lock could
// bring back its old revision. So foundUnlocked first waits for the pod, but only until
// ReadyDeadline. StepAwaitMissingPod records when this wait began.
func (v *view) foundUnlocked() Decision {
	if v.canLock() {
		message := fmt.Sprintf("the StatefulSet was unlocked, with partition %d", v.o.Set.Partition)
		if v.rec.OutgrewLock(v.o.Set) {
			message = fmt.Sprintf("the StatefulSet is scaled up to %d, and the lock now covers its new pods", v.o.Set.Replicas)
		}
		return v.lock(rollout.ReasonFoundUnlocked, noPod, message)
	}
	step := v.rec.Step
	if !step.Is(rollout.StepAwaitMissingPod) {
		d := v.step(rollout.StepNote, rollout.ReasonFoundUnlocked, noPod, "the StatefulSet is unlocked while a pod is missing; etcdroll locks it when the pod exists")
		d.Write.Record.Step = &rollout.Step{Kind: rollout.StepAwaitMissingPod, Target: v.target(), Partition: v.o.Set.Partition, Started: v.o.Now}
		return v.keepStatus(d)
	}
	switch next := slices.IndexFunc(v.o.Pods, snapshot.Pod.Missing); {
	case !v.late(*step):
		return v.wait(rollout.ReasonPodMissing, noPod, inASecond, "waiting for the missing pod before locking")
	case v.rec.Woke && len(v.o.Outdated()) == 0 && (v.o.heldBack(next) || v.since(v.o.Pod(next-1).ReadyChanged) < v.o.Limits.ReadyTimeout):
		// A restore can take long, and a lock would start the remaining pods on the template from before it.
		return v.block(rollout.ReasonForming, next-1, nil, "Kubernetes creates "+v.o.Set.PodName(next)+" when the pods below it are Ready")
	}
	return v.haltNotCreated(noPod, "the StatefulSet was found unlocked, and its missing pod was not created again")
}

// keepStatus is for a decision that only locks. Tools and people must still see a halt, a pause, or the end of the rollout.
func (v *view) keepStatus(d Decision) Decision {
	if v.o.NeedsPerson() || v.rec.Done {
		return v.withSameStatus(d)
	}
	return d
}

// beingReplaced waits for the new pod. If Kubernetes could replace a second pod meanwhile,
// it locks the StatefulSet instead.
func (v *view) beingReplaced(step rollout.Step) Decision {
	if v.anotherPodAtRisk() || v.o.behindARepair(step.Index) {
		return v.lock(rollout.ReasonRelocked, step.Index, "Kubernetes could replace another pod too, or waits for a broken one, so the StatefulSet is locked")
	}
	return v.awaitCreation(step)
}

// waitUntilLate writes the record of a new rollout first, because ReadyDeadline counts from its beginning.
func (v *view) waitUntilLate(r rollout.Reason, index int, after time.Duration, message string) Decision {
	if v.rec.Target != v.o.Record.Target {
		return v.waitVisibly(r, index, after, message)
	}
	return v.wait(r, index, after, message)
}

// waitForPod waits for a missing or terminating pod, and halts after the deadline.
func (v *view) waitForPod(step rollout.Step, checkAgainAfter time.Duration) Decision {
	name, pod := v.o.Set.PodName(step.Index), v.o.Pod(step.Index)
	switch {
	case !pod.Exists && !v.o.Probed && v.o.heldBack(step.Index) && slices.ContainsFunc(v.o.Pods, runsUnready):
		return v.readFirst(Members)
	case !pod.Exists && v.heldBackByAlarm(step.Index) && !(v.late(step) && v.o.Set.Unlocked()):
		return v.reportHeldBack(step.Index)
	case !pod.Exists && v.heldBackByAlarm(step.Index):
		return v.lock(rollout.ReasonRelocked, step.Index, name+" is not created while etcd is out of space, so the StatefulSet is locked")
	case !v.late(step):
		return v.waitUntilLate(rollout.ReasonPodMissing, step.Index, checkAgainAfter, name+" is being replaced")
	case pod.Exists:
		d := v.halt(rollout.ReasonPodStuckTerminating, step.Index, fmt.Sprintf("%s is still terminating on node %q, %s after its grace period (finalizers that hold it: %s)",
			name, pod.Node, v.o.Limits.ReadyTimeout, cmp.Or(pod.HeldBy, "none")))
		d.Write.Record.PassingHalt = true
		return d
	}
	return v.haltNotCreated(step.Index, fmt.Sprintf("%s was not created again within %s", name, v.o.Limits.ReadyTimeout))
}

// haltNotCreated halts with the reason why Kubernetes does not create the pod, such as a quota.
func (v *view) haltNotCreated(index int, message string) Decision {
	if v.o.WhyNotCreated == "" {
		return v.readFirst(WhyNotCreated)
	}
	set := v.o.Set
	return v.halt(rollout.ReasonPodNotRecreated, index, fmt.Sprintf("%s; %s; to see more, run: kubectl -n %s describe statefulset %s", message, v.o.WhyNotCreated, set.Namespace, set.Name))
}

// notYetReplaced waits until Kubernetes replaces the old pod. This may happen at any time,
// so it must still be safe: all gates are evaluated again, and if one fails, etcdroll locks
// the StatefulSet. But a gate can also fail because Kubernetes is already replacing the pod. So the
// caller reads the pod again right before it locks; see Decision.LocksBeforeReplacement.
func (v *view) notYetReplaced(step rollout.Step) Decision {
	name := v.o.Set.PodName(step.Index)
	alsoReplaceable := func(i int) bool { return i != step.Index && (v.o.OutdatedAt(i) || v.o.Pod(i).Missing()) }
	switch {
	case v.windowOver(step):
		return v.lockUnreplaced(step, fmt.Sprintf("%s was not replaced within %s", name, v.o.Limits.ReplaceWindow))
	case v.specChangedSince(step):
		return v.lockUnreplaced(step, "the spec changed before "+name+" was replaced")
	case v.anyUnlocked(alsoReplaceable):
		return v.lockUnreplaced(step, "Kubernetes could replace another pod than "+name)
	case !v.o.Probed:
		return v.readFirst(Members)
	}
	verdict, d := v.judgeAgain(step), v.wait(rollout.ReasonReplacing, step.Index, soon, "waiting for Kubernetes to replace "+name)
	switch {
	case !verdict.Allows():
		return v.lockUnreplaced(step, "a gate failed before "+name+" was replaced: "+explain(verdict))
	case v.needsLeaderMove(step.Index) && !v.alreadyInterrupted(step.Index):
		return v.lockUnreplaced(step, name+" became the leader before it was replaced")
	case step.Kind == rollout.StepRecover && v.since(step.Started) >= soon:
		// The function that announced the delete may have died. The call names the UID of the old pod, so it is safe to repeat.
		d.Message, d.Effect = "deleting the broken pod again", Effect{Kind: DeletePod, Index: step.Index, PodUID: step.PodUID}
	}
	return d
}

// windowOver says that Kubernetes has had enough time to replace the pod.
func (v *view) windowOver(step rollout.Step) bool {
	return v.since(step.Started) >= v.o.Limits.ReplaceWindow
}

// specChangedSince says that the spec of the StatefulSet has changed since the step began.
// The revision alone does not show this in time, because the generation changes first.
func (v *view) specChangedSince(step rollout.Step) bool {
	return step.Target != v.target() || v.o.Set.Generation != v.o.Record.Generation
}

// judgeAgain checks whether it is still safe that Kubernetes replaces this pod. If not, etcdroll can still lock
// the StatefulSet. The gate StatusCurrent is left out, because the write that lowered the partition has made the
// status outdated.
func (v *view) judgeAgain(step rollout.Step) guard.Verdict {
	if v.rec.Eviction != nil {
		return v.judgeEviction(step.Index).Without(guard.StatusCurrent)
	}
	// A broken pod that is Ready is replaced by Kubernetes, like a healthy one.
	broken := step.Kind == rollout.StepRecover || v.o.Pod(step.Index).Ready && v.o.state(step.Index) == podBroken
	return v.judge(snapshot.Plan{Pod: step.Index, PodBroken: broken}).Without(guard.StatusCurrent)
}

// lockUnreplaced locks the StatefulSet before Kubernetes has replaced the pod. The attempt
// to replace it counts only if Kubernetes took too long. Other causes, such as a gate that no
// longer passes, are not the pod's fault.
func (v *view) lockUnreplaced(step rollout.Step, why string) Decision {
	d := v.lock(rollout.ReasonNotReplaced, step.Index, why)
	r := &d.Write.Record
	r.Step = nil
	if !v.windowOver(step) && r.Attempts[step.Index] > 0 {
		r.Attempts[step.Index]--
		r.ForgetWrites(rollout.ReplacesPod)
	}
	return d
}
