package roll

import "github.com/etcdroll/etcdroll/internal/rollout"

// This file records whether a rollout has put the quorum on one node. At its end, the old pods no longer show where
// they were. No decision depends on it.

// beginsSpread says that the rollout which follows r replaces pods that are on several nodes, of which none holds the
// quorum. This also proves that the cluster has more than one node, which the function may not list. A rollout that
// supersedes another one answers for both.
func beginsSpread(r rollout.Record, o Observed) bool {
	isSpread := len(o.PodsByNode()) > 1 && o.NodeWithQuorum() == ""
	return r.Spread || isSpread && len(o.Outdated()) > 0
}

// gatheredOn names the node on which this rollout has put the quorum; "" if it has not.
func gatheredOn(r rollout.Record, o Observed) string {
	if !r.Spread {
		return ""
	}
	return o.NodeWithQuorum()
}
