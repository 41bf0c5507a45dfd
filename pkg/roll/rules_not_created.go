package roll

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// While a step has lowered the partition, the validating lock policy refuses every new template, a revert too. So if
// Kubernetes does not create the new pod, etcdroll locks long before the deadline of the step.

const (
	usualReplacement = 5 * time.Second  // a missing pod is no news this early in a step, and not worth a write
	createdWithin    = 10 * time.Second // Kubernetes needs milliseconds for a pod that it can create
)

// awaitCreation waits for the new pod while the StatefulSet is unlocked. After the lock, the step goes on waiting.
func (v *view) awaitCreation(step rollout.Step) Decision {
	name := v.o.Set.PodName(step.Index)
	overdue := !v.o.Pod(step.Index).Exists && v.since(step.Started) >= usualReplacement
	switch {
	case !overdue, v.late(step), v.evictedAfterUpgrade():
	case step.GoneAt.IsZero():
		d := v.waitVisibly(rollout.ReasonPodMissing, step.Index, soon, name+" has stopped; waiting for Kubernetes to create its new pod")
		d.Write.Record.Step.GoneAt = v.o.Now
		return v.keepStatus(d)
	case v.since(step.GoneAt) >= createdWithin:
		d := v.lock(rollout.ReasonPodMissing, step.Index,
			"Kubernetes does not create "+name+"; the StatefulSet is locked again, so that you can change or revert the template")
		if !v.o.heldBack(step.Index) {
			d.Write.Record.Step.LockedAt = v.o.Now
		}
		return d
	}
	return v.waitForPod(step, soon)
}

// evictedAfterUpgrade says that the partition was lowered for an eviction, which happens only when all pods run the new
// template, and that this has another minor version. Neither a revert nor a pod of the old template could work then.
func (v *view) evictedAfterUpgrade() bool {
	return v.rec.Eviction != nil && v.o.TargetVersion().MajorMinor() != v.rec.OldVersion
}

// onlyOldTemplateAdmitted says that the pod appeared as soon as the lock gave it the old template. So the new one was the
// obstacle, and another attempt would only stop the member again.
func onlyOldTemplateAdmitted(s rollout.Step, o Observed) bool {
	if s.LockedAt.IsZero() || s.Target != o.Set.UpdateRevision {
		return false
	}
	return o.OutdatedAt(s.Index) && o.Pod(s.Index).Created.Sub(s.LockedAt) < createdWithin
}
