package roll

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// podState is the one name for what a pod and its member do. doc.go describes each state.
type podState uint8

const (
	podWaiting podState = iota
	podReady
	podServing
	podSilent
	podStalled
	podBroken
)

// down says that the pod will not come up soon, and that its member counts for no quorum.
func (s podState) down() bool { return s == podStalled || s == podBroken }

// state names the state of the pod at index i. Until the members were asked, the pod alone decides.
func (o Observed) state(i int) podState {
	pod, serving := o.Pod(i), serves(o.Member(i))
	switch {
	case !pod.Exists:
		return o.stateOfMissing(i)
	case pod.Terminating || !pod.Owned || pod.NodeSilent: // a deletion would change nothing
		return podWaiting
	case pod.Ready && (serving || !o.Probed):
		return podReady
	case pod.Ready:
		return podSilent
	}
	reverted := o.OutdatedAt(i) && o.Set.UpdateRevision == o.base()
	unreadyForLong := o.Now.Sub(pod.ReadyChanged) >= o.Limits.HealthTimeout
	lasts := unreadyForLong || reverted || pod.Trouble != guard.NoTrouble
	alarmed := o.OutOfSpace() && runsUnready(pod) && (serving || pod.Trouble == guard.NoTrouble)
	switch {
	case serving && (lasts || alarmed):
		return podServing
	case serving, !lasts, o.Member(i).Reached && !o.hasQuorum():
		return podWaiting
	case pod.SidecarFails || alarmed: // something else keeps the pod unready, so one lost answer would be the only evidence
		return podSilent
	case pod.Trouble == guard.Unschedulable && !reverted && o.changesMinorVersion(): // this brings no node, and cannot be undone
		return podStalled
	case reverted || pod.Trouble == guard.CrashLoop || unreadyForLong && o.Now.Sub(pod.Created) >= o.Limits.ReadyTimeout:
		return podBroken
	}
	return podStalled
}

func (o Observed) changesMinorVersion() bool {
	next := guard.ParseVersion(o.Template.Version)
	return next.Known() && o.Record.OldVersion != "" && o.Record.OldVersion != next.MajorMinor()
}

// stateOfMissing gives Kubernetes time to create the pod.
func (o Observed) stateOfMissing(i int) podState {
	since := o.Record.MissingSince
	switch missingFor := o.Now.Sub(since); {
	case since.IsZero() || o.heldBack(i) || missingFor < o.Limits.ReplaceWindow:
		return podWaiting
	case missingFor < o.Limits.ReadyTimeout:
		return podStalled
	}
	return podBroken
}

// noteMissingPod records since when Kubernetes fails to create a pod from the old template, because a pod that does not
// exist has no time of its own.
func (r *Record) noteMissingPod(o Observed) {
	missing := o.podsWhere(func(i int) bool { return !o.Pod(i).Exists && !o.heldBack(i) && !r.replacing(i) })
	switch {
	case o.OnlyMetadata: // which does not show whether a pod is held back
	case len(missing) > 0 && !o.RecreatesWithNewTemplate() && !o.Set.Unlocked() && !o.NeedsPerson():
		r.MissingSince = cmp.Or(r.MissingSince, o.Now)
	default:
		r.MissingSince = time.Time{}
	}
}

// serves says that the member answers linearizable reads, which proves that it is part of a quorum.
func serves(m guard.Member) bool { return m.Reached && m.Read == guard.Yes }

// isNoVoter needs a sign besides a failed read, which may be one lost answer. A sidecar or NOSPACE explains an unready pod.
func (o Observed) isNoVoter(i int) bool {
	m, pod := o.Member(i), o.Pod(i)
	unready := !pod.Ready && !pod.SidecarFails && (!o.OutOfSpace() || !runsUnready(pod))
	return m.Learner || !serves(m) && (m.Reached && m.Leader == 0 || unready && (!m.Reached || m.Leader != m.ID))
}

func (o Observed) readyButUnreachable(i int) bool { return o.Pod(i).Ready && !o.Member(i).Reached }

func (o Observed) hasQuorum() bool { return slices.ContainsFunc(o.Members, serves) }

// runsUnready says that etcd runs in a pod that is not Ready, so that only its member can tell the state.
func runsUnready(p guard.Pod) bool {
	return p.Exists && p.Owned && !p.Terminating && !p.Ready && !p.NodeSilent && !p.Started.IsZero()
}

// isDown says that the pod is down whatever its member would answer.
func isDown(p guard.Pod) bool { return !p.Usable() && !runsUnready(p) }

// servingPods lists the unready pods that count as up: those that the new template may cure, and all under the alarm
// NOSPACE, which fails etcd's /health. An eviction cures neither, so it gets no such help.
func (o Observed) servingPods() []int {
	return o.podsWhere(func(i int) bool {
		return o.Intent.Kind != Evict && o.state(i) == podServing && (o.OutdatedAt(i) || o.OutOfSpace())
	})
}

// lowestUnusable is noPod if all pods are usable.
func (o Observed) lowestUnusable() int {
	return slices.IndexFunc(o.Pods, func(p guard.Pod) bool { return !p.Usable() })
}

// heldBack says that Kubernetes would not create the pod at index i now. Under OrderedReady it waits for all lower pods.
func (o Observed) heldBack(i int) bool {
	lowest := o.lowestUnusable()
	return o.Set.Management != guard.Parallel && lowest != noPod && lowest < i
}

// cannotScaleDown says that Kubernetes keeps the pods above the replicas, because a lower one is not Ready.
func (o Observed) cannotScaleDown() bool {
	return o.Set.StatusReplicas > o.Set.Replicas && o.heldBack(o.Set.Replicas)
}

// behindARepair says that Kubernetes will not create this missing pod before a lower one is repaired. No step waits for it.
func (o Observed) behindARepair(i int) bool {
	lowest := o.lowestUnusable()
	return !o.Pod(i).Exists && o.heldBack(i) && o.OutdatedAt(lowest) && o.state(lowest) == podBroken
}

// lacksTarget says that the pod does not run the new revision, and would not get it by itself.
func (o Observed) lacksTarget(i int) bool {
	return o.OutdatedAt(i) || !o.Pod(i).Exists && !o.RecreatesWithNewTemplate()
}

// awaitingRepair lists the pods that are down besides this one, and that the new template may cure.
func (o Observed) awaitingRepair(besides int) []int {
	return o.podsWhere(func(i int) bool {
		return i != besides && (o.OutdatedAt(i) && o.state(i).down() || !o.Pod(i).Exists && !o.Member(i).Reached)
	})
}

// planFor is the plan to replace a pod. If it is down, this costs no voter, so other pods that are down do not stand in
// the way.
func (o Observed) planFor(index int) guard.Plan {
	if index == noPod || !o.state(index).down() {
		return guard.Plan{Pod: index}
	}
	return guard.Plan{Pod: index, PodBroken: true}.Despite(o.awaitingRepair(index)...)
}
