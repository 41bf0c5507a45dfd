package story

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Exception is a situation in which etcdroll does not hold a property.
type Exception struct {
	Name, Property, Reason string

	applies func(w *world, index int) bool // index is that of the pod, if the violation is about one
}

// Exceptions lists all of them. None may cover a whole feature, or an incident in testdata/found.txt.
var Exceptions = []Exception{
	{
		"the hook rejects the last template", endsAsWell,
		"The twin runs no hooks.afterEach. Stopping such a template is the purpose of the hook.",
		func(w *world, _ int) bool { return w.has(hookAfter) && w.templates[w.update].flaw == failsHook },
	},
	{
		"the revert comes after the upgrade", endsAsWell,
		"The twin was stuck, so its cluster version never rose. Here it rose, and etcd cannot go back.",
		func(w *world, _ int) bool { return w.templates[w.update].minor < w.clusterMinor },
	},
	{
		"a pod is cut off on the last template", endsAsWell,
		"Only a new pod ends this fault. The twin had still to replace that pod, and here it was up to date.",
		func(w *world, _ int) bool {
			for i := range w.replicas {
				if w.slots[i].cutOff && w.slots[i].revision == w.update {
					return true
				}
			}
			return false
		},
	},
	{
		"an unready pod holds Kubernetes back", endsAsWell,
		"Under OrderedReady, Kubernetes creates no pod above an unready one. While a pod is missing, " +
			"etcdroll stops no member that serves or only lacks its peers. The twin had only finished its update before the faults came.",
		func(w *world, _ int) bool {
			unready := false
			for i := range w.replicas {
				if !w.parallel && unready && !w.votes(i) {
					return true
				}
				unready = unready || w.votes(i) && !w.slots[i].ready
			}
			return false
		},
	},
	{
		"a restore has left a current revision that is not admitted", endsAsWell,
		"Without the permission for repairs, the printed command creates a broken pod from the current revision. After a " +
			"restore, no pod may ever have run that one. If the API server refuses it, the pod stays missing, and the rollout halted.",
		func(w *world, _ int) bool {
			isRefused := w.current != w.update && w.templates[w.current].flaw == notAdmitted
			return isRefused && !w.maySetRevision() && w.status.Reason == rollout.ReasonDeleteNeeded && w.status.HaltID != ""
		},
	},
	{
		"the owner wakes the set with a failed template", noFailedRevision,
		"P6 demands the last template, and no member runs that another revision would protect.",
		func(w *world, i int) bool { return w.fates[i].waking },
	},
	{
		"the owner has just scaled", respectsWaits,
		"Scaling makes another pod the last member, and others delete it before etcdroll can act.",
		func(w *world, i int) bool {
			return w.fates[i].by < byUnlock && w.scaledAt > 0 && w.now-w.scaledAt < timeToAct
		},
	},
	{
		"a passing fault looks like a lasting one", respectsWaits,
		"Nothing shows that it will end: etcd runs for five minutes without serving, or no pod can be created for as long or since before the last template, " +
			"or a pod has no node for as long and the change concerns its placement. Or a member has no peers or gives no " +
			"answer, while its pod has been unready for a minute or its template was given up. P8 still holds.",
		func(w *world, i int) bool {
			return pick(w.fates[i].by >= byUnlock, w.fates[i].ambiguous, w.update == w.mistakenWith)
		},
	},
	{
		"the StatefulSet has taken its turn", respectsWaits,
		"Repairs or NOSPACE have brought a template to all pods ahead of another StatefulSet, and the next template comes " +
			"before that rollout has ended. The trigger holds no StatefulSet that is under way.",
		func(w *world, i int) bool { return w.hadItsTurn && w.fates[i].barrier == "another StatefulSet" },
	},
	{
		"the template changes during a wake that is stuck", wakesUpToDate,
		"The pods that run are outdated then, so etcdroll must lock, and a pod that is still missing gets the current revision.",
		func(w *world, i int) bool {
			return w.fates[i].waking && w.update != w.wokeWith && w.now-w.scaledAt > minute
		},
	},
	{
		"no pod is admitted for five minutes of a wake", wakesUpToDate,
		"etcdroll halts and locks after the ready timeout, so a pod that is still missing gets the current revision.",
		func(w *world, i int) bool {
			return w.fates[i].waking && w.noPods.until-w.scaledAt >= readyTimeout && w.status.Reason == rollout.ReasonPodNotRecreated
		},
	},
	{
		"others delete the pod that crashed after its step", noFailedRevision,
		"No halt has recorded the crash. Once that pod is back on an old template, the rollout tries the new one again.",
		func(w *world, i int) bool {
			showsIt := func(p slot) bool { return p.exists && p.revision == w.update && !p.ready }
			retries := w.fates[i].by >= byUnlock && w.templates[w.update].flaw == crashesLate
			return retries && w.status.HaltID == "" && !slices.ContainsFunc(w.slots[:], showsIt)
		},
	},
	{
		"the owner adds replicas", noFailedRevision,
		"The new pods are above the partition, and Kubernetes creates them before etcdroll hears of the change.",
		func(w *world, i int) bool { return w.fates[i].revision == 0 && i >= w.partition && w.now == w.scaledAt },
	},
	{
		"Kubernetes may not create the pod for a while", noFailedRevision,
		"etcdroll does not take the current revision back while a pod is missing, because a person may have deleted the pod " +
			"to give it that revision. So it misses what has happened before the pod is admitted.",
		(*world).wasJustAdmitted,
	},
	{
		"Kubernetes may not create the pod for a while", respectsWaits,
		"The same, for a pause or a hold.",
		(*world).wasJustAdmitted,
	},
	{
		"a rehearsal has found no node, and the next one still runs", waitsForEvidence,
		"Until one passes, no pod that would get the new template leaves its node, even if another pod has found a node with it since.",
		func(w *world, i int) bool {
			return w.record.Jobs.NoNode && w.record.Jobs.UnderWay() && w.nextRevision(i) == w.update
		},
	},
	{
		"no pod has the current revision", waitsForEvidence,
		"A new template came while the last pod of a rollout was starting, and etcdroll lacks the permission for the " +
			"status. The evicted pod would go back to a template that nothing shows any more, perhaps with an older etcd.",
		func(w *world, _ int) bool {
			hasCurrent := slices.ContainsFunc(w.slots[:], func(p slot) bool { return p.exists && p.revision == w.current })
			return w.answer.reason == rollout.ReasonRevisionNotCurrent && !hasCurrent && !w.maySetRevision()
		},
	},
	{
		"a pod that has never started would get another template, and etcd has no quorum", waitsForEvidence,
		"That template is still judged. Members that are down do not tell their versions, and nothing shows a revision that no pod has.",
		func(w *world, i int) bool {
			isUnjudged := w.answer.reason == rollout.ReasonNoQuorum || w.answer.reason == rollout.ReasonRevisionNotCurrent
			return w.neverStarted(i) && w.nextRevision(i) != w.slots[i].revision && !w.quorum && isUnjudged
		},
	},
	{
		"the function is blind, and no reading has shown the fault", keepsQuorum,
		"If no member answers, a drain may take one pod at a time. Nothing shows that the member of another Ready pod has no " +
			"vote, and the twin lets the pod go too. A reading in that pod's first minute does not count, nor one before a resume. " +
			"Not after a halt about an unhealthy member.",
		func(w *world, i int) bool {
			for j := range w.replicas {
				if w.answers(j) || j != i && (!w.slots[j].ready || w.wasShown(j).plain) {
					return false
				}
			}
			e := w.record.Eviction
			return e != nil && e.Index == i && !w.haltedAsUnhealthy()
		},
	},
	{
		"a trigger judges alone, and no stored reading has shown the fault", keepsQuorum,
		"The same, after two minutes of silence. The trigger asks no member, and knows only what the function has written.",
		func(w *world, i int) bool {
			for j := range w.replicas {
				if j != i && (!w.slots[j].ready || w.wasShown(j).plain) {
					return false
				}
			}
			return w.answer.by == triggerAlone && w.answer.says == permits && !w.haltedAsUnhealthy()
		},
	},
	{
		"the owner adds replicas while the function is out", respectsWaits,
		"The new pods are above the partition, and only the function can lock them. Until then, Kubernetes updates them.",
		func(w *world, i int) bool {
			outageEnds := max(w.silent[leading].until, w.noWrites.until)
			stoppedAt := w.fates[i].goneAt - stopTakes
			return w.fates[i].by == byUnlock && outageEnds > w.scaledAt && stoppedAt <= outageEnds+minute && i >= w.scaledFrom
		},
	},
}

// wasJustAdmitted is about a pod that Kubernetes creates from a current revision which etcdroll has promoted.
func (w *world) wasJustAdmitted(int) bool {
	isPromoted := w.record.Promotion != nil || w.current == w.update
	return w.now == w.noPods.until && isPromoted && !w.onDelete
}

// looksLasting is the exception for passing faults. Its times keep it narrow; no property depends on them.
func (w *world) looksLasting(i int) bool {
	p := &w.slots[i]
	unreadyForLong := !p.ready && w.now-p.readyChanged >= minute
	givenUp := p.revision != w.finished || w.update < w.finished
	switch {
	case !p.exists:
		return w.during(w.noPods) && (w.now-w.noPods.from >= 5*minute || w.update != w.fates[i].newestThen)
	case w.now < p.scheduled:
		return w.movesPod(i) && w.now-p.created >= 5*minute
	case w.now < p.starts:
		return p.restarted > 0 && w.now-p.restarted >= pick(givenUp && w.sidecarFails(i), minute, 5*minute)
	case w.during(p.partitioned):
		return unreadyForLong
	}
	return w.during(p.mute) && w.now-p.mute.from >= minute && (unreadyForLong || givenUp)
}
