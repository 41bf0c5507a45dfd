package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// replaceNextPod chooses the way in which the next pod gets the new template: the partition, the current revision, a
// deletion, or a command for a person. It is the last rule, so the table and the gates allow it, and the member does
// not lead.
func replaceNextPod(v *view) (Decision, bool) {
	index := v.next.pod
	if d, tooOften := v.outOfAttempts(index); tooOften {
		return d, true
	}
	name, down := v.o.Set.PodName(index), v.o.state(index).down()
	verdict := v.judge(v.o.planFor(index))
	why, reason := name+" is next", rollout.ReasonDeleteNeeded
	if down {
		why, reason = v.o.describePod(index), rollout.ReasonOtherPodBroken
	}
	const recreated = "; etcdroll deletes it, and Kubernetes creates it again"
	// Kubernetes replaces no pod while one is not Ready. The partition then still says what a deleted pod gets.
	byPartition, deletionHelps := v.partitionReaches(index), v.deletionHelps(index)
	recovers := byPartition && down && !v.hasPromoted()
	needsPromotion := !v.o.RecreatesWithNewTemplate() && !(recovers && deletionHelps)
	switch {
	case byPartition && !down:
		return v.takeDown(rollout.StepReplace, rollout.ReasonReplacing, index, verdict, "Kubernetes may now replace "+name), true
	case byPartition && v.o.Pod(index).Ready: // this needs no permission, and that for repairs excludes Ready pods
		return v.takeDown(rollout.StepReplace, rollout.ReasonReplacing, index, verdict, why+"; Kubernetes may now replace it"), true
	case v.o.MayDelete == snapshot.Unknown:
		return v.readRights(index), true
	case needsPromotion && v.mayPromote():
		return v.promote(index), true
	case !deletionHelps && !recovers:
		d := v.report(reason, index, nil, why+"; "+v.whyNoPromotion())
		return v.withOffer(d, v.offerFor(deletion.Update, index)), true
	case !v.mayDelete():
		return v.askForDeletion(index, why, recovers), true
	case recovers:
		return v.takeDown(rollout.StepRecover, rollout.ReasonRecovered, index, verdict, why+recreated), true
	case down:
		return v.takeDown(rollout.StepDelete, rollout.ReasonRecovered, index, verdict, why+recreated), true
	}
	return v.takeDown(rollout.StepDelete, rollout.ReasonReplacing, index, verdict, name+" is deleted"), true
}

func (v *view) whyNoPromotion() string {
	if v.o.MaySetRevision == snapshot.Yes {
		return "etcdroll has set status.currentRevision several times, and the value has not lasted"
	}
	return "etcdroll may not patch statefulsets/status"
}

// partitionReaches says that the partition can give the new template to this pod alone, and that all others are Ready.
func (v *view) partitionReaches(index int) bool {
	othersReady := len(v.o.Serving)+len(v.o.awaitingRepair(index)) == 0
	return v.o.Set.Strategy == snapshot.RollingUpdate && index == v.o.highestOutdated() && othersReady
}

// hasPromoted says that etcdroll or a person has changed the current revision for this rollout.
func (v *view) hasPromoted() bool {
	base := v.o.base()
	byHand := v.targetIsCurrent() && base != "" && base != v.target()
	return v.rec.Promotion != nil || byHand
}

// askForDeletion prints the command for a pod that etcdroll may not delete. It halts if nothing else can help.
func (v *view) askForDeletion(index int, why string, recovers bool) Decision {
	why += "; etcdroll may not delete it"
	if v.o.DeleteRefusal != "" {
		why += ": " + v.o.DeleteRefusal
	}
	d, action := v.report(rollout.ReasonDeleteNeeded, index, nil, why), deletion.Update
	if v.deletionHelps(index) {
		action = deletion.Delete
	}
	f, offer := v.o.factsOf(index), v.offerFor(action, index)
	mayStillStart := f.stranded() || !f.reportsTrouble && !f.unreadyForHealthTimeout
	downUnderOnDelete := v.o.state(index).down() && v.o.Set.Strategy == snapshot.OnDelete
	personMayBeAtWork := v.o.Record.Command != ""
	switch {
	case mayStillStart, f.etcdMayRun, offer.Answer == deletion.Forbidden: // a halt would end the checks that keep the command safe
	case recovers, downUnderOnDelete && !personMayBeAtWork:
		return v.halt(rollout.ReasonDeleteNeeded, index, d.Message+offer.endOfMessage())
	}
	return v.withOffer(d, offer)
}

// deletionHelps says that Kubernetes would create the pod from the new template. One that is down on an abandoned
// template is better off with the current one, too.
func (v *view) deletionHelps(index int) bool {
	pod := v.o.Pod(index)
	abandoned := pod.Exists && pod.Revision != v.o.Set.CurrentRevision
	return v.o.RecreatesWithNewTemplate() || abandoned && v.o.state(index).down()
}

// takeDown is the only function that takes a pod down. Its callers have checked that all gates pass for this pod,
// that package deletion allows it, that its member does not lead, and that the StatefulSet is locked (or uses OnDelete).
func (v *view) takeDown(kind rollout.StepKind, reason rollout.Reason, index int, verdict guard.Verdict, message string) Decision {
	d := v.step(kind, reason, index, message)
	d.Verdict, d.Unready = verdict, slices.Concat(v.o.Serving, v.o.awaitingRepair(index))
	if reason == rollout.ReasonReplacing && !v.o.state(index).down() {
		isDone := func(i int) bool { return i != index && !v.rec.Pods[i].Began.IsZero() }
		all := v.o.podsWhere(func(i int) bool { return i == index || isDone(i) || v.o.OutdatedAt(i) })
		d.Write.Status.Message = fmt.Sprintf("restarting %s (%d of %d)", v.o.Set.PodName(index), len(v.o.podsWhere(isDone))+1, len(all))
	}
	pod := v.o.Pod(index)
	step := &rollout.Step{Kind: kind, Index: index, PodUID: pod.UID, Target: v.target(), Partition: v.o.Set.Partition, Started: v.o.Now}
	if step.LoweredPartition() {
		d.Write.Partition, d.Write.SetPartition, step.Partition = index, true, index
	}
	if kind != rollout.StepReplace { // for StepReplace, Kubernetes deletes the pod
		d.Effect = Effect{Kind: DeletePod, Index: index, PodUID: pod.UID}
	}
	r := &d.Write.Record
	rememberMembers(r, v.o.Snapshot)
	beginStep(r, step)
	for _, f := range verdict.Overridden() {
		r.NoteOverride(f.Gate, f.Override)
	}
	return d
}

// outOfAttempts halts when this pod was tried too often for this revision.
func (v *view) outOfAttempts(index int) (Decision, bool) {
	n := v.rec.Attempts[index]
	if n < v.o.Limits.Attempts {
		return Decision{}, false
	}
	name := v.o.Set.PodName(index)
	if v.rec.Contention > 0 {
		tool := cmp.Or(strings.Join(v.o.OtherManagers, ", "), "another tool")
		return v.halt(rollout.ReasonPartitionContention, index, fmt.Sprintf("%s sets partition during the rollout (%d times); Kubernetes created %s on the old revision again", tool, v.rec.Contention, name)), true
	}
	return v.halt(rollout.ReasonAttemptsExhausted, index, fmt.Sprintf("etcdroll has tried %d times to replace %s", n, name)), true
}

func (v *view) mayDelete() bool { return v.o.MayDelete == snapshot.Yes }

// readRights asks for the rights that the replacement of this pod may need.
func (v *view) readRights(index int) Decision {
	d := v.readFirst(RightToDelete)
	d.Pod = index
	return d
}
