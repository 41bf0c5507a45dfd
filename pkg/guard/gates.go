package guard

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// The gates: checks that must pass before a pod is replaced. They are evaluated and reported in this order.
const (
	StatusCurrent        snapshot.Gate = "StatusCurrent"
	StatefulSetSupported snapshot.Gate = "StatefulSetSupported"
	PodsReady            snapshot.Gate = "PodsReady"
	ReadyLongEnough      snapshot.Gate = "ReadyLongEnough"
	MembersReachable     snapshot.Gate = "MembersReachable"
	LinearizableRead     snapshot.Gate = "LinearizableRead"
	MembershipMatches    snapshot.Gate = "MembershipMatches"
	NoLearners           snapshot.Gate = "NoLearners"
	LeaderAgreed         snapshot.Gate = "LeaderAgreed"
	NoRecentElection     snapshot.Gate = "NoRecentElection"
	CaughtUp             snapshot.Gate = "CaughtUp"
	RevisionsConsistent  snapshot.Gate = "RevisionsConsistent"
	QuorumRemains        snapshot.Gate = "QuorumRemains"
	NoAlarms             snapshot.Gate = "NoAlarms"
	UpgradeSupported     snapshot.Gate = "UpgradeSupported"
	DatabaseBelowQuota   snapshot.Gate = "DatabaseBelowQuota"
	DisruptionAllowed    snapshot.Gate = "DisruptionAllowed"
	TemplateSafe         snapshot.Gate = "TemplateSafe"
	ChangeSafe           snapshot.Gate = "ChangeSafe"
	OthersReachable      snapshot.Gate = "OthersReachable"
)

// GateKind says whether a user can override a gate that fails.
type GateKind uint8

// A user can override a soft gate by naming it, but never a hard one.
const (
	Hard GateKind = iota
	Soft
)

// Purpose names a set of gates.
type Purpose uint8

// The sets of gates.
const (
	ForReplace Purpose = 1 << iota // before a pod gets the new template
	ForEvict                       // before the command restart evicts a pod, which returns with the template that it has
	ForHealth                      // whether the cluster is healthy, whatever the next step is
	ForAdopt                       // whether a rollout could begin, apart from short waits
	ForDrain                       // before a drain evicts a pod; unlike the command restart, it has a deadline

	unlessDrained = ForReplace | ForEvict | ForAdopt
	always        = unlessDrained | ForDrain
)

// Source is what a gate must have read. Each source includes those above it.
type Source uint8

// The sources.
const (
	ReadsManifests Source = iota
	ReadsPods
	ReadsMembers
)

// GateInfo says what one gate demands, and whether a user can override it. docs/gates.md shows its texts.
type GateInfo struct {
	Gate   snapshot.Gate
	Kind   GateKind // NoAlarms is Hard, but a user can override it for the alarm NOSPACE
	test   func(snapshot.Snapshot, snapshot.Plan) Finding
	Passes string        // completes "passes when ..."
	Advice advice.Advice // what to do if the gate does not pass
	Reads  Source
	Sets   Purpose
}

func gate(name snapshot.Gate, kind GateKind, test func(snapshot.Snapshot, snapshot.Plan) Finding, reads Source, sets Purpose, passes string, advice advice.Advice) GateInfo {
	return GateInfo{name, kind, test, passes, advice, reads, sets}
}

const statusCommand = "kubectl etcdroll status NAME"

// checks has every gate, in the order in which Judge evaluates them. A user can override a Soft gate that fails,
// but not a Hard one. Only noAlarms decides itself whether its failure is Soft.
var checks = []GateInfo{
	gate(StatusCurrent, Hard, statusCurrent, ReadsPods, ForReplace|ForEvict|ForDrain,
		"Kubernetes has processed the latest change of the StatefulSet",
		advice.Say("Wait. If this takes minutes, check whether kube-controller-manager runs.")),
	gate(StatefulSetSupported, Hard, statefulSetSupported, ReadsManifests, unlessDrained,
		"the StatefulSet has 1 to 9 replicas, is not being scaled down, and uses either OnDelete or RollingUpdate with maxUnavailable 1",
		advice.Say("Change the StatefulSet, or wait until the scaling has finished.")),
	gate(PodsReady, Hard, podsReady, ReadsPods, always|ForHealth,
		"every pod is Ready",
		advice.Say("Repair each pod that is not Ready.").Run("To see what is wrong", "kubectl describe pod POD")),
	gate(ReadyLongEnough, Soft, readyLongEnough, ReadsPods, ForReplace|ForEvict|ForDrain,
		"every pod has been Ready for at least cooldownSeconds and minReadySeconds, and one updated pod has outlived a liveness probe that has changed, or whose listener has; a drain does not wait for a pod of the last finished template that has not restarted",
		advice.Say("Wait.")),
	gate(MembersReachable, Hard, membersReachable, ReadsMembers, always|ForHealth,
		"every member answers etcdroll",
		advice.Say("Look for the cause in the log of the member. Then check the NetworkPolicies and the certificates.")),
	gate(LinearizableRead, Hard, linearizableRead, ReadsMembers, always|ForHealth,
		"every member can read the latest data, for which etcd needs a quorum",
		advice.Say("Wait a minute. If this does not end, check the disks of the members and the network between them.")),
	gate(MembershipMatches, Hard, membershipMatches, ReadsMembers, always|ForHealth,
		"etcd has one member for each pod, and no person has replaced a member during the rollout",
		advice.Say("etcd needs one member for each pod ("+runbook.Address+"remove-a-member).").Run("For the member at fault", statusCommand)),
	gate(NoLearners, Hard, noLearners, ReadsMembers, unlessDrained|ForHealth,
		"no member is a learner",
		advice.Say("Let the learner catch up ("+runbook.Address+"add-members).").Run("For the next step", statusCommand)),
	gate(LeaderAgreed, Hard, leaderAgreed, ReadsMembers, always|ForHealth,
		"all members agree on the leader",
		advice.Say("Wait a minute. If this does not end, check the network between the members.")),
	gate(NoRecentElection, Soft, noRecentElection, ReadsMembers, unlessDrained,
		"the leader has not changed for a minute, except when etcdroll moved it",
		advice.Say("Wait. If the leader changes again and again, check the disks, the CPU limits and the network of the members.")),
	gate(CaughtUp, Hard, caughtUp, ReadsMembers, always|ForHealth,
		"every member has all data of the leader",
		advice.Say("Wait. If a member stays behind, check its disk and its CPU limit.")),
	gate(RevisionsConsistent, Hard, revisionsConsistent, ReadsMembers, always|ForHealth,
		"no member lacks a revision that another has, and members that have differed were seen to agree since",
		advice.Say("Wait some seconds, because under load one reading can be wrong. If the reason then is DataMismatch, do not restart any member.").Run("To compare them", "etcdctl endpoint hashkv --cluster")),
	gate(QuorumRemains, Hard, quorumRemains, ReadsMembers, always,
		"etcd keeps its quorum while the pod restarts",
		advice.Say("Repair the other members. With only one or two members, set allowDowntime to accept an interruption.")),
	gate(NoAlarms, Hard, noAlarms, ReadsMembers, always|ForHealth,
		"etcd has no alarm, or only NOSPACE while the rollout makes enough room",
		advice.Say("For NOSPACE, raise --quota-backend-bytes in the template, or compact and defragment etcd. CORRUPT can name a healthy member, so replace none yet.").Run("For the next step", statusCommand)),
	gate(UpgradeSupported, Hard, upgradeSupported, ReadsMembers, ForReplace|ForAdopt,
		"etcd supports the change to the new version",
		advice.Say("Roll out one minor version of etcd at a time, from its latest patch version. Before a downgrade, enable it in etcd.")),
	gate(DatabaseBelowQuota, Soft, databaseBelowQuota, ReadsMembers, unlessDrained,
		"every database uses less than 95 % of its quota",
		advice.Say("Compact and defragment etcd, or raise --quota-backend-bytes in the template.")),
	gate(DisruptionAllowed, Soft, disruptionAllowed, ReadsManifests, always,
		"the spec of each PodDisruptionBudget lets a pod stop; for an eviction, when Kubernetes would allow it by the budgets",
		advice.Say("Give the pods one PodDisruptionBudget, with maxUnavailable: 1. For an eviction, also repair the pods that it selects and that are not Ready.")),
	gate(TemplateSafe, Soft, templateSafe, ReadsManifests, always,
		"the restart loses no data and no member, and the new version of etcd has removed none of its flags",
		advice.Say("Correct the pod template.")),
	gate(ChangeSafe, Soft, changeSafe, ReadsManifests, always,
		"the pod that Kubernetes will create agrees with the member's data, the member list and the other members",
		advice.Say("Revert the change, or make it in the safe way for its cause.")),
	gate(OthersReachable, Soft, othersReachable, ReadsMembers, always,
		"clients and peers can reach the members that stay: DNS caches have forgotten their old addresses, clients have had time to reconnect, and the followers are connected to each other",
		advice.Say("Wait. If a name keeps a wrong address, check the cluster's DNS and the EndpointSlices of the Service. If two members stay apart, check their logs and the NetworkPolicies for the peer port ("+runbook.Address+"a-member-is-down).")),
}

// Gates lists every check that can forbid the replacement of a pod. The documentation is generated from
// this list, and the gates that a user wants to override must be in it.
func Gates() []GateInfo { return slices.Clone(checks) }

// Gates lists the gates of this set that need no more than the source.
func (p Purpose) Gates(available Source) (gates []snapshot.Gate) {
	for _, c := range checks {
		if c.Sets&p != 0 && c.Reads <= available {
			gates = append(gates, c.Gate)
		}
	}
	return gates
}
