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

// broken says that the pod at index i is outdated and will not become Ready by waiting: it
// has a lasting problem, or has been down for HealthTimeout.
func (v *view) broken(i int) bool {
	p := v.o.Pod(i)
	return v.o.OutdatedAt(i) && p.Owned && !p.Terminating && !p.Ready &&
		(p.Trouble != guard.NoTrouble || v.since(p.ReadyChanged) >= v.o.Limits.HealthTimeout)
}

// highestBrokenOutdated is the index of the broken pod to replace first; -1 when there is none. A broken pod on
// the new revision does not count, because Kubernetes would create it again from the same broken template.
func (v *view) highestBrokenOutdated() int {
	for _, i := range slices.Backward(v.o.Outdated()) {
		if v.broken(i) {
			return i
		}
	}
	return -1
}

// brokenPod deletes an outdated pod that does not become Ready, if the other members keep a
// quorum. It cannot wait for Kubernetes, because under OrderedReady the controller
// replaces no pod at all while one is down.
//
// With RollingUpdate, only the highest outdated pod can get the new revision: lowering the
// partition further would let Kubernetes replace the pods above too. Kubernetes creates a lower pod on
// the current revision, which helps only if the pod was on another one.
func brokenPod(v *view) (Decision, bool) {
	highest, broken := v.highestOutdated(), v.highestBrokenOutdated()
	if broken < 0 {
		return Decision{}, false
	}
	kind := StepDelete
	if v.o.Set.Strategy == guard.RollingUpdate && broken == highest {
		kind = StepRecover // lowers the partition too
	}
	if kind == StepDelete && v.comesBackUnchanged(broken) {
		return v.block(ReasonOtherPodBroken, broken, v.judge(guard.Plan{Pod: highest}).Objections(),
			fmt.Sprintf("%s is down, and Kubernetes would create it from the same template again", v.o.Set.PodName(broken))), true
	}
	verdict := v.judge(guard.Plan{Pod: broken, PodBroken: true})
	if !verdict.Allows() {
		reason := v.gateReason(verdict)
		return v.block(reason, broken, verdict, explain(verdict)+v.deleteHint(reason, broken)), true
	}
	if v.needsLeaderMove(broken) { // a member can lead although its pod is not Ready
		return v.moveLeader(broken), true
	}
	return v.replaceBroken(broken, kind, verdict), true
}

// comesBackUnchanged says that Kubernetes would create a deleted pod on the same revision again, so that deleting
// a broken pod would not repair it. With RollingUpdate, a pod of a locked StatefulSet gets the current revision.
// With OnDelete, it gets the new one.
func (v *view) comesBackUnchanged(index int) bool {
	return v.o.Set.Strategy == guard.RollingUpdate && v.o.Pod(index).Revision == v.o.Set.CurrentRevision
}

// deleteHint is the command with which a person deletes a broken pod; "" when that is not needed or
// would not help. Without a quorum etcdroll deletes no pod, not even a broken one, and a single
// replica has no quorum without its only pod.
func (v *view) deleteHint(reason Reason, index int) string {
	pod := v.o.Pod(index)
	mayRun := v.o.Member(index).Reached || !noProcessRuns(pod.Trouble)
	if reason != ReasonNoQuorum || v.comesBackUnchanged(index) || mayRun {
		return ""
	}
	name := v.o.Set.PodName(index)
	return fmt.Sprintf("; %s is broken on revision %s; to have Kubernetes create it from another revision, run: kubectl -n %s delete pod %s", name, pod.Revision, v.o.Set.Namespace, name)
}

// noProcessRuns says that etcd certainly does not run in a pod with this trouble, so that a delete
// cannot stop a healthy member. A member that only does not answer may run: the fault may be in the
// network of the function.
func noProcessRuns(t guard.Trouble) bool {
	return t == guard.CrashLoop || t == guard.ImageTrouble || t == guard.ConfigTrouble
}

func (v *view) mayDelete() bool { return v.o.MayDelete == guard.Yes }

// replaceBroken deletes a broken pod, so that Kubernetes creates it again. It halts when
// this was tried too often, or when etcdroll has no right to delete pods.
func (v *view) replaceBroken(index int, kind StepKind, verdict guard.Verdict) Decision {
	if d, tooOften := v.outOfAttempts(index); tooOften {
		return d
	}
	name := v.o.Set.PodName(index)
	switch {
	case v.o.MayDelete == guard.Unknown:
		return v.readFirst(RightToDelete)
	case !v.mayDelete():
		return v.halt(ReasonDeleteNeeded, index, fmt.Sprintf("%s is broken and etcdroll may not delete pods; run: kubectl -n %s delete pod %s, and resume the rollout", name, v.o.Set.Namespace, name))
	}
	return v.takeDown(kind, ReasonRecovered, index, verdict, name+" is broken; etcdroll deletes it, and Kubernetes creates it again")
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
		return v.block(v.gateReason(verdict), next, verdict, explain(verdict)), true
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
	case v.o.Set.Strategy != guard.OnDelete:
		return v.takeDown(StepReplace, ReasonReplacing, next, verdict, "Kubernetes may now replace "+name), true
	case v.o.MayDelete == guard.Unknown:
		return v.readFirst(RightToDelete), true
	case !v.mayDelete():
		// Blocked, not halted: the rollout goes on when a person deletes the pod.
		return v.block(ReasonDeleteNeeded, next, nil, fmt.Sprintf("%s is next and etcdroll may not delete pods; run: kubectl -n %s delete pod %s", name, v.o.Set.Namespace, name)), true
	}
	return v.takeDown(StepDelete, ReasonReplacing, next, verdict, name+" is deleted"), true
}

// takeDown is the only function that takes a pod down. Its callers have checked that all gates pass for this pod,
// that its member does not lead, and that the StatefulSet is locked (or uses OnDelete).
func (v *view) takeDown(kind StepKind, reason Reason, index int, verdict guard.Verdict, message string) Decision {
	d := v.step(kind, reason, index, message)
	d.Verdict = verdict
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
	r.Step, r.BlockedBy = step, nil
	r.Attempts[index]++
	r.Pods[index] = PodRecord{Began: v.o.Now}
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
