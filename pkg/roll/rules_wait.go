package roll

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// alreadyConverged handles an idle StatefulSet at no cost: it asks no member, and writes only to change the owners of the
// lock. A pod that fails later needs no help from etcdroll, because Kubernetes creates it again on the same revision.
func alreadyConverged(v *view) (Decision, bool) {
	if !v.o.Converged() {
		return Decision{}, false
	}
	// etcdroll has locked the StatefulSet again since, or an earlier version has adopted it.
	if v.o.OwnsPartitionField && !v.rec.CountOf(v.o.ownersAim()).IsLoop() {
		d := v.step(rollout.StepGiveUpPartitionOwnership, rollout.ReasonPartitionHandedBack, noPod, "etcdroll no longer owns the field partition, so that other tools can apply it without a conflict")
		d.Write.Status, d.Write.GiveUpPartitionOwnership = v.o.Status, true
		return d, true
	}
	return v.done(rollout.ReasonConverged, "converged and locked"), true
}

// converging marks the rollout as finished when every pod runs the new revision, is
// healthy, and has been Ready long enough. It comes before the rule for halts: when a
// person has fixed the problem, there is nothing left to resume.
func converging(v *view) (Decision, bool) {
	switch {
	case !v.o.allOnTarget(), v.owesAJob(), v.rec.Eviction != nil && v.o.Probed:
		return Decision{}, false
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	d := v.markConverged()
	if !v.o.RecreatesWithNewTemplate() {
		d = v.wait(rollout.ReasonRevisionNotCurrent, noPod, soon, "all pods run the new revision, but Kubernetes has not finished its update yet")
	} else if problem := v.o.ConfigProblem; problem != nil {
		d = v.block(problem.Reason, noPod, nil, problem.Message) // a mistake in the user's configuration is no success
	}
	settling := *v
	if v.onlyTheLastMemberCoolsDown() {
		settling.o.Limits.Cooldown = 0 // minReadySeconds still counts
	}
	return settling.onceSettled(noPod, d)
}

// onlyTheLastMemberCoolsDown says that the other members have proved the template, and that no restart follows which its
// cool-down could prevent. The gates of the next rollout still wait for it, but those of a later wave cannot.
func (v *view) onlyTheLastMemberCoolsDown() bool {
	young := v.o.podsWhere(func(i int) bool { return guard.ReadyFor(v.o.Snapshot, i) < v.o.Limits.Cooldown })
	return len(young) == 1 && v.o.Set.Replicas > 1 && v.o.Pod(young[0]).FirstRun && !v.rec.Hold.Awaited
}

// onceSettled gives the decision if the cluster is healthy and the cool-down is over. It waits even in a halt, because no
// event arrives at the end of the cool-down. A later rule reports a cluster that is not healthy.
func (v *view) onceSettled(index int, d Decision) (Decision, bool) {
	verdict := v.judge(snapshot.HealthOnly)
	if cooldown := verdict.Get(guard.ReadyLongEnough); cooldown.Blocks() {
		d = v.wait(rollout.ReasonCoolingDown, index, v.cooldownLeft(), cooldown.Measured)
	}
	return d, verdict.For(guard.ForHealth).Allows() && (len(v.o.Serving) == 0 || !v.o.OutOfSpace())
}

// markConverged writes on the StatefulSet that the rollout is finished, and adds it to the history.
func (v *view) markConverged() Decision {
	d := v.step(rollout.StepConverge, rollout.ReasonConverged, noPod, "every pod matches the template and is healthy; the StatefulSet is locked")
	d.Outcome = Converged
	r := &d.Write.Record
	rememberMembers(r, v.o.Snapshot)
	for i, times := range r.Pods {
		if times.Finished.IsZero() { // its step was halted, and a person repaired the pod
			times.Finished = v.o.Now
			r.Pods[i] = times
		}
	}
	last := r.Last()
	alreadyInHistory := last != nil && !last.Superseded && last.Target == r.Target
	somethingHappened := len(r.Pods)+len(r.Stops)+len(r.Replaced) > 0 || len(r.Unguarded) > 0 && !r.Done // not if only the annotation etcdroll.dev/release has changed
	if !alreadyInHistory || somethingHappened {
		summary := r.Summary()
		summary.Ended, summary.QuorumOn = v.o.Now, gatheredOn(*r, v.o)
		summary.Steps++ // this one
		r.AddToHistory(summary)
	}
	if r.Base != "" && r.Base != r.Target {
		r.BeforeBase = r.Base
	}
	r.Reset(rollout.Convergence)
	r.Done, r.EverConverged = true, true
	// After a record that only a drain has begun, that drain may still be trying to move the leader.
	if v.o.Status.Phase != rollout.PhaseConverged {
		r.ForgetWrites(rollout.MovesLeader)
	}
	d.Write.Status = rollout.Status{Phase: rollout.PhaseConverged, ConvergedRevision: v.target(), ConvergedRelease: v.o.Release}
	d.Write.GiveUpPartitionOwnership = v.o.OwnsPartitionField // a tool that has waited for the end of the rollout applies next, and must get no conflict
	return d
}

// movingLeader waits while a leader move is under way. When its result is known, endMove
// removes the step from the record, and this rule no longer applies. Even a pause waits for that, because etcdroll may
// have to undo the move.
func movingLeader(v *view) (Decision, bool) {
	step := v.rec.Step
	switch {
	case !step.Is(rollout.StepMove) || v.since(step.Started) >= v.o.Limits.CallWindow:
		return Decision{}, false
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	return v.wait(rollout.ReasonMovingLeader, step.Index, soon, fmt.Sprintf("leadership is moving to %s", v.o.Set.PodName(step.ToIndex))), true
}

// replacedPod waits until the new pod is Ready, all members are healthy, and the cool-down is
// over. After a deadline the rollout halts.
func replacedPod(v *view) (Decision, bool) {
	step := v.rec.Step
	if !step.Replaces() {
		return Decision{}, false
	}
	pod, name := v.o.Pod(step.Index), v.o.Set.PodName(step.Index)
	switch {
	case pod.Missing():
		return v.waitForPod(*step, inASecond), true
	case step.IsOldPod(pod):
		return v.wait(rollout.ReasonPodMissing, step.Index, soon, name+" is stopping"), true
	case onlyOldTemplateAdmitted(*step, v.o):
		return v.haltNotCreated(step.Index, name+" was not created from the new template, and is back on the old one"), true
	case !v.o.Probed && !isDown(pod):
		return v.readFirst(Members), true
	case v.o.Set.Outdated(pod):
		return v.wait(rollout.ReasonNotReady, step.Index, inASecond, name+" is starting on another revision"), true
	case v.o.Probed && v.o.anyPod(v.o.isBusy):
		return v.awaitBusyMembers(*step), true
	case !v.o.Up(step.Index):
		return v.notReady(*step, pod), true
	case v.o.isBlind() && v.since(pod.UpSince()) >= v.o.Limits.HealthTimeout:
		// A halt would blame a member. The step goes on when the members answer, and a problem then counts from its next sight.
		d := v.report(rollout.ReasonNoMemberAnswers, noPod, nil, v.whyBlind())
		d.Write.Record.Step.ProblemAt = time.Time{}
		return v.unlessReported(d), true
	}
	verdict := v.withoutStaleAlarm(v.judge(snapshot.HealthOnly.Despite(v.o.awaitingRepair(step.Index)...)))
	if health := verdict.For(guard.ForHealth); !health.Allows() {
		return v.unhealthy(*step, health), true
	}
	cooldown := verdict.Get(guard.ReadyLongEnough).Measured
	if step.ProblemAt.IsZero() && v.o.Status.Reason != rollout.ReasonMemberBusy && v.o.Status.Reason != rollout.ReasonNoMemberAnswers {
		if d, starts := v.rehearseAhead(); starts {
			return d, true
		}
		return v.wait(rollout.ReasonCoolingDown, step.Index, v.cooldownLeft(), cooldown), true
	}
	// Otherwise the next problem would seem to last since the earlier one, and halt the rollout at once.
	d := v.waitVisibly(rollout.ReasonCoolingDown, step.Index, v.cooldownLeft(), "all members are healthy again: "+cooldown)
	d.Write.Record.Step.ProblemAt, d.Write.Record.Step.LowestApplied = time.Time{}, 0
	return d, true
}

// hidesCooldown says that the status still shows what came before the cool-down of a step.
func (v *view) hidesCooldown(d Decision) bool {
	coolsDown := d.Outcome == Waiting && d.Reason == rollout.ReasonCoolingDown && v.rec.Step.Replaces()
	showsSomethingElse := v.o.Status.Phase == rollout.PhaseRolling && v.o.Status.Reason != rollout.ReasonCoolingDown
	return coolsDown && showsSomethingElse && !v.rec.Jobs.UnderWay()
}

// cooldownText says "at least", because an unproven liveness probe or a restart lengthens the wait.
func (v *view) cooldownText() string {
	end := v.o.Now.Add(v.restOfCooldown()).UTC()
	return v.o.Set.PodName(v.rec.Step.Index) + " is Ready; watching it at least until " + end.Format("15:04:05 MST")
}

// notReady waits for a new pod that is starting, and halts after ReadyTimeout.
func (v *view) notReady(step rollout.Step, pod snapshot.Pod) Decision {
	name := v.o.Set.PodName(step.Index)
	if !v.late(step) {
		return v.waitUntilLate(rollout.ReasonNotReady, step.Index, inASecond, name+" is starting: "+cmp.Or(pod.Detail, "not Ready yet"))
	}
	reason := rollout.ReasonNotReady
	switch pod.Trouble {
	case snapshot.Unschedulable:
		reason = rollout.ReasonUnschedulable
	case snapshot.CrashLoop, snapshot.ImageTrouble, snapshot.ConfigTrouble:
		reason = rollout.ReasonPodBroken
	}
	d := v.halt(reason, step.Index, fmt.Sprintf("%s is not Ready %s after its creation: %s", name, v.o.Limits.ReadyTimeout, cmp.Or(pod.Detail, "no reason given")))
	betweenCrashes := !pod.FirstRun && pod.Started.After(pod.Created)
	d.Write.Record.PassingHalt = pod.Trouble != snapshot.CrashLoop && pod.Trouble != snapshot.ConfigTrouble && !betweenCrashes
	return d
}

// unhealthy handles a replaced pod that is Ready while some member is not healthy. All
// members must stay healthy, not only the new one. For HealthTimeout it only waits. Then:
//
//   - An alarm halts the rollout at once.
//   - Members that are only behind halt it when the slowest one has applied nothing more
//     for another HealthTimeout. Loading a snapshot of a large database takes minutes.
//   - Any other problem halts it when it lasts for ten more seconds, because one lost
//     answer proves nothing.
//   - A difference between the revisions of two members halts it only once it is confirmed.
//
// The step records when a problem was first seen, and how far the slowest member was.
func (v *view) unhealthy(step rollout.Step, health guard.Verdict) Decision {
	problem := explain(health)
	wait := v.wait(rollout.ReasonNotHealthy, step.Index, inASecond, problem)
	mayDiffer := !health.Get(guard.RevisionsConsistent).Passed
	if !v.rec.Mismatch.Confirmed {
		health = health.Without(guard.RevisionsConsistent)
	}
	if health.Allows() || v.since(v.o.Pod(step.Index).UpSince()) < v.o.Limits.HealthTimeout {
		return wait
	}
	if len(v.o.Alarms) > 0 && len(health.Objections().Only(guard.NoAlarms)) > 0 {
		return v.halt(rollout.ReasonNotHealthy, step.Index, problem)
	}
	mayLast := min(10*time.Second, v.o.Limits.HealthTimeout)
	lowestApplied := uint64(0) // stays 0 unless members are only behind
	if v.onlyBehind(health) {
		slowest := slices.MinFunc(v.o.Members, func(a, b snapshot.Member) int { return cmp.Compare(a.Last.Applied, b.Last.Applied) })
		mayLast, lowestApplied = v.o.Limits.HealthTimeout, slowest.Last.Applied
	}
	sameKind := (lowestApplied > 0) == (step.LowestApplied > 0)
	problemAt := step.ProblemAt
	if mayDiffer && v.rec.Mismatch.Confirmed { // it has lasted since its first reading
		problemAt = cmp.Or(problemAt, v.rec.Mismatch.Since)
	}
	sameProblem := !problemAt.IsZero() && sameKind
	catchingUp := lowestApplied > step.LowestApplied
	switch {
	case sameProblem && v.since(problemAt) < mayLast:
		return wait
	case sameProblem && !catchingUp:
		d := v.halt(rollout.ReasonNotHealthy, step.Index, fmt.Sprintf("still not healthy after %s: %s", mayLast, problem))
		d.Write.Record.PassingHalt = !mayDiffer // under load, different data is seldom seen
		return d
	}
	d := v.waitVisibly(rollout.ReasonNotHealthy, step.Index, inASecond, problem)
	d.Write.Record.Step.ProblemAt, d.Write.Record.Step.LowestApplied = v.o.Now, lowestApplied
	return d
}

// onlyBehind says that members are behind the leader and nothing else is wrong. Then etcdroll halts
// the rollout only if the slowest member makes no more progress. A failed linearizable read is ignored, because a member that is
// far behind cannot answer it in time.
func (v *view) onlyBehind(health guard.Verdict) bool {
	others := health.Without(guard.CaughtUp, guard.LinearizableRead)
	return v.o.Commit > 0 && len(v.o.Members) > 0 && !health.Get(guard.CaughtUp).Passed && len(others.Objections()) == 0
}
