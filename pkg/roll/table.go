package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file is the first decision table: which pod gets the new template next, and what it waits for. The gates come on
// top of it, for every cause.

// cause is why a pod would get the new template.
type cause uint8

const (
	routine         cause = iota // the pod is outdated, and not broken
	space                        // the same, while etcd has the alarm NOSPACE and accepts no writes
	move                         // the pod has no node, and the new template changes its placement and keeps its minor version
	pureMove                     // the same, and it changes only which nodes it chooses (held_move.go)
	repair                       // the pod is broken
	upgradingRepair              // the pod is broken, and the new template may raise the minor version of etcd
	eviction                     // another program evicts the pod, which cannot keep its template, as under OnDelete
)

// wait is what a pod waits for before it gets the new template. It is the one value for every kind of waiting.
type wait uint8

const (
	noWait        wait = iota
	forHalt            // the rollout is halted, for whatever reason
	forPause           // a person has paused it
	forApproval        // a person must approve the template
	forFlaw            // the template has shown that it does not work, with or without a halt
	forWave            // a StatefulSet of a lower wave comes first
	forLimit           // too many other StatefulSets are rolling
	forLastMember      // the setting holdBeforeLastMember holds this pod
	forWindow          // the setting windows allows no restart now
	forJobs            // a rehearsal or a hook is due, or its Job exists
	forFailure         // narrower than forHalt: the rollout has halted after a pod tried the template
)

// table says which cause waits for what. docs/repairs.md prints it.
//
//   - A repair skips the waits that protect a healthy member, because its member is down already.
//   - An upgrade may be impossible to undo, so such a repair keeps to the schedule, even under NOSPACE. It still skips
//     the Jobs, which expect a healthy cluster. The same row is for a pod without a node whose old placement is unknown.
//   - A move is the second half of a drain, whose deadline runs while the member is down. It is no repair before the ready
//     timeout, because a node may still come. Of the Jobs it needs only its rehearsal (skipsHooks). Any other stranded
//     pod is routine until then.
//   - A hold keeps running members as they are, and keeps none down. A pure move brings nothing that a hold is there for.
//   - Under NOSPACE all writes fail, and the gates admit only a template that makes room. That needs no schedule, even
//     with a higher version.
//   - Routine, space and the moves need no forFlaw: a failed Job or an unhealthy new pod stops them anyway. With forFlaw, a
//     failed rehearsal would never be tried again.
//   - An eviction waits for little, because it holds up the drain of a node. That of a pod that is down does not ask
//     the table at all.
var table = [...][]wait{
	routine:         {forHalt, forPause, forApproval, forWave, forLimit, forLastMember, forWindow, forJobs},
	space:           {forHalt, forPause, forApproval, forJobs},
	move:            {forHalt, forPause, forApproval, forLastMember, forJobs},
	pureMove:        {forJobs},
	repair:          {forHalt, forPause, forApproval, forFlaw},
	upgradingRepair: {forHalt, forPause, forApproval, forFlaw, forWave, forLimit, forLastMember, forWindow},
	eviction:        {forFailure, forFlaw, forLastMember},
}

// task is a pod that is to get the new template.
type task struct {
	pod   int // noPod if there is none
	cause cause
}

// waitOf asks the table: it returns the first wait in the row of the task that applies now.
func (v *view) waitOf(t task) wait { return v.firstWait(t.pod, table[t.cause]...) }

// firstWait is noWait if none of them applies.
func (v *view) firstWait(index int, waits ...wait) wait {
	return lookup.First(waits, func(w wait) bool { return v.applies(w, index) })
}

func (v *view) applies(w wait, index int) bool {
	switch hold := v.rec.Hold; w {
	case forHalt:
		return v.o.Halted()
	case forFailure:
		return v.templateHalted()
	case forPause:
		return v.o.Paused
	case forApproval:
		return v.o.NeedsApproval()
	case forFlaw:
		return v.flawFor(index) != ""
	case forWave:
		return hold.WaitsFor != "" && hold.MaxRolling <= 0
	case forLimit:
		return hold.WaitsFor != "" && hold.MaxRolling > 0
	case forLastMember:
		held, _ := v.lastMemberHeld(index)
		return held
	case forWindow:
		return !v.o.Schedule.Opens.IsZero()
	default: // forJobs
		_, due := v.dueJob(index)
		current := v.rec.Jobs.Current
		return due || current != nil && (current.Kind == rollout.JobRehearsal || !v.skipsHooks(index))
	}
}

// taskFor names the cause for which this pod would get the new template.
func (v *view) taskFor(index int) task {
	isBroken := index != noPod && v.o.state(index) == podBroken
	if v.movesPurely(index) && (!isBroken || v.o.NeedsPerson()) { // a repair would wait for that person
		return task{index, pureMove}
	}
	if !isBroken {
		if v.onlyMoves(index) && !v.o.OutOfSpace() {
			return task{index, move}
		}
		return v.withoutRepair(index)
	}
	f := v.o.factsOf(index)
	switch upgrades := v.mayRaiseVersion(index); {
	case upgrades && f.stranded() && v.hookIsDue(): // however long the pod waits, no drain brings an upgrade before its backup
		return v.withoutRepair(index)
	case upgrades, f.hasNoNode && f.placementUnknown && !f.reverted:
		return task{index, upgradingRepair}
	}
	return task{index, repair}
}

// onlyMoves says that the pod has no node, and that the new template is known to place it elsewhere, without an upgrade.
func (v *view) onlyMoves(index int) bool {
	return v.o.isStranded(index) && v.o.factsOf(index).placementChanges && !v.mayRaiseVersion(index)
}

func (v *view) withoutRepair(index int) task {
	if v.o.OutOfSpace() {
		return task{index, space}
	}
	return task{index, routine}
}

func (t task) repairs() bool { return t.cause == repair || t.cause == upgradingRepair }

// nextTask chooses the pod that gets the new template next. It does not remember which pods have had their turn, so one
// that was created again on the old revision is chosen again.
func (v *view) nextTask() task {
	var down []task // the lowest first, because it may hold back the others
	for i := range v.o.Set.PodCount() {
		wouldBeCreated := !v.o.heldBack(i) || v.o.OutOfSpace() // a person can end the alarm that holds it back
		if v.o.lacksTarget(i) && wouldBeCreated && v.o.state(i).down() {
			down = append(down, v.taskFor(i))
		}
	}
	// A pod that is down goes first if its row has nothing to wait for.
	if n := slices.IndexFunc(down, func(t task) bool { return v.waitOf(t) == noWait && v.o.keepsClaim(t.pod) }); n >= 0 {
		return down[n]
	}
	// One that only the new template can cure is next even if it must wait, so that the status says what it waits for.
	if n := slices.IndexFunc(down, func(t task) bool { return t.repairs() || v.o.isStranded(t.pod) }); n >= 0 {
		return down[n]
	}
	return v.withoutRepair(v.nextInOrder())
}

// nextInOrder is the next pod if none goes first; noPod if none is outdated.
func (v *view) nextInOrder() int {
	// The partition frees pods from the highest down. Lowering it does nothing while a pod is unready, as in Serving.
	if v.o.Set.Strategy != snapshot.OnDelete && len(v.o.Serving) == 0 {
		return v.o.highestOutdated()
	}
	// etcdroll deletes the pods itself, so it is free to choose. Unready pods come before Ready ones, which are all that
	// the clients of a Service have left. The leader's pod comes last, so that the leadership moves only once.
	free := slices.DeleteFunc(v.o.Outdated(), v.o.heldBack)
	if unready := slices.DeleteFunc(slices.Clone(free), func(i int) bool { return v.o.Pod(i).Ready }); len(unready) > 0 {
		free = unready
	}
	for _, i := range slices.Backward(free) {
		if i != v.o.LeaderIndex() || len(free) == 1 {
			return i
		}
	}
	return v.o.highestOutdated()
}
