package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file notes what a person wants to know the next morning, when the Events have expired.

// problemLasts is how long a pod must have been unready. A sound one may fail once, or wait a moment for its node.
const problemLasts = 20 * time.Second

var codesOfTrouble = map[snapshot.Trouble]snapshot.Code{
	snapshot.CrashLoop:     rollout.CodeContainerCrashes,
	snapshot.ConfigTrouble: rollout.CodeContainerNotCreated,
	snapshot.ImageTrouble:  rollout.CodeImageNotPulled,
	snapshot.Unschedulable: rollout.CodePodNotScheduled,
}

// noteProblems ends a problem only when a pod of that name is Ready, so it outlasts the pauses between crashes, and a
// revert. Its end needs no write of its own, because the pod shows since when it is Ready.
func noteProblems(r *rollout.Record, o Observed) {
	if o.OnlyMetadata || !o.HasFormed() {
		return
	}
	r.Problems = lookup.Map(r.Problems, func(p rollout.PodProblem) rollout.PodProblem {
		switch pod := o.Pod(p.Index); {
		case !p.Lasts():
		case pod.Usable() && pod.ReadyChanged.After(p.From):
			p.Until = pod.ReadyChanged
		case pod.Usable(), p.Index >= o.Set.Replicas:
			p.Until = o.Now
		}
		return p
	})
	for i := range min(len(o.Pods), o.Set.Replicas) {
		pod := o.Pod(i)
		code, hasTrouble := codesOfTrouble[pod.Trouble]
		if hasTrouble && pod.Owned && !pod.Terminating && o.Now.Sub(pod.ReadyChanged) >= problemLasts {
			r.Problems = withProblem(r.Problems, rollout.PodProblem{Index: i, Code: code, From: pod.ReadyChanged})
		}
	}
}

// withProblem never drops a problem that lasts. The next check would find it again, and write again.
func withProblem(list []rollout.PodProblem, found rollout.PodProblem) []rollout.PodProblem {
	isKnown := func(p rollout.PodProblem) bool { return p.Lasts() && p.Index == found.Index && p.Code == found.Code }
	oldestEnded := slices.IndexFunc(list, func(p rollout.PodProblem) bool { return !p.Lasts() })
	switch {
	case slices.ContainsFunc(list, isKnown):
		return list
	case len(list) < rollout.IncidentsKept:
		return append(list, found)
	case oldestEnded >= 0:
		return append(slices.Delete(list, oldestEnded, oldestEnded+1), found)
	}
	return list
}

// withEviction has one entry for each pod, however often a budget lets its tool ask again.
func withEviction(list []rollout.AllowedEviction, o Observed, index int) []rollout.AllowedEviction {
	const nodeWidth = 100
	pod := o.Pod(index)
	return latest(rollout.IncidentsKept, append(slices.DeleteFunc(slices.Clone(list), o.isEvictionOf(index)), rollout.AllowedEviction{
		Index: index, Node: safetext.OneLine(pod.Node, nodeWidth), At: o.Now.Truncate(time.Second),
		WaitedSeconds: o.Intent.WaitedSeconds, Blind: o.isBlind(), Restart: o.Intent.CanWait,
	}))
}

// isEvictionOf matches the permissions for the present pod at this index, and not those for its predecessors.
func (o Observed) isEvictionOf(index int) func(rollout.AllowedEviction) bool {
	return func(e rollout.AllowedEviction) bool { return e.Index == index && e.At.After(o.Pod(index).Created) }
}
