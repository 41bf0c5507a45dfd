package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file and deletion.go make each command of the diagnosis that changes something.

func (r Row) restoreLabels() Remedy {
	return RestoreLabels.With(advice.Say("").Run("To put them back", "kubectl label pod POD --overwrite "+r.Signs.LostLabels))
}

// uncordon starts a pod that exists already, on the template that it once got without a check. The gates judge only the
// latest template, and a revert does not change the pod.
func (c Cluster) uncordon(r Row) Remedy {
	const keep = "Keep the node cordoned for now: the pod would start on a template that "
	isLatest := !c.Set.Outdated(r.Pod)
	isRefused := slices.ContainsFunc(c.Deletion.Pods, func(p deletion.Pod) bool { return p.Refusal != "" })
	runsIt := func(other Row) bool { return other.Pod.Revision == r.Pod.Revision && other.Serves() }
	switch {
	case isLatest && isRefused:
		return c.revert(keep + "is refused. Revert that first, and status then shows the next step.")
	case isLatest, r.Pod.Revision == c.Set.CurrentRevision, slices.ContainsFunc(c.Rows, runsIt):
		return UncordonNode.With(advice.Say("").Run("If the work on that node is over", "kubectl uncordon NODE"))
	}
	const unchecked = keep + "no member runs, and that may never have passed."
	ruling := c.judgeDeletion(deletion.Delete, r)
	if ruling.Answer == deletion.Forbidden {
		return seeRunbook(unchecked+" Do not delete the pod yet: "+ruling.Why+".", memberDown)
	}
	return RestartPod.With(advise(ruling, unchecked, "To create the pod again first"))
}

func (c Cluster) removeFinalizer(r Row) Remedy {
	ruling := c.judgeDeletion(deletion.Release, r)
	if ruling.Answer == deletion.Forbidden {
		return seeRunbook("Keep the finalizer for now: "+ruling.Why+".", memberDown)
	}
	return RemoveFinalizer.With(advise(ruling, Held.entry().Hint, "If that is gone for good"))
}

func (c Cluster) revert(text string) Remedy {
	advice := c.Rollout.Revert
	advice.Text = strings.TrimSpace(text + " " + advice.Text)
	return c.ChangeOfTemplate(RevertTemplate.With(advice), c.Rollout.Base)
}

func (c Cluster) moreMemory(r Row) Remedy {
	isLimit := func(field string) bool {
		return strings.HasSuffix(field, "["+r.Failure.Container+"].resources.limits.memory")
	}
	if r.Signs.MemoryLimit == 0 && c.Deletion.Pod(r.Name).NeedsNew && slices.ContainsFunc(c.Changed, isLimit) {
		return RaiseMemory.With(advice.Say("It needs more memory. The latest template has another limit, which it has yet to get."))
	}
	advice := advice.Say("Give the container more memory in the template.")
	if c.Rollout.ByKubectl && r.Signs.MemoryLimit > 0 {
		const leastMiB = 256
		limit := fmt.Sprintf("%dMi", max(2*(r.Signs.MemoryLimit>>20), leastMiB))
		advice = advice.Run("To try "+limit, "kubectl set resources statefulset NAME -c "+r.Failure.Container+" --limits=memory="+limit)
	}
	return c.ChangeOfTemplate(RaiseMemory.With(advice), "")
}

func replacing(r Row, cause Cause) Remedy {
	const unseen = "A replacement deletes its copy unseen, so check that the other members have your data."
	const purpose = "To replace the member and its volume, after a prompt"
	command := "kubectl etcdroll replace-member NAME " + r.Name
	switch {
	case cause == Damaged:
		return Remedy{advice.Say("").Run(purpose, command), ReplaceMember, DeletesDamagedCopy}
	case cause == Unfinished && r.Answers():
		return FinishReplacement.With(advice.Say("").Run("To finish it, which deletes nothing", command))
	case cause == VolumeLost:
		return ReplaceMember.With(advice.Say(cause.entry().Hint+" "+unseen).Run("If it is gone for good", command))
	}
	return ReplaceMember.With(advice.Say(unseen).Run(purpose, command))
}

func dropNote() Remedy {
	return DropNote.With(advice.Say("").Run("To drop the note", "kubectl annotate statefulset NAME "+keys.AnnotationReplacing+"-"))
}

func disarm() Remedy {
	return DisarmAlarm.With(advice.Say("").Run("To allow writes again", "etcdctl alarm disarm"))
}

func promotion(r Row) Remedy {
	return PromoteLearner.With(advice.Say("").Run("Once it has caught up", "etcdctl member promote "+r.Entry.ID.String()))
}

// removal is for a member on whose vote no quorum rests: a learner, or one that cannot run.
// While the data is in doubt, its copy may be the one to keep.
func (c Cluster) removal(p snapshot.Peer, text, purpose string) Remedy {
	if len(c.rowsWith(Diverged)) > 0 {
		return Diverged.hint()
	}
	return RemoveMember.With(advice.Say(text).Run(purpose, "etcdctl member remove "+p.ID.String()))
}

func (r Row) updateURL(purpose string) Remedy {
	command := "etcdctl member update " + r.Entry.ID.String() + " --peer-urls=" + r.Signs.PeerURL
	return UpdatePeerURL.With(advice.Say("").Run(purpose, command))
}

// guardedRestart is for a managed StatefulSet, whose rollout passes the gates.
func guardedRestart(text string) advice.Advice {
	return advice.Say(text).Run("For a guarded restart", "kubectl rollout restart statefulset NAME")
}
