package roll

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file finds the command that may end a block. It only proposes deletions, and package deletion judges them.

// blockWithWayOut reports gates that do not pass. If waiting may not help, the message ends with a command that does.
func (v *view) blockWithWayOut(r rollout.Reason, verdict guard.Verdict, message string) Decision {
	return v.withWayOut(v.report(r, v.next.pod, verdict, message))
}

func (v *view) withWayOut(d Decision) Decision {
	if why := v.whyBusy(); why != "" {
		d.Message = why + "; " + d.Message
	}
	d.Message += v.whyNotCreatedYet()
	d.Write.Status.Message = d.Message
	candidates := v.podsForAPerson()
	switch {
	case len(candidates) == 0 && v.o.cannotScaleDown():
		return v.withScaleDown(d)
	case v.o.membersWereExchanged():
		return v.withAcceptance(d)
	}
	for _, index := range candidates {
		if offered, isAllowed := v.offerRepair(d, index); isAllowed {
			return offered
		}
	}
	switch {
	case v.wokeOnOldTemplate():
		d.Message += "; " + wokeOnOldTemplate
	case d.Reason == rollout.ReasonNoMemberAnswers && v.next.pod != noPod:
		d.Message += "; before you restart a member, see " + runbook.Address + "no-member-answers"
	case len(candidates) > 0 && v.o.lacksClaimsOf(candidates[0]):
		d.Message += v.offerFor(deletion.Update, candidates[0]).endOfMessage()
		d.Write.Record.Findings = append(d.Write.Record.Findings, string(rollout.ReasonClaimsUnreadable))
	}
	d.Write.Status.Message = d.Message
	return v.unlessReported(d)
}

// withScaleDown offers to delete the pods above the replicas.
func (v *view) withScaleDown(d Decision) Decision {
	d.Message += "; Kubernetes scales down only while all pods are Ready"
	offer := v.offerFor(deletion.ScaleDown, noPod)
	if offer.Answer == deletion.Forbidden {
		offer.Why += "; undo the whole change that lowered the replicas, and then see " + runbook.Address + "remove-a-member"
	}
	return v.withOffer(d, offer)
}

// whyNotCreatedYet explains the one block for which no command is safe: a pod is missing behind an unready one whose
// member serves. Otherwise it is "".
func (v *view) whyNotCreatedYet() string {
	unready := v.o.lowestUnusable()
	missing := slices.IndexFunc(v.o.Pods, func(p snapshot.Pod) bool { return !p.Exists })
	if !v.o.heldBack(missing) || v.o.state(unready) != podServing || v.o.OutOfSpace() {
		return ""
	}
	return fmt.Sprintf("; Kubernetes creates %s only when %s is Ready, whose member serves and must keep running: "+
		"repair its sidecar or what its probe checks, or change to podManagementPolicy Parallel (%srecreate-the-statefulset)",
		v.o.Set.PodName(missing), v.o.Set.PodName(unready), runbook.Address)
}

// offerRepair ends the report d with the command that replaces this pod, unless it is too early or forbidden.
func (v *view) offerRepair(d Decision, index int) (_ Decision, isAllowed bool) {
	quorum, stop := v.o.hasQuorum(), v.rec.OpenStop()
	gatesPass := v.judge(v.o.planOfAPerson(index)).Allows()
	// The gates protect the members that serve. They hold the command back until they have had time to pass, unless they
	// cannot pass for want of a quorum.
	urgent := !quorum || stop.Phase == rollout.PhaseBlocked && v.since(stop.From) >= v.o.Limits.HealthTimeout
	getsOldTemplate := index == v.next.pod && v.o.state(index).down() && !v.o.RecreatesWithNewTemplate()
	action := deletion.Update
	if getsOldTemplate && urgent && v.deletionHelps(index) && v.downOn(v.o.Set.CurrentRevision) == "" {
		action = deletion.Delete
	}
	offer := v.offerFor(action, index)
	// A blind function could never take a promotion back, because that needs a member that is seen to work.
	seesQuorumLost := v.o.quorumIsLost() && !v.o.isBlind()
	// A turn and an approval are awaited only while a pod is outdated. If all are missing, nothing has asked for them.
	knowsItsWaits := len(v.o.Outdated()) > 0 || v.o.Running()
	onlyLacksQuorum := seesQuorumLost && knowsItsWaits && v.waitOf(v.next) == noWait && v.flawFor(index) == ""
	switch {
	case offer.Answer == deletion.Forbidden, !gatesPass && !urgent && !v.o.isStranded(index):
		return d, false
	case action == deletion.Delete, !getsOldTemplate, !onlyLacksQuorum: // the promotion is left to the person too
	case v.o.MayDelete == snapshot.Unknown:
		return v.readRights(index), true
	case v.mayPromote():
		return v.promote(index), true
	}
	return v.withOffer(d, offer), true
}

// offer is a deletion that the check has judged, with the words before its command.
type offer struct {
	deletion.Ruling
	purpose string
}

// offerFor takes noPod for an action that is about several pods.
func (v *view) offerFor(action deletion.Action, index int) offer {
	proposal, pods := deletion.Proposal{Action: action}, v.o.podsWhere(func(i int) bool { return index == noPod || i == index })
	if index != noPod {
		proposal.Pod = v.o.Set.PodName(index)
	}
	facts := v.deletionFacts(pods...)
	ruling := deletion.Judge(proposal, facts)
	return offer{ruling, deletion.Offer(proposal, facts, ruling)}
}

// endOfMessage is the command with its words, or why there is none.
func (o offer) endOfMessage() string {
	if o.Answer == deletion.Forbidden {
		return "; a deletion is not safe, because " + o.Why
	}
	return "; " + o.purpose + ": " + o.Command
}

// withOffer ends the message of a report with the offer.
func (v *view) withOffer(d Decision, o offer) Decision {
	if o.Answer == deletion.Forbidden {
		d.Message += o.endOfMessage()
	}
	d.Write.Status.Message, d.Write.Record.Losses = d.Message, len(o.Losses)
	return v.withCommand(d, o.purpose, o.Command)
}

// mayNeedRepair says that a pod is broken, or that only its member can tell.
func (v *view) mayNeedRepair() bool {
	return v.next.repairs() || v.o.anyPod(func(i int) bool { return v.o.OutdatedAt(i) && runsUnready(v.o.Pod(i)) })
}

// podsForAPerson lists the pods that the new template may cure, and that etcdroll does not replace itself, because a gate
// fails, the table makes them wait, or they are not known to be broken. The one to begin with comes first.
func (v *view) podsForAPerson() (list []int) {
	next, quorum := v.next.pod, v.o.hasQuorum()
	kubernetesAgrees := !v.o.Pod(next).Exists || v.o.Pod(next).Trouble != snapshot.NoTrouble
	nextIsDown := v.o.planFor(next).PodBroken && (quorum || kubernetesAgrees)
	if nextIsDown {
		list = append(list, next)
	}
	mayBringQuorumBack := func(i int) bool { return !v.o.heldBack(i) && v.mayBeStarting(i) }
	if !quorum && v.o.anyPod(mayBringQuorumBack) {
		return list
	}
	return append(list, v.o.podsWhere(func(i int) bool {
		switch {
		case v.o.heldBack(i), !v.o.lacksTarget(i), nextIsDown && i == next:
			return false
		case nextIsDown && !v.o.state(i).down() && !v.o.heldBack(next):
			return false // a member that runs is no substitute for one that must not be deleted, unless it holds that one back
		case quorum:
			return v.failsBesideAQuorum(i)
		}
		return v.failsWithoutAQuorum(i)
	})...)
}

func (v *view) mayBeStarting(i int) bool {
	f := v.o.factsOf(i)
	hangs := f.triedForHealthTimeout && f.unreadyForHealthTimeout && !f.deletionChangesNothing
	return v.o.state(i) == podWaiting && !v.o.Member(i).Reached && !hangs
}

func (v *view) failsBesideAQuorum(i int) bool {
	m, f := v.o.Member(i), v.o.factsOf(i)
	if f.namedAsLeader && !f.silentForHealthTimeout { // its deletion costs an election, so it gets more time
		return false
	}
	silent := v.o.state(i) == podSilent && f.silenceConfirmed && (m.Reached || givesNoAnswer(m))
	return silent || v.downForLong(i)
}

// failsWithoutAQuorum needs more than silence, because the fault may be in the network of the function.
func (v *view) failsWithoutAQuorum(i int) bool {
	m := v.o.Member(i)
	// A pod that a sidecar keeps unready says as little against its member as a Ready one.
	isTrusted := v.o.Pod(i).Ready && v.o.isBlind() || v.o.Pod(i).SidecarFails && !v.o.someMemberAnswers()
	switch {
	case v.downForLong(i) && v.o.Pod(i).Started.IsZero():
		return true
	case v.o.someMemberKnowsALeader(), isTrusted: // so there may be a quorum after all
		return false
	}
	return m.Reached || givesNoAnswer(m) && v.o.factsOf(i).givenUp
}

// givesNoAnswer is false for a member that refuses the credentials of etcdroll.
func givesNoAnswer(m snapshot.Member) bool {
	return m.Problem == snapshot.Unreachable || m.Problem == snapshot.TimedOut
}

func (v *view) downForLong(i int) bool {
	return v.o.state(i).down() && v.since(chanceToStart(v.o.Pod(i))) >= v.o.Limits.ReadyTimeout
}

func (o Observed) membersWereExchanged() bool {
	return membersMatch(o.Snapshot, snapshot.Baseline{}) && !membersMatch(o.Snapshot, o.Baseline)
}

// withAcceptance keeps the record for a member that has joined the known cluster. After a restore, none of it holds.
func (v *view) withAcceptance(d Decision) Decision {
	offer := v.offerFor(deletion.Accept, noPod)
	return v.withCommand(d, offer.purpose, offer.Command)
}

// membersMatch says that the members agree with each other, with the replicas, and with what is known of them.
func membersMatch(s snapshot.Snapshot, known snapshot.Baseline) bool {
	s.Baseline = known
	return guard.JudgeGate(guard.MembershipMatches, s, snapshot.HealthOnly).Passed
}

// withCommand ends the message of a report with a command for a person, and makes it a block.
func (v *view) withCommand(d Decision, purpose, command string) Decision {
	if command != "" {
		const room = 1000 // the annotation cuts a long message at its end
		d.Message = safetext.EachCause(d.Message, room) + "; " + purpose + ": " + command
		d.Write.Status.Message, d.Write.Record.Command, d.Write.Record.Purpose = d.Message, command, purpose
	}
	return v.unlessReported(d)
}

// withdrawsCommand says that a wait, which usually writes nothing, must replace the message of an earlier block. Nothing
// checks its command any more, which could stop a second member, for example during an eviction.
func (v *view) withdrawsCommand(d Decision) bool {
	if d.Outcome != Waiting || v.o.Record.Command == "" || !v.o.Set.StatusCurrent() {
		return false
	}
	return v.o.Status.ConvergedRevision != v.target() // tools must still see the end of a finished rollout
}

// orphansCommand says that a write would keep a message whose command its record no longer knows, as after a new
// template. Nothing would withdraw that command.
func (v *view) orphansCommand(d Decision) bool {
	keepsMessage := d.Write.Status.Message == v.o.Status.Message
	return keepsMessage && v.o.Record.Command != "" && d.Write.Record.Command == ""
}

func shortened(text string, characters int) string {
	if all := []rune(text); len(all) > characters {
		return string(all[:characters]) + "..."
	}
	return text
}

func (v *view) pluginCommand(verb string) string {
	return fmt.Sprintf("kubectl etcdroll %s %s -n %s", verb, v.o.Set.Name, v.o.Set.Namespace)
}
