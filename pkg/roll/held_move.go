package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// A halt, a pause or a missing approval may hold the template for a new node pool while the old one is drained. Each evicted
// member would then stay down, until the drain's deadline costs the quorum. So such a pod gets the held template, if that
// changes nothing but the choice of nodes. The status goes on showing the hold, and Record.HeldMove shows the pod.

// onlyChoosesNodes says that the target is known to differ from this revision, and only in the choice of nodes.
func (v *view) onlyChoosesNodes(revision string) bool {
	old, isKnown := v.rec.Parts[revision]
	target := v.rec.Parts[v.target()]
	return isKnown && old.Rest == target.Rest && old.Nodes != target.Nodes
}

// MayStrand says that a held template chooses other nodes, and is not known to change nothing else. A member that a drain
// takes from its old nodes would then stay down.
func (o Observed) MayStrand() bool {
	r, target := &o.Record, o.Set.UpdateRevision
	return o.NeedsPerson() && r.Target == target && slices.ContainsFunc(o.podRevisions(), func(revision string) bool {
		if old, isKnown := r.Parts[revision]; isKnown {
			return old.Nodes != r.Parts[target].Nodes && old.Rest != r.Parts[target].Rest
		}
		placement, isKnown := r.Placements[revision]
		return isKnown && placement != r.Placements[target]
	})
}

// AwaitsPlacement says that a pod has no node, and that the new template may give it one.
func (o *Observed) AwaitsPlacement() bool { return o.anyPod(o.isStranded) }

// movesPurely says that the pod may get the new template whatever holds the rollout.
func (v *view) movesPurely(index int) bool {
	hasFoundANode := func(i int) bool { return v.hasNewPod(i) && v.o.Pod(i).Ready }
	switch {
	case !v.onlyMoves(index), !v.onlyChoosesNodes(v.o.Pod(index).Revision), v.o.OutOfSpace(), v.o.ReplacesMember:
		return false
	case v.o.Halted() && (v.o.Status.Reason != rollout.ReasonUnschedulable || !v.o.anyPod(hasFoundANode)):
		return false // only the halt about a late node is refuted by a pod that has found one
	}
	return !v.o.Paused || v.onlyADrainTouched(index)
}

// onlyADrainTouched is for a pause, which also protects work by hand, such as a restore. Like every deletion, the move is
// first decided without the claims, and then again with them.
func (v *view) onlyADrainTouched(index int) bool {
	e, newest := v.rec.Eviction, lookup.At(v.o.Claims.Newest, index) // the record has it until a pod is Ready in its place
	if e == nil || e.Index != index || e.AllowedRequest == "" || !evictionHasBegun(*e, v.o.Snapshot) {
		return false
	}
	return v.o.Claims.Read == snapshot.Unknown || !newest.IsZero() && newest.Before(e.At)
}

// HeldMove is the one in the record, or one that the function is about to begin. Under a pause, only the function can tell.
func (o Observed) HeldMove() *rollout.HeldMove {
	switch {
	case !o.NeedsPerson(), o.Record.Target != o.Set.UpdateRevision:
		return nil
	case o.Record.HeldMove != nil, o.Paused:
		return o.Record.HeldMove
	}
	return newView(o).rec.HeldMove
}

// heldMove is the next value of Record.HeldMove. Only a check that has asked the members can tell, and an eviction is none.
func (v *view) heldMove() *rollout.HeldMove {
	switch known := v.rec.HeldMove; {
	case !v.o.NeedsPerson():
		return nil
	case v.o.OnlyMetadata, v.o.Intent.Kind == Evict, !v.o.Probed && v.o.AwaitsPlacement():
		return known
	case v.next.cause != pureMove:
		return nil
	case known != nil && known.Index == v.next.pod:
		return known
	}
	return &rollout.HeldMove{Index: v.next.pod}
}

// moveBesideHold takes the steps of a move, and keeps the status. So the hold first writes what it has to say.
func moveBesideHold(v *view) (Decision, bool) {
	mayMove := func(i int) bool { return v.o.isStranded(i) && v.onlyChoosesNodes(v.o.Pod(i).Revision) }
	switch {
	case !v.o.NeedsPerson(), v.rec.HeldMove == nil && !v.o.anyPod(mayMove):
		return Decision{}, false
	case !v.o.Probed: // always so in the trigger, which therefore goes on sending events
		return v.readFirst(Members), true
	case v.rec.HeldMove == nil:
		return Decision{}, false
	}
	if d, holds := waitsForAPerson(v); !holds || d.Write != nil || d.Needs != "" {
		return d, holds
	}
	move := rollout.HeldMove{Index: v.next.pod}
	d := v.nextStepOfMove()
	switch {
	case d.Needs != "":
		return d, true
	case d.Outcome == Blocked, d.Outcome == Halted:
		move.Reason, move.Why = d.Reason, safetext.EachCause(d.Message, objectionsRoom)
		fallthrough
	case d.Outcome != Stepped && d.Effect.Kind == NoEffect:
		d = v.step(rollout.StepNote, d.Reason, move.Index, d.Message)
		d.Outcome, d.After = Waiting, inASecond
		if stored := v.o.Record.HeldMove; stored != nil && stored.Index == move.Index && stored.Reason == move.Reason {
			d.Write, d.Step = nil, rollout.NoStep
			return d, true
		}
	}
	d.Write.Record.HeldMove = &move
	return v.withSameStatus(d), true
}

// nextStepOfMove asks the rules for the next pod that matter to one without a node.
func (v *view) nextStepOfMove() Decision {
	if d, blocks := brokenConfig(v); blocks {
		return d
	}
	index, step := v.next.pod, v.rec.Step
	switch verdict := v.judge(v.o.planFor(index)); {
	case step.Replaces():
		return v.wait(rollout.ReasonReplacing, step.Index, inASecond, v.o.Set.PodName(step.Index)+" is being replaced")
	case !verdict.Allows(): // without a way out, which could stop another member
		return v.report(v.gateReason(verdict), index, verdict, inWords(verdict))
	case v.o.Halted() && !v.worksOn(v.target()):
		return v.report(rollout.ReasonNotHealthy, index, nil, "no member is seen to serve on it")
	case v.flawFor(index) != v.rehearsalObjection(index): // that one is tried again below
		return v.report(rollout.ReasonGatesFailed, index, nil, v.flawFor(index))
	case v.o.MayDelete == snapshot.Unknown:
		return v.readRights(index)
	case !v.mayDelete(): // a promotion would be taken back before a person could use it
		return v.report(rollout.ReasonDeleteNeeded, index, nil, safetext.WithDetail("etcdroll may not delete the pod", v.o.DeleteRefusal))
	}
	for _, rule := range []func(*view) (Decision, bool){forbiddenDeletion, jobsBeforeMember} {
		if d, applies := rule(v); applies {
			return d
		}
	}
	d, _ := replaceNextPod(v)
	return d
}
