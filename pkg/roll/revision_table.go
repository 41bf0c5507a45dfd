package roll

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file is the second decision table: from which revision Kubernetes should create a pod that is missing, or that
// somebody deletes next. It restarts no pod. Three revisions have names:
//
//   - The current revision is status.currentRevision, from which a locked StatefulSet creates pods. The table chooses it.
//   - The target is the revision of the new template.
//   - The base is the revision of the last finished rollout. After a revert, it is also the target.
//
// To "promote" is to make the target the current revision, which way.go does before it deletes a pod. Record.Promotion
// remembers each change of the current revision by etcdroll, in either direction, until the target is proven.

// revisionChoice is what the current revision should be.
type revisionChoice uint8

const (
	keepCurrent revisionChoice = iota
	useTarget
	useWorking // see workingRevision
)

type revisionRow struct {
	when    string
	applies func(*view) bool
	choice  revisionChoice
}

// revisionTable is read from the top, and the first row that applies decides. docs/repairs.md prints it.
var revisionTable = []revisionRow{
	{"etcdroll has made the new template current to replace a pod, and the new pod does not exist yet", (*view).stepNeedsTarget, useTarget},
	{"an eviction has begun, and the new pod is neither there yet nor overdue", (*view).evictionUnderWay, keepCurrent},
	{"the new template is current, and etcdroll is about to delete a pod or has asked you to", (*view).awaitsDeletion, keepCurrent},
	{"the new template has been current before, and is proven", (*view).targetMayReturn, useTarget},
	{"the template of the last finished rollout is current, no pod crashes on it, and a pod may still run it", (*view).baseStillUsable, keepCurrent},
	{"a member works on another template than the new one", (*view).anotherRevisionWorks, useWorking},
	{"all pods have left the current template, for another minor version of etcd", (*view).allHaveUpgraded, useTarget},
}

// wantedRevision asks the table. Without evidence, the current revision stays.
func (v *view) wantedRevision() string {
	switch lookup.First(revisionTable, func(row revisionRow) bool { return row.applies(v) }).choice {
	case useTarget:
		return v.target()
	case useWorking:
		return v.workingRevision()
	default:
		return v.o.Set.CurrentRevision
	}
}

// revisionInDoubt says whether the table is asked at all. In an ordinary rollout it is not: the base stays current until
// Kubernetes itself moves on.
func (v *view) revisionInDoubt() bool {
	switch {
	case v.rec.Promotion != nil, v.allHaveLeft():
		return true
	case v.targetIsCurrent():
		return v.withheld()
	}
	return v.rec.Base != "" && v.o.Set.CurrentRevision != v.rec.Base // it is that of an abandoned rollout
}

func (v *view) targetIsCurrent() bool { return v.o.Set.CurrentRevision == v.target() }

// promotionOfTarget is the zero value unless etcdroll has changed the current revision during the rollout to this target.
func (v *view) promotionOfTarget() rollout.Promotion {
	if p := v.rec.Promotion; p != nil && p.To == v.target() {
		return *p
	}
	return rollout.Promotion{}
}

// stepNeedsTarget also undoes a late write of the StatefulSet controller, which would bring the old pod back.
func (v *view) stepNeedsTarget() bool {
	step := v.rec.Step
	if !step.Replaces() {
		return false
	}
	// A template that has come during the step has passed neither the table nor the gates.
	wasPromoted := v.promotionOfTarget() != rollout.Promotion{} && step.Target == v.target()
	pod := v.o.Pod(step.Index)
	awaitsNewPod := pod.Missing() || step.IsOldPod(pod)
	return awaitsNewPod && (v.targetIsCurrent() || wasPromoted)
}

// evictionUnderWay keeps the revision that the gates have judged for the evicted pod. The record has the eviction until a
// new pod is Ready, which may never be, so it counts only for as long as a pod may take to stop and start.
func (v *view) evictionUnderWay() bool {
	e := v.rec.Eviction
	isRecent := e != nil && v.o.Now.Before(EvictionDeadline(*e, v.o.Snapshot))
	return isRecent && (v.o.Pod(e.Index).Missing() || v.o.Pod(e.Index).UID == e.PodUID)
}

// awaitsDeletion bridges the time between a promotion and the new pod, if no step covers it.
func (v *view) awaitsDeletion() bool {
	if !v.targetIsCurrent() || v.rec.Step.Replaces() {
		return false
	}
	return v.etcdrollDeletesNext() || v.personMayBeDeleting()
}

func (v *view) etcdrollDeletesNext() bool {
	if v.next.pod == noPod || v.flawFor(v.next.pod) != "" || v.rec.HeldMove != nil && v.rec.HeldMove.Reason != "" {
		return false
	}
	needsDeletion := v.o.state(v.next.pod).down() || len(v.o.Serving) > 0 // lowering the partition does nothing then
	return needsDeletion && v.waitOf(v.next) == noWait
}

// insistWithin is how long a withheld target stays current for a person who has not deleted the pod yet.
const insistWithin = time.Minute

// personMayBeDeleting lets the printed command work, which promotes and then deletes. A person may insist on a withheld
// template in this way, but must end a halt first.
func (v *view) personMayBeDeleting() bool {
	commandIsPrinted := v.o.Record.Command != "" && !v.o.hasLasted(v.rec.InsistedAt, insistWithin)
	missing := slices.IndexFunc(v.o.Pods, snapshot.Pod.Missing)
	justDeleted := missing >= 0 && !v.o.heldBack(missing)
	return (commandIsPrinted || justDeleted) && !v.templateHalted()
}

// targetMayReturn gives a proven template to all pods that are deleted from now on: the old one has broken a pod, or has
// been reverted.
func (v *view) targetMayReturn() bool {
	wasPromoted := v.promotionOfTarget().Writes > 0
	return (wasPromoted || v.target() == v.rec.Base) && v.proven()
}

// proven says that a member has served on the target for the cool-down, that its step and hook have finished, and that
// the target is not withheld.
func (v *view) proven() bool {
	cooldown := v.o.Limits.ReadyTime(v.o.Set.MinReady)
	works := v.o.anyPod(func(i int) bool {
		cooledDown := v.o.Up(i) && guard.ReadyFor(v.o.Snapshot, i) >= cooldown
		return v.hasNewPod(i) && serves(v.o.Member(i)) && cooledDown
	})
	switch {
	case !works, v.withheld():
		return false
	case v.target() == v.rec.Base:
		return true // after a revert, the members that have run it all along are the proof
	}
	return v.dueAfterEach() == nil && !v.rec.Step.Replaces()
}

// withheld says that a pod that others delete must not get the target.
func (v *view) withheld() bool {
	switch {
	case v.templateHalted():
		return true
	case v.o.allOnTarget():
		return false // no member is left to protect
	case v.applies(forLastMember, v.next.pod):
		return true
	case len(v.o.Outdated()) == 0:
		return false
	case v.rec.PromotedForNode && v.routineIsHeld():
		return true // no repair has needed the template, so a drain must not take it past a hold that has begun since
	}
	upgradeWaits := v.firstWait(v.next.pod, forWave, forLimit, forWindow) != noWait && v.mayRaiseVersion(v.next.pod)
	return upgradeWaits || v.flawFor(v.next.pod) != ""
}

// routineIsHeld says that a healthy pod would wait for more than its Jobs. A mistake in the settings may hide any wait.
func (v *view) routineIsHeld() bool {
	w := v.waitOf(v.withoutRepair(v.next.pod))
	return w != noWait && w != forJobs || v.o.hasUnusableSettings()
}

// baseStillUsable needs no member that serves on the base. Its last pod may be on its way to another node, and the
// revision of an abandoned rollout has proved less.
func (v *view) baseStillUsable() bool {
	if v.o.Set.CurrentRevision != v.rec.Base || v.targetIsCurrent() {
		return false
	}
	crashesOnIt := func(p snapshot.Pod) bool { return p.Revision == v.rec.Base && p.Trouble == snapshot.CrashLoop }
	return !v.allHaveLeft() && !slices.ContainsFunc(v.o.Pods, crashesOnIt)
}

// anotherRevisionWorks is the row that takes a promotion back while the target is not proven.
func (v *view) anotherRevisionWorks() bool { return v.workingRevision() != "" }

// workingRevision is the best revision besides the target on which a member works; "" if there is none.
func (v *view) workingRevision() string {
	candidates := []string{v.rec.Base} // the best first
	if p := v.rec.Promotion; p != nil {
		candidates = append(candidates, p.From)
	}
	candidates = append(candidates, v.o.Set.CurrentRevision)
	candidates = append(candidates, v.o.podRevisions()...)
	return lookup.First(candidates, func(revision string) bool {
		isReadyOnIt := func(p snapshot.Pod) bool { return p.Revision == revision && p.Usable() }
		isTrusted := v.o.isBlind() && slices.ContainsFunc(v.o.Pods, isReadyOnIt)
		return revision != v.target() && (v.worksOn(revision) || isTrusted)
	})
}

// worksOn says that a member serves on this revision. Without a quorum none can, so an answer is enough.
func (v *view) worksOn(revision string) bool {
	works := func(m snapshot.Member) bool { return serves(m) || m.Reached && !v.o.hasQuorum() }
	return v.o.anyPod(func(i int) bool { return v.o.Pod(i).Exists && v.o.Pod(i).Revision == revision && works(v.o.Member(i)) })
}

// allHaveUpgraded does not wait for Kubernetes, which moves on only when all pods are Ready. etcd raises its cluster
// version earlier, and from then on a pod of the current revision could not join.
func (v *view) allHaveUpgraded() bool {
	runsAnotherMinor := func(m snapshot.Member) bool { return m.Reached && minorOf(m) != v.rec.OldVersion }
	return v.allHaveLeft() && v.worksOn(v.target()) && slices.ContainsFunc(v.o.Members, runsAnotherMinor)
}

// allHaveLeft says that etcd runs in every pod, and in none on the current revision.
func (v *view) allHaveLeft() bool {
	mayBeThere := func(p snapshot.Pod) bool { return p.Revision == v.o.Set.CurrentRevision || p.Started.IsZero() }
	return len(v.o.Pods) > 0 && !slices.ContainsFunc(v.o.Pods, mayBeThere)
}
