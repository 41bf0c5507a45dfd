package roll

import (
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// scaledToZero prepares for the return of a StatefulSet without pods, once. No member is left that a lock could
// protect, and the owner may come back with a new template or a restored cluster. So the partition becomes 0, and the
// record forgets the members and all that has happened to them.
func scaledToZero(v *view) (Decision, bool) {
	set := v.o.Set
	if set.Replicas != 0 || set.StatusReplicas != 0 || !set.StatusCurrent() || v.rec.Asleep {
		return Decision{}, false
	}
	d := v.step(rollout.StepNote, rollout.ReasonStatefulSetUnsupported, noPod, "the StatefulSet is scaled to 0; if its manifest sets the partition, "+
		"apply a new template before you raise the replicas, or the pods start with the old one")
	if set.Strategy == snapshot.RollingUpdate && set.Partition != 0 {
		d.Step, d.Write.Partition, d.Write.SetPartition = rollout.StepLock, 0, true
	}
	r := &d.Write.Record
	if r.Done {
		d.Reason, d.Write.Status = rollout.ReasonConverged, v.o.Status
		d.Write.Status.Message = d.Message
	} else {
		*r = newRollout(*r, v.o)
		d.Outcome, d.Write.Status.Phase, r.BlockedBy = Blocked, rollout.PhaseBlocked, []string{string(guard.StatefulSetSupported)}
	}
	r.Reset(rollout.Sleep)
	r.Asleep = true
	return d, true
}

const wokeOnOldTemplate = "the pods came back from 0 replicas with an old template, as they do if the manifest sets the partition; " +
	"if they must not run it, see " + runbook.Address + "stop-all-members"

// wokeOnOldTemplate says that this rollout has begun with such pods, and has replaced none of them.
func (v *view) wokeOnOldTemplate() bool {
	return v.rec.Woke && len(v.rec.Pods) == 0 && len(v.o.Outdated()) > 0
}
