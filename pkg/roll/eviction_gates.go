package roll

import (
	"cmp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file says which gates an eviction must pass. The command restart can wait, and has all that protect a member. A drain
// has a deadline, after which the node is gone anyway. So it waits only for evidence that it would cost the quorum or data,
// and for the short waits that spare clients and a new template.

// judgeEviction evaluates the gates for an eviction, against the template with which the pod will come back. The plan calls
// the pod broken, so that only the other members must be healthy. Each branch leaves out the gates that would protect
// nothing, or adds one:
//
//   - A pod in which etcd has never started takes nothing from anybody, even if the others are no quorum.
//   - A member that is no voter takes nothing from the others, so they need only be a quorum that has caught up.
//   - A pod that is down, and comes back with the same template, cannot be worse off.
//   - A pod that comes back with another template may change its version of etcd, which is judged too.
//   - One or two members that have lost their quorum through this pod have none left to lose.
func (v *view) judgeEviction(index int) guard.Verdict {
	s, revision := v.afterEviction(index)
	pod, blind := s.Pod(index), v.o.isBlind()
	getsTarget := revision == v.target() && revision != pod.Revision
	gates := guard.ForEvict
	if !v.o.Intent.CanWait {
		s, gates = withoutHarmless(s, getsTarget), guard.ForDrain
	}
	if blind {
		s = onTrust(s)
	}
	plan := snapshot.Plan{Pod: index, PodBroken: true, Evicts: true}
	takesNothing := v.o.isNoVoter(index) && guard.JudgeGate(guard.QuorumRemains, s, plan).Passed
	if takesNothing {
		plan = plan.Despite(v.o.podsWhere(func(i int) bool { return i != index && !serves(s.Member(i)) })...)
	}
	verdict := guard.Judge(s, plan).For(gates)
	if v.o.withoutFunction { // with neither the ConfigMaps nor the settings, these gates would refuse sound templates
		verdict = verdict.Without(guard.TemplateSafe, guard.ChangeSafe)
	}
	if blind {
		verdict = verdict.Only(gatesOnTrust...)
	} else if !v.o.Intent.CanWait {
		verdict = v.onceEnoughHaveSettled(verdict, s, plan, getsTarget)
	}
	switch {
	case revision == pod.Revision && !pod.Ready && !s.Member(index).Reached: // the same pod cannot be worse off on another node
		verdict = verdict.Without(guard.ChangeSafe)
	case blind && getsTarget:
		verdict = v.withUnseenUpgrade(v.withEarlierRefusal(verdict))
	case !blind && revision != "" && revision != pod.Revision:
		// The member's own version counts: while it is the last old one, the others can still go back.
		s.Set.UpdateRevision, plan.PodBroken = revision, !s.Member(index).Reached
		verdict = append(verdict, guard.JudgeGate(guard.UpgradeSupported, s, plan))
	}
	if v.o.runsNoMember(index) { // Kubernetes asks no budget about such a pod either
		return append(verdict.Only(guard.StatusCurrent), onlyTemplate(verdict)...)
	}
	if v.alreadyInterrupted(index) { // there is no quorum left to lose; only the data and the other pod must be safe
		return verdict.Only(guard.PodsReady, guard.TemplateSafe, guard.ChangeSafe)
	}
	if takesNothing {
		verdict = verdict.Only(guard.StatusCurrent, guard.QuorumRemains, guard.LeaderAgreed, guard.CaughtUp, guard.UpgradeSupported, guard.TemplateSafe, guard.ChangeSafe)
	}
	if !v.o.Intent.CanWait && !verdict.Get(guard.OthersReachable).Temporary {
		// Its short wait is over. If followers stay apart, none of them takes over from a leader, which then stays.
		verdict = verdict.Without(guard.OthersReachable)
	}
	return v.withBudget(verdict, index)
}

// onceEnoughHaveSettled asks the gates about the cool-down and about DNS only for the pods in which they protect something:
//
//   - The cool-down tries a template. A pod needs none if it runs that of the last finished rollout, and has not restarted.
//   - A quorum of the pods that stay is enough, the oldest first. If a newer one then fails, etcd still works. With fewer than
//     five members, the quorum needs them all. So does a pod that gets the new template, which can fail on each that has it.
//
// A blind function knows a member's health only from its time in a Ready pod, so it waits for all.
func (v *view) onceEnoughHaveSettled(verdict guard.Verdict, s snapshot.Snapshot, plan snapshot.Plan, getsTarget bool) guard.Verdict {
	proven := v.o.podsWhere(func(i int) bool { return s.Up(i) && s.Pod(i).FirstRun && s.Pod(i).Revision == v.o.base() })
	var spare []int
	if !getsTarget {
		staying := lookup.Indexes(len(s.Pods), func(i int) bool { return i != plan.Pod })
		slices.SortStableFunc(staying, func(a, b int) int { return cmp.Compare(guard.ReadyFor(s, b), guard.ReadyFor(s, a)) })
		spare = staying[min(quorum.OfPods(s.Set.Replicas), len(staying)):]
	}
	s.Pods = slices.Clone(s.Pods)
	s.Serving = lookup.Where(s.Serving, func(i int) bool { return !slices.Contains(spare, i) })
	for _, i := range spare {
		s.Pods[i].Ready = false
	}
	leftOut := map[snapshot.Gate][]int{guard.ReadyLongEnough: slices.Concat(spare, proven), guard.OthersReachable: spare}
	return lookup.Map(verdict, func(f guard.Finding) guard.Finding {
		if pods := leftOut[f.Gate]; len(pods) > 0 {
			if ofTheRest := guard.JudgeGate(f.Gate, s, plan.Despite(pods...)); ofTheRest.Passed {
				return ofTheRest
			}
		}
		return f
	})
}

// withoutHarmless removes from the snapshot what the gates of a drain would object to, although it costs neither a vote nor data.
func withoutHarmless(s snapshot.Snapshot, getsTarget bool) snapshot.Snapshot {
	// A learner has no vote. One that stands in for a voter leaves fewer voters than pods, which MembershipMatches finds.
	s.Members = slices.Clone(s.Members)
	for i, m := range s.Members {
		s.Members[i].Peers = slices.DeleteFunc(slices.Clone(m.Peers), func(p snapshot.Peer) bool { return p.Learner && p.ID != m.ID })
	}
	// A member that a person has replaced during a rollout votes like any other.
	s.Baseline.Members = nil
	// Only an alarm that was read can put the data in doubt, and a full database does not.
	s.AlarmsRead = snapshot.Yes
	s.Alarms = slices.DeleteFunc(slices.Clone(s.Alarms), func(a snapshot.Alarm) bool { return !isAboutData(a) })
	// etcd survives being killed. But a new template with too short a grace period is refused, and stays so.
	if !getsTarget {
		s.Limits.MinGrace = 0
	}
	return s
}

// withBudget asks the PodDisruptionBudgets, whichever other gates are left out. Kubernetes would refuse the eviction
// itself, but only after the leadership has moved in vain.
func (v *view) withBudget(verdict guard.Verdict, index int) guard.Verdict {
	budget := guard.JudgeGate(guard.DisruptionAllowed, v.o.Snapshot, snapshot.Plan{Pod: index, Evicts: true})
	return append(verdict.Without(guard.DisruptionAllowed), budget)
}

// afterEviction returns the snapshot with the template that the evicted pod will get, and its revision; "" if it was not read.
func (v *view) afterEviction(index int) (s snapshot.Snapshot, revision string) {
	s = v.o.Snapshot
	switch r := v.o.Returning; {
	case v.o.RecreatesWithNewTemplate() || v.wouldGetUnusedRevision(): // for the second, allowEviction unlocks the StatefulSet
		return s, v.target()
	case r != nil && r.Index == index:
		s.Template, s.Successors = r.Template, make([]snapshot.Successor, index+1)
		s.Successors[index] = r.Successor
		return s, s.Set.CurrentRevision
	}
	return s, ""
}

// alreadyInterrupted says that one or two members have no quorum because only the member at index
// is down, and that the user accepts interruptions. Then there is no leader, and no member can
// confirm anything. Only a new pod can end the interruption.
func (v *view) alreadyInterrupted(index int) bool {
	silent := v.o.podsWhere(func(i int) bool { return !v.o.Member(i).Reached })
	return slices.Equal(silent, []int{index}) && !v.o.Pod(index).Ready && v.o.Set.Replicas <= 2 && v.o.Limits.AllowDowntime
}
