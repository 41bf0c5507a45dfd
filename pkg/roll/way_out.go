package roll

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// blockWithWayOut reports gates that do not pass. If waiting may not help, the message ends with a command that does.
func (v *view) blockWithWayOut(r Reason, verdict guard.Verdict, message string) Decision {
	d, index, quorum := v.report(r, v.next.pod, verdict, message), v.podForAPerson(), v.o.hasQuorum()
	switch {
	case v.o.cannotScaleDown() && index == noPod && v.judge(guard.HealthOnly).Get(guard.QuorumRemains).Passed:
		command := v.deleteCommand(v.o.Set.Replicas)
		for i := v.o.Set.Replicas + 1; i < guard.MaxReplicas; i++ { // the status says how many are left, but not which
			command += " " + v.o.Set.PodName(i)
		}
		return v.withCommand(d, "Kubernetes scales down only while all pods are Ready; to do it now, run", command+" --ignore-not-found")
	case v.o.membersWereExchanged():
		return v.withCommand(d, "if you have restored the cluster or replaced the member, run",
			fmt.Sprintf("kubectl -n %s annotate statefulset %s etcdroll.dev/rollout-", v.o.Set.Namespace, v.o.Set.Name))
	case index == noPod:
		return v.withCommand(d, wakePurpose, v.wakeCommand())
	}
	down := v.o.podsWhere(func(i int) bool { return !v.o.Member(i).Reached || quorum && !serves(v.o.Member(i)) })
	plan := guard.Plan{Pod: index, PodBroken: true}.Despite(down...)
	// The deletion of a pod whose member does not serve costs no voter. So once the other gates have had time to pass,
	// or cannot pass for want of a quorum, only the template must be safe.
	stop := v.rec.openStop()
	verdict, urgent := v.judge(plan), !quorum || stop.Phase == PhaseBlocked && v.since(stop.From) >= v.o.Limits.HealthTimeout
	if urgent {
		verdict = verdict.Only(guard.TemplateSafe, guard.ChangeSafe, guard.UpgradeSupported)
	}
	name, certain := v.o.Set.PodName(index), index == v.next.pod && v.o.state(index).down()
	switch {
	case certain && urgent && v.deletionHelps(index) && !v.o.RecreatesWithNewTemplate():
		return v.withCommand(d, name+" is broken; to have Kubernetes create it from the current revision, run", v.deleteCommand(index))
	case !verdict.Allows():
		return v.unlessReported(d)
	case v.o.RecreatesWithNewTemplate() || !certain || quorum || v.waitOf(v.next) != noWait:
	case v.o.MayDelete == guard.Unknown:
		return v.readRights(index)
	case v.mayPromote():
		return v.promote(index)
	}
	return v.withCommand(d, "if "+name+" needs the new template, run", v.repairCommand(index))
}

// podForAPerson is a pod that the new template may cure, and that etcdroll does not replace itself: it deletes none
// while a gate fails, and none that is Ready without serving. If no member serves, the fault may be in the network of the
// function, so silence alone is no evidence.
func (v *view) podForAPerson() int {
	quorum, found := v.o.hasQuorum(), noPod
	if pod := v.o.Pod(v.next.pod); v.o.planFor(v.next.pod).PodBroken && (quorum || !pod.Exists || pod.Trouble != guard.NoTrouble) {
		return v.next.pod
	}
	for i, pod := range slices.Backward(v.o.Pods) {
		m, state := v.o.Member(i), v.o.state(i)
		neverWorked := v.o.base() != "" && pod.Revision != v.o.base()
		fails := m.Reached || (m.Problem == guard.Unreachable || m.Problem == guard.TimedOut) && (quorum || neverWorked)
		switch {
		case v.o.heldBack(i):
		case !quorum && state == podWaiting && !m.Reached: // it may bring the quorum back
			return noPod
		case v.o.lacksTarget(i) && (fails && (state == podSilent || !quorum) || state.down() && v.since(pod.Created) >= v.o.Limits.ReadyTimeout && (quorum || pod.Started.IsZero())):
			found = i
		}
	}
	return found
}

func (o Observed) membersWereExchanged() bool {
	return membersMatch(o.Snapshot, guard.Baseline{}) && !membersMatch(o.Snapshot, o.Baseline)
}

// membersMatch says that the members agree with each other, with the replicas, and with what is known of them.
func membersMatch(s guard.Snapshot, known guard.Baseline) bool {
	s.Baseline = known
	return guard.JudgeGate(guard.MembershipMatches, s, guard.HealthOnly).Passed
}

// withCommand ends the message of a report with a command for a person, and makes it a block.
func (v *view) withCommand(d Decision, purpose, command string) Decision {
	if command != "" {
		const room = 1000 // the annotation cuts a long message at its end
		d.Message = shortened(d.Message, room) + "; " + purpose + ": " + command
		d.Write.Status.Message, d.Write.Record.Command = d.Message, command
	}
	return v.unlessReported(d)
}

func shortened(text string, characters int) string {
	if all := []rune(text); len(all) > characters {
		return string(all[:characters]) + "..."
	}
	return text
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

func (v *view) pluginCommand(verb string) string {
	return fmt.Sprintf("kubectl etcdroll %s %s -n %s", verb, v.o.Set.Name, v.o.Set.Namespace)
}
