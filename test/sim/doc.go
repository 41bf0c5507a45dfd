// Package sim tests the decisions of pkg/roll in a simulated world, with random faults. A
// simulation with one seed is called a walk. The same seed always gives the same walk. One
// tick is a quarter of a second of simulated time. Nothing waits for real time. After each
// tick, the simulation checks whether the invariants of pkg/roll still hold.
//
// # The world
//
//   - controller.go is the StatefulSet controller. Its caches can be old, and it can stop
//     at any moment. The package statefulset has its decisions, and test/differential
//     compares them with the real controller.
//   - kubelet.go starts and stops pods. A template can be broken in several ways.
//   - etcd.go has the members: leader, term, and how far each member is behind. The leader
//     can change at any time, and leader moves can fail or succeed late.
//   - environment.go evicts pods, loses nodes, and starts other problems, such as a full
//     database.
//   - ailment.go has faults that only a new template cures. repair_test.go walks through their repair.
//   - channel.go carries events from etcdroll's trigger to its function. It can lose, repeat,
//     delay and reorder them.
//   - drain.go drains nodes. etcdroll's webhook reviews each request to evict a pod.
//   - people.go changes and approves the template, pauses, resumes, and changes the partition.
//   - function.go runs up to three copies of etcdroll's function. Each can be paused or killed
//     between any two of its requests. It can read old objects, and lose the answer to a write.
//
// Half of the walks also have some of these features (features.go):
//
//   - schedule.go closes the window for restarts, and lets the trigger sleep while a rollout waits for its time.
//   - holds.go lets other StatefulSets come first, and sends hints. A person approves the template and the last member.
//   - jobs.go runs rehearsals and hooks. A Job can be refused, slow, stuck, failed, unreadable or deleted by a person.
//     A rehearsal can find no node. The calls that create and delete it can be lost or late.
//   - sidecars.go makes pods unready while their members are healthy. The checks count such a member as up.
//   - scheduler.go lets new pods wait for a node.
//
// After the last fault, the window opens, the other StatefulSets finish, sidecars recover, pods get their nodes, and a
// person gives each approval that the status asks for. Scaling, restores, the replacement of a node pool, and a trigger that
// judges an eviction without the function are left to package story. Neither simulation has claims, or members that are
// busy with a defragmentation or a snapshot.
//
// # The checks
//
// pkg/roll/doc.go has the invariants, and names the guarantee of each. The simulation checks
// them against the true state of its world, and never asks etcdroll. This is peculiar to its checks:
//
//   - I1 and I2 count what the members answered when etcdroll asked them. If etcdroll notices
//     that a pod that Kubernetes can replace has become the leader, it must lock at once. A drain may take the leader
//     after two attempts to move it. If no member has answered, the other pods need only be Ready. A pod in which
//     etcd has never started may be evicted whatever the others do.
//   - I3 also forbids a lock while the pod is being replaced.
//   - I4 has no check of its own: all walks run with lost and repeated events.
//   - I5 limits the ticks, writes and events after the last fault. If the rollout has stopped, the
//     reason must be the right one, and the rollout must converge after its remedy.
//   - I8 and I10 are checked as they stand.
//   - I9 also demands that each leader move is announced first. Without faults, there is no election.
//   - I11: when a Ready pod is taken down, no DNS cache can have the old address of another pod.
//   - I13 also demands that a repair keeps the quorum, and once proven is not undone by a deletion.
//   - I14 counts the rehearsal, hooks.before and the earlier hooks.afterEach. The rollout converges only
//     after the last hook.
//   - I15: the record names each Job that exists, and no Job is created again after etcdroll has deleted it. A Job may
//     stay if a tool has deleted the record, or after five attempts to delete it.
//
// Two more checks belong to no invariant:
//
//   - etcdroll begins no restart of a Ready member that serves while it sees a closed window, a hold, a pause or a
//     missing approval, except under the alarm NOSPACE. A hint starts no rollout. Such a wait hides no unsafe template, and
//     a trial before the window covers no restart.
//   - The history of rollouts has the reason of each halt.
//
// # What etcdroll cannot prevent
//
// Some time passes between the last read of etcdroll and its write. A member can fail
// or become the leader in this time. The simulation counts these events, but they are no
// errors. Without the admission policy, a person can change the template while the
// StatefulSet is unlocked, and Kubernetes then replaces more pods. The simulation counts this
// too. With the policy, it must not happen.
//
// # Assumptions about pkg/fn
//
// The invariants hold only if etcdroll's function makes its requests as in this simulation:
//
//   - It reads the StatefulSet before the pods.
//   - Right before the write, it runs the check of package lastcheck, which the simulation shares.
//   - It writes and moves the leader only within the call window, which begins when it has
//     read the StatefulSet.
//   - Its calls for a Job arrive at least a second before the end of the call window, or never.
//   - It deletes a pod only if the pod still has the same UID and readiness.
//
// The clocks of the API servers must differ by less than half of the call window.
//
// # How to run it
//
//	go test ./test/sim                                    20,000 walks, and tests with removed rules
//	SIM_WALKS=500 go test ./test/sim -run TestRandomWalks fewer walks
//	SIM_SEED=42 go test ./test/sim -run TestReplay -v     one walk with its timeline
//	make sim TICKS=10000000                               many walks
//	make test-differential                                compares the simulated controller with the real one
//
// The test prints how often each rule, reason and gate was used. If one was never used,
// the test fails, unless reach.go says why it cannot be used.
package sim
