package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// changingTemplate halts when the template changes faster than it can be rolled out. Probably two tools overwrite
// each other's template, and each change would cost another restart of a member.
func changingTemplate(v *view) (Decision, bool) {
	if n := len(v.rec.RecentRevisions); n > v.o.Limits.RevisionsPerHour {
		return v.halt(ReasonRevisionFlapping, noPod, fmt.Sprintf("there were %d templates within an hour, and none was rolled out completely", n)), true
	}
	return Decision{}, false
}

// membersNotAsked asks for the state of all members. The next rules take a member down, so
// they need to know it.
func membersNotAsked(v *view) (Decision, bool) {
	if v.o.Probed {
		return Decision{}, false
	}
	return v.readFirst(Members), true
}

// failedGates reports every gate that does not pass. If only the cool-down is not over
// yet, or clients and peers are still reconnecting, it waits.
func failedGates(v *view) (Decision, bool) {
	next := v.nextPod()
	verdict := v.judge(guard.Plan{Pod: next})
	if verdict.Allows() {
		return Decision{}, false
	}
	needsMoreThanTime := func(f guard.Finding) bool { return !f.Temporary }
	if slices.ContainsFunc(verdict.Without(guard.ReadyLongEnough).Objections(), needsMoreThanTime) {
		return v.withRepairForAPerson(v.report(v.gateReason(verdict), next, verdict, explain(verdict))), true
	}
	if cooldown := verdict.Get(guard.ReadyLongEnough); cooldown.Blocks() {
		return v.wait(ReasonCoolingDown, next, v.cooldownLeft(), cooldown.Measured), true
	}
	return v.reconnecting(next, verdict), true
}

// reconnecting waits for clients and peers. It says so once on the StatefulSet, because no setting explains this wait.
func (v *view) reconnecting(next int, verdict guard.Verdict) Decision {
	message := verdict.Get(guard.OthersReachable).Measured
	d := v.step(StepNote, ReasonReconnecting, next, message)
	d.Outcome, d.After, d.Verdict = Waiting, v.waitingTime(inASecond), verdict
	d.Write.Record.BlockedBy, d.Write.Record.About = nil, v.about(ReasonReconnecting, next, verdict)
	return v.unlessReported(d)
}

// moveLeaderFirst moves the leadership to another member before the leader's pod is
// replaced.
func moveLeaderFirst(v *view) (Decision, bool) {
	next := v.nextPod()
	if !v.needsLeaderMove(next) {
		return Decision{}, false
	}
	return v.moveLeader(next), true
}

// waitAfterMove gives clients time to reconnect after a leader move, before the next interruption.
func waitAfterMove(v *view) (Decision, bool) {
	neverMoved := v.rec.MovedAt.IsZero()
	cooldown := v.o.Limits.MoveCooldown()
	left := cooldown - v.since(v.rec.MovedAt)
	if neverMoved || left <= 0 {
		return Decision{}, false
	}
	return v.wait(ReasonMovingLeader, v.nextPod(), v.waitingTime(left), fmt.Sprintf("waiting %s after moving the leader, so that clients can reconnect", cooldown)), true
}

// replaceNextPod replaces the next pod. It is the last rule, so all gates pass, and the
// member of this pod does not lead.
func replaceNextPod(v *view) (Decision, bool) {
	next := v.nextPod()
	if d, tooOften := v.outOfAttempts(next); tooOften {
		return d, true
	}
	verdict := v.judge(guard.Plan{Pod: next})
	name := v.o.Set.PodName(next)
	switch {
	case v.o.Set.Strategy != guard.OnDelete && len(v.alarmed) == 0: // Kubernetes replaces no pod while one is not Ready
		return v.takeDown(StepReplace, ReasonReplacing, next, verdict, "Kubernetes may now replace "+name), true
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(next), true
	case !v.o.RecreatesWithNewTemplate() && v.mayPromote():
		return v.promote(next), true
	case !v.o.RecreatesWithNewTemplate():
		return v.withCommand(v.report(ReasonDeleteNeeded, next, nil, name+" is next and etcdroll may not patch statefulsets/status"), "run", v.repairCommand(next)), true
	case !v.mayDelete():
		// Blocked, not halted: the rollout goes on when a person deletes the pod.
		return v.withCommand(v.report(ReasonDeleteNeeded, next, nil, name+" is next and etcdroll may not delete pods"), "run", v.repairCommand(next)), true
	}
	return v.takeDown(StepDelete, ReasonReplacing, next, verdict, name+" is deleted"), true
}

// takeDown is the only function that takes a pod down. Its callers have checked that all gates pass for this pod,
// that its member does not lead, and that the StatefulSet is locked (or uses OnDelete).
func (v *view) takeDown(kind StepKind, reason Reason, index int, verdict guard.Verdict, message string) Decision {
	d := v.step(kind, reason, index, message)
	d.Verdict, d.Unready = verdict, slices.Concat(v.alarmed, v.o.awaitingRepair(index))
	pod := v.o.Pod(index)
	step := &Step{Kind: kind, Index: index, PodUID: pod.UID, Target: v.target(), Partition: v.o.Set.Partition, Started: v.o.Now}
	if step.loweredPartition() {
		d.Write.Partition, d.Write.SetPartition, step.Partition = index, true, index
	}
	if kind != StepReplace { // for StepReplace, Kubernetes deletes the pod
		d.Effect = Effect{Kind: DeletePod, Index: index, PodUID: pod.UID}
	}
	r := &d.Write.Record
	r.rememberMembers(v.o.Snapshot)
	r.begin(step)
	for _, f := range verdict.Overridden() {
		line := string(f.Gate) + ": " + f.Override
		if !slices.Contains(r.Overrides, line) {
			r.Overrides = append(r.Overrides, line)
		}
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
		return v.halt(ReasonPartitionContention, index, fmt.Sprintf("%s sets partition during the rollout (%d times); Kubernetes created %s on the old revision again", tool, v.rec.Contention, name)), true
	}
	return v.halt(ReasonAttemptsExhausted, index, fmt.Sprintf("etcdroll has tried %d times to replace %s", n, name)), true
}

// gateReason finds the reason to report when gates fail. One fault can make many gates fail, so
// the first case that applies is the likely cause of the others.
func (v *view) gateReason(verdict guard.Verdict) Reason {
	answering, anyReady, readyButUnreachable, neverStarted := 0, false, false, false
	leaders := map[guard.ID]bool{}
	for i := range v.o.Set.PodCount() {
		pod, m := v.o.Pod(i), v.o.Member(i)
		anyReady = anyReady || pod.Ready
		readyButUnreachable = readyButUnreachable || pod.Ready && !m.Reached
		if m.Reached {
			answering++
			leaders[m.Leader] = true
		}
		for _, p := range m.Peers {
			neverStarted = neverStarted || p.Name == "" // a member gets its name when it starts
		}
	}
	quorum := v.o.Set.Replicas/2 + 1
	switch {
	case answering == 0 && anyReady:
		return ReasonNoMemberAnswers
	case answering < quorum:
		return ReasonNoQuorum
	case len(leaders) > 1:
		return ReasonMembersDisagree
	case readyButUnreachable:
		return ReasonMemberUnreachable
	case neverStarted:
		return ReasonMemberNeverStarted
	case !verdict.Get(guard.RevisionsConsistent).Passed:
		return ReasonDataMismatch
	}
	return ReasonGatesFailed
}
