package sim

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// tickLength is the simulated time of one tick.
const tickLength = 250 * time.Millisecond

// epoch is the simulated time at tick 0.
var epoch = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// storedVersion has the objects that the API server had at the end of a tick.
type storedVersion struct {
	set  set
	pods [maxMembers]pod
}

// historyLength is how many snapshots are kept, for programs that read old objects.
const historyLength = 64

// world is the state of one simulation: a Kubernetes cluster with an etcd cluster, and the programs
// and people that change them.
type world struct {
	dice
	profile
	seed     uint64
	tick     int
	faultsOn bool // false once the faults have ended
	product
	timeline *timeline // nil if it is not needed
	coverage *coverage

	set     set
	pods    [maxMembers]pod
	members [maxMembers]member
	history [historyLength]storedVersion
	nextUID int

	leader     int    // index of the member that leads, or noPod
	term       uint64 // raft term
	commit     uint64 // commit index of raft
	electionAt int    // the tick at which a cluster without a leader can elect one
	lateMove   lateTransfer

	behaviors        []behavior      // of the pods of each revision
	nodeReturnsAt    [maxMembers]int // when a lost node works again; 0 if it is not lost
	drains           [maxMembers]drain
	evictionRequests int // how many there were until now
	condition        currentCondition
	ailment          ailment
	windowOpensAt    int // tick
	rivals           rivals
	jobs             jobAPI
	failedSidecars   [maxMembers]sidecar
	control          controller
	functions        [3]rollFn
	channel          channel
	trigger          trigger
	invariants       invariantState
	reconciliations  int // how many events have reached etcdroll's function
}

// product is what the simulation tests: normally pkg/roll. Some tests remove a rule, to
// check that the simulation notices it.
type product struct {
	nextDecision       func(roll.Observed) roll.Decision
	ignoresConflicts   bool            // writes even if the StatefulSet has changed
	skipsLastCheck     bool            // reads neither the other pods nor the leader again before it takes a pod down
	skipsPodCheck      bool            // does not read the pod again before it locks the StatefulSet
	movesAfterConflict bool            // moves the leader although another write was faster than the announcement
	ignoresCallWindow  bool            // deletes pods and moves the leader at any time
	skippedInvariants  map[string]bool // the simulation does not check these
	changeProfile      func(*profile)  // changes the settings of the walks
}

func realProduct() product { return product{nextDecision: roll.Next} }

// newWorld returns the start of the walk with this seed.
func newWorld(seed uint64, p product) *world {
	w := &world{dice: newDice(seed), seed: seed, product: p, coverage: newCoverage()}
	w.profile = newProfile(w.dice)
	w.features = drawFeatures(seed)
	if p.changeProfile != nil {
		p.changeProfile(&w.profile)
	}
	w.leader, w.lateMove.due = noPod, never
	w.behaviors = []behavior{works, works} // createSet needs up to two revisions
	w.createSet()
	w.createPods()
	w.invariants.firstLeader, w.invariants.firstTerm = w.leader, w.term
	w.invariants.waits.finished = w.set.status.ConvergedRevision
	w.saveSnapshot()
	return w
}

// createSet creates the StatefulSet in the state that the profile says.
func (w *world) createSet() {
	w.set = set{
		resourceVersion: 1, generation: 1, observedGeneration: 1, replicas: w.replicas, partition: w.replicas,
		maxUnavailable: 1, managed: true, currentRevision: 0, updateRevision: 0, release: "r0",
	}
	switch w.start {
	case convergedSet:
		w.set.record = &rollout.Record{UID: setUID, Seq: 4, Target: revisionName(0), Generation: 1, Done: true, Cluster: clusterID, Members: map[int]snapshot.ID{}}
		for i := range w.replicas {
			w.set.record.Members[i] = memberID(i)
		}
		w.set.status = rollout.Status{Phase: rollout.PhaseConverged, ConvergedRevision: revisionName(0), ConvergedRelease: "r0"}
	case newLocked:
		w.set.partition = oneOf(w.dice, w.replicas, w.replicas+2) // both lock the StatefulSet
	case newUnlocked:
		w.set.partition = 0
	case halfUpdated:
		w.set.partition, w.set.template, w.set.updateRevision = w.IntN(w.replicas), 1, 1
	case withoutPods:
		w.set.currentRevision, w.set.updateRevision, w.set.observedGeneration = noRevision, noRevision, 0
	}
	if w.strategy == snapshot.OnDelete {
		w.set.partition = w.replicas // with OnDelete, Kubernetes ignores the partition
	}
	if w.set.unlocked() {
		w.set.currentUnlock = &unlock{partition: w.set.partition}
	}
}

// createPods creates pods that have been running for a while before the walk starts.
func (w *world) createPods() {
	w.commit = 10_000
	for i := range w.replicas {
		w.members[i] = member{leader: noPod}
		if w.start == withoutPods {
			continue
		}
		w.nextUID++
		w.pods[i] = pod{
			exists: true, running: true, ready: true, uid: w.nextUID, resourceVersion: 1, stopAt: never, deletedAt: never,
			created: -400, started: -390, readyChange: -380, runAt: -390, joinAt: -385, readyAt: -380,
		}
		if w.start == halfUpdated && i >= w.set.partition && w.chance(0.5) {
			w.pods[i].revision = w.set.template
		}
		w.members[i].running = true
	}
	if w.start == withoutPods {
		return
	}
	w.elect(w.IntN(w.replicas))
	for i := range w.replicas {
		w.members[i].leader, w.members[i].term = w.leader, w.term
	}
	n := w.replicas
	w.set.statusReplicas, w.set.readyReplicas, w.set.availableReplicas, w.set.updatedReplicas, w.set.currentReplicas = n, n, n, n, n
}

// changers change objects in each tick. A random one of them is the first, because the order
// must not matter.
var changers = [...]func(*world){(*world).controllerTurn, (*world).functionTurns, (*world).peopleTurn}

// advance simulates one tick.
func (w *world) advance() {
	w.tick++
	w.environmentTurn()
	w.featuresTurn()
	w.drainTurn()
	w.kubeletTurn()
	w.etcdTurn()
	w.alarmTurn()
	first := w.IntN(len(changers))
	for i := range changers {
		changers[(first+i)%len(changers)](w)
	}
	w.triggerTurn()
	w.deliver()
	w.saveSnapshot()
	w.checkMembersDown()
}

func (w *world) saveSnapshot() { w.history[w.tick%historyLength] = storedVersion{w.set, w.pods} }

// happens draws whether this fault happens now.
func (w *world) happens(f fault) bool { return w.faultsOn && w.chance(w.rates[f]) }

func timeAt(tick int) time.Time { return epoch.Add(time.Duration(tick) * tickLength) }

// timestamp is the time of a tick as Kubernetes objects have it, in whole seconds.
func timestamp(tick int) time.Time { return timeAt(tick).Truncate(time.Second) }

// ticksOf converts a duration to ticks, rounded up.
func ticksOf(d time.Duration) int { return int((d + tickLength - 1) / tickLength) }

// record returns etcdroll's record of the rollout. It is empty if the StatefulSet has none.
func (w *world) record() *rollout.Record {
	if w.set.record == nil {
		return &rollout.Record{}
	}
	return w.set.record
}
