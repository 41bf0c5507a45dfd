// Package roll decides the next step of a rolling restart of an etcd cluster that runs as a StatefulSet.
//
// # A normal rollout
//
// Between rollouts the StatefulSet is locked: its partition is not below its replicas. So when somebody changes the
// template, Kubernetes replaces no pod. etcdroll then does this for each outdated pod, from the highest down:
//
//  1. It checks that the cluster is healthy and can spare the member, and that the template fits the member's data.
//  2. It runs the Jobs that the settings ask for, such as a rehearsal of the template or a backup.
//  3. If the member leads, it moves the leadership to another one.
//  4. It lowers the partition by one, so that Kubernetes replaces this pod, and locks as soon as the new pod exists.
//  5. It waits until the new pod is Ready, all members are healthy and the cool-down is over.
//
// When the last pod is healthy, it writes that the rollout has converged. A check that fails blocks the rollout, which goes
// on by itself when the check passes. A new pod that misses its deadline halts it, until a resume or a new template.
//
// Each write takes one call of Next, which turns one observation into one decision. Next only computes; other packages
// read the cluster and carry the decision out. It updates the record (record_update.go), and then takes the first rule of
// next.go that applies. A rule that needs more data says so, and the caller reads it and calls Next again.
//
// # Words
//
// Who decides, and from what:
//
//   - The function reads pods and members, calls Next, and writes. The trigger watches, and sends it events. The trigger
//     calls Next too, with only the metadata of the pods. If that has nothing to do, it rests: it sends no event.
//   - The status is the annotations that people and tools read. The record is the annotation with what etcdroll must
//     remember. rollout/lifetimes.go says what a new template, a resume and the end of a rollout each reset in it.
//   - A gate is one check before a step (package guard). An objection is a gate or a rehearsal that does not pass. It is
//     final, and the template is refused, if waiting cannot end it. (An eviction is refused only for the moment.) An
//     override is a person's permission to ignore an objection. A remark is a warning or a note that stops nothing.
//   - A step is what etcdroll has begun and must follow to its end, such as the replacement of a pod. A note is a write
//     that changes only annotations. view.step builds both. The aim of a write is what it is to achieve, by which
//     repetitions are counted.
//   - The cool-down is how long a new pod must have been Ready before the next step. Probation lengthens it for a changed
//     liveness probe, which kills a container only after a while. A second restart in that time halts the rollout.
//   - What is at stake is the part of the annotations whose loss would let a rollout go on that must not.
//   - The function is blind if Kubernetes calls a pod Ready, and no member tells the function how it is.
//   - The doubt is what earlier readings have shown against a drain. It holds one while the function is blind.
//   - A mismatch is a sign that two members have different data. It is a suspicion until a second reading confirms it.
//
// Templates and pods:
//
//   - The target is the revision of the new template, and the base that of the last finished rollout. A revert is a new
//     template whose revision is the base. The successor of a pod is the one that would replace it. Kubernetes creates the
//     missing pods of a locked StatefulSet from the current revision. To promote the target is to make it current.
//   - The target is proven once a member has served on it for a whole step, its hook included. It has a flaw if a
//     rehearsal, a hook or a pod has failed because of it. It is withheld while a pod that others delete must not get it.
//   - A member serves if it answers linearizable reads. A repair is the replacement of a broken pod. A pod is stranded if
//     it has no node, and the new template may give it one. A restart is unguarded if Kubernetes has made it without
//     the gates, because another tool had dropped the lock.
//   - A member is busy while it defragments or receives a snapshot. The quorum is spread if no single node holds it.
//   - The StatefulSet sleeps while it has neither replicas nor pods.
//
// Jobs and waits:
//
//   - A rehearsal runs the new template in a Job before a member stops. Its trial starts etcd there, on scratch data. If
//     that fails, the control does the same with the old template, to show whether the new one is the cause. An early
//     trial is a rehearsal while the window is still closed. A draft is the Job that a rehearsal would create. A hook is
//     a Job of the user.
//   - A window is a time in which members may restart. A hold is a wait before the last member, or for other
//     StatefulSets: those of a lower wave, or those that fill the limit --max-rolling. A wave is a number by which the user
//     orders StatefulSets. A rollout has its turn when the trigger, which alone sees all StatefulSets, lets it begin. An
//     approval is an annotation that names the one revision that may roll out, or that may reach the last member.
//   - A rollout stands still while it waits for a person, a window or a hold. Its verdict is what the gates and the early
//     trial have found about the template meanwhile. (A guard.Verdict is any list of results of gates.)
//
// # The order of the rules (next.go)
//
// Unless the event is stale, etcdroll first locks the StatefulSet, except if a missing pod would then get the old template.
// When it sleeps, etcdroll sets the partition to 0 and forgets the members. If another tool has dropped the annotations, a
// halt or a pause returns as a halt, and a confirmed mismatch or a doubt holds again (dropped.go). Next, etcdroll
// finishes what is under way: an eviction, a leader move or a step. Only then does it classify, permit and act. writes.go
// says whether a decision that takes no step is worth a write.
//
// # Classify (pod_state.go)
//
// From named facts (pod_facts.go), each pod gets a state and a reason:
//
//   - ready: Ready, and its member serves.
//   - serving: its member serves, and it is unready for a lasting cause, such as a sidecar. It counts as up.
//   - silent: its member does not serve, but only etcdroll sees a fault. A person gets a command if the quorum can spare it.
//   - broken: its member does not serve, and another template could cure that. Time counts from the pod's chance to
//     start, and while etcd may run, one missing answer is no evidence (record_pods.go).
//   - stalled: down, but not broken: it may still start, or only waits for a node.
//   - waiting: anything else, such as starting, terminating, busy (busy.go), or on a silent node. The gates block meanwhile.
//
// # Permit (table.go)
//
// The replacement of a broken pod is a repair, which skips most waits. But it uses no template with a flaw, and keeps to
// windows and holds if it may raise the minor version (template_risks.go). A rehearsal that holds it back is tried again
// (rules_retry.go). Other pods have the cause routine, or space under NOSPACE. Pods that are down go first, if the
// table lets them. A stranded one needs no hook unless it may be upgraded. If its placement is known to change, that is a
// move, which no window, wave, limit or mistake in the settings holds. A move is pure if the template changes only the
// choice of nodes; it passes a person's hold too, and leaves the status as it is (held_move.go). A halt shows as Halted, a
// pause or a missing approval of the template as Paused, and other waits as Pending, or as Blocked while a pod is not
// ready. Then the gates must pass (else Blocked), then the check of package deletion. A drain that the last step has held
// goes first. Then the Jobs run, and a leader hands over. The rehearsal may already run during the cool-down before.
//
// An eviction has gates of its own, and a drain only those about the quorum and the data (eviction_gates.go). A
// drain needs all others healthy, but the cool-down only of a quorum, and not of a pod of the base that has not restarted.
// A pod in which etcd has never started needs no quorum. While the function is silent, the trigger asks the same rule
// (eviction_unaided.go).
//
// A wait holds only the restart (rules_arrival.go). The gates about the template run during each one but a halt, and before
// a window also an early trial, which counts for no member and begins no rollout. An objection shows as Blocked, and so do
// members whose silence prevents a verdict; only Paused stays Paused. The trigger rests once the template has passed or is
// refused, and never before it has a verdict (wait_state.go).
//
// # Act (way.go)
//
// While all pods are Ready, etcdroll lowers the partition for the next pod, and locks as soon as the new one exists.
// Otherwise Kubernetes would not act, so etcdroll makes the new revision the current one, and then deletes the pod. Under
// OnDelete it only deletes. Without a permission or a quorum, it blocks and offers the command (way_out.go),
// if package deletion allows that.
//
// If the new pod does not appear, etcdroll locks early, so that a revert is possible (rules_not_created.go).
//
// A second table (revision_table.go) takes the current revision back to one that works as soon as the new pod exists. The
// new one returns when it is proven. It is withheld again after a halt about it. While a member is left on an older
// revision, it is also withheld if it has a flaw or the last member waits. If only a stranded pod has needed it, every
// pause and hold withholds it too.
//
// # Writes that something undoes (repeats.go)
//
// Next counts each write that a rule decides on again, and delays it more each time. After five it is a loop, which is
// reported and given up. Two go on: the lock, without any delay, and the taking back of an unproven revision, at last once
// a minute. In between, rollouts and drains go on as they do without the permission to set the revision.
//
// # Why the guarantees hold
//
// docs/evidence.md words the guarantees and their exceptions. Tests name the invariant that argues each:
//
//   - I1, for guarantee 1. Only takeDown and allowEviction let a pod stop, while the StatefulSet is locked, and after
//     the gates have found that the others are up and a quorum. A pod that is down, or whose member is no voter, costs
//     no vote, so others may be down too. The resourceVersion lets only one of two functions write, and the caller
//     reads the other pods again right before. No other step follows until the new pod is up. A permission that the
//     trigger gives alone cannot be written there, so it goes through a Lease (pkg/trigger/webhook/permits.go).
//   - I2, for guarantee 2. needsLeaderMove puts a hand-over before the step, and who leads is the last thing read
//     before the write. If the member wins an election before Kubernetes replaces its pod, etcdroll locks again. A
//     leader before etcd 3.3 hands over by itself. A drain goes on if the function is blind, or the move keeps failing.
//   - I3, for guarantee 3. The partition is lowered only to the highest outdated pod. Until etcdroll locks, only a
//     template change could cost a second pod, and the admission policy prevents that.
//   - I4, for guarantee 4. A request writes at most once, and each write raises the sequence number. A continue event
//     with another one is ignored. Only an event of the trigger about the present state of the StatefulSet changes a
//     hold or sets a rollout running (turn.go). That state says nothing about the other StatefulSets, so an event that
//     is late while its own has not changed still counts, as does one that names no state. Either can start a rollout
//     out of turn. For all other events, in any order, pkg/trigger/order_test.go tests waves and the limit.
//   - I5, for guarantee 5. Once all faults are gone, each step replaces an outdated pod, uses up an attempt, waits with
//     a deadline, or reports what it waits for.
//   - I6, for guarantee 6. Missing or worse data never turns an objection into a pass, except where package guard says
//     so. A member that stays silent can be repaired, and one whose probe fails too can be evicted, if the others are a
//     quorum without it. A blind function (blind.go) takes the members of Ready pods on trust for a drain, and for a
//     pod without a node, but never to restart a member in a rollout. A lost reading does not end what an earlier one
//     has shown against a drain (record_doubt.go).
//   - I8, for guarantee 7. Only markConverged writes the annotation: locked, healthy, and after the last hook.
//   - I9, for guarantee 8. The leader moves only away from the next pod, and to one on the new revision if there is one.
//   - I10, for guarantee 10. alreadyConverged asks no member and writes nothing.
//   - I11, for guarantee 11. The gate OthersReachable asks whether clients and peers can use the members that stay. The
//     leadership moves only to a member that every follower is connected to. If etcd was wrong about that,
//     strandedFollower moves it back. A drain may ask this of only a quorum of the members that stay.
//
// Guarantee 9 is a report, and needs no invariant.
//
// # The other invariants
//
//   - I7, the same state always gives the same decision. The order of lists and maps does not matter.
//   - I12, a member stops only for a pod that fits its stored state. The gate ChangeSafe judges the revision that it will
//     get.
//   - I13, the lock never stands in the way of a repair. If a quorum exists and the new template cures every fault, the
//     rollout converges with at most the commands in its messages. Stopping all members and creating the StatefulSet
//     again can lose data in ways that etcdroll cannot see, so for these two the message links a runbook instead.
//   - I14, a member that serves stops only after its Jobs have passed, and while none exists. An early trial is none of
//     them. An eviction waits for no Job.
//   - I15, neither a crash nor a second function duplicates a Job or leaves one behind. A write announces its name, and
//     only the process whose write was accepted creates it, within CallWindow. If it is absent after that and was never
//     seen, the same name is announced again. Its result is written before it is deleted, and the record forgets it only
//     when it is gone and nobody may still create it. Kubernetes deletes one that etcdroll cannot, a day after its end.
//   - I16, etcdroll neither deletes a pod nor offers to, unless package deletion has allowed it on the facts of this
//     observation (deletion_facts.go), with each claim of the pod. No offer stops more than one member that serves.
//     Only a drain may cost a copy of the data, and only if a healthy quorum keeps its claims.
//     Without the permission to read claims, only a drain and the move of a pod without a node go on. A blind function
//     offers no Ready pod.
package roll
