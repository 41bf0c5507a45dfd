package roll

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// changingTemplate halts when the template changes faster than it can be rolled out. Probably two tools overwrite
// each other's template, and each change would cost another restart of a member.
func changingTemplate(v *view) (Decision, bool) {
	if keepsChanging(v.rec, v.o.Limits) {
		return v.halt(rollout.ReasonRevisionFlapping, noPod, fmt.Sprintf("there were %d templates within an hour, and none was rolled out completely", len(v.rec.RecentRevisions))), true
	}
	return Decision{}, false
}

func keepsChanging(r rollout.Record, l snapshot.Limits) bool {
	return len(r.RecentRevisions) > l.RevisionsPerHour
}

// membersNotAsked asks for the state of all members. The next rules take a member down, so
// they need to know it.
func membersNotAsked(v *view) (Decision, bool) {
	return v.readFirst(Members), !v.o.Probed
}

// nothingOutdated waits until an unhealthy cluster is healthy again. etcdroll has nothing to replace: the cluster is
// starting for the first time, or has lost a pod for another reason. It reports a block once waiting will not help.
func nothingOutdated(v *view) (Decision, bool) {
	if v.next.pod != noPod {
		return Decision{}, false
	}
	verdict := v.judge(snapshot.HealthOnly).For(guard.ForHealth)
	changedLately := func(p snapshot.Pod) bool { return v.since(p.UpSince()) < v.o.Limits.ReadyTimeout }
	switch {
	case slices.ContainsFunc(v.o.Pods, changedLately) && !slices.ContainsFunc(v.o.Pods, v.cannotStart) && !v.o.membersWereExchanged():
		return v.wait(rollout.ReasonForming, noPod, inASecond, inWords(verdict)), true
	case v.gateReason(verdict) == rollout.ReasonNeverBootstrapped:
		return v.blockWithWayOut(rollout.ReasonNeverBootstrapped, verdict, "no pod has become Ready and no member answers: "+explain(verdict)), true
	case v.o.isBlind():
		return v.blockWithWayOut(rollout.ReasonNoMemberAnswers, verdict, v.whyBlind()), true
	}
	return v.blockWithWayOut(rollout.ReasonForming, verdict, inWords(verdict)), true
}

// cannotStart says that the pod will not start by waiting. In a new cluster, members exit because their peers have no DNS
// names yet, and pods wait for their volumes. These problems count only after HealthTimeout.
func (v *view) cannotStart(pod snapshot.Pod) bool {
	normalAtFirst := pod.Trouble == snapshot.CrashLoop || pod.Trouble == snapshot.Unschedulable
	return pod.Trouble != snapshot.NoTrouble && (v.o.HasFormed() || !normalAtFirst || v.since(pod.Created) >= v.o.Limits.HealthTimeout)
}

// failedGates reports the gates that block the step. If only the cool-down is not over
// yet, or clients and peers are still reconnecting, it waits.
func failedGates(v *view) (Decision, bool) {
	next := v.next.pod
	verdict := v.judge(v.o.planFor(next))
	if verdict.Allows() {
		return Decision{}, false
	}
	lasting := slices.DeleteFunc(verdict.Without(guard.ReadyLongEnough), func(f guard.Finding) bool { return f.Temporary })
	if isFinal(lasting) { // beside a refusal, a short wait is no news, and its end would report the refusal again
		verdict = lasting
	}
	if !lasting.Allows() {
		return v.blockWithWayOut(v.gateReason(verdict), verdict, explain(verdict)), true
	}
	if cooldown := verdict.Get(guard.ReadyLongEnough); cooldown.Blocks() {
		return v.wait(rollout.ReasonCoolingDown, next, v.cooldownLeft(), cooldown.Measured), true
	}
	if v.trialRefuses() { // the status keeps the refusal
		return v.blockRehearsal(v.rehearsalFor(next), v.rec.Jobs.Rehearsal.Failure), true
	}
	// No setting explains the wait for clients and peers, so the status says it once.
	d := v.waitVisibly(rollout.ReasonReconnecting, next, v.waitingTime(inASecond), verdict.Get(guard.OthersReachable).Measured)
	d.Verdict, d.Write.Record.About = verdict, v.about(rollout.ReasonReconnecting, next, verdict)
	return v.unlessReported(d), true
}

// forbiddenDeletion asks the check before anything is prepared for the next pod. The gates pass at this point, and a
// busy member fails them, so only its claims can be in the way.
func forbiddenDeletion(v *view) (Decision, bool) {
	proposal := deletion.Proposal{Action: deletion.Step, Pod: v.o.Set.PodName(v.next.pod)}
	ruling := deletion.Judge(proposal, v.deletionFacts(v.next.pod))
	switch {
	case ruling.Answer == deletion.Safe:
		return Decision{}, false
	case v.o.keepsClaim(v.next.pod):
		return v.block(rollout.ReasonClaimsUnreadable, v.next.pod, nil, ruling.Why), true
	}
	return v.block(rollout.ReasonClaimDeleted, v.next.pod, nil, ruling.Why+"; for the way out, run: "+v.pluginCommand("status")), true
}

// moveLeaderFirst moves the leadership to another member before the leader's pod is
// replaced.
func moveLeaderFirst(v *view) (Decision, bool) {
	if v.needsLeaderMove(v.next.pod) {
		return v.moveLeader(v.next.pod), true
	}
	return Decision{}, false
}

// gateReason finds the reason to report when gates fail. One fault can make many gates fail, so
// the first case that applies is the likely cause of the others.
func (v *view) gateReason(verdict guard.Verdict) rollout.Reason {
	answering := v.o.podsWhere(func(i int) bool { return v.o.Member(i).Reached })
	namesAnotherLeader := func(i int) bool { return v.o.Member(i).Leader != v.o.Member(answering[0]).Leader }
	neverStarted := func(p snapshot.Peer) bool { return p.Name == "" } // a member gets its name when it starts
	// After a scale-up that has added no member, etcd has its quorum with a minority of the pods.
	allListedAnswer := len(answering) > 0 && len(answering) == len(v.o.Member(v.o.LeaderIndex()).Peers)
	// One linearizable read proves the quorum, even if the function misses the members of the other Ready pods.
	onlyMissesThem := v.o.hasQuorum() && v.o.anyPod(v.o.readyButUnreachable)
	switch {
	case v.onlyBusyMembersFail():
		return rollout.ReasonMemberBusy
	case len(answering) == 0 && v.o.anyPod(v.o.readyButUnreachable):
		return rollout.ReasonNoMemberAnswers
	case len(answering) == 0 && !v.o.HasFormed():
		return rollout.ReasonNeverBootstrapped
	case len(answering) < quorum.OfPods(v.o.Set.Replicas) && !allListedAnswer && !onlyMissesThem:
		return rollout.ReasonNoQuorum
	case slices.ContainsFunc(answering, namesAnotherLeader):
		return rollout.ReasonMembersDisagree
	case v.o.anyPod(v.o.readyButUnreachable):
		return rollout.ReasonMemberUnreachable
	case v.o.anyPod(func(i int) bool { return slices.ContainsFunc(v.o.Member(i).Peers, neverStarted) }):
		return rollout.ReasonMemberNeverStarted
	case v.rec.Mismatch.Confirmed && len(verdict.Only(guard.RevisionsConsistent).Objections()) > 0:
		return rollout.ReasonDataMismatch
	}
	return rollout.ReasonGatesFailed
}
