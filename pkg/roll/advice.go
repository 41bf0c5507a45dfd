package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Advice says what to do about the reason, with the names that the record has.
func (o Observed) Advice(r rollout.Reason) advice.Advice {
	subject := advice.Subject{Set: o.Set, Other: o.Record.Hold.WaitsFor}
	pod := noPod
	if about := o.Record.About; len(about) > 0 {
		pod = about[0]
	} else if o.Halted() { // the halt names no pod, or no longer does
		pod = o.lowestUnusable()
	}
	if pod >= 0 && pod < o.Set.PodCount() {
		subject.Pod, subject.Node = o.Set.PodName(pod), o.Pod(pod).Node
	}
	if gates := o.Record.BlockedBy; len(gates) > 0 {
		subject.Gate = snapshot.Gate(gates[0])
	}
	if r == o.Status.Reason && o.CauseGone() {
		return advice.Say("The cause is gone.").Run("To resume the rollout", resume).For(subject)
	}
	return o.adviceFor(r).For(subject)
}

// adviceFor replaces the general advice where more is known than the reason.
func (o Observed) adviceFor(r rollout.Reason) advice.Advice {
	jobs := o.Record.Jobs
	switch {
	case r.IsPartOfARestart() && r == o.Status.Reason && o.Status.Phase == rollout.PhaseRolling:
		return advice.Say(nothing)
	case r == rollout.ReasonRehearsalFailed && jobs.Objects() && !jobs.RehearsalRefused():
		return advice.Say("Give the pod of the rehearsal what it lacks, such as a node. etcdroll retries by itself. "+revertIfAtFault+
			" To go on without a rehearsal, override the gate Rehearsal.").Run("To retry at once", resume)
	case r == rollout.ReasonOtherPodBroken && o.Record.CountOf(rollout.Aim{Kind: rollout.WritesRevision, Value: o.Set.UpdateRevision}).IsLoop():
		return o.revisionLoop(o.Record.LastWrite(rollout.WritesRevision)).Advice
	}
	return Explain(r).Advice
}

// Advice says what to do about the decision, which was made from o.
func (d Decision) Advice(o Observed) advice.Advice {
	if d.Outcome == Waiting && d.Reason.IsPartOfARestart() && !o.Halted() {
		return advice.Say(nothing)
	}
	if d.Write != nil {
		o.Record, o.Status.Phase = d.Write.Record, d.Write.Status.Phase
	}
	return o.Advice(d.Reason)
}

// about lists the pods that a block or a halt names. The first is the one for the command in the advice.
func (v *view) about(r rollout.Reason, index int, verdict guard.Verdict) (pods []int) {
	if r == rollout.ReasonMemberUnreachable { // the gates also name members that only suffer from these
		pods = v.o.podsWhere(v.o.readyButUnreachable)
	}
	for _, f := range verdict.Causes() {
		for _, i := range f.Pods.Indexes() {
			if !slices.Contains(pods, i) {
				pods = append(pods, i)
			}
		}
	}
	if len(pods) == 0 && index >= 0 {
		return []int{index}
	}
	return pods
}

// aboutOtherPods says that the report on the StatefulSet points at a pod that is no longer the one to look at. Only
// then is a new message worth a write, because messages contain numbers that change all the time.
func aboutOtherPods(stored, now []int) bool {
	if len(stored) == 0 || len(now) == 0 {
		return len(stored) != len(now)
	}
	return stored[0] != now[0] || slices.ContainsFunc(stored, func(i int) bool { return !slices.Contains(now, i) })
}
