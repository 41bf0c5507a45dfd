package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// explain follows a pod through its life, and stops at the first stage that fails.
func (c Cluster) explain(r Row) (Cause, Remedy) {
	if c.busyWith(r) != "" {
		return Busy, Investigate.With(guard.Say("Wait, and do not restart it. If this takes more than 30 minutes, check its disk."))
	}
	for _, stage := range []func(Row) (Cause, Remedy){
		c.explainOrder, c.explainAbsence, c.explainPlace, c.explainStart, c.explainInjection, c.explainEnd,
	} {
		if cause, remedy := stage(r); cause != "" {
			return cause, remedy
		}
	}
	return c.explainRun(r)
}

func describePod(text string) guard.Advice {
	return guard.Say(text).Run("To see what is wrong", "kubectl describe pod POD")
}

func (r Row) readLog(text string) guard.Advice {
	if r.hasFailed() {
		return guard.Say(text).Run("To read its log", "kubectl logs POD -c "+r.Failure.Container+" --tail=50")
	}
	return guard.Say(text).Run("To read its log", "kubectl logs POD --all-containers --tail=50")
}

func (c Cluster) explainAbsence(r Row) (Cause, Remedy) {
	switch {
	case r.Signs.LostLabels != "":
		command := "kubectl label pod POD --overwrite " + r.Signs.LostLabels
		return Disowned, RestoreLabels.With(guard.Say("").Run("To put them back", command))
	case r.Signs.NotCreated != "":
		advice := guard.Say("Remove the cause for which the API server refuses " + r.Name + ". Kubernetes tries again, ever more rarely.")
		if strings.Contains(strings.ToLower(r.Signs.NotCreated), "persistentvolumeclaim") {
			advice.Text += " If volumeClaimTemplates must change, see " + manual + "adopt.md#change-an-immutable-field first."
		}
		return NotCreated, AllowCreation.With(advice.Run("To see the whole error", "kubectl describe statefulset NAME"))
	case c.awaitedBefore(r) != "" && !c.majorityIsLost():
		// Two pods that turn out to be empty could found a cluster, and outvote the survivor.
		return NotCreated, Investigate.With(guard.Say("If " + c.awaitedBefore(r) + " cannot be repaired, save a survivor's data, " +
			"and let " + r.Name + " start without it. " + c.changeToParallel()))
	case !r.Pod.Exists:
		advice := guard.Say("").Run("To see why Kubernetes does not create it", "kubectl describe statefulset NAME")
		return NotCreated, Investigate.With(advice)
	case r.Pod.HeldBy != "":
		return Held, RemoveFinalizer.With(guard.Say("The controller that has set the finalizer must remove it.").
			Run("If that is gone for good", `kubectl patch pod POD -p '{"metadata":{"finalizers":null}}'`))
	case r.Pod.Terminating:
		return NotUp, Investigate.With(guard.Say("If a node is gone for good, delete its Node object to free the pod.").
			Run("If this lasts, to see whether its node has failed", "kubectl describe node NODE"))
	}
	return "", Remedy{}
}

func (c Cluster) explainPlace(r Row) (Cause, Remedy) {
	startNode := SupplyNode.With(guard.Say("Bring the node back. If its machine is gone for good, delete its Node object.").
		Run("To see its state", "kubectl describe node NODE"))
	switch {
	case c.majorityIsLost() && r.hasLostData():
		return MajorityLost, RestoreSnapshot.With(guard.Say("Too few members have their data for a quorum, so none can be replaced. " +
			"Unless a volume comes back, save a survivor's data, and restore it or a snapshot."))
	case r.Pod.NodeSilent:
		return NodeDown, startNode
	case c.policyExplains(r):
		return CutOff, r.allowPeers()
	case r.Pod.Trouble != guard.Unschedulable:
		return "", Remedy{}
	case r.Claim.State == NodeNotReady:
		return VolumeOutOfReach, startNode
	case r.Claim.State == NodeCordoned:
		return VolumeOutOfReach, UncordonNode.With(guard.Say("").Run("If the work on that node is over", "kubectl uncordon NODE"))
	case r.Claim.State == ZoneEmpty, r.Claim.State == NodeGone:
		return VolumeOutOfReach, SupplyNode.With(describePod("Add such a node, or wait for the autoscaler. Keep the claim."))
	case r.Claim.State != Usable:
		return VolumeOutOfReach, SupplyVolume.With(guard.Say("Supply a PersistentVolume, or repair the provisioner."+c.otherClass()).
			Run("To see what the claim waits for", "kubectl describe pvc "+r.Claim.Name+" -n "+c.Set.Namespace))
	case c.suspectsTemplate(r):
		return BadTemplate, c.revert("Add a node that fits, unless the template is wrong.")
	case c.Deletion.Pod(r.Name).Stranded:
		return NoNode, SupplyNode.With(describePod("It needs the new template, or a node that fits the old one."))
	case strings.Contains(r.Pod.Detail, "node affinity/selector"):
		return NoNode, SupplyNode.With(describePod("Add a node that fits, or make room on one. " +
			"If its node pool is gone, select the new one in the template."))
	}
	return NoNode, SupplyNode.With(describePod("Add a node that fits, or make room on one."))
}

// otherClass continues the advice if no pod has got a volume, which points to the claims' template.
func (c Cluster) otherClass() string {
	if slices.ContainsFunc(c.Rows, func(r Row) bool { return r.Pod.Exists && r.Claim.State != Unbound }) {
		return ""
	}
	return " If this etcd is new and needs another StorageClass, delete the StatefulSet with --cascade=orphan, " +
		"create it with that class, and delete the claims that are still Pending, because they keep the old one."
}

// wayToItsFiles continues the advice for a member that does not start on a template that works for another. It offers no
// replacement, because nothing shows that the data is damaged.
func (c Cluster) wayToItsFiles(r Row) string {
	hasWorkingTwin := slices.ContainsFunc(c.Rows, func(o Row) bool { return o.Serves() && o.Pod.Revision == r.Pod.Revision })
	if !hasWorkingTwin || !c.Deletion.Pod(r.Name).OthersAreQuorum {
		return ""
	}
	return " If its volume is the cause, see " + Runbooks + "a-member-is-down for the ways out."
}

func (c Cluster) majorityIsLost() bool {
	lost := where(c.Rows, func(r Row) bool {
		wentWithPod := !r.Pod.Exists && c.Template.Data == guard.Ephemeral
		return wentWithPod || r.hasLostData() && !c.templateExplains(r)
	})
	return c.QuorumLost && len(c.Rows)-len(lost) < c.quorum()
}

func (c Cluster) explainStart(r Row) (Cause, Remedy) {
	lacksImage := r.Pod.Trouble == guard.ImageTrouble
	lacksObject := r.Signs.SetUp != "" || r.Pod.Trouble == guard.ConfigTrouble && !r.hasFailed()
	var undoEdit Remedy
	if r.Signs.Edit != "" && (lacksImage || r.hasFailed()) {
		differs := "Its " + r.Signs.Edit + " differs from that of a pod that works on the same template."
		undoEdit = c.restart(r, differs, "To create it from the template again", Remedy{})
		if isForbidden := undoEdit.Action == "" && undoEdit.Text != ""; isForbidden && !r.hasLostData() {
			return Edited, RepairContainer.With(describePod(differs + " " + undoEdit.Text))
		}
	}
	switch {
	case undoEdit.Action == RestartPod:
		return Edited, undoEdit
	case !lacksImage && !lacksObject:
		return "", Remedy{}
	case stillAttached.MatchString(r.Signs.SetUp):
		advice := guard.Say("Keep the claim: the pod starts once the former node has released the volume. If that takes " +
			"over six minutes, check that node, the pods on it that use the claim, and the storage driver.")
		return SetUpFails, RepairVolume.With(advice.Run("To see which node has it", "kubectl get volumeattachments"))
	case c.suspectsTemplate(r):
		return BadTemplate, c.revert("")
	case lacksImage:
		return ImageMissing, SupplyImage.With(describePod("Make the image available to its node: check the registry and the pull Secret."))
	}
	return SetUpFails, SupplyObject.With(describePod("Supply the volume, object or network that " + r.Name + " waits for. The pod then starts by itself."))
}

func (c Cluster) explainEnd(r Row) (Cause, Remedy) {
	switch kind := r.Failure.Kind; {
	case !r.hasFailed() && r.Pod.Trouble == guard.NoTrouble:
		return "", Remedy{}
	case kind == NoCluster && !AnyAnswers(c.Snapshot):
		return NothingToJoin, FoundCluster.With(guard.Say("It has no data, and finds no cluster to join. Only if this etcd has never " +
			"held data, set --initial-cluster-state=new. Otherwise start the members that have the data, or restore a snapshot."))
	case kind == DiskFull:
		return VolumeUnusable, RepairVolume.With(r.readLog("Enlarge its volume, or delete files on it that are not etcd's."))
	case kind == ProbeFailed && c.suspectsTemplate(r):
		return BadTemplate, c.revert(r.probeAdvice())
	case c.suspectsTemplate(r):
		return BadTemplate, c.revert("")
	case kind == ProbeFailed:
		command := "kubectl logs POD -c " + r.Failure.Container + " --previous --tail=50"
		return ProbeFails, RepairProbe.With(guard.Say(r.probeAdvice()).Run("To see how far it gets", command))
	case kind == NoMemory:
		return OutOfMemory, c.moreMemory(r)
	case kind == NoAccess:
		return VolumeUnusable, RepairVolume.With(r.readLog("Give etcd access to that path: check its owner, its mode, and the mount."))
	case r.Pod.SidecarFails:
		return SidecarFails, RepairContainer.With(r.readLog("Repair that container. The fault is not in etcd."))
	case r.Failure.Error != "":
		text := "Remove the cause of this error in " + r.Name + ". Kubernetes tries again within five minutes."
		if systemError.MatchString(r.Failure.Error) {
			text += " The error comes from the operating system, so check the storage and its mount."
		}
		return Crashes, RepairContainer.With(r.readLog(text + c.wayToItsFiles(r)))
	case r.hasFailed():
		return Crashes, Investigate.With(r.readLog(c.unknownCause(r)))
	}
	return Crashes, Investigate.With(describePod(c.unknownCause(r)))
}

// probeAdvice follows how far etcd had come when a probe had it killed.
func (r Row) probeAdvice() string {
	switch {
	case r.isKilledWithoutPeers():
		check, _ := r.Failure.Run.peerCheck()
		return check + " A liveness probe should not need a quorum."
	case r.Failure.Run.HasServed:
		// Behind a script that ignores the signal, a slow etcd can finish its start during the grace period.
		return "etcd had begun to serve, so check the probe: its timeout, its credentials, and whether it needs a quorum. " +
			"A late start needs a startupProbe."
	}
	return "If it only needs longer to start, allow for that with a startupProbe."
}

func (c Cluster) moreMemory(r Row) Remedy {
	awaitsOtherLimit := r.Signs.MemoryLimit == 0 && c.Deletion.Pod(r.Name).NeedsNew
	if awaitsOtherLimit && slices.ContainsFunc(c.Changed, func(field string) bool {
		return strings.HasSuffix(field, "["+r.Failure.Container+"].resources.limits.memory")
	}) {
		return RaiseMemory.With(guard.Say("It needs more memory. The latest template has another limit, which it has yet to get."))
	}
	advice := guard.Say("Give the container more memory in the template.")
	if !c.Rollout.ByKubectl || r.Signs.MemoryLimit == 0 {
		return RaiseMemory.With(advice)
	}
	const leastMiB = 256
	limit := fmt.Sprintf("%dMi", max(2*(r.Signs.MemoryLimit>>20), leastMiB))
	command := "kubectl set resources statefulset NAME -c " + r.Failure.Container + " --limits=memory=" + limit
	return RaiseMemory.With(advice.Run("To try "+limit, command))
}

func (c Cluster) explainRun(r Row) (Cause, Remedy) {
	checkPeers, mayBeItsNetwork := r.Run.peerCheck()
	hasLostPeers := r.Member.Reached && r.isCutOff() && c.Leader >= 0
	mayMissAddress := c.Leader < 0 && r.hasMoved() && !tlsError.MatchString(r.Run.PeerError)
	lookCloser := Investigate.With(r.readLog(c.unknownCause(r) + " Check its disk, its CPU, and the network to its peers."))
	if c.hangs(r) {
		lookCloser = c.restart(r, "A slow disk can block it for a while.", "To restart it, which keeps its data", lookCloser)
	}
	switch blamed := c.Rollout.Halted && c.suspectsTemplate(r); {
	case lookCloser.Action == RestartPod:
		return Hangs, lookCloser
	case blamed && !(hasLostPeers && r.Run.HasServed): // on this template, such a member did reach them
		return BadTemplate, c.revert("")
	case r.doesNotFollow():
		return NotFollowing, ChooseCopy.With(guard.Say("Wait while it gets a snapshot. Otherwise it may have another history. " + SaveBoth))
	case hasLostPeers && mayBeItsNetwork:
		return CutOff, c.restart(r, checkPeers, "If they are right, to give it a new network", RepairNetwork.With(r.readLog(checkPeers)))
	case r.isCutOff() && mayMissAddress:
		return CutOff, r.bringAddressBack()
	case r.stillStarts():
		return NotUp, Investigate.With(r.readLog(r.Name + " has not finished its start. Wait while its log moves on." + c.wayToItsFiles(r)))
	case r.isCutOff():
		return CutOff, c.orNewTemplate(RepairNetwork.With(r.readLog(checkPeers)))
	case r.Pod.SidecarFails:
		return SidecarFails, RepairContainer.With(describePod("Repair the other container, or the readiness gate."))
	case serves(r.Member) && r.Signs.Probe != "":
		return ProbeFails, RepairProbe.With(describePod("Its member serves. If this lasts, correct the probe, or what it checks."))
	case r.Member.Problem == guard.CertificateRefused:
		return NotUp, Investigate.With(r.readLog(r.Name + " runs, and TLS fails. Compare its certificates with those of the others."))
	case r.Member.Problem == guard.Unauthenticated, r.Member.Problem == guard.PermissionDenied:
		return NotUp, Investigate.With(r.readLog(r.Name + " runs, and refuses the etcd user. Check that user and its roles."))
	case r.Pod.Ready && r.Member.Problem == guard.Unreachable && !c.hangs(r):
		return NotUp, RepairNetwork.With(r.readLog("Its pod is Ready, so check the way to its client port: " +
			"NetworkPolicies, firewalls, and --listen-client-urls."))
	case r.Pod.Ready, r.Member.Reached && !serves(r.Member), c.hangs(r):
		return NotUp, lookCloser
	}
	return NotUp, Investigate.With(describePod(c.unknownCause(r)))
}

// unknownCause also says what speaks for the template, which is too little to advise a revert.
func (c Cluster) unknownCause(r Row) string {
	text := "The cause of the fault in " + r.Name + " is not known."
	if c.isAloneOnTemplate(r) && !c.changeCouldCause(r) {
		text += " It has the new template, but nothing points to what that changes."
	}
	return text
}

// settleTime lets an election end, and the peers of a new pod find its address.
const settleTime = 30 * time.Second

func (c Cluster) hasSettled(r Row) bool {
	return !r.Pod.Started.IsZero() && c.Now.Sub(r.Pod.Started) >= settleTime
}

func (c Cluster) revert(text string) Remedy {
	advice := c.Rollout.Revert
	if len(c.Changed) == 0 && advice.Command != "" {
		text += " It is not known what the template changes."
	}
	advice.Text = strings.TrimSpace(text + " " + advice.Text)
	return RevertTemplate.With(advice)
}
