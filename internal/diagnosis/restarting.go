package diagnosis

import "github.com/etcdroll/etcdroll/internal/snapshot"

// IsRestarting says that the pod is in an ordinary restart and within its time, so that it is no fault if it is down.
func (c Cluster) IsRestarting(index int) bool {
	r := c.Rows[index]
	isAboutToMove := c.Rollout.Prepares && c.Deletion.Pod(r.Name).IsNext && r.Pod.Trouble == snapshot.Unschedulable
	isStuck := r.Pod.Trouble != snapshot.NoTrouble || r.hasFailed() || r.Signs.NotCreated != ""
	switch {
	case isAboutToMove && r.Claim.State == Usable:
		return true
	case r.Pod.HeldBy != "":
		return false
	case c.Rollout.Replaces == r.Name:
		isOnItsWay := r.Pod.Terminating || !isStuck && !c.policyExplains(r)
		return isOnItsWay && !c.hasRelapsed(r)
	case c.Rollout.Halted, c.QuorumLost, r.Pod.NodeSilent:
		return false
	}
	// Without the webhook, nothing records an eviction. The times of the pod itself show it.
	if r.Pod.Terminating {
		return c.Now.Before(r.Pod.StuckAt())
	}
	isNew := r.Pod.Owned && c.Now.Sub(r.Pod.Created).Abs() < settleTime
	return isNew && !isStuck && r.Signs.SetUp == ""
}

// hasRelapsed says that the new pod has been Ready, and is down again. No plan includes that.
func (c Cluster) hasRelapsed(r Row) bool {
	showsIt := !r.Pod.Missing() && WasReady(r.Pod)
	return !r.Pod.Usable() && (c.Rollout.CameUp || showsIt)
}
