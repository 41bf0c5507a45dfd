package roll

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// broken says that the pod at index i is outdated and will not become Ready by waiting: it has a lasting problem, or
// has been down for HealthTimeout. A pod on the new revision does not count, because Kubernetes would create it from
// the same template again. Nor does one on a silent node, which would not stop.
func (o Observed) broken(i int) bool {
	p := o.Pod(i)
	return o.OutdatedAt(i) && p.Owned && !p.Terminating && !p.Ready && !p.NodeSilent &&
		(p.Trouble != guard.NoTrouble || o.Now.Sub(p.ReadyChanged) >= o.Limits.HealthTimeout)
}

// heldBack says that Kubernetes would not create the pod at index i now. Under OrderedReady it waits for all lower pods.
func (o Observed) heldBack(i int) bool {
	lower := o.Pods[:min(max(0, i), len(o.Pods))]
	return o.Set.Management != guard.Parallel && slices.ContainsFunc(lower, func(p guard.Pod) bool { return !p.Usable() })
}

// awaitingRepair lists the pods that are down besides this one, and that the new template may cure.
func (o Observed) awaitingRepair(besides int) (down []int) {
	for i := range o.Set.PodCount() {
		if i != besides && !o.Member(i).Reached && (o.broken(i) || !o.Pod(i).Exists) {
			down = append(down, i)
		}
	}
	return down
}

// firstBroken is the index of the broken pod to replace first; -1 when there is none. It is the lowest, because the
// others may be held back by it. Under the alarm NOSPACE, one lost answer must not cost a pod that would not come back.
func (v *view) firstBroken() int {
	for i := range v.o.Set.PodCount() {
		if v.o.broken(i) && (!mayBeAlarmed(v.o.Pod(i)) || !v.heldBackByAlarm(i)) {
			return i
		}
	}
	return -1
}

// repairPlan is the plan to replace a pod that is down. If its member is down too, this costs no voter, so other
// broken pods do not stand in the way.
func (v *view) repairPlan(index int) guard.Plan {
	plan := guard.Plan{Pod: index, PodBroken: true}
	if v.o.Member(index).Reached || v.o.Pod(index).Ready {
		return plan
	}
	return plan.Despite(v.o.awaitingRepair(index)...)
}

// brokenPod deletes an outdated pod that does not become Ready, if the other members keep a quorum. It cannot wait for
// Kubernetes, because under OrderedReady the controller replaces no pod at all while one is down.
func brokenPod(v *view) (Decision, bool) {
	index := v.firstBroken()
	if index < 0 {
		return Decision{}, false
	}
	verdict := v.judge(v.repairPlan(index))
	switch reason := v.gateReason(verdict); {
	case !verdict.Allows() && reason == ReasonNoQuorum:
		return v.withoutQuorum(v.report(reason, index, verdict, explain(verdict))), true
	case !verdict.Allows():
		return v.block(reason, index, verdict, explain(verdict)), true
	case v.needsLeaderMove(index): // a member can lead although its pod is not Ready
		return v.moveLeader(index), true
	}
	return v.replaceBroken(index, verdict), true
}

// replaceBroken gives a broken pod the new template. It halts when this was tried too often, or when etcdroll has no
// right to delete pods.
//
// The partition can do this only for the highest outdated pod, and only until the pod is deleted again. So etcdroll
// prefers to change the current revision, unless that is the revision that worked before this pod broke.
func (v *view) replaceBroken(index int, verdict guard.Verdict) Decision {
	if d, tooOften := v.outOfAttempts(index); tooOften {
		return d
	}
	name, kind := v.o.Set.PodName(index), StepDelete
	if v.o.Set.Strategy == guard.RollingUpdate && index == v.highestOutdated() && len(v.o.awaitingRepair(index)) == 0 && v.rec.Promotion == nil {
		kind = StepRecover // lowers the partition too
	}
	unchanged := v.comesBackUnchanged(index)
	switch {
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(index)
	case v.mayPromote() && !v.o.RecreatesWithNewTemplate() && (unchanged || kind == StepDelete):
		return v.promote(index)
	case unchanged && kind == StepDelete:
		d := v.report(ReasonOtherPodBroken, index, v.judge(guard.Plan{Pod: v.highestOutdated()}).Objections(),
			name+" is down, and Kubernetes would create it from the same template again")
		return v.withCommand(d, "to give it the new template, run", v.repairCommand(index))
	case !v.mayDelete() && kind == StepDelete && (v.o.Set.Strategy == guard.RollingUpdate || v.o.Record.Command != ""):
		// A person may be in the middle of a repair that began with another command. It must not end in a halt.
		return v.withCommand(v.report(ReasonDeleteNeeded, index, nil, name+" is broken and etcdroll may not delete pods"), "run", v.deleteCommand(index))
	case !v.mayDelete():
		command := v.deleteCommand(index)
		if unchanged {
			command = cmp.Or(v.repairCommand(index), command)
		}
		return v.halt(ReasonDeleteNeeded, index, name+" is broken and etcdroll may not delete pods; run: "+command)
	}
	return v.takeDown(kind, ReasonRecovered, index, verdict, name+" is broken; etcdroll deletes it, and Kubernetes creates it again")
}

// missingPod lets Kubernetes create a missing pod from the new template. It may be unable to use the old one, for
// example after its PriorityClass was deleted.
func missingPod(v *view) (Decision, bool) {
	index := slices.IndexFunc(v.o.Pods, func(p guard.Pod) bool { return !p.Exists })
	switch {
	case index < 0 || v.o.heldBack(index) || v.o.RecreatesWithNewTemplate() || v.rec.Attempts[index] >= v.o.Limits.Attempts:
		return Decision{}, false
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	verdict := v.judge(v.repairPlan(index))
	switch {
	case !verdict.Allows():
		return Decision{}, false
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(index), true
	case !v.mayPromote():
		return Decision{}, false
	}
	d := v.promote(index)
	d.Write.Record.begin(&Step{Kind: StepDelete, Index: index, Target: v.target(), Partition: v.o.Set.Partition, Started: v.o.Now})
	return d, true
}

// comesBackUnchanged says that Kubernetes would create a deleted pod on the same revision again, so that deleting
// a broken pod would not repair it. With RollingUpdate, a pod of a locked StatefulSet gets the current revision.
// With OnDelete, it gets the new one.
func (v *view) comesBackUnchanged(index int) bool {
	return v.o.Set.Strategy == guard.RollingUpdate && v.o.Pod(index).Revision == v.o.Set.CurrentRevision
}

// withoutQuorum adds to a block how a person repairs the next pod. Without a quorum etcdroll deletes no pod, not even
// a broken one, and a single replica has no quorum without its only pod.
func (v *view) withoutQuorum(d Decision) Decision {
	index := v.firstBroken()
	if index < 0 || v.o.Member(index).Reached || !noProcessRuns(v.o.Pod(index).Trouble) || v.o.heldBack(index) {
		return v.unlessReported(d)
	}
	purpose := fmt.Sprintf("%s is broken on revision %s; to have Kubernetes create it from another revision, run", v.o.Set.PodName(index), v.o.Pod(index).Revision)
	if !v.comesBackUnchanged(index) {
		return v.withCommand(d, purpose, v.deleteCommand(index))
	}
	plan := v.repairPlan(index)
	for i := range v.o.Set.PodCount() {
		if !v.o.Member(i).Reached {
			plan = plan.Despite(i)
		}
	}
	switch {
	case !v.judge(plan).Only(guard.TemplateSafe, guard.ChangeSafe, guard.UpgradeSupported).Allows():
		return v.unlessReported(d)
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(index)
	case v.mayPromote():
		return v.promote(index)
	}
	return v.withCommand(d, purpose, v.repairCommand(index))
}

// withRepairForAPerson adds to a block how a person gives the new template to a pod that etcdroll leaves alone: one that
// is missing, or Ready without answering.
func (v *view) withRepairForAPerson(d Decision) Decision {
	for i := range v.o.Set.PodCount() {
		pod, problem := v.o.Pod(i), v.o.Member(i).Problem
		hangs := pod.Usable() && (problem == guard.Unreachable || problem == guard.TimedOut) && !v.o.Member(i).Reached && v.o.OutdatedAt(i)
		if (hangs || !pod.Exists && !v.o.RecreatesWithNewTemplate()) && v.judge(v.repairPlan(i)).Allows() {
			return v.withCommand(d, "if "+v.o.Set.PodName(i)+" needs the new template, run", v.repairCommand(i))
		}
	}
	return v.unlessReported(d)
}

// noProcessRuns says that etcd certainly does not run in a pod with this trouble, so that a delete
// cannot stop a healthy member. A member that only does not answer may run: the fault may be in the
// network of the function.
func noProcessRuns(t guard.Trouble) bool { return t != guard.NoTrouble }

func (v *view) mayDelete() bool { return v.o.MayDelete == guard.Yes }

// readRights asks for the rights that the replacement of this pod may need.
func (v *view) readRights(index int) Decision {
	d := v.readFirst(RightToDelete)
	d.Pod = index
	return d
}

func (v *view) deleteCommand(index int) string {
	return fmt.Sprintf("kubectl -n %s delete pod %s", v.o.Set.Namespace, v.o.Set.PodName(index))
}

// repairCommand gives the new template to this pod, and lets Kubernetes replace no other one. It is "" if a shell could
// interpret the name of the revision, which comes from a field that people can write.
func (v *view) repairCommand(index int) string {
	promote := fmt.Sprintf(`kubectl -n %s patch statefulset %s --subresource=status --type=merge -p '{"status":{"currentRevision":"%s"}}'`,
		v.o.Set.Namespace, v.o.Set.Name, v.target())
	switch {
	case v.o.RecreatesWithNewTemplate():
		return v.deleteCommand(index)
	case !guard.IsPlainName(v.target()):
		return ""
	case !v.o.Pod(index).Exists:
		return promote
	}
	return promote + " && " + v.deleteCommand(index)
}
