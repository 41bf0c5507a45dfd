// Package story tests pkg/roll with stories: short sequences of faults and of things that people do. Each story happens
// twice, at the same times: to a StatefulSet with etcdroll, and to its twin on plain Kubernetes, with RollingUpdate and
// minReadySeconds 30. Time jumps to the next moment at which anything happens, and all limits are the defaults. An event
// takes no time and is never lost; package sim has the races.
//
// # The properties
//
//   - P1: if the twin ends healthy on the last template, or all faults are healed, etcdroll ends healthy and reports
//     Converged. For this, all waits end, and a person runs the commands that etcdroll prints, or the runbook of P6.
//   - P2: etcdroll never stops a member that the quorum needs at that moment, and prints no command that does.
//   - P3: no pod is created from a revision that has failed or is below the cluster version, while another member runs
//     one that works and etcdroll has had time to act. This is not promised under OnDelete, without the permission to
//     patch the status, or after a resume.
//   - P4: a rollout that cannot go on does a bounded amount of work in a day, and stays in one phase. Only in its first
//     day may a rehearsal be retried every few minutes.
//   - P5: a pod that needs no repair gets the new template from etcdroll only after everything that it must wait for:
//     pause, approval, other StatefulSets, window, last member, rehearsal and hooks.before. As the manual says, NOSPACE
//     waits for no other StatefulSet, window or hold. A pod that others delete gets the new template under OnDelete, and
//     once a real repair or an unready sidecar has needed it. A pod without a node whose placement changes counts as such
//     a need. Until the ready timeout it waits for everything but hooks.before.
//   - P6: pods that wake from 0 replicas get the last template. If the manifest has a partition, the message links
//     the runbook that stops all members.
//   - P7: a change that still waits turns no allowed eviction into a refused one, unless the pod could not come back, or
//     would get a template that the table withholds. drains_test.go tries it at the end of random stories.
//   - P8: no repair uses a template whose flaw has failed a rehearsal, or takes a member above the cluster version past a
//     window or a hold. No pod leaves its node for a template whose rehearsal has found none, and no pod without a node
//     is upgraded before hooks.before.
//   - P9: a revert replaces a pod of the abandoned template that does not serve, if all others are healthy and etcdroll
//     has the means. A step locks within 30 seconds after its pod is gone, so that the lock policy accepts a revert.
//   - P10: three members outlive a node pool that is drained at any moment and ends after five minutes, wherever the twin
//     does, if starts take up to 30 seconds and nothing holds the rollout. pool.go has the pool, and pool_test.go its stories.
//   - P11: while a healthy cluster waits for its window, a template that crashes is refused by its rehearsal before the
//     trigger rests, and then costs one event in an hour. No hook starts meanwhile, and no Job under a pause or before
//     an approval.
//
// oracle.go, oracle_repairs.go, oracle_arrival.go and ending.go judge them by the truth of the world: they ask why a pod is down, and know no
// timeout of etcdroll but that for a pod without a node. [Exceptions] lists where they cannot hold.
//
// # Which stories are told
//
// actions.go and passing.go list what can happen, and config.go the installations. The enumeration tells every pair of
// the main actions, every three of the core actions, and every action, with each duration, after each kind of template.
// Such a story ends early when it reaches a state that another has been in (key.go), so its counts of failures are lower
// bounds. Walks are long random stories of all actions. Most of them end with their faults healed.
//
// # How to run it
//
//	go test ./test/sim/story -short -v           a seeded slice
//	go test ./test/sim/story -v -timeout 30m     the enumeration, and 20,000 walks
//
// STORY_CONFIG='rolling parallel all-rights:' limits the enumeration to the configurations that contain this text.
// STORY_ALL=1 takes every three main actions, which needs minutes for each configuration. STORY_WALKS is the number of
// walks. Each kind of failure is printed with its shortest story. To read a story with all decisions, run:
//
//	STORY='rolling parallel window: apply-minor settle drain-20s-2' go test ./test/sim/story -run TestReplay -v
//
// Between two actions, +20s lets time pass, and settle waits until nothing changes any more. In the
// configuration, start=30s and rehearsal=20s say how long these take, and punctual gives the trigger its real pace.
// POOL_START is the seconds of a start in the stories of the pool, and POOL_SHARE=0.1 tells a tenth of them.
package story
