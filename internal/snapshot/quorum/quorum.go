// Package quorum has the formulas for how many voters are a quorum. They differ in what they take for the size of the
// cluster, because etcd's member list and the replicas can disagree, and the list is not always known.
package quorum

// OfList is what etcd itself needs: a majority of the voters in its member list. It says whether writes go on without
// one member. The replicas do not count here, because their members may never have been added.
func OfList(voters int) int { return voters/2 + 1 }

// OfPods is for when no member can be asked for the list. If fewer pods run, the quorum counts as lost. It names
// causes, and lets a person restart a member of such a cluster. It never allows a step of etcdroll.
func OfPods(replicas int) int { return OfList(replicas) }

// OfBoth is the strictest. It is needed before a healthy member stops or a copy is deleted: a listed member without a
// pod raises what etcd needs, and the removal of a member must never make fewer copies enough.
func OfBoth(voters, replicas int) int { return OfList(max(voters, replicas)) }
