// Package roll decides the next step of a rolling restart of an etcd cluster that runs
// as a StatefulSet. The function Next turns one observation of the cluster into one
// decision. It only computes: it has no context, clock, logger, client or randomness.
// Other packages read the cluster and carry out the decision.
//
// Next first updates the record of the rollout with the observation (record_update.go).
// Then it tries the rules of next.go from top to bottom and takes the first decision.
// Rules change nothing. A rule that needs more data, such as the answers of the members,
// returns a decision that says so. The caller reads the data and calls Next again.
//
// # The states
//
// The StatefulSet is locked when its partition is not below its replicas: Kubernetes
// then replaces no pod by itself. To replace one pod, etcdroll lowers the partition to
// the index of that pod. The StatefulSet is then unlocked. Messages and metrics call this
// open.
//
// A rollout is in one of these states:
//
//   - Locked, and a pod is outdated. While a gate fails, etcdroll waits. If the member of the
//     next pod leads, etcdroll moves the leadership. Then it lowers the partition.
//   - Locked, and a Job runs: a rehearsal or a hook (rules_jobs.go). A failed rehearsal blocks, and a failed hook halts.
//   - Unlocked, and the old pod still exists. Kubernetes deletes the pod. If this takes too
//     long, a gate fails or the spec changes, etcdroll locks the StatefulSet again.
//   - Unlocked, and the pod is missing. etcdroll locks the StatefulSet when the new pod exists.
//     If there is none after a deadline, etcdroll also halts the rollout.
//   - Locked, and an outdated pod is broken. etcdroll makes the new revision the current one, and deletes the pod.
//   - Halted, and locked. A person resumes the rollout or changes the template, or autoResume does (rules_halt.go).
//   - Paused or held, and locked. A person or the trigger lets the rollout go on (rules_hold.go).
//   - Waiting for a window or before the last member, and locked (rules_schedule.go). Repairs and evictions do not wait.
//   - Converged, and locked. Every pod is updated, healthy, and has been Ready long enough.
//
// # Invariants, and why they hold
//
// I1, at most one voter is down because of etcdroll. Only view.takeDown takes a pod
// down, after all gates have passed: every other pod is Ready, every other member has
// caught up, and a quorum remains without the pod to replace. The StatefulSet is locked at
// that moment, so Kubernetes replaces no other pod. If two functions decide at the same
// time, the resourceVersion lets only one of them write. Right before the write, the caller
// reads the other pods again and drops the decision if one was evicted. While the
// StatefulSet is unlocked, etcdroll only waits, locks, or repeats the delete of the same
// pod. The same holds for view.allowEviction, which lets another program evict a pod. Until
// the new pod is Ready, etcdroll takes no other step (evictingPod). A pod whose member is down already may be
// deleted while others are broken too, because this costs no voter (view.repairPlan). Under the alarm NOSPACE, a
// running pod counts as Ready if its member serves linearizable reads (rules_space.go).
//
// I2, etcdroll never takes down a leader that has another member to hand over to.
// takeDown is reached only when the leader is known and does not run in the pod to replace
// (view.needsLeaderMove). Who leads is the last thing read before the write. If the member of
// this pod becomes the leader before Kubernetes replaces the pod, the next decision locks the
// StatefulSet (notYetReplaced). etcd before 3.3 has no call to move the leadership. A leader
// of such a version hands over by itself when it stops, so its pod is replaced without a
// move. Of two members, one that is down may be evicted if the user allows downtime: then none leads.
//
// I3, Kubernetes can replace only one pod while the StatefulSet is unlocked. (At the end of a
// rollout, allowEviction also unlocks it, so that an evicted pod keeps its revision. Then all pods
// are updated, and Kubernetes can replace none by itself.) The pod to replace
// has the highest outdated index, so no other outdated pod is at or above the partition.
// etcdroll locks as soon as the new pod exists. Until then only a template change could
// cost a second pod. The admission policy in config/components prevents that.
//
// I4, events may be lost, late, repeated or in any order. An event only makes etcdroll
// check the cluster. Each write raises the sequence number, and events with an older
// number are ignored. A late event of the trigger can bring back an old hold, until the trigger
// sees this and sends the present one.
//
// I5, once all faults are gone, the rollout converges or halts with a reason. Each step
// replaces an outdated pod, uses up an attempt, waits with a deadline, or reports a gate
// that does not pass.
//
// I6, missing or worse data can block a step, but never allow one. Package guard names
// the exceptions. One more is the alarm NOSPACE, which explains why pods are not Ready. A rehearsal is no gate of
// that package, and passes with a note for what it cannot try.
//
// I7, the same state always gives the same decision. The order of lists and maps does not
// matter.
//
// I8, only markConverged writes that the rollout has converged. It is reached only when
// the StatefulSet is locked (unlockedStatefulSet comes first) and every health gate passes.
//
// I9, etcdroll moves the leader as rarely as possible: only away from a pod that is replaced
// next, and to a pod on the new revision if there is one. That pod never has to hand over
// again.
//
// I10, an idle StatefulSet costs nothing: alreadyConverged asks no member and writes
// nothing.
//
// I11, clients and peers can use the members that stay. A healthy member is taken down only after the gate
// OthersReachable has passed, whatever the cool-down is, and the leadership moves only to a member that every
// follower is connected to (view.followersReach). If etcd was wrong about that, strandedFollower moves it back.
//
// I12, a member stops only for a pod that fits its stored state. The gate ChangeSafe judges the new template, and for
// an eviction the revision that the pod will get (view.afterEviction).
//
// I13, the lock never stands in the way of a repair. If a quorum exists and the new template cures every fault, the
// rollout converges with at most the commands in its messages. A repair changes status.currentRevision and not the
// partition (rules_promote.go), so neither a crash nor an apply can expose another pod, and the repaired member keeps
// the new template if it is deleted again.
//
// I14, a healthy member stops only after the Jobs that the settings ask for have passed, and while no Job exists
// (jobsBeforeMember). The rollout converges only after the last hook (view.owesAJob). Repairs and evictions wait for no Job.
//
// I15, neither a crash nor a second function duplicates a Job or leaves one behind. The record has room for one Job. A
// write announces its name, and only the process whose write was accepted creates it, within CallWindow. If it is absent
// after that, the same name is announced again, unless the Job was ever seen: then it has failed. Its result is written
// before it is deleted, and the record forgets it only when it is gone and nobody may still create it (view.removeJob).
// If etcdroll cannot delete it, or no longer manages the StatefulSet, Kubernetes deletes it a day after its end.
package roll
