package sim

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// fault is a kind of fault that can happen in a walk.
type fault uint8

const (
	// Events on their way to etcdroll's function.
	dropEvent fault = iota
	doubleEvent
	delayEvent

	// etcdroll's function, and what it reads and writes.
	killFunction
	pauseFunction
	staleRead        // the API server returns old objects
	loseWriteAnswer  // the write succeeds, but etcdroll never learns it
	loseMemberAnswer // a member that is up does not answer
	splitReads       // etcdroll reads the second half of the pods or members later

	// Pods and etcd.
	evictPod
	failPod
	loseNode
	containerRestart
	driftLeader // the leader changes although etcdroll has not asked for it
	failMove    // etcd does not move the leader as etcdroll has asked
	lateMove    // etcd moves the leader after etcdroll has received an error

	// The StatefulSet controller.
	stopController
	lagController   // its caches are old
	stallController // a sync takes longer

	// People and other programs.
	changeTemplate
	togglePause
	approveTemplate
	lockByOthers
	unlockByOthers
	loseRecord // a tool deletes the annotations of etcdroll
	changeCondition
	drainNode

	faultKinds // the number of faults
)

// defaultRates are the probabilities of the faults. Some are per tick, the others per
// request or event.
var defaultRates = [faultKinds]float64{
	dropEvent: 0.2, doubleEvent: 0.15, delayEvent: 0.25,
	killFunction: 0.03, pauseFunction: 0.12, staleRead: 0.03, loseWriteAnswer: 0.04,
	loseMemberAnswer: 0.03, splitReads: 0.15,
	evictPod: 0.005, failPod: 0.002, loseNode: 0.001, containerRestart: 0.003,
	driftLeader: 0.01, failMove: 0.35, lateMove: 0.2,
	stopController: 0.004, lagController: 0.3, stallController: 0.05,
	changeTemplate: 0.006, togglePause: 0.002, approveTemplate: 0.002, lockByOthers: 0.006, unlockByOthers: 0.001, loseRecord: 0.001,
	changeCondition: 0.003, drainNode: 0.01,
}

// startState is the state at the start of a walk.
type startState uint8

const (
	convergedSet startState = iota // after a rollout
	newLocked                      // etcdroll has never made a rollout, and Kubernetes replaces no pods
	newUnlocked                    // etcdroll has never made a rollout, and Kubernetes may replace pods
	halfUpdated                    // Kubernetes has updated some of the pods, and may replace the others
	withoutPods                    // no pod exists yet
)

// profile has the settings of one walk.
type profile struct {
	replicas          int
	strategy          snapshot.Strategy
	management        snapshot.Management
	countsUnavailable bool // feature gate MaxUnavailableStatefulSet
	admissionPolicy   bool // whether the admission policy is installed
	mayDelete         bool // whether etcdroll has the right to delete pods
	maySetRevision    bool // whether it has the right to patch the status of the StatefulSet
	functions         int  // how many copies of etcdroll's function run
	start             startState
	noFaults          bool // and no broken template
	wholeSeconds      bool // the API server reports times in whole seconds
	recordAsJSON      bool // the record is converted to JSON and back, as in the annotation
	clocksDiffer      bool // the clocks of the API servers differ by up to two seconds
	overridesGates    bool // a person skips some gates
	minReady          time.Duration
	slowness          int // pods need this many times longer
	limits            snapshot.Limits
	faultTicks        int // how many ticks have faults, before the part without faults
	rates             [faultKinds]float64
	features
}

// simulatedLimits are about a tenth of the default limits, so that a walk of a few minutes
// has many steps.
func simulatedLimits() snapshot.Limits {
	l := snapshot.DefaultLimits()
	l.Cooldown = 3 * time.Second
	l.ReadyTimeout = 30 * time.Second
	l.HealthTimeout = 8 * time.Second
	l.ReplaceWindow = 5 * time.Second
	l.CallWindow = 4 * time.Second
	l.EvictWindow = 6 * time.Second
	l.NoElectionFor = 4 * time.Second
	l.CandidateUp = 6 * time.Second
	l.DNSCache = 4 * time.Second // longer than the cool-down, which would otherwise hide the gate OthersReachable
	l.Reconnect = 4 * time.Second
	return l
}

// newProfile draws the settings of one walk.
func newProfile(d dice) profile {
	p := profile{
		replicas:          oneOf(d, 3, 3, 3, 5, 5, 1),
		strategy:          snapshot.RollingUpdate,
		management:        snapshot.OrderedReady,
		countsUnavailable: d.chance(0.6),
		admissionPolicy:   d.chance(0.6),
		mayDelete:         d.chance(0.8),
		functions:         d.between(1, 3),
		start:             oneOf(d, convergedSet, convergedSet, convergedSet, newLocked, newUnlocked, halfUpdated, withoutPods),
		noFaults:          d.chance(0.08),
		wholeSeconds:      d.chance(0.5),
		recordAsJSON:      d.chance(0.03),
		clocksDiffer:      d.chance(0.15),
		overridesGates:    d.chance(0.1),
		slowness:          d.between(1, 3),
		limits:            simulatedLimits(),
		faultTicks:        d.between(150, 450),
	}
	if d.chance(0.15) {
		p.strategy = snapshot.OnDelete
	}
	if d.chance(0.4) {
		p.management = snapshot.Parallel
	}
	if d.chance(0.2) {
		p.minReady = 5 * time.Second
	}
	if d.chance(0.3) {
		p.limits.Cooldown = 0
	}
	p.limits.AllowDowntime = p.replicas == 1 // otherwise etcdroll would refuse the rollout
	if d.chance(0.1) {
		p.limits.RevisionsPerHour = 3
	}
	p.rates = p.drawRates(d)
	p.maySetRevision, p.limits.AutoResume = d.chance(0.7), d.chance(0.3)
	return p
}

// drawRates turns each fault off in a third of the walks, and chooses the probabilities of the
// others.
func (p profile) drawRates(d dice) [faultKinds]float64 {
	var rates [faultKinds]float64
	if p.noFaults {
		return rates
	}
	for f := range faultKinds {
		strength := oneOf(d, 0, 0, 0.4, 1, 1, 2.5)
		rates[f] = min(0.85, defaultRates[f]*strength)
	}
	return rates
}
