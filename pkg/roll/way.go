package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// replaceNextPod chooses the way in which the next pod gets the new template: the partition, the current revision, a
// deletion, or a command for a person. It is the last rule, so the table and the gates allow it, and the member does
// not lead.
func replaceNextPod(v *view) (Decision, bool) {
	const recreated = "; etcdroll deletes it, and Kubernetes creates it again"
	index := v.next.pod
	if d, tooOften := v.outOfAttempts(index); tooOften {
		return d, true
	}
	name, down := v.o.Set.PodName(index), v.o.state(index).down()
	verdict, rolling := v.judge(v.o.planFor(index)), v.o.Set.Strategy == guard.RollingUpdate
	why, reason := name+" is next", ReasonDeleteNeeded
	if down {
		why, reason = name+" is broken", ReasonOtherPodBroken
	}
	// Kubernetes replaces no pod while one is not Ready. The partition then still says what a deleted pod gets, but it
	// can do so only for the highest outdated one.
	byPartition := rolling && index == v.o.highestOutdated() && len(v.o.Serving)+len(v.o.awaitingRepair(index)) == 0
	repairing := v.rec.Promotion != nil || v.o.Set.CurrentRevision == v.target() && v.target() != cmp.Or(v.o.base(), v.target())
	recovers, deletionHelps := byPartition && down && !repairing, v.deletionHelps(index)
	switch {
	case byPartition && !down:
		return v.takeDown(StepReplace, ReasonReplacing, index, verdict, "Kubernetes may now replace "+name), true
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(index), true
	case v.mayPromote() && !v.o.RecreatesWithNewTemplate() && !(recovers && deletionHelps):
		return v.promote(index), true
	case !deletionHelps && !recovers:
		d := v.report(reason, index, nil, why+", and etcdroll may not patch statefulsets/status")
		return v.withCommand(d, "to give it the new template, run", v.repairCommand(index)), true
	case !v.mayDelete():
		d, command := v.report(ReasonDeleteNeeded, index, nil, why+" and etcdroll may not delete pods"), v.deleteCommand(index)
		if !deletionHelps {
			command = cmp.Or(v.repairCommand(index), command)
		}
		// A pod may still start after a revert, and a person may be in the middle of a command. Neither must end in a halt.
		mayStart := v.o.Pod(index).Trouble == guard.NoTrouble && v.since(v.o.Pod(index).ReadyChanged) < v.o.Limits.HealthTimeout
		if !mayStart && (recovers || down && !rolling && v.o.Record.Command == "") {
			return v.halt(ReasonDeleteNeeded, index, d.Message+"; run: "+command), true
		}
		return v.withCommand(d, "run", command), true
	case recovers:
		return v.takeDown(StepRecover, ReasonRecovered, index, verdict, why+recreated), true
	case down:
		return v.takeDown(StepDelete, ReasonRecovered, index, verdict, why+recreated), true
	}
	return v.takeDown(StepDelete, ReasonReplacing, index, verdict, name+" is deleted"), true
}

// deletionHelps says that Kubernetes would create the pod from the new template. One that is down on an abandoned
// template is better off with the current one, too.
func (v *view) deletionHelps(index int) bool {
	return v.o.RecreatesWithNewTemplate() || v.o.state(index).down() && v.o.Pod(index).Exists && v.o.Pod(index).Revision != v.o.Set.CurrentRevision
}

// takeDown is the only function that takes a pod down. Its callers have checked that all gates pass for this pod,
// that its member does not lead, and that the StatefulSet is locked (or uses OnDelete).
func (v *view) takeDown(kind StepKind, reason Reason, index int, verdict guard.Verdict, message string) Decision {
	d := v.step(kind, reason, index, message)
	d.Verdict, d.Unready = verdict, slices.Concat(v.o.Serving, v.o.awaitingRepair(index))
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
		r.noteOverride(f.Gate, f.Override)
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

func (v *view) mayDelete() bool { return v.o.MayDelete == guard.Yes }

// readRights asks for the rights that the replacement of this pod may need.
func (v *view) readRights(index int) Decision {
	d := v.readFirst(RightToDelete)
	d.Pod = index
	return d
}
