// Package roll decides the next step of a rolling restart of an etcd cluster that runs as a StatefulSet. Next turns one
// observation into one decision. It only computes; other packages read the cluster and carry the decision out. It updates
// the record of the rollout (record_update.go), and then takes the first rule of next.go that applies. A rule that needs
// more data says so, and the caller reads it and calls Next again.
//
// The StatefulSet is locked while its partition is not below its replicas. Kubernetes then replaces no pod, and creates
// a missing one from status.currentRevision. Before anything else, etcdroll locks it, unless a missing pod would then
// get the old template. At 0 replicas it sets the partition to 0 and forgets the members. Next, it finishes what is
// under way: an eviction, a leader move, or a step, which lasts until the new pod is Ready, all members are healthy and
// the cool-down is over. A step that misses its deadline halts the rollout. Otherwise it classifies, permits and acts.
//
// # Classify (pod_state.go)
//
// A member serves if it answers linearizable reads. Trouble is a crash loop, or no node, image or Secret. Each pod is:
//
//   - ready: Ready, and its member serves.
//   - serving: its member serves, and it is unready with trouble, under NOSPACE, or for HealthTimeout. It counts as up.
//   - silent: its member does not serve, but the pod is Ready, or a sidecar or NOSPACE keeps it unready. A person gets a command.
//   - broken: its member does not serve, and etcd is in a crash loop, or the owner has reverted its template, or it has
//     been unready for HealthTimeout and is older than ReadyTimeout, or it has been missing for ReadyTimeout.
//     A pod without a node stays stalled while the template changes the minor version of etcd.
//   - stalled: not broken yet, but with trouble, unready for HealthTimeout, or missing for ReplaceWindow.
//   - waiting: anything else, such as starting, terminating, or on a silent node. The gates block meanwhile.
//
// # Permit (table.go)
//
// Of the outdated pods, the lowest broken one is next, with the cause repair. All others have the cause routine, or space
// under NOSPACE: a stalled pod if the table lets it go at once, else the highest; unready pods before Ready ones; and if
// etcdroll deletes them, the leader last. A wait for a person shows as Halted or Paused; other waits of the table as Pending,
// or as Blocked while a pod is not Ready. Then the gates must pass (else Blocked), then the Jobs, and a leader hands over.
//
// # Act (way.go)
//
// While all pods are Ready, etcdroll lowers the partition for the next pod, and locks as soon as the new one exists.
// Otherwise Kubernetes would not act, so etcdroll makes the new revision the current one, and then deletes the pod. Under
// OnDelete it only deletes. Without a permission or a quorum, it blocks and prints the command (way_out.go).
//
// The current revision goes back to one that works as soon as the new pod exists (rules_revision.go). The new one
// returns when it is proven: a step has finished, its hook included. It is withheld again after a halt about the
// template and while the last member waits, unless no member is left on an older revision.
//
// # Invariants, and why they hold
//
//   - I1, at most one voter is down because of etcdroll. Only takeDown and allowEviction let a pod stop, while the
//     StatefulSet is locked, and after the gates have passed: every other pod is up, every other member has caught up, and
//     a quorum remains. A pod that is down, or whose member is no voter, costs none, so others may be down too. The resourceVersion
//     lets only one of two functions write, and the caller reads the other pods again right before. No other step follows
//     until the new pod is up.
//   - I2, etcdroll never takes down a leader that has another member to hand over to (needsLeaderMove). Who leads is the
//     last thing read before the write. If the member wins an election before Kubernetes replaces its pod, etcdroll locks
//     again. A leader before etcd 3.3 hands over by itself. With allowDowntime, one of two members may be evicted while it
//     is down.
//   - I3, Kubernetes can replace only one pod while the StatefulSet is unlocked, because that is the highest outdated one.
//     Until etcdroll locks, only a template change could cost a second pod. The admission policy prevents that.
//   - I4, events may be lost, late, repeated or in any order. An event only makes etcdroll check the cluster. Each write
//     raises the sequence number, and events with an older one are ignored. A late event of the trigger can bring back an
//     old hold, until the trigger sends the present one.
//   - I5, once all faults are gone, the rollout converges or stops with a reason. Each step replaces an outdated pod, uses
//     up an attempt, waits with a deadline, or reports what it waits for.
//   - I6, missing or worse data can block a step, but never allow one. Package guard names the exceptions. A rehearsal
//     passes with a note for what it cannot try.
//   - I7, the same state always gives the same decision. The order of lists and maps does not matter.
//   - I8, only markConverged writes that the rollout has converged: locked, healthy, and after the last hook.
//   - I9, etcdroll moves the leader only away from the next pod, and to one on the new revision if there is one.
//   - I10, an idle StatefulSet costs nothing: alreadyConverged asks no member and writes nothing.
//   - I11, clients and peers can use the members that stay (the gate OthersReachable). The leadership moves only to a
//     member that every follower is connected to. If etcd was wrong about that, strandedFollower moves it back.
//   - I12, a member stops only for a pod that fits its stored state. The gate ChangeSafe judges the revision that it will
//     get.
//   - I13, the lock never stands in the way of a repair. If a quorum exists and the new template cures every fault, the
//     rollout converges with at most the commands in its messages.
//   - I14, a member that serves stops only after its Jobs have passed, and while none exists. An eviction waits for no Job.
//   - I15, neither a crash nor a second function duplicates a Job or leaves one behind. A write announces its name, and
//     only the process whose write was accepted creates it, within CallWindow. If it is absent after that and was never
//     seen, the same name is announced again. Its result is written before it is deleted, and the record forgets it only
//     when it is gone and nobody may still create it. Kubernetes deletes one that etcdroll cannot, a day after its end.
package roll
