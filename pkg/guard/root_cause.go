package guard

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
)

// One pod that is down fails up to a dozen gates. This file says which failure follows from which, so that a message
// has the root alone. It decides nothing. A gate that has evidence of its own, such as an alarm or another revision,
// never follows from another.

// rootOf returns the failed gate that explains the failed finding f, or "".
func (v Verdict) rootOf(f Finding, s snapshot.Snapshot, p snapshot.Plan) snapshot.Gate {
	isUnready := func(i int) bool { return v.Get(PodsReady).Pods.Has(i) }
	isExplained := func(i int) bool { return podExplainsSilence(s, i) }
	areSilent := f.Pods.All(func(i int) bool { return !s.Member(i).Reached })
	areLeaderless := f.Pods.All(func(i int) bool { return s.Member(i).Leader == 0 })
	haveNoList := f.Pods.All(func(i int) bool { return s.Member(i).Peers == nil })
	cannotElect := areLeaderless && tooFewAnswer(s)
	switch {
	case f.BecauseUnreachable:
		return MembersReachable
	case f.Gate == ReadyLongEnough && f.Pods.All(isUnready):
		return PodsReady
	case f.Gate == MembersReachable && f.Pods.All(isUnready) && f.Pods.All(isExplained):
		return PodsReady
	case f.Gate == DisruptionAllowed && p.Evicts && len(s.Budget.Overlap) == 0: // only its count depends on the pods
		return v.firstFailed(PodsReady)
	case f.Gate == QuorumRemains && !needsDowntime(s):
		return v.firstFailed(PodsReady, MembersReachable, LinearizableRead, MembershipMatches, NoLearners)
	case f.Gate == TemplateSafe && onlyLosesDataFlag(s, p):
		return v.firstFailed(ChangeSafe)
	case slices.Contains(needALeader, f.Gate) && v.excusesAllMembers(s):
		return v.firstFailed(QuorumRemains)
	case f.Gate == LeaderAgreed && (areSilent || cannotElect):
		return v.firstFailed(MembersReachable)
	case f.Gate == LinearizableRead && areLeaderless:
		return v.firstFailed(LeaderAgreed)
	case f.Gate == CaughtUp && (s.Commit == 0 || areLeaderless):
		return v.firstFailed(LeaderAgreed)
	case f.Gate == NoLearners && haveNoList:
		return v.firstFailed(MembershipMatches)
	case f.Gate == NoAlarms && s.AlarmsRead == snapshot.Unknown:
		return v.firstFailed(LinearizableRead)
	}
	return ""
}

var needALeader = []snapshot.Gate{LeaderAgreed, CaughtUp, NoAlarms}

// excusesAllMembers says that no member answers, and that the plan expects this of each, because all need a repair.
func (v Verdict) excusesAllMembers(s snapshot.Snapshot) bool {
	return v.Get(MembersReachable).Passed && !slices.ContainsFunc(s.Members, func(m snapshot.Member) bool { return m.Reached })
}

func (v Verdict) firstFailed(gates ...snapshot.Gate) snapshot.Gate {
	return lookup.First(gates, func(g snapshot.Gate) bool { return !v.Get(g).Passed })
}

// podExplainsSilence is false if etcd may run in the unready pod. Then the failed call may be the better evidence.
func podExplainsSilence(s snapshot.Snapshot, i int) bool {
	pod := s.Pod(i)
	cannotRun := pod.Trouble != snapshot.NoTrouble && !pod.SidecarFails
	hasNotStarted := pod.Started.IsZero() && s.Member(i).Problem == snapshot.Unreachable
	return pod.Missing() || cannotRun || hasNotStarted
}

func tooFewAnswer(s snapshot.Snapshot) bool {
	answering := lookup.Where(s.Members, func(m snapshot.Member) bool { return m.Reached })
	return len(answering) < quorum.OfPods(s.Set.Replicas)
}

// needsDowntime says that QuorumRemains would fail even if all members were healthy.
func needsDowntime(s snapshot.Snapshot) bool { return s.Set.Replicas <= 2 && !s.Limits.AllowDowntime }

// onlyLosesDataFlag says that the data directory is off its volume only because etcd no longer gets the flag.
func onlyLosesDataFlag(s snapshot.Snapshot, p snapshot.Plan) bool {
	open := TemplateFindings(s).Objections()
	if len(open) != 1 || open[0].Code != snapshot.CodeDataNotPersistent {
		return false
	}
	isLost := func(c snapshot.Conflict) bool {
		return c.Root != "" && (c.Code == snapshot.CodeDataMoves || c.Kind == "data-dir")
	}
	return slices.ContainsFunc(podsToCompare(s, p), func(i int) bool {
		return slices.ContainsFunc(s.Successors[i].Conflicts, isLost)
	})
}
