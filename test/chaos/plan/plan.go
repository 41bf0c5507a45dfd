// Package plan says what happens in each round. A plan depends only on the seed and the
// number of the round, so each round can be repeated.
package plan

import (
	"slices"
	"time"
)

// Shape describes a StatefulSet.
type Shape struct {
	Members  int // at the end of the round; a single member needs allowDowntime
	OnDelete bool
	TLS      bool
	Parallel bool // the podManagementPolicy; otherwise it is OrderedReady
}

// Round is one rollout of a new StatefulSet, with its faults.
type Round struct {
	Seed   int64
	Number int
	Shape  Shape
	Leader int // index of the leader at the start
	Faults []Fault

	Features Features
}

// Kind is a kind of fault.
type Kind string

// The kinds, by what they touch.
const (
	KillFunction   Kind = "kill-function"    // SIGKILL at any moment
	KillAt         Kind = "kill-at"          // SIGKILL exactly before or after a write or a call
	MoreFunctions  Kind = "more-functions"   // two or three functions, each with its own trigger
	FreezeFunction Kind = "freeze-function"  // SIGSTOP, then SIGCONT; it continues with old data
	Duplicate      Kind = "duplicate-events" // every event arrives several times at once
	Delay          Kind = "delay-events"     // every event arrives late
	Reorder        Kind = "reorder-events"   // every event arrives twice, after random delays
	Lose           Kind = "lose-events"      // events are acknowledged and dropped
	KillTrigger    Kind = "restart-trigger"

	StaleReads   Kind = "stale-reads"   // the function reads old versions of the objects
	LoseResponse Kind = "lose-response" // a write is applied, and its answer lost

	Freeze     Kind = "freeze-member" // SIGSTOP
	Cut        Kind = "cut-member"    // no network packet arrives, except for the kubelet's probes
	Slow       Kind = "slow-member"   // some network packets are lost
	MoveLeader Kind = "move-leader"   // another program moves the leader
	Drain      Kind = "drain-node"    // kubectl drain evicts the members on a node

	ChangeTemplate Kind = "change-template"
	ResetPartition Kind = "reset-partition" // a GitOps tool resets the partition
	Pause          Kind = "pause"           // and resume later
	Rotate         Kind = "rotate-certificate"

	BrokenMember Kind = "broken-member"   // it cannot run on the old template, and the new one cures it
	FullDatabase Kind = "full-database"   // the alarm NOSPACE is raised, and the new template has a higher quota
	ScaleUp      Kind = "scale-up"        // the members grow from three to five together with the template
	NoNode       Kind = "no-node"         // the first new pod finds no node until etcdroll has halted
	PauseDrain   Kind = "pause-and-drain" // a pause during a step, and a drain during the pause
	GitOpsApply  Kind = "gitops-apply"    // kubectl apply, again and again during a repair

	KillAPIServer     Kind = "restart-apiserver"
	StopControllers   Kind = "stop-controllers"
	FreezeControllers Kind = "freeze-controllers" // their writes of status are late
	CrashNode         Kind = "crash-node"         // all processes of a node are killed, and it starts again later
)

// etcdrollKinds disturb the function, its events and its connection to the API server.
var etcdrollKinds = []Kind{KillFunction, KillAt, MoreFunctions, FreezeFunction, Duplicate, Delay, Reorder, Lose, KillTrigger, StaleReads, LoseResponse}

// ownKinds disturb only the StatefulSet of the round.
var ownKinds = slices.Concat(etcdrollKinds, []Kind{Freeze, Cut, Slow, MoveLeader, Drain, ChangeTemplate, ResetPartition, Pause, Rotate})

// controlPlaneKinds disturb every StatefulSet in the cluster, but no member.
var controlPlaneKinds = []Kind{KillAPIServer, StopControllers, FreezeControllers}

// clusterKinds disturb every StatefulSet in the cluster.
var clusterKinds = slices.Concat(controlPlaneKinds, []Kind{CrashNode})

// Kinds are all kinds, in the order of the tables.
var Kinds = slices.Concat(ownKinds, troubleKinds, []Kind{GitOpsApply}, clusterKinds)

// Fault is a planned fault.
type Fault struct {
	Kind     Kind
	When     Moment
	Duration time.Duration // until the fault is undone; 0 if there is nothing to undo
	Member   int           // index of the member, or Leader
	Count    int           // of copies, functions, answers or broken members; or lost events or packets per 1000
	Every    time.Duration // interval of resets or applies, longest delay of events, or age of old objects
	At       string        // checkpoint
	Variant  Variant
}

// Leader stands for the member that is the leader when the fault begins.
const Leader = -1

// Anchor is an event of the rollout. A fault begins some time after its anchor.
type Anchor string

// If an anchor never happens, its fault is left out.
const (
	Start    Anchor = "start"    // the template has changed
	Opened   Anchor = "opened"   // the StatefulSet is opened for the n-th pod
	Replaced Anchor = "replaced" // the n-th pod is recreated
	Moving   Anchor = "moving"   // etcdroll has announced the n-th leader move
)

// Moment is when a fault begins.
type Moment struct {
	Anchor Anchor
	Nth    int // from 1; 0 for Start
	After  time.Duration
}

// Has says whether the round has a fault of one of these kinds.
func (r Round) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(r.Faults, func(f Fault) bool { return slices.Contains(kinds, f.Kind) })
}

// DisturbsCluster says whether the fault reaches every round that runs at the same time.
func (f Fault) DisturbsCluster() bool { return slices.Contains(clusterKinds, f.Kind) }

// DisturbsControlPlane says whether the round has a fault of the API server or the controllers.
func (r Round) DisturbsControlPlane() bool { return r.Has(controlPlaneKinds...) }

// MayHalt says whether etcdroll may halt this rollout until a person resumes it. It does so if another program
// resets the partition again and again. All other faults but NoNode are over before a timeout of etcdroll.
func (r Round) MayHalt() bool { return r.Has(ResetPartition) }
