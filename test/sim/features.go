package sim

import (
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// features are the optional settings of etcdroll in one walk, and the troubles that only some clusters have.
type features struct {
	windows         bool
	lastMember      rollout.LastMemberHold
	requireApproval bool
	otherSets       bool // their rollouts can come first
	hints           bool // an ApiServerSource sends events too

	rehearsal, beforeHook, afterEachHook bool
	jobFaults                            bool

	sidecars    bool
	scarceNodes bool
}

// drawFeatures turns features on in half of the walks. It has its own dice, so that a new feature does not change
// the other half.
func drawFeatures(seed uint64) features {
	d := newDice(^seed)
	if d.chance(0.5) {
		return features{}
	}
	f := features{
		windows: d.chance(0.3), requireApproval: d.chance(0.2), otherSets: d.chance(0.3), hints: d.chance(0.3),
		rehearsal: d.chance(0.25), beforeHook: d.chance(0.25), afterEachHook: d.chance(0.25), jobFaults: d.chance(0.7),
		sidecars: d.chance(0.3), scarceNodes: d.chance(0.3),
	}
	if d.chance(0.3) {
		f.lastMember = oneOf(d, rollout.LastMemberHold{Approval: true}, rollout.LastMemberHold{After: 12 * time.Second})
	}
	return f
}

// featuresTurn simulates one tick of everything that the features add to the world.
func (w *world) featuresTurn() {
	w.windowTurn()
	w.otherSetsTurn()
	w.approvalTurn()
	w.hintTurn()
	w.jobsTurn()
	w.sidecarTurn()
}

// observeFeatures adds the settings and annotations of the features to what a function has read.
func (w *world) observeFeatures(f *rollFn) {
	o := &f.observed
	f.windowClosed = w.windowClosed()
	if f.windowClosed {
		o.Schedule.Opens = timestamp(w.windowOpensAt)
	}
	o.Schedule.LastMember, o.LastMemberApproved = w.lastMember, f.set.lastMemberApproved
	o.Limits.Rehearse = w.rehearsal
	if w.beforeHook {
		o.Limits.BeforeHook = "backup"
	}
	if w.afterEachHook {
		o.Limits.AfterEachHook = "verify"
	}
	if revision := f.set.skipsRehearsal; revision != "" {
		o.Overrides = append(o.Overrides, snapshot.Override{Gate: rollout.RehearsalGate, Revision: revision, Until: epoch.Add(24 * time.Hour), Reason: "test"})
	}
}

// allowance is what the features add to the limits of a rollout without faults.
type allowance struct{ ticks, writes, reconciliations int }

func (w *world) allowance() allowance {
	jobs, waits := 0, 0
	for _, eachPod := range []bool{w.rehearsal, w.afterEachHook} {
		if eachPod {
			jobs += w.replicas
		}
	}
	if w.beforeHook {
		jobs++
	}
	if jobs > 0 {
		jobs++ // one may be left from the time with faults
	}
	for _, on := range []bool{w.windows, w.lastMember != rollout.LastMemberHold{}, w.requireApproval, w.otherSets} {
		if on {
			waits++
		}
	}
	// A Job is written when it is announced, seen, running, over and gone. A wait is written at its start and its end.
	a := allowance{ticks: 30*jobs + 60*waits, writes: 5*jobs + 2*waits, reconciliations: 50 * (jobs + waits)}
	if w.evictionRequests > 0 { // up to eight sequences of events poll once a second meanwhile
		a.ticks, a.writes = a.ticks+ticksOf(awaitsDrainFor), a.writes+2
		a.reconciliations += 8 * int(awaitsDrainFor.Seconds())
	}
	return a
}
