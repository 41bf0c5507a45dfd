package roll

// Reason says why the rollout is in its present state. It is always one of the constants
// below. Explain describes each of them, also in docs/runbooks.md.
type Reason string

// The reasons. People see these words in the annotations, events and logs of etcdroll.
const (
	ReasonConverged              Reason = "Converged"
	ReasonPartitionHandedBack    Reason = "PartitionHandedBack"
	ReasonStaleEvent             Reason = "StaleEvent"
	ReasonNotManaged             Reason = "NotManaged"
	ReasonGone                   Reason = "Gone"
	ReasonStatusStale            Reason = "StatusStale"
	ReasonFoundUnlocked          Reason = "FoundUnlocked"
	ReasonReplacing              Reason = "Replacing"
	ReasonRelocked               Reason = "Relocked"
	ReasonNotReplaced            Reason = "NotReplaced"
	ReasonRecovered              Reason = "Recovered"
	ReasonMovingLeader           Reason = "MovingLeader"
	ReasonEvicting               Reason = "Evicting"
	ReasonPodMissing             Reason = "PodMissing"
	ReasonCoolingDown            Reason = "CoolingDown"
	ReasonReconnecting           Reason = "Reconnecting"
	ReasonRevisionNotCurrent     Reason = "RevisionNotCurrent"
	ReasonForming                Reason = "Forming"
	ReasonResumed                Reason = "Resumed"
	ReasonPaused                 Reason = "Paused"
	ReasonNotApproved            Reason = "NotApproved"
	ReasonStatefulSetUnsupported Reason = "StatefulSetUnsupported"
	ReasonConfigInvalid          Reason = "ConfigInvalid"
	ReasonCredentialsInvalid     Reason = "CredentialsInvalid"
	ReasonForeignSecret          Reason = "ForeignSecret"
	ReasonGatesFailed            Reason = "GatesFailed"
	ReasonNoQuorum               Reason = "NoQuorum"
	ReasonNoMemberAnswers        Reason = "NoMemberAnswers"
	ReasonMemberUnreachable      Reason = "MemberUnreachable"
	ReasonMembersDisagree        Reason = "MembersDisagree"
	ReasonMemberNeverStarted     Reason = "MemberNeverStarted"
	ReasonDataMismatch           Reason = "DataMismatch"
	ReasonNeverBootstrapped      Reason = "NeverBootstrapped"
	ReasonOtherPodBroken         Reason = "OtherPodBroken"
	ReasonLeaderUnknown          Reason = "LeaderUnknown"
	ReasonNoCandidate            Reason = "NoCandidate"
	ReasonNotReady               Reason = "NotReady"
	ReasonPodBroken              Reason = "PodBroken"
	ReasonUnschedulable          Reason = "Unschedulable"
	ReasonNotHealthy             Reason = "NotHealthy"
	ReasonPodStuckTerminating    Reason = "PodStuckTerminating"
	ReasonPodNotRecreated        Reason = "PodNotRecreated"
	ReasonLeaderMoveFailed       Reason = "LeaderMoveFailed"
	ReasonAttemptsExhausted      Reason = "AttemptsExhausted"
	ReasonPartitionContention    Reason = "PartitionContention"
	ReasonRevisionFlapping       Reason = "RevisionFlapping"
	ReasonDeleteNeeded           Reason = "DeleteNeeded"
)

// Explanation tells people what a Reason says about the rollout, and what they should do. If the Remedy has
// a command, it is at the end, so that people can copy it. NAME, POD, NODE and GATE are
// placeholders.
type Explanation struct {
	Reason  Reason
	Meaning string
	Remedy  string
}

const (
	nothing           = "Nothing to do."
	waitForKubernetes = "Wait. If this takes minutes, check whether kube-controller-manager runs."
	waitForLeader     = "Wait a minute. If this does not end, check the network between the members."
	useNewTemplate    = "follow https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#pods-that-need-the-new-template"
)

// Reasons explains each reason. The table in docs/runbooks.md is generated from this list.
var Reasons = []Explanation{
	{ReasonConverged, "All pods run the latest template, all members are healthy, and the StatefulSet is locked.", nothing},
	{ReasonPartitionHandedBack, "etcdroll no longer owns the field partition. So your deployment tool can apply the manifest without a conflict.", nothing},
	{ReasonStaleEvent, "etcdroll has ignored an outdated event.", nothing},
	{ReasonNotManaged, "The StatefulSet does not have the label etcdroll.dev/managed=true.", "To let etcdroll manage the StatefulSet, run: kubectl etcdroll adopt NAME"},
	{ReasonGone, "The StatefulSet or the pod has been deleted.", nothing},
	{ReasonStatusStale, "Kubernetes has not processed the latest change of the StatefulSet yet.", waitForKubernetes},
	{ReasonFoundUnlocked, "The StatefulSet is new, or another tool has unlocked it. etcdroll locks it.", "If the StatefulSet is not new, remove the partition from your manifest. To see which tool has set it, run: kubectl get statefulset NAME -o yaml --show-managed-fields"},
	{ReasonReplacing, "One pod is being replaced.", nothing},
	{ReasonRelocked, "The new pod exists, and etcdroll has locked the StatefulSet again.", nothing},
	{ReasonNotReplaced, "etcdroll has locked the StatefulSet again before Kubernetes replaced the pod.", "Wait, because etcdroll tries again. If this happens several times, check whether kube-controller-manager runs."},
	{ReasonRecovered, "etcdroll has deleted a broken pod, and Kubernetes creates it again.", nothing},
	{ReasonMovingLeader, "The leadership moves to another member. After that, etcdroll waits for 5 seconds, so that clients can reconnect.", nothing},
	{ReasonEvicting, "A pod is being evicted, for example because its node is drained. etcdroll waits until the new pod is Ready.", nothing},
	{ReasonPodMissing, "The old pod is terminating, or the new pod does not exist yet.", nothing},
	{ReasonCoolingDown, "The members are healthy. etcdroll waits until all pods have been Ready for the cool-down time, which is 30 seconds by default.", nothing},
	{ReasonReconnecting, "The members are healthy. etcdroll waits until clients and peers have found the new address of a restarted member.", nothing},
	{ReasonRevisionNotCurrent, "All pods run the latest template, but the status of the StatefulSet does not show this yet.", waitForKubernetes},
	{ReasonForming, "No pod has an old template, but not all members are healthy.", "Wait until all pods are Ready. If a pod does not start, run: kubectl describe pod POD"},
	{ReasonResumed, "The rollout continues after a halt. etcdroll checks all members again.", nothing},
	{ReasonPaused, "A person has paused the rollout.", "To continue, run: kubectl etcdroll resume NAME"},
	{ReasonNotApproved, "The present pod template is not approved.", "To approve it, run: kubectl annotate statefulset NAME --overwrite etcdroll.dev/approved=$(kubectl get statefulset NAME -o jsonpath='{.status.updateRevision}')"},
	{ReasonStatefulSetUnsupported, "etcdroll cannot replace the pods of this StatefulSet one by one.", "Use 1 to 9 replicas, and the update strategy RollingUpdate with maxUnavailable 1. OnDelete works too. If you are scaling the StatefulSet, wait."},
	{ReasonConfigInvalid, "A setting of etcdroll is missing or wrong.", "Correct the setting that the message names."},
	{ReasonCredentialsInvalid, "etcdroll cannot use its certificate or its password for etcd.", "Correct the Secret or the setting that the message names."},
	{ReasonForeignSecret, "The settings name a Secret that does not belong to this StatefulSet.", "To let etcdroll use this Secret, run the command in the message. Or write the name of another Secret into the settings."},
	{ReasonGatesFailed, "A gate does not pass. Gates are the checks before each step.", "Repair the cause. The rollout then continues by itself. For help with a gate, run: kubectl etcdroll explain GATE"},
	{ReasonNoQuorum, "Too few members answer. etcd has probably lost its quorum.", "If the message has a command, run it. If not, repair the pods that are not Ready. If these pods need the new template, " + useNewTemplate},
	{ReasonNoMemberAnswers, "Pods are Ready, but no member answers etcdroll.", "Do not restart any member. Check the NetworkPolicies, the client port and the certificates."},
	{ReasonMemberUnreachable, "A pod is Ready, but its member does not answer etcdroll.", "Look for the cause in the log of the pod. If etcd hangs, run: kubectl delete pod POD"},
	{ReasonMembersDisagree, "The members do not agree on a leader.", waitForLeader},
	{ReasonMemberNeverStarted, "etcd has a member that has never started.", "Start this member, or remove it from etcd. To find its ID, run: etcdctl member list"},
	{ReasonDataMismatch, "The members have different data.", "Do not restart any member. Find the member that differs from the others, and replace it. To compare them, run: etcdctl endpoint hashkv --cluster"},
	{ReasonNeverBootstrapped, "No pod has ever been Ready, and no member answers.", "Correct the template. Then " + useNewTemplate},
	{ReasonOtherPodBroken, "A pod is down, but Kubernetes must update another pod first.", "Repair the pod that the message names. If this pod starts only with the new template, " + useNewTemplate},
	{ReasonLeaderUnknown, "etcdroll does not know which member is the leader.", waitForLeader},
	{ReasonNoCandidate, "The next pod runs the leader, and no other member can take over.", "Wait until another member has all data, and is connected to the other followers. To see how far the members are behind, run: kubectl etcdroll status NAME"},
	{ReasonNotReady, "The new pod is not Ready.", "Repair the pod and resume the rollout, or change the template. To see what is wrong, run: kubectl describe pod POD"},
	{ReasonPodBroken, "The new pod does not start.", "Change the template to a version that works. If the template is correct, repair the cause and resume the rollout. To see why it does not start, run: kubectl describe pod POD"},
	{ReasonUnschedulable, "Kubernetes finds no node for the new pod.", "Add a node that the pod can use, for example in the zone of its volume. Then resume the rollout."},
	{ReasonNotHealthy, "The new pod is Ready, but a member is not healthy.", "Repair the member that the message names, and resume the rollout."},
	{ReasonPodStuckTerminating, "The old pod does not stop. Probably its node has failed.", "Repair the node that the message names, and resume the rollout. If the node will never run again, run: kubectl delete node NODE"},
	{ReasonPodNotRecreated, "Kubernetes does not create the new pod.", "Repair the cause that the message names, for example a quota. Then resume the rollout."},
	{ReasonLeaderMoveFailed, "No other member has taken over the leadership, or a follower did not reach the new leader.", "Look for the cause in the logs of the members and in the network between them. Resume the rollout two minutes after the repair."},
	{ReasonAttemptsExhausted, "etcdroll has tried several times to replace a pod.", "Repair the cause, and resume the rollout. To see what has happened, run: kubectl describe statefulset NAME"},
	{ReasonPartitionContention, "Another tool changes the partition during the rollout.", "Remove spec.updateStrategy.rollingUpdate from the manifest of the tool that the message names, and resume the rollout."},
	{ReasonRevisionFlapping, "The template changes again and again, so no version can be rolled out.", "Stop the tool that changes the template, and resume the rollout. To find the tool, run: kubectl get statefulset NAME -o yaml --show-managed-fields"},
	{ReasonDeleteNeeded, "A pod must be deleted, and etcdroll has no right to do this.", "Run the command in the message. To give etcdroll this right, set deletePods: true in the values of the Helm chart."},
}

// NeedsNewTemplate says that a resume would only repeat the same failure until the
// template changes.
func (r Reason) NeedsNewTemplate() bool { return r == ReasonPodBroken }

// Explain gives the explanation of a reason; it is empty when the reason is unknown.
func Explain(r Reason) Explanation {
	for _, e := range Reasons {
		if e.Reason == r {
			return e
		}
	}
	return Explanation{}
}
