// Package diagnosis says what is wrong with the members of one StatefulSet, and what a person can do about it. It only
// computes. Join makes a row of each pod with its claim and its entry in etcd's member list, and all answers follow
// from these rows: Findings about the data and the membership, and Troubles of the pods that are down. The function
// has only the snapshot. The plugin adds logs, Events, claims and hashes.
//
// A cause needs positive evidence. Without it, a finding only names the stage at which the pod has stopped (stage.go),
// and the witnesses speak for themselves (witness.go). A remedy is one of the Procedures, or the hint of its cause with
// a runbook (causes.go).
//
// One remedy, the replacement of a member, deletes a copy of the data. These rules protect the last good one:
//
//   - A replacement needs evidence against the copy. A crash is none, and neither is the note of an earlier run. Nor is
//     the alarm CORRUPT: etcd raises it for a follower that differs from the leader, even if the leader is damaged.
//   - The members that stay are a quorum of one cluster, and their hashes do not differ.
//   - A majority proves agreement, not good data: two emptied members found a cluster with the old IDs, and outvote the
//     survivor. So a copy with another history is never called damaged, and a person chooses.
//   - A copy that cannot be examined may be such a survivor. Its remedy says so, and has its own Risk.
//
// Two cases look like one damaged member, and are not: a majority with the very same damage, and another history that
// has reached the same revision with the same number of keys.
package diagnosis
