package roll

import (
	"cmp"
	"fmt"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// alreadyConverged handles an idle StatefulSet at no cost: it asks no member, and writes only to
// give up the ownership of the field partition. A pod that fails later needs no help from
// etcdroll, because Kubernetes creates it again on the same revision. If it ever gets another
// revision, it is outdated, and the rollout begins again.
func alreadyConverged(v *view) (Decision, bool) {
	if !v.o.Converged() {
		return Decision{}, false
	}
	if v.o.OwnsPartitionField { // etcdroll had to lock the StatefulSet again after it converged
		d := v.step(StepGiveUpPartitionOwnership, ReasonPartitionHandedBack, noPod, "etcdroll no longer owns the field partition, so that other tools can apply it without a conflict")
		d.Write.Status, d.Write.GiveUpPartitionOwnership = v.o.Status, true
		return d, true
	}
	return v.done(ReasonConverged, "converged and locked"), true
}

// converging marks the rollout as finished when every pod runs the new revision, is
// healthy, and has been Ready long enough. It comes before the rule for halts: when a
// person has fixed the problem, there is nothing left to resume.
func converging(v *view) (Decision, bool) {
	switch {
	case !v.allOnTarget(), v.owesAJob():
		return Decision{}, false
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	verdict := v.judge(guard.HealthOnly)
	if !verdict.For(guard.ForHealth).Allows() || len(v.alarmed) > 0 {
		return Decision{}, false
	}
	// Wait even if the rollout is halted, because no event arrives when the cool-down is
	// over.
	if cooldown := verdict.Get(guard.ReadyLongEnough); cooldown.Blocks() {
		return v.wait(ReasonCoolingDown, noPod, v.cooldownLeft(), cooldown.Measured), true
	}
	if !v.o.RecreatesWithNewTemplate() {
		return v.wait(ReasonRevisionNotCurrent, noPod, soon, "all pods run the new revision, but Kubernetes has not finished its update yet"), true
	}
	if d, broken := brokenConfig(v); broken {
		return d, true // report a mistake in the user's configuration instead of success
	}
	return v.markConverged(), true
}

// markConverged writes on the StatefulSet that the rollout is finished, and adds it to the history.
func (v *view) markConverged() Decision {
	d := v.step(StepConverge, ReasonConverged, noPod, "every pod runs the new revision and is healthy; the StatefulSet is locked")
	d.Outcome = Converged
	r := &d.Write.Record
	r.rememberMembers(v.o.Snapshot)
	for i, times := range r.Pods {
		if times.Finished.IsZero() { // its step was halted, and a person repaired the pod
			times.Finished = v.o.Now
			r.Pods[i] = times
		}
	}
	last := r.Last()
	alreadyInHistory := last != nil && !last.Superseded && last.Target == r.Target
	somethingHappened := len(r.Pods)+len(r.Stops) > 0 || len(r.Unguarded) > 0 && !r.Done // not if only the annotation etcdroll.dev/release has changed
	if !alreadyInHistory || somethingHappened {
		summary := r.Summary()
		summary.Ended = v.o.Now
		summary.Steps++ // this one
		r.addToHistory(summary)
	}
	r.Done, r.EverConverged, r.About, r.Hold = true, true, nil, Hold{}
	r.Step, r.Eviction, r.BlockedBy, r.RecentRevisions, r.UnconfirmedMove = nil, nil, nil, nil, nil
	r.Attempts, r.MoveTries, r.Pods, r.Stops, r.Overrides = nil, nil, nil, nil, nil // the summary has them
	r.Promotion, r.Recovery, r.PassingHalt, r.Revisions, r.FoundUnlockedAt = nil, nil, false, nil, time.Time{}
	r.Jobs = Jobs{}
	d.Write.Status = Status{Phase: PhaseConverged, ConvergedRevision: v.target(), ConvergedRelease: v.o.Release}
	d.Write.GiveUpPartitionOwnership = v.o.OwnsPartitionField // a tool that has waited for the end of the rollout applies next, and must get no conflict
	return d
}

// movingLeader waits while a leader move is under way. When its result is known, endMove
// removes the step from the record, and this rule no longer applies.
func movingLeader(v *view) (Decision, bool) {
	step := v.rec.Step
	switch {
	case step == nil || step.Kind != StepMove:
		return Decision{}, false
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	return v.wait(ReasonMovingLeader, step.Index, soon, fmt.Sprintf("leadership is moving to %s", v.o.Set.PodName(step.ToIndex))), true
}

// replacedPod waits until the new pod is Ready, all members are healthy, and the cool-down is
// over. After a deadline the rollout halts.
func replacedPod(v *view) (Decision, bool) {
	step := v.rec.Step
	if !step.replaces() {
		return Decision{}, false
	}
	pod, name := v.o.Pod(step.Index), v.o.Set.PodName(step.Index)
	switch {
	case pod.Missing():
		return v.waitForPod(*step, inASecond), true
	case step.isOldPod(pod):
		return v.wait(ReasonPodMissing, step.Index, soon, "the pod is being deleted"), true
	case !v.o.Probed && mayBeAlarmed(pod):
		return v.readFirst(Members), true
	case v.o.Set.Outdated(pod):
		return v.wait(ReasonNotReady, step.Index, inASecond, name+" is starting on another revision"), true
	case !pod.Ready:
		return v.notReady(*step, pod), true
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	if d, inTheWay := alarmInTheWay(v); inTheWay {
		return d, true
	}
	verdict := v.withoutStaleAlarm(v.judge(guard.HealthOnly.Despite(v.o.awaitingRepair(step.Index)...)))
	if health := verdict.For(guard.ForHealth); !health.Allows() {
		return v.unhealthy(*step, health), true
	}
	return v.coolingDown(*step, verdict.Get(guard.ReadyLongEnough)), true
}

// notReady waits for a new pod that is starting, and halts after ReadyTimeout.
func (v *view) notReady(step Step, pod guard.Pod) Decision {
	name := v.o.Set.PodName(step.Index)
	if !v.late(step) {
		return v.wait(ReasonNotReady, step.Index, inASecond, name+" is starting: "+cmp.Or(pod.Detail, "not Ready yet"))
	}
	reason := ReasonNotReady
	switch pod.Trouble {
	case guard.Unschedulable:
		reason = ReasonUnschedulable
	case guard.CrashLoop, guard.ImageTrouble, guard.ConfigTrouble:
		reason = ReasonPodBroken
	}
	d := v.halt(reason, step.Index, fmt.Sprintf("%s is not Ready %s after its replacement began: %s", name, v.o.Limits.ReadyTimeout, cmp.Or(pod.Detail, "no reason given")))
	if pod.Trouble == guard.CrashLoop || pod.Trouble == guard.ConfigTrouble {
		return d
	}
	return passing(d)
}

// coolingDown waits until the healthy cluster has been up long enough. It resets ProblemAt.
// Otherwise the next problem would seem to last since the earlier one, and halt the rollout at once.
func (v *view) coolingDown(step Step, cooldown guard.Finding) Decision {
	if step.ProblemAt.IsZero() {
		return v.wait(ReasonCoolingDown, step.Index, v.cooldownLeft(), cooldown.Measured)
	}
	d := v.step(StepNote, ReasonCoolingDown, step.Index, "all members are healthy again: "+cooldown.Measured)
	d.Outcome, d.After = Waiting, v.cooldownLeft()
	d.Write.Record.Step.ProblemAt, d.Write.Record.Step.LowestApplied = time.Time{}, 0
	return d
}

// unhealthy handles a replaced pod that is Ready while some member is not healthy. All
// members must stay healthy, not only the new one. For HealthTimeout it only waits. Then:
//
//   - An alarm, or members with different data, halt the rollout at once.
//   - Members that are only behind halt it when the slowest one has applied nothing more
//     for another HealthTimeout. Loading a snapshot of a large database takes minutes.
//   - Any other problem halts it when it lasts for ten more seconds, because one lost
//     answer proves nothing.
//
// The step records when a problem was first seen, and how far the slowest member was.
func (v *view) unhealthy(step Step, health guard.Verdict) Decision {
	problem := explain(health)
	wait := v.wait(ReasonNotHealthy, step.Index, inASecond, problem)
	if v.since(v.o.Pod(step.Index).UpSince()) < v.o.Limits.HealthTimeout {
		return wait
	}
	alarm := len(v.o.Alarms) > 0 && len(health.Objections().Only(guard.NoAlarms)) > 0
	if alarm || !health.Get(guard.RevisionsConsistent).Passed {
		return v.halt(ReasonNotHealthy, step.Index, problem)
	}
	mayLast := min(10*time.Second, v.o.Limits.HealthTimeout)
	lowestApplied := uint64(0) // stays 0 unless members are only behind
	if v.onlyBehind(health) {
		mayLast, lowestApplied = v.o.Limits.HealthTimeout, v.lowestApplied()
	}
	sameKind := (lowestApplied > 0) == (step.LowestApplied > 0)
	sameProblem := !step.ProblemAt.IsZero() && sameKind
	catchingUp := lowestApplied > step.LowestApplied
	switch {
	case sameProblem && v.since(step.ProblemAt) < mayLast:
		return wait
	case sameProblem && !catchingUp:
		return passing(v.halt(ReasonNotHealthy, step.Index, fmt.Sprintf("still not healthy after %s: %s", mayLast, problem)))
	}
	d := v.step(StepNote, ReasonNotHealthy, step.Index, problem)
	d.Outcome, d.After = Waiting, inASecond
	d.Write.Record.Step.ProblemAt, d.Write.Record.Step.LowestApplied = v.o.Now, lowestApplied
	return d
}

// onlyBehind says that members are behind the leader and nothing else is wrong. Then etcdroll halts
// the rollout only if the slowest member makes no more progress. A failed linearizable read is ignored, because a member that is
// far behind cannot answer it in time.
func (v *view) onlyBehind(health guard.Verdict) bool {
	others := health.Without(guard.CaughtUp, guard.LinearizableRead)
	return v.o.Commit > 0 && !health.Get(guard.CaughtUp).Passed && len(others.Objections()) == 0
}

// lowestApplied is how many raft entries the slowest member has applied. As long as this number
// grows, the rollout waits for that member instead of halting.
func (v *view) lowestApplied() uint64 {
	lowest := v.o.Member(0).Last.Applied
	for i := range v.o.Set.PodCount() {
		lowest = min(lowest, v.o.Member(i).Last.Applied)
	}
	return lowest
}
