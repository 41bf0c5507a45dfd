// Package story tests pkg/roll with stories: short sequences of faults and of things that people do. Each story happens
// twice, at the same times: to a StatefulSet with etcdroll, and to its twin on plain Kubernetes, with RollingUpdate and
// minReadySeconds 30. Time jumps to the next moment at which anything happens, and all limits are the defaults. An event
// takes no time and is never lost; package sim has the races.
//
// # The properties
//
// README.md words the properties P1 to P15. The files oracle*.go and ending.go judge them, and [Exceptions] lists where
// they cannot hold. drains_test.go tries P7, walk_drains.go judges P15, and pool_test.go tells the stories of P10 in the
// node pool of pool.go.
//
// # Which stories are told
//
// actions.go, passing.go, blind.go and drainers.go list what can happen, and config.go the installations. The enumeration
// tells every pair of the main actions, every three of the core actions, and every action, with each duration, after each
// kind of template. Such a story ends early when it reaches a state that another has been in (key.go), so its counts of
// failures are lower bounds. Walks are long random stories of all actions. Most of them end with their faults healed. Those
// of walk_drains.go each have a drain, and keep the real pace. Only they have the outages of the function in outage.go.
//
// # How to run it
//
//	go test ./test/sim/story -short -v           a small sample
//	go test ./test/sim/story -v -timeout 150m    the enumeration, and 20,000 walks
//	make test-sim SEED=7                         an eleventh of them, which SIM_SLICE=7 chooses
//
// STORY_CONFIG='rolling parallel all-rights:' limits the enumeration to the configurations that contain this text.
// STORY_ALL=1 takes every three main actions, which needs minutes for each configuration. STORY_WALKS is the number of
// walks. Each kind of failure is printed with its shortest story. To read a story with all decisions, run:
//
//	STORY='rolling parallel window: apply-minor settle drain-20s-2' go test ./test/sim/story -run TestReplay -v
//
// Between two actions, +20s lets time pass, and settle waits until nothing changes any more. In the
// configuration, start=30s and rehearsal=20s say how long these take, and punctual gives the trigger and the webhook their
// real pace. POOL_START is the seconds of a start in the stories of the pool, and POOL_SHARE=0.1 tells a tenth of them.
package story
