package roll

import (
	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Explanation tells people what a Reason says about the rollout, and what they should do. Its command has placeholders;
// Observed.Advice has real names.
type Explanation struct {
	Reason  rollout.Reason
	Meaning string
	Remedy  string // Advice as text
	Advice  advice.Advice
}

func because(r rollout.Reason, meaning string, advice advice.Advice) Explanation {
	return Explanation{r, meaning, advice.String(), advice}
}

// normal explains a reason that needs no person.
func normal(r rollout.Reason, meaning string) Explanation {
	return because(r, meaning, advice.Say(nothing))
}

const (
	nothing           = "Nothing to do."
	resume            = "kubectl etcdroll resume NAME"
	showStatus        = "kubectl etcdroll status NAME"
	showManagers      = "kubectl get statefulset NAME -o yaml --show-managed-fields"
	partitionRule     = "A partition in your manifest must equal the replicas, and a tool that corrects drift, such as Argo CD or Flux, must ignore this field."
	revertIfAtFault   = "Revert the template only if the error is about something that it changes."
	waitForKubernetes = "Wait. If this takes minutes, check whether kube-controller-manager runs."
	waitForLeader     = "Wait a minute. If this does not end, check the network between the members."
	useNewTemplate    = "follow " + runbook.Address + "pods-that-need-the-new-template"
)

// Reasons explains each reason. The table in docs/reasons.md is generated from this list.
var Reasons = []Explanation{
	normal(rollout.ReasonConverged, "All pods run the latest template, and the StatefulSet is locked. All members were healthy when the rollout ended."),
	normal(rollout.ReasonPartitionHandedBack, "etcdroll no longer owns the field partition. So your deployment tool can apply the manifest without a conflict."),
	normal(rollout.ReasonStaleEvent, "etcdroll has ignored an event that is outdated, or that may not start a rollout."),
	because(rollout.ReasonNotManaged, "The StatefulSet does not have the label etcdroll.dev/managed=true.",
		advice.Say("").Run("To let etcdroll manage the StatefulSet", "kubectl etcdroll adopt NAME")),
	normal(rollout.ReasonGone, "The StatefulSet or the pod has been deleted."),
	because(rollout.ReasonStatusStale, "Kubernetes has not processed the latest change of the StatefulSet yet.",
		advice.Say(waitForKubernetes)),
	because(rollout.ReasonFoundUnlocked, "The StatefulSet is new or scaled up, or another tool has unlocked it. etcdroll locks it.",
		advice.Say("A new or scaled StatefulSet needs nothing. "+partitionRule).Run("To see which tool sets it", showManagers)),
	normal(rollout.ReasonReplacing, "One pod is being replaced."),
	normal(rollout.ReasonRelocked, "The new pod exists, and etcdroll has locked the StatefulSet again."),
	because(rollout.ReasonNotReplaced, "etcdroll has locked the StatefulSet again before Kubernetes replaced the pod.",
		advice.Say("Wait, because etcdroll tries again. If this happens several times, check whether kube-controller-manager runs.")),
	normal(rollout.ReasonRecovered, "etcdroll has deleted a broken pod, and Kubernetes creates it again."),
	normal(rollout.ReasonCurrentRevisionSet, "etcdroll has chosen the template from which Kubernetes creates missing pods."),
	normal(rollout.ReasonMovingLeader, "The leadership moves to another member. etcdroll goes on when each follower follows the new leader."),
	normal(rollout.ReasonEvicting, "A pod is being evicted, for example because its node is drained. etcdroll waits until the new pod is Ready."),
	normal(rollout.ReasonPodMissing, "The old pod is terminating, or the new pod does not exist yet."),
	normal(rollout.ReasonCoolingDown, "The members are healthy. etcdroll waits until all pods have been Ready for the cool-down time, which is 30 seconds by default."),
	normal(rollout.ReasonReconnecting, "The members are healthy. etcdroll waits until clients and peers have found the new address of a restarted member."),
	because(rollout.ReasonRevisionNotCurrent, "All pods run the latest template, but the status of the StatefulSet does not show this yet.",
		advice.Say(waitForKubernetes)),
	because(rollout.ReasonForming, "No pod has an old template, but not all members are healthy.",
		advice.Say("Wait until all pods are Ready.").Run("If a pod does not start", "kubectl describe pod POD")),
	because(rollout.ReasonWriteUndone, "Something has undone a write of etcdroll, which repeats it after a pause.",
		advice.Say("Wait. If the write is undone again and again, a Warning says what to do.").Run("To see it", "kubectl describe statefulset NAME")),
	normal(rollout.ReasonResumed, "The rollout continues after a halt, or after it has waited for other StatefulSets or for its time. etcdroll checks all members again."),
	because(rollout.ReasonPaused, "A person has paused the rollout.",
		advice.Say("").Run("To continue", resume)),
	because(rollout.ReasonNotApproved, "The present pod template is not approved.",
		advice.Say("").Run("To approve it", "kubectl etcdroll approve NAME")),
	because(rollout.ReasonWaitingForWave, "A StatefulSet with a lower wave has not finished its rollout.",
		advice.Say("Wait. If that rollout is halted, paused or not approved, it needs a person first.").Run("To see it", "kubectl etcdroll status OTHER")),
	because(rollout.ReasonWaitingForNamespace, "The trigger may not read a namespace of its list, so it cannot see whether a lower wave has finished there.",
		advice.Say("Restore that namespace and etcdroll's permissions in it, or remove it from etcdroll's namespaces.").Run("To see how", "kubectl etcdroll doctor -n NAMESPACE")),
	because(rollout.ReasonWaitingForTurn, "The trigger limits how many rollouts run at the same time, and others come first.",
		advice.Say("Wait.").Run("To see the rollout before this one", "kubectl etcdroll status OTHER")),
	because(rollout.ReasonWaitingForWindow, "The setting windows allows no restart now.",
		advice.Say("Wait, or change the setting.").Run("To roll this template out now", resume+" --now")),
	because(rollout.ReasonLastMemberHeld, "All members but one run the new template, and the setting holdBeforeLastMember holds the last one.",
		advice.Say("Check your clients. To go back, revert the template.").Run("To update the last member", "kubectl etcdroll approve NAME")),
	normal(rollout.ReasonRehearsing, "A Job tries the new template while the member still runs."),
	because(rollout.ReasonRehearsalFailed, "The rehearsal shows that the next pod would not start. Its member keeps running.",
		advice.Say("Correct the template, or supply the image, Secret or node that it lacks. etcdroll retries by itself. If the rehearsal is wrong, override the gate Rehearsal, or set rehearse: false.").Run("To retry at once", resume)),
	normal(rollout.ReasonRunningHook, "The Job of hooks.before or hooks.afterEach runs."),
	because(rollout.ReasonHookStuck, "The pod of a hook does not start, because it lacks an image, a Secret or a ConfigMap.",
		advice.Say("Supply what it lacks, and the rollout continues by itself. If the CronJob is wrong, correct it, delete the Job, and resume the rollout once it has halted.")),
	because(rollout.ReasonHookFailed, "The Job of a hook has failed. It stays for a day, or until you resume the rollout or change the template.",
		advice.Say("Repair what has made the hook fail. To go on without the hook, remove its setting first.").Run("To resume, which runs the hook again", resume)),
	because(rollout.ReasonJobRefused, "etcdroll cannot create or read the Job of a rehearsal or a hook.",
		advice.Say("For a hook, list its CronJob in the chart value cronJobs, and annotate it with etcdroll.dev/statefulset. If a quota or a policy refuses the Job, let it pass. The chart value jobs must not be false.")),
	because(rollout.ReasonStatefulSetUnsupported, "etcdroll cannot replace the pods of this StatefulSet one by one.",
		advice.Say("Use 1 to 9 replicas, and the update strategy RollingUpdate with maxUnavailable 1. OnDelete works too. If you are scaling the StatefulSet, wait.")),
	because(rollout.ReasonConfigInvalid, "A setting of etcdroll is missing or wrong.",
		advice.Say("Correct the setting.")),
	because(rollout.ReasonCredentialsInvalid, "etcdroll may not read, or cannot use, its certificate or its password for etcd.",
		advice.Say("If etcdroll may not read a Secret, add it to the chart value secrets. Otherwise give it credentials that etcd accepts.").Run("For the cause and the next step", showStatus)),
	because(rollout.ReasonForeignSecret, "The settings name a Secret that does not belong to this StatefulSet.",
		advice.Say("To let etcdroll use this Secret, annotate it with etcdroll.dev/statefulset. Or write the name of another Secret into the settings.")),
	because(rollout.ReasonGatesFailed, "A gate does not pass. Gates are the checks before each step.",
		advice.Say("Repair the cause. The rollout then continues by itself.").Run("For help with a gate", "kubectl etcdroll explain GATE")),
	because(rollout.ReasonNoQuorum, "Too few members answer. etcd has probably lost its quorum.",
		advice.Say("Repair the pods that are not Ready. If these pods need the new template, "+useNewTemplate)),
	because(rollout.ReasonNoMemberAnswers, "Pods are Ready, but etcdroll's function can connect to no member.",
		advice.Say("Do not restart any member. Let the function reach the client port: check NetworkPolicies, a service mesh and the certificates.")),
	because(rollout.ReasonMemberUnreachable, "A pod is Ready, but its member does not answer etcdroll.",
		advice.Say("Look for the cause in the log of the pod.").Run("To see whether a restart is safe", showStatus)),
	because(rollout.ReasonMemberBusy, "A member defragments its database or receives a snapshot, and serves nothing meanwhile.",
		advice.Say("Wait, and do not restart it. After 30 minutes, etcdroll treats it like any other member that does not answer.")),
	because(rollout.ReasonClaimDeleted, "A claim with a member's data is being deleted, and goes away with its pod.",
		advice.Say("Do not delete the pod. First retain the volume of each such claim.").Run("For the commands", showStatus)),
	because(rollout.ReasonClaimsUnreadable, "etcdroll may not get PersistentVolumeClaims. A pod can be all that keeps a deleted claim, so etcdroll stops none.",
		advice.Say("Give the function's Role this permission, which the chart and config/rbac have. The rollout then continues by itself.").Run("To see how", "kubectl etcdroll doctor -n NAMESPACE")),
	because(rollout.ReasonMembersDisagree, "The members do not agree on a leader.",
		advice.Say(waitForLeader)),
	because(rollout.ReasonMemberNeverStarted, "etcd has a member that has never started.",
		advice.Say("Let this member start ("+runbook.Address+"an-added-member-never-started).").Run("To find its ID", "etcdctl member list")),
	because(rollout.ReasonDataMismatch, "The members have different data.",
		advice.Say("Do not restart or replace any member yet: the one that differs may have the only good copy. "+
			"etcdroll waits until it sees them agree, one is replaced or restored, or you resume the rollout.").Run("To compare them", showStatus)),
	because(rollout.ReasonNeverBootstrapped, "No pod has ever been Ready, and no member answers.",
		advice.Say("Correct the template. To give it to the pods, "+useNewTemplate)),
	because(rollout.ReasonOtherPodBroken, "A pod is down, and etcdroll cannot give it the new template.",
		advice.Say("To let etcdroll replace such a pod, set repairPods: true in the values of the Helm chart.").Run("To see whether you can replace it safely", showStatus)),
	because(rollout.ReasonOutOfSpace, "The quota is high enough, but the alarm NOSPACE still stops writes or keeps pods unready.",
		advice.Say("A member with the old quota raises the alarm again at the next write: stop the clients, or let the readiness probe ignore the alarm.").Run("To disarm the alarm", "kubectl etcdroll disarm NAME")),
	because(rollout.ReasonLeaderUnknown, "etcdroll does not know which member is the leader.",
		advice.Say(waitForLeader)),
	because(rollout.ReasonNoCandidate, "The next pod runs the leader, and no other member can take over.",
		advice.Say("Wait until another member has all data, and is connected to the other followers.").Run("To see how far the members are behind", showStatus)),
	because(rollout.ReasonNotReady, "The new pod is not Ready.",
		advice.Say("Repair the pod, and resume the rollout. "+revertIfAtFault).Run("To see what is wrong", "kubectl describe pod POD")),
	because(rollout.ReasonPodBroken, "The new pod does not start, or a changed liveness probe keeps killing it.",
		advice.Say("Repair the pod, and resume the rollout. "+revertIfAtFault).Run("To see why it does not start", "kubectl describe pod POD")),
	because(rollout.ReasonUnschedulable, "Kubernetes finds no node for the new pod.",
		advice.Say("Add a node that the pod can use, for example in the zone of its volume. Then resume the rollout.")),
	because(rollout.ReasonNotHealthy, "The new pod is Ready, but a member is not healthy.",
		advice.Say("Repair the unhealthy member, and resume the rollout.").Run("To see each member", showStatus)),
	because(rollout.ReasonPodStuckTerminating, "The old pod does not go away. A finalizer holds it, or its node has failed.",
		advice.Say("If the pod has a finalizer, let its controller remove it. Otherwise bring its node back ("+runbook.Address+"a-node-is-gone). Then resume the rollout.").Run("To see both", "kubectl get pod POD -o yaml")),
	because(rollout.ReasonPodNotRecreated, "Kubernetes does not create the new pod.",
		advice.Say("Make the pod pass the quota, policy or webhook that refuses it. Then resume the rollout.")),
	because(rollout.ReasonLeaderMoveFailed, "No other member has taken over the leadership or has kept it, or a follower did not reach the new leader.",
		advice.Say("Look for the cause in the logs of the members and in the network between them. Resume the rollout two minutes after the repair.")),
	because(rollout.ReasonAttemptsExhausted, "etcdroll has tried several times to replace a pod.",
		advice.Say("Repair the cause, and resume the rollout.").Run("To see what has happened", "kubectl describe statefulset NAME")),
	because(rollout.ReasonPartitionContention, "Another tool changes the partition during the rollout.",
		advice.Say(partitionRule+" Correct that, and resume the rollout.")),
	because(rollout.ReasonRecordLost, "Another tool has dropped the annotations of etcdroll, by replacing the StatefulSet or creating it again. If the rollout was paused, it is halted instead.",
		advice.Say("Find out why it was paused. A new template would also end this halt.").Run("To continue", resume)),
	because(rollout.ReasonRevisionFlapping, "The template changes again and again, so no version can be rolled out.",
		advice.Say("Stop the tool that changes the template, and resume the rollout.").Run("To find the tool", showManagers)),
	because(rollout.ReasonDeleteNeeded, "A pod must be deleted, and etcdroll lacks the RBAC permission.",
		advice.Say("To grant it, set repairPods: true in the values of the Helm chart, or deletePods: true for the strategy OnDelete.").Run("To see whether you can delete the pod safely", showStatus)),
}

// Explain gives the explanation of a reason; it is empty when the reason is unknown.
func Explain(r rollout.Reason) Explanation {
	return lookup.First(Reasons, func(e Explanation) bool { return e.Reason == r })
}
