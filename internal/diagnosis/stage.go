package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// stage follows a pod through its life, and names the first stage that fails. Each case needs positive evidence.
func (c Cluster) stage(r Row) Cause {
	switch {
	case c.busyWith(r) != "":
		return Busy
	case r.Signs.LostLabels != "":
		return Disowned
	case !r.Pod.Exists:
		return NotCreated
	case r.Pod.HeldBy != "":
		return Held
	case c.majorityIsLost() && r.hasLostData():
		return MajorityLost
	case r.Pod.NodeSilent:
		return NodeDown
	case r.Pod.Terminating:
		return NotUp
	case c.policyExplains(r):
		return CutOff
	case r.waitsForVolume():
		return VolumeOutOfReach
	case r.Pod.Trouble == snapshot.Unschedulable:
		return NoNode
	case r.Signs.Edit != "" && !r.hasLostData() && (r.Pod.Trouble == snapshot.ImageTrouble || r.hasFailed()):
		return Edited
	case r.Pod.Trouble == snapshot.ImageTrouble:
		return ImageMissing
	case r.Signs.SetUp != "", r.Pod.Trouble == snapshot.ConfigTrouble && !r.hasFailed():
		return SetUpFails
	case r.hasFailed(), r.Pod.Trouble != snapshot.NoTrouble:
		return c.stageOfEnd(r)
	case c.hangs(r):
		return Hangs
	case r.doesNotFollow():
		return NotFollowing
	case r.isCutOff():
		return CutOff
	case r.Pod.SidecarFails:
		return SidecarFails
	case serves(r.Member) && r.Signs.ProbeFails:
		return ProbeFails
	}
	return NotUp
}

func (c Cluster) stageOfEnd(r Row) Cause {
	switch kind := r.Failure.Kind; {
	case slices.Contains(c.newlyInjected(r), r.Failure.Container):
		return Injected
	case kind == NoCluster && !AnyAnswers(c.Snapshot):
		return NothingToJoin
	case kind == DiskFull, kind == NoAccess:
		return VolumeUnusable
	case kind == ProbeFailed:
		return ProbeFails
	case kind == NoMemory:
		return OutOfMemory
	case r.Pod.SidecarFails:
		return SidecarFails
	}
	return Crashes
}

func (c Cluster) majorityIsLost() bool {
	lost := lookup.Where(c.Rows, func(r Row) bool {
		wentWithPod := !r.Pod.Exists && c.Template.Data == snapshot.Ephemeral
		return wentWithPod || r.hasLostData() && !c.templateExplains(r)
	})
	return c.QuorumLost && len(c.Rows)-len(lost) < c.quorum()
}

// newlyInjected returns the containers that admission has added to the pod, and that the working pods lack. The
// injection may have been turned on long ago, because it shows only when a pod is created.
func (c Cluster) newlyInjected(r Row) []string {
	working := lookup.Where(c.Rows, func(other Row) bool { return other.Serves() && other.Pod.Ready })
	return lookup.Where(strings.Fields(r.Signs.Injected), func(name string) bool {
		hasIt := func(other Row) bool { return slices.Contains(strings.Fields(other.Signs.Injected), name) }
		return len(working) > 0 && !slices.ContainsFunc(working, hasIt)
	})
}

// awaitedBefore names the lower pod for which Kubernetes holds back one that the quorum lacks, or is "". No Event says so.
func (c Cluster) awaitedBefore(r Row) string {
	isUnexplained := !r.Pod.Exists && r.Signs.NotCreated == ""
	if c.Set.Management != snapshot.OrderedReady || !c.QuorumLost || !isUnexplained {
		return ""
	}
	first := slices.IndexFunc(c.Rows[:r.Index], func(lower Row) bool { return !lower.Pod.Ready })
	if first < 0 || c.Rows[first].Pod.Missing() {
		return ""
	}
	return c.Rows[first].Name
}

// stillStarting is "" unless etcd runs for the first time, and nothing but its silence speaks against it.
func (r Row) stillStarting(stage Cause) string {
	runsUnready := r.Pod.FirstRun && !r.Pod.Ready && !r.Pod.Terminating
	if stage != NotUp || !runsUnready || serves(r.Member) {
		return ""
	}
	return "It may still be starting: if its log shows progress, wait, and raise readyTimeoutSeconds."
}

// remedy prefers a procedure for the stage, then the revert of a new template, and otherwise only gives the hint.
func (c Cluster) remedy(r Row) (Cause, Remedy) {
	stage := c.stage(r)
	starting := r.stillStarting(stage)
	switch {
	case c.templateFails(r, stage):
		return BadTemplate, c.revert(starting)
	case stage == Disowned:
		return stage, r.restoreLabels()
	case stage == Held:
		return stage, c.removeFinalizer(r)
	case stage == VolumeOutOfReach && r.Claim.State == NodeCordoned:
		return stage, c.uncordon(r)
	case stage == VolumeOutOfReach && (r.Claim.State == Unbound || r.Claim.State == Lost):
		return stage, SupplyVolume.With(stage.entry().Advice())
	case stage == NotCreated && c.awaitedBefore(r) != "":
		return stage, seeRunbook("The quorum needs this pod, and OrderedReady holds it back.", "recreate-the-statefulset")
	case stage == NotUp && r.Pod.Terminating && c.Now.Before(r.Pod.StuckAt()):
		return stage, Investigate.With(advice.Say("Wait until it has stopped, which can take its whole grace period."))
	case stage == NotUp && r.Pod.Terminating:
		return stage, seeRunbook("If this lasts, check its node.", NodeDown.entry().Runbook)
	case stage == NoNode && c.Deletion.Pod(r.Name).Stranded:
		return stage, SupplyNode.With(advice.Say("It needs the new template, or a node that fits the old one."))
	case stage == Edited, stage == Injected, stage == Hangs:
		return stage, c.restart(r, stage)
	case r.Failure.Kind == DiskFull:
		return stage, RepairVolume.With(Entry{Hint: "Give etcd room on that volume.", Runbook: "a-volume-is-full"}.Advice())
	case stage == OutOfMemory:
		return stage, c.moreMemory(r)
	case c.policyExplains(r):
		return stage, RepairNetwork.With(advice.Say(r.Signs.Policy.Remedy))
	case c.mayBeTemplate(r, stage):
		return stage, c.revert(cmp.Or(starting, stage.entry().Hint) + " The new template may be at fault, because no other pod has tried it.")
	case c.mayOnlyBeSlow(r, stage) && r.Pod.Revision == c.Set.UpdateRevision:
		return stage, stage.hint("If it is only slow, wait, and raise readyTimeoutSeconds.")
	case starting != "":
		return stage, seeRunbook(starting, memberDown)
	case stage == CutOff && c.aloneLostItsPeers(r):
		return stage, c.restart(r, stage)
	case stage == ProbeFails:
		return stage, c.ChangeOfTemplate(stage.hint(), "")
	}
	return stage, stage.hint()
}
