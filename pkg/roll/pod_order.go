package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file says what the state of one pod means for the others.

// servingPods lists the unready pods that count as up: those that the new template may cure, and all under the alarm
// NOSPACE, which fails etcd's /health. The command restart cures neither, so it gets no such help. For a drain, any pod
// counts that has had its time to become Ready.
func (o *Observed) servingPods() []int {
	return o.podsWhere(func(i int) bool {
		if o.Intent.CanWait || o.state(i) != podServing {
			return false
		}
		if o.Intent.isDrain() {
			return o.factsOf(i).triedForHealthTimeout || o.OutOfSpace()
		}
		return o.OutdatedAt(i) || o.OutOfSpace()
	})
}

// lowestUnusable is noPod if all pods are usable.
func (o *Observed) lowestUnusable() int {
	return slices.IndexFunc(o.Pods, func(p snapshot.Pod) bool { return !p.Usable() })
}

// heldBack says that Kubernetes would not create the pod at index i now. Under OrderedReady it waits for all lower pods.
func (o *Observed) heldBack(i int) bool {
	lowest := o.lowestUnusable()
	return o.Set.Management != snapshot.Parallel && lowest != noPod && lowest < i
}

// cannotScaleDown says that Kubernetes keeps the pods above the replicas, because a lower one is not Ready.
func (o *Observed) cannotScaleDown() bool {
	return o.Set.StatusReplicas > o.Set.Replicas && o.heldBack(o.Set.Replicas)
}

// behindARepair says that Kubernetes will not create this missing pod before a lower one is repaired. No step waits for it.
func (o *Observed) behindARepair(i int) bool {
	lowest := o.lowestUnusable()
	notCreated := !o.Pod(i).Exists && o.heldBack(i)
	return notCreated && o.OutdatedAt(lowest) && (o.state(lowest) == podBroken || o.isStranded(lowest))
}

// lacksTarget says that the pod does not run the new revision, and would not get it by itself.
func (o *Observed) lacksTarget(i int) bool {
	return o.OutdatedAt(i) || !o.Pod(i).Exists && !o.RecreatesWithNewTemplate()
}

// awaitingRepair lists the pods that are down besides this one, and that the new template may cure.
func (o *Observed) awaitingRepair(besides int) []int {
	return o.podsWhere(func(i int) bool {
		outdatedAndDown := o.OutdatedAt(i) && o.state(i).down()
		gone := !o.Pod(i).Exists && !o.Member(i).Reached
		return i != besides && (outdatedAndDown || gone)
	})
}

// planFor is the plan to replace a pod. If it is down, this costs no voter, so other pods that are down do not stand in
// the way.
func (o *Observed) planFor(index int) snapshot.Plan {
	if index == noPod || !o.state(index).down() {
		return snapshot.Plan{Pod: index}
	}
	return snapshot.Plan{Pod: index, PodBroken: true}.Despite(o.awaitingRepair(index)...)
}

// planOfAPerson is the plan to replace a pod whose member does not serve, whatever the state of the pod, and although
// other members fail too.
func (o *Observed) planOfAPerson(index int) snapshot.Plan {
	fails := func(i int) bool { return !o.Member(i).Reached || o.hasQuorum() && !serves(o.Member(i)) }
	return snapshot.Plan{Pod: index, PodBroken: true}.Despite(o.podsWhere(fails)...)
}
