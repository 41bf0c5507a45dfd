package diagnosis

import (
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/quorum"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// holdsTheQuorumBack returns the pod that waits for a quorum, while Kubernetes waits for this pod before it creates those
// that the quorum needs. It is nil without such a deadlock.
func (c Cluster) holdsTheQuorumBack() *Row {
	existing := where(c.Rows, func(r Row) bool { return r.Pod.Exists })
	if c.Set.Management != guard.OrderedReady || !c.QuorumLost || len(existing) >= quorum.OfPods(len(c.Rows)) {
		return nil
	}
	first := lookup.Find(c.Rows, func(r Row) bool { return !r.Pod.Ready })
	if first == nil || first.Pod.Missing() || !first.isCutOff() {
		return nil
	}
	return first
}

// awaitedBefore names the lower pod for which Kubernetes holds back one that the quorum lacks, or is "". No Event says so.
func (c Cluster) awaitedBefore(r Row) string {
	isUnexplained := !r.Pod.Exists && r.Signs.NotCreated == ""
	if c.Set.Management != guard.OrderedReady || !c.QuorumLost || !isUnexplained {
		return ""
	}
	first := lookup.Find(c.Rows[:r.Index], func(lower Row) bool { return !lower.Pod.Ready })
	if first == nil || first.Pod.Missing() {
		return ""
	}
	return first.Name
}

// changeToParallel allows for a pending update, which under Parallel no longer waits for a lower pod that is down.
func (c Cluster) changeToParallel() string {
	text := "Change to podManagementPolicy: Parallel by the runbook, which keeps pods and claims."
	if !c.Set.Managed && c.Set.Unlocked() {
		text += " Set the update strategy OnDelete with it, or Kubernetes may restart a member that runs."
	}
	return text
}

func (c Cluster) explainOrder(r Row) (Cause, Remedy) {
	first := c.holdsTheQuorumBack()
	if first == nil {
		return "", Remedy{}
	}
	remedy := Investigate.With(guard.Say("Under OrderedReady, Kubernetes creates the other pods only when " + first.Name +
		" is Ready, and it waits for them. " + c.changeToParallel()))
	switch {
	case r.Index == first.Index:
		return CutOff, remedy
	case !r.Pod.Exists:
		return NotCreated, remedy
	}
	return "", Remedy{}
}
