package roll

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// evictingPod answers a request to evict a pod. While a pod is being evicted, it also makes all other events wait.
// Otherwise a second member could be taken down at the same time. Only a resume passes: it takes no pod down, and its
// event would not be repeated.
func evictingPod(v *view) (Decision, bool) {
	switch e := v.rec.Eviction; {
	case v.o.Intent.Kind == Evict:
		return v.answerEviction(), true
	case e == nil || v.o.Intent.Kind == Resume:
		return Decision{}, false
	case !v.o.OnlyMetadata && !v.o.Pod(e.Index).Exists && v.o.heldBack(e.Index):
		// Kubernetes creates the new pod only when a lower one is Ready, which may take a repair. The gates see both pods.
		return Decision{}, false
	case v.o.IsOverdue(e.Index), !v.o.Pod(e.Index).Exists && awaitsPod(v.rec, e.Index):
		return Decision{}, false // admission refuses the new pod, or a step has taken it over
	case evictionHasBegun(*e, v.o.Snapshot) && (!v.o.Now.Before(EvictionDeadline(*e, v.o.Snapshot)) || v.o.Pod(e.Index).Trouble != snapshot.NoTrouble):
		return Decision{}, false // other rules report why the new pod is not Ready
	case (v.rec.OpenMove().From != 0 || runsUnready(v.o.Pod(e.Index))) && !v.o.Probed:
		return v.readFirst(Members), true // for the result of a move, or to see whether an unready pod is back
	default:
		return v.wait(rollout.ReasonEvicting, e.Index, inASecond, v.o.Set.PodName(e.Index)+" is being evicted"), true
	}
}

// answerEviction allows the eviction of a pod, moves the leadership to another member first,
// or refuses. It never starts or continues a rollout, because the trigger decides when a
// rollout may start.
func (v *view) answerEviction() Decision {
	running := v.rec.Eviction
	if v.rec.Done {
		// The leader may have to move first, and a finished record does not track whether that
		// succeeds. So the eviction gets a new record, but begins no rollout.
		o := v.o
		o.Record = newRollout(v.rec, o)
		v = newView(o)
	}
	index := v.o.indexOfPod(v.o.Intent.PodUID)
	pod, step, blind := v.o.Pod(index), v.rec.Step, v.o.isBlind()
	cannotAsk, doubted := blind || v.o.ConfigProblem != nil && !v.o.hasQuorum(), v.whyDoubted(index)
	switch {
	case pod.Missing():
		return v.done(rollout.ReasonGone, "the pod to evict is gone")
	case running != nil && running.Index != index && !evictionHasBegun(*running, v.o.Snapshot):
		return v.postpone(rollout.ReasonEvicting, index, v.o.Set.PodName(running.Index)+" is being evicted")
	case v.rolloutGoesFirst():
		return v.refuse(rollout.ReasonEvicting, index, "an earlier permission was not used, so the rollout goes first; look for another webhook that denies evictions")
	case v.o.Limits.EvictWindow <= 0: // the limits could not be read
		return v.refuse(rollout.ReasonConfigInvalid, index, "the limits are unknown")
	case v.wouldGetUnusedRevision() && (len(v.o.Outdated()) > 0 || blind): // it would take a step of a rollout to get another one
		return v.refuse(rollout.ReasonRevisionNotCurrent, index, fmt.Sprintf("Kubernetes would create the pod from revision %s, "+
			"which no pod runs any more; it can be evicted when the rollout has finished", v.o.Set.CurrentRevision))
	case !v.o.Probed: // only the members show whether a step is over
		return v.readFirst(Members)
	case step.Is(rollout.StepMove):
		return v.postpone(rollout.ReasonMovingLeader, index, "leadership is moving to "+v.o.Set.PodName(step.ToIndex))
	case v.stepHoldsEviction(index):
		return v.postpone(rollout.ReasonReplacing, index, v.o.Set.PodName(step.Index)+" is being replaced")
	case cannotAsk && v.o.Intent.CanWait:
		return v.refuse(rollout.ReasonNoMemberAnswers, index, "only a drain goes on without a check of the members; "+v.whyBlind())
	case blind && v.doubtBesideBlindness() != "" && !v.o.surelyHasNoVote(index):
		return v.refuse(rollout.ReasonNoMemberAnswers, index, v.doubtBesideBlindness()+"; see "+runbook.Address+"a-drain-does-not-continue; "+v.whyBlind())
	case blind && doubted != "":
		return v.refuse(rollout.ReasonNoMemberAnswers, index, doubted+"; "+v.whyBlind())
	case doubted != "":
		return v.refuse(rollout.ReasonGatesFailed, index, doubted)
	}
	verdict := v.judgeEviction(index)
	switch {
	case !verdict.Allows() && v.mayPassSoon(verdict, index):
		return v.postpone(v.gateReason(verdict), index, v.whyRefused(verdict))
	case !verdict.Allows():
		return v.refuse(v.gateReason(verdict), index, v.whyRefused(verdict))
	case v.o.heldBack(index) && !v.o.isNoVoter(index): // by a pod that is not Ready, although its member serves
		return v.refuse(rollout.ReasonGatesFailed, index, "Kubernetes would not create it again while "+v.o.Set.PodName(v.o.lowestUnusable())+" is not Ready")
	}
	facts := v.deletionFacts(index)
	facts.Pods[0].GatesPass = verdict.Allows() // an eviction has gates of its own
	ruling := deletion.Judge(deletion.Proposal{Action: deletion.Drain, Pod: v.o.Set.PodName(index)}, facts)
	if ruling.Answer == deletion.Forbidden {
		return v.refuse(rollout.ReasonClaimDeleted, index, ruling.Why+"; for the way out, run: "+v.pluginCommand("status"))
	}
	d := v.prepareEviction(index, verdict)
	if d.Disruption() == InterruptsMember && ruling.Answer == deletion.Choice {
		d.Message += ", although " + strings.Join(ruling.Losses, ", and ")
	}
	return d
}

// whyRefused also names what may have hidden a setting or a script from the gates.
func (v *view) whyRefused(verdict guard.Verdict) string {
	why := inWords(verdict)
	losesQuorum := len(verdict.Only(guard.QuorumRemains).Objections()) > 0
	if losesQuorum && v.o.Set.Replicas <= 2 && !v.o.Limits.AllowDowntime && !v.o.withoutFunction {
		why += "; to accept an interruption, set allowDowntime"
	}
	if v.o.hasUnusableSettings() {
		why += "; also, " + v.o.ConfigProblem.Message
	}
	return why
}

// stepHoldsEviction says that a rollout is replacing a pod. A step can outlast its cool-down for causes that are nothing to a
// drain, so for a drain, the gates judge the new pod like any other.
func (v *view) stepHoldsEviction(index int) bool {
	step := v.rec.Step
	if !step.Replaces() || v.o.runsNoMember(index) {
		return false
	}
	switch pod := v.o.Pod(step.Index); {
	case step.Index == index && !pod.Ready: // a new pod that does not start may leave its node
		return false
	case v.o.Intent.CanWait, pod.Missing(), step.IsOldPod(pod):
		return true
	case step.Index != index:
		return false
	}
	// The gates leave out the pod that is to go. The step must still learn whether the new template works in it.
	coolsDown := guard.ReadyFor(v.o.Snapshot, index) < v.o.Limits.ReadyTime(v.o.Set.MinReady)
	isWatched := !v.o.isBlind() && !v.o.StandsStill()
	return coolsDown || isWatched && !serves(v.o.Member(index))
}

// drainMoveTries is how often a drain waits for a leader move. A leader that stops then hands over by itself, or the others
// elect one, as without etcdroll.
const drainMoveTries = 2

// givesUpLeaderMove takes the decision to move the leadership. One that finds no member which could lead is never given up:
// the followers may not reach each other, and have no quorum when the leader stops.
func (v *view) givesUpLeaderMove(move Decision) bool {
	wouldTryAgain := move.Step == rollout.StepMove && v.rec.CountOf(v.o.moveAim(move.Pod)).Times >= drainMoveTries
	return v.o.Intent.isDrain() && (wouldTryAgain || move.Reason == rollout.ReasonLeaderMoveFailed)
}

// prepareEviction allows an eviction whose gates pass. If the pod would lose its template, or its member leads, etcdroll
// changes that first, and the tool must ask again.
func (v *view) prepareEviction(index int, verdict guard.Verdict) Decision {
	// A member that is down must be able to leave its node, whichever template it gets. One lost answer does not show that,
	// and a start or a short partition is no reason for an upgrade.
	isOut := v.o.state(index).down() || v.o.surelyHasNoVote(index) && !v.mayRaiseVersion(index)
	getsTarget := v.o.RecreatesWithNewTemplate() && v.o.OutdatedAt(index) && !isOut
	canKeep := getsTarget && v.o.Set.Strategy == snapshot.RollingUpdate && v.o.Pod(index).Revision == v.rec.Base
	var d Decision
	switch w := v.waitOf(task{index, eviction}); {
	case canKeep && v.o.MayDelete == snapshot.Unknown:
		return v.readRights(noPod)
	case canKeep && v.maySetRevision(v.rec.Base):
		d = v.setCurrentRevision(v.rec.Base, index, v.o.Set.PodName(index)+" keeps its template, so Kubernetes now creates missing pods from it")
	case getsTarget && w == forFlaw:
		return v.refuse(rollout.ReasonGatesFailed, index, "it would get the new template, but "+v.flawFor(index)+v.rehearsalWords())
	case getsTarget && w != noWait:
		_, reason, why, _ := v.describe(w, index)
		return v.refuse(reason, index, "it would get the new template, but "+why)
	case v.o.isBlind():
		return v.allowEviction(index, verdict, ", although nobody has checked the members or moved the leader; "+v.whyBlind())
	case v.needsLeaderMove(index) && !v.alreadyInterrupted(index) && !v.o.isNoVoter(index):
		if d = v.moveLeader(index); v.givesUpLeaderMove(d) {
			return v.allowEviction(index, verdict, ", although it leads, because moving the leadership has failed")
		}
		if d.Outcome != Stepped {
			return v.refuse(d.Reason, index, d.Message)
		}
	default:
		return v.allowEviction(index, verdict, "")
	}
	d.Verdict, d.Write.Record.Eviction = verdict, &rollout.Eviction{Index: index, PodUID: v.o.Intent.PodUID, At: v.o.Now}
	d.Eviction = Permits
	return v.withSameStatus(d)
}

// wouldGetUnusedRevision says that Kubernetes would create the evicted pod from a template that no pod
// runs any more. This is so at the end of a rollout, until all pods are Ready. If the other members run
// a new version of etcd, a member with the old version could not join them.
func (v *view) wouldGetUnusedRevision() bool {
	runsCurrent := func(p snapshot.Pod) bool { return p.Exists && p.Revision == v.o.Set.CurrentRevision }
	return !v.o.RecreatesWithNewTemplate() && !slices.ContainsFunc(v.o.Pods, runsCurrent)
}

// allowEviction writes the permission on the StatefulSet, where the webhook finds it. The caller has checked that all
// gates pass. Unless the remark says otherwise, the member does not lead.
func (v *view) allowEviction(index int, verdict guard.Verdict, remark string) Decision {
	message := v.o.Set.PodName(index) + " may be evicted now" + remark
	d := v.step(rollout.StepEvict, rollout.ReasonEvicting, index, message)
	if v.wouldGetUnusedRevision() { // so this is a step that replaces the pod, except that another program deletes it
		d = v.takeDown(rollout.StepReplace, rollout.ReasonEvicting, index, verdict, message)
	}
	d.Verdict, d.Unready = verdict, v.o.podsWhere(func(i int) bool { return i != index && !v.o.Pod(i).Usable() })
	rememberMembers(&d.Write.Record, v.o.Snapshot)
	d.Write.Record.Eviction = &rollout.Eviction{Index: index, PodUID: v.o.Intent.PodUID, At: v.o.Now, AllowedRequest: v.o.Intent.Request}
	d.Eviction = Permits
	notePermission(&d.Write.Record.Drains, v.o, index)
	d.Write.Record.Evicted = withEviction(v.rec.Evicted, v.o, index)
	return v.withSameStatus(d) // an eviction is no rollout, and tools wait for none
}
