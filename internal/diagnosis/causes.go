package diagnosis

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
)

// Cause is a kind of fault.
type Cause string

// The causes in the data and the membership.
const (
	Diverged     Cause = "HistoriesDiverge"
	Damaged      Cause = "DataDamaged"
	RolledBack   Cause = "DataRolledBack"
	Removed      Cause = "MemberRemoved"
	Unlisted     Cause = "PodWithoutMember"
	Stray        Cause = "MemberWithoutPod"
	VolumeLost   Cause = "VolumeLost"
	Unfinished   Cause = "ReplacementUnfinished"
	StaleNote    Cause = "ReplacementNotNeeded"
	Alarm        Cause = "CorruptAlarm"
	Learner      Cause = "LearnerNotPromoted"
	TooFewPods   Cause = "TooFewReplicas"
	FlagLeft     Cause = "JoinFlagLeft"
	WrongPeerURL Cause = "WrongPeerURL"
	ClaimDeleted Cause = "ClaimDeleted"
)

// The causes for which a pod or its member is down, while nothing speaks against its data.
const (
	NotCreated       Cause = "PodNotCreated"
	Disowned         Cause = "PodDisowned"
	Held             Cause = "PodHeld"
	Edited           Cause = "PodEdited"
	NodeDown         Cause = "NodeDown"
	NoNode           Cause = "NoNodeFits"
	VolumeOutOfReach Cause = "VolumeOutOfReach"
	VolumeUnusable   Cause = "VolumeUnusable"
	ImageMissing     Cause = "ImageMissing"
	SetUpFails       Cause = "SetUpFails"
	BadTemplate      Cause = "TemplateFails"
	OutOfMemory      Cause = "OutOfMemory"
	ProbeFails       Cause = "ProbeFails"
	SidecarFails     Cause = "SidecarFails"
	Injected         Cause = "ContainerInjected"
	Crashes          Cause = "Crashes"
	NothingToJoin    Cause = "NothingToJoin"
	MajorityLost     Cause = "MajorityLost"
	Busy             Cause = "MemberBusy"
	Hangs            Cause = "MemberHangs"
	CutOff           Cause = "MemberCutOff"
	NotFollowing     Cause = "MemberNotFollowing"
	OutdatedCA       Cause = "LoadedCAOutdated"
	NotUp            Cause = "NotUp"
)

// Entry is all that is said about a cause in general, by the commands, by explain and in docs/names.md.
type Entry struct {
	Cause   Cause
	Meaning string
	// Hint is the remedy unless a procedure applies. It stops no member, loses no data and predicts nothing.
	Hint    string
	Action  Action
	Runbook string
}

const (
	memberDown    = "a-member-is-down"
	lostData      = "a-member-has-lost-its-data"
	differentData = "the-members-have-different-data"
	checkOthers   = "Check that the other members have your data."
	notKnown      = "The cause is not known."
	saveEach      = "Restart and delete nothing. Save each copy, and then choose one."

	// undoScaling has no command. The pods would get the latest template unchecked, and without their claims they could
	// found a cluster with the old IDs, which outvotes the survivor.
	undoScaling = "First check that each pod that returns still has its claim. " +
		"Then undo the whole change that lowered the replicas, with all that it did to the template."
)

// Causes is sorted by code.
var Causes = []Entry{
	{ClaimDeleted, "The claim with a member's data is being deleted, and goes away with its pod.",
		"Do not restart the pod. Retain its volumes first.", Investigate, "a-claim-is-being-deleted"},
	{Injected, "A container fails that admission has injected, and that the working pods lack.",
		"Turn the injection off for these pods, or repair it.", RepairContainer, memberDown},
	{Alarm, "etcd has the alarm CORRUPT, and no member is known to be damaged.",
		"The alarm may name a healthy member, so replace none yet.", Investigate, differentData},
	{Crashes, "A container ends again and again.", "Remove the cause of its error.", RepairContainer, memberDown},
	{Damaged, "A member has lost its files, or their content is damaged.", checkOthers, Investigate, lostData},
	{RolledBack, "A member has lost writes that it had confirmed.", checkOthers, Investigate, lostData},
	{Diverged, "Members have different data, and either copy may be the better one.", saveEach, ChooseCopy, differentData},
	{ImageMissing, "The node cannot pull an image of the pod.", "Check the registry and the pull Secret.", SupplyImage, memberDown},
	{FlagLeft, "The template still has --initial-cluster-state=existing from the replacement of a member.",
		"A new installation does not start with that flag.", Investigate, "set-the-flags-for-a-new-member"},
	{Learner, "A member is a learner, so it has no vote.", "Let it catch up.", Investigate, "add-members"},
	{OutdatedCA, "A member refuses valid certificates, because it still has the CA that it loaded at its start.",
		"The Secret is right.", Investigate, "etcd-has-an-outdated-ca"},
	{MajorityLost, "Too few members have their data for a quorum.",
		"Too few members have their data for a quorum, so delete nothing yet.", RestoreSnapshot, "restore-a-snapshot"},
	{Busy, "A member defragments its database or receives a snapshot.", "Wait, and do not restart it.", Investigate, memberDown},
	{CutOff, "A member runs, and reaches no leader.",
		"Check the network to its peers: NetworkPolicies, DNS and the peer certificates.", RepairNetwork, memberDown},
	{Hangs, "A member has served, still runs, and no longer answers.", "Check its disk and its CPU.", Investigate, memberDown},
	{NotFollowing, "A member knows a leader, and has not caught up since its start.",
		"Wait while it gets a snapshot. Otherwise it may have another history. " + saveEach, ChooseCopy, differentData},
	{Removed, "A pod has the data of a member that was removed from etcd.", checkOthers, Investigate, lostData},
	{Stray, "etcd lists a member for which there is no pod.", "Find out whether it should run.", Investigate, "remove-a-member"},
	{NoNode, "The scheduler finds no node for a pod.", "Add a node that fits, or make room on one.", SupplyNode, memberDown},
	{NodeDown, "The node of a pod does not report.", "Bring the node back.", SupplyNode, "a-node-is-gone"},
	{NotUp, "A pod or its member is down, and nothing proves why.", notKnown, Investigate, memberDown},
	{NothingToJoin, "A member has no data, and finds no cluster to join.",
		"It has no data, and finds no cluster. Start the members that have the data, if there are any.", FoundCluster, "found-a-new-cluster"},
	{OutOfMemory, "A container was killed for its use of memory.", "It needs more memory.", Investigate, memberDown},
	{Disowned, "A pod lacks the labels by which its StatefulSet selects it.", "Put the labels back.", Investigate, memberDown},
	{Edited, "A pod fails, and differs from one that works on the same template.",
		"The pod itself was changed.", RepairContainer, memberDown},
	{Held, "A pod has stopped, and a finalizer keeps it.",
		"The controller that has set the finalizer must remove it.", Investigate, memberDown},
	{NotCreated, "Kubernetes does not create a pod, for example because of a quota.",
		"Remove what keeps Kubernetes from creating the pod.", AllowCreation, memberDown},
	{Unlisted, "A pod is not in etcd's member list.", checkOthers, Investigate, lostData},
	{ProbeFails, "A probe keeps a pod unready, or has its container killed.",
		"Check the probe, and what it tests. A slow start needs a startupProbe.", RepairProbe, memberDown},
	{StaleNote, "A pod is noted for a replacement, and nothing shows that its data is damaged.",
		"It needs no replacement.", Investigate, lostData},
	{Unfinished, "replace-member has begun, and has not finished.", "status shows how to finish it.", Investigate, lostData},
	{SetUpFails, "The kubelet cannot set a pod up, for example because a Secret is missing.",
		"Supply the volume, object or network that the pod waits for.", SupplyObject, memberDown},
	{SidecarFails, "Another container or a readiness gate keeps a pod unready.",
		"Repair that container or readiness gate.", RepairContainer, memberDown},
	{BadTemplate, "The only pod with the new template is down, in a way that one of its changes explains.",
		"Correct the template.", Investigate, "etcdrollrollhalted"},
	{TooFewPods, "The StatefulSet has too few pods for a quorum of the listed members.",
		undoScaling, ScaleUp, "etcd-has-lost-its-quorum"},
	{VolumeLost, "The volume of a member, or its node, is gone.", "Bring the volume or its node back if you can.", Investigate, lostData},
	{VolumeOutOfReach, "A pod waits for its volume, or for the node that has it.",
		"Keep the claim, and supply the node or the volume that it waits for.", SupplyNode, memberDown},
	{VolumeUnusable, "A volume is full, or etcd may not use a file.",
		"Give etcd room on that volume, or access to that path.", RepairVolume, memberDown},
	{WrongPeerURL, "etcd lists a member at another peer URL than its pod uses.", "The two URLs must agree.", Investigate, memberDown},
}

// Advice is the hint with the address of the runbook.
func (e Entry) Advice() advice.Advice {
	return advice.Say(strings.TrimSuffix(e.Hint, ".") + " (see " + runbook.Address + e.Runbook + ").")
}

func (c Cause) entry() Entry { return *lookup.Find(Causes, func(e Entry) bool { return e.Cause == c }) }

// hint is the remedy without a procedure. The sentences before it have what is known of this case.
func (c Cause) hint(before ...string) Remedy {
	e := c.entry()
	e.Hint = strings.Join(append(before, e.Hint), " ")
	return e.Action.With(e.Advice())
}

// predicates follow the subject of a finding whose evidence is no sentence about it.
var predicates = map[Cause]string{
	Diverged:   "has other data, which may be the better copy",
	Damaged:    "has lost or damaged its data",
	RolledBack: "has lost writes that it had confirmed",
	Removed:    "has the data of a removed member",
	Unlisted:   "is not in etcd's member list",
	Stray:      "is in etcd's member list, and has no pod",
	VolumeLost: "cannot get its volume",
	Unfinished: "is in a replacement that has not finished",
	StaleNote:  "is noted for a replacement",
	Alarm:      "has the alarm CORRUPT",
	Learner:    "has no vote",
	TooFewPods: "has too few pods for a quorum",
	FlagLeft:   "still has the flag for a new member in its template",
}
