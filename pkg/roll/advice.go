package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Advice says what to do about the reason, with the names that the record has.
func (o Observed) Advice(r Reason) guard.Advice {
	subject := guard.Subject{Set: o.Set, Other: o.Record.Hold.WaitsFor}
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
		subject.Gate = guard.Gate(gates[0])
	}
	if r == o.Status.Reason && o.CauseGone() {
		return guard.Say("The cause is gone.").Run("To resume the rollout", resume).For(subject)
	}
	return o.adviceFor(r).For(subject)
}

// adviceFor replaces the general advice where more is known than the reason.
func (o Observed) adviceFor(r Reason) guard.Advice {
	jobs := o.Record.Jobs
	switch {
	case r.isPartOfARestart() && r == o.Status.Reason && o.Status.Phase == PhaseRolling:
		return guard.Say(nothing)
	case r == ReasonRehearsalFailed && jobs.objects() && !jobs.rehearsalRefused():
		return guard.Say("Give the pod of the rehearsal what it lacks, such as a node. etcdroll retries by itself. "+revertIfAtFault+
			" To go on without a rehearsal, override the gate Rehearsal.").Run("To retry at once", resume)
	case r == ReasonOtherPodBroken && o.Record.countOf(aim{writesRevision, o.Set.UpdateRevision}).IsLoop():
		return o.revisionLoop(o.Record.lastWrite(writesRevision)).Advice
	}
	return Explain(r).Advice
}

// isPartOfARestart says that the reason is no fault before the deadline of the step.
func (r Reason) isPartOfARestart() bool { return r == ReasonNotReady || r == ReasonNotHealthy }

// Advice says what to do about the decision, which was made from o.
func (d Decision) Advice(o Observed) guard.Advice {
	if d.Outcome == Waiting && d.Reason.isPartOfARestart() && !o.Halted() {
		return guard.Say(nothing)
	}
	if d.Write != nil {
		o.Record, o.Status.Phase = d.Write.Record, d.Write.Status.Phase
	}
	return o.Advice(d.Reason)
}

// about lists the pods that a block or a halt names. The first is the one for the command in the advice.
func (v *view) about(r Reason, index int, verdict guard.Verdict) (pods []int) {
	if r == ReasonMemberUnreachable { // the gates also name members that only suffer from these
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
