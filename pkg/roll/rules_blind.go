package roll

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file has what differs for an eviction while the function is blind (record_blind.go). To refuse it for ever would be
// worse than plain Kubernetes. So after blindLimit, a member counts as healthy if all that Kubernetes shows speaks for it.

// blindRefusal says why a blind function does not judge the eviction yet; "" if it does.
func (v *view) blindRefusal() string {
	left := blindLimit - v.rec.Blind.lasted(v.o.Now)
	untried := v.o.podsWhere(func(i int) bool { return v.o.Pod(i).Exists && !v.hasWorked(v.o.Pod(i).Revision) })
	isAskedFor := func(i int) bool { return v.o.Pod(i).UID == v.o.Intent.PodUID }
	mayLackAMember := v.o.Halted() && v.o.Status.Reason == ReasonNotHealthy
	switch {
	case v.o.Intent.CanWait:
		return "only a drain goes on without a check of the members"
	case mayLackAMember && !slices.ContainsFunc(v.o.podsWhere(v.o.surelyHasNoVote), isAskedFor):
		return "the rollout has halted because a member was not healthy, and etcdroll cannot see whether it has recovered" + correctOrGoOn
	case left > 0:
		return fmt.Sprintf("in %s, one pod at a time may go without a check of the members", left.Round(time.Second))
	case len(untried) > 0 && !slices.ContainsFunc(untried, isAskedFor):
		return v.o.Set.PodName(untried[0]) + " runs a template on which etcdroll knows of no healthy member, so that pod must go first" + correctOrGoOn
	}
	return ""
}

// hasWorked says that the revision is no new suspect: a member has been healthy on it, or the pods have had no other.
func (v *view) hasWorked(revision string) bool {
	// A second pod gets a revision only after the first was healthy on it. That still shows when the record has begun anew.
	runIt := v.o.podsWhere(func(i int) bool { return v.o.Pod(i).Revision == revision })
	if revision == v.rec.Base || len(runIt) > 1 {
		return true
	}
	stepFinished := v.o.anyPod(func(i int) bool { return !v.rec.Pods[i].Finished.IsZero() })
	return revision == v.target() && (stepFinished || len(v.o.Outdated()) == 0)
}

// judgeBlindly evaluates each gate of an eviction that needs no answer from etcd.
func (v *view) judgeBlindly(index int) guard.Verdict {
	s, _ := v.afterEviction(index)
	s = withTimeToJoin(s)
	plan := guard.Plan{Pod: index, PodBroken: true, Evicts: true}
	stopped := v.o.podsWhere(v.o.surelyHasNoVote)
	if slices.Contains(stopped, index) { // its eviction takes nothing from the others, so they need only be a quorum
		plan = plan.Despite(stopped...)
	}
	verdict := guard.Judge(s, plan).Only(append(guard.ForEvict.Gates(guard.ReadsPods), guard.OthersReachable)...)
	if verdict.Get(guard.PodsReady).Passed { // then the quorum depends only on the number of members that run
		s.Members = slices.Repeat([]guard.Member{{Reached: true, Read: guard.Yes}}, s.Set.PodCount())
		for _, i := range stopped {
			s.Members[i] = guard.Member{}
		}
		verdict = append(verdict, guard.JudgeGate(guard.QuorumRemains, s, plan))
	}
	return v.withBudget(verdict, index)
}

// withTimeToJoin lengthens the cool-down. A pod without a readiness probe is Ready before its member has joined, for which a
// rollout allows HealthTimeout. Nothing else keeps two blind evictions apart, so no override shortens this wait.
func withTimeToJoin(s guard.Snapshot) guard.Snapshot {
	s.Limits.Cooldown = max(s.Limits.Cooldown, s.Limits.HealthTimeout)
	s.Overrides = slices.DeleteFunc(slices.Clone(s.Overrides), func(o guard.Override) bool { return o.Gate == guard.ReadyLongEnough })
	return s
}

// allowBlindly lets the pod go if it comes back with its own template, or with the old one that other pods still run. Any
// other may fail unseen, and the next eviction would then cost the quorum.
func (v *view) allowBlindly(index int, verdict guard.Verdict) Decision {
	revision := v.o.Set.CurrentRevision
	if v.o.RecreatesWithNewTemplate() {
		revision = v.target()
	}
	isInUse := slices.ContainsFunc(v.o.Pods, func(p guard.Pod) bool { return p.Revision == revision })
	goesBack := revision == v.rec.Base && isInUse
	if revision != v.o.Pod(index).Revision && !goesBack {
		return v.refuseBlindly(index, "the pod would get another template, and nobody could see its member fail"+correctOrGoOn)
	}
	d := v.allowEviction(index, verdict)
	d.Message += ", although " + v.whyBlind("nobody has checked the members or moved the leader")
	return v.withSameStatus(d)
}

func (v *view) refuseBlindly(index int, why string) Decision {
	return v.refuse(ReasonNoMemberAnswers, index, v.whyBlind(why))
}

// whyBlind blames the function and no member. It puts the consequence between the cause and the way out, which may be a command.
func (v *view) whyBlind(consequence string) string {
	if problem := v.o.ConfigProblem; problem != nil && problem.Forbidden {
		return "the function may not read its credentials; " + consequence + "; " + problem.Message
	}
	first := v.o.podsWhere(v.o.readyButUnreachable)[0]
	return fmt.Sprintf("the function can connect to no member (%s); %s; to find the cause, run: kubectl etcdroll doctor -n %s",
		v.o.Member(first).Detail, consequence, v.o.Set.Namespace)
}
