package sim

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// firstLivenessSeed is far from the seeds of the other tests, so that these walks are different.
const firstLivenessSeed = 500_000

// walkToRandomState runs a walk with faults, and ends the faults after a random time.
func walkToRandomState(seed uint64, p product) *world {
	w := newWorld(seed, p)
	w.faultsOn = !w.noFaults
	w.runTicks(1 + w.IntN(2*w.profile.faultTicks))
	w.endFaults()
	return w
}

// TestLiveness starts from 1,000 random states without more faults. Each rollout must
// converge or stop with a reason, within the limits for events, writes and ticks.
func TestLiveness(t *testing.T) {
	ends, seen, unfinished := counts{}, newCoverage(), 0
	for seed := uint64(firstLivenessSeed); seed < firstLivenessSeed+1_000; seed++ {
		w := walkToRandomState(seed, realProduct())
		if !w.converged() {
			unfinished++
		}
		ends[w.runUntilStable("after the last fault")]++
		if w.invariants.violation != nil {
			t.Errorf("seed %d broke %s: %s", seed, w.invariants.violation.invariant, w.invariants.violation.text)
		}
		w.coverage.walks, w.coverage.ticks, w.coverage.writes = 1, w.tick, w.invariants.writes
		seen.add(w.coverage)
	}
	for n := range seen.maxReconciliations {
		t.Logf("%d replicas: at most %d reconciliations (limit %d)", n, seen.maxReconciliations[n], maxReconciliationsWithoutFaults(n))
	}
	t.Logf("%s", ends.table("results"))
	if unfinished < 700 || ends["converged"] < 500 { // otherwise the random states would prove little
		t.Errorf("only %d of 1000 states were unfinished, and only %d converged", unfinished, ends["converged"])
	}
}

// If etcdroll never finished a rollout, the simulation must notice it.
func TestLivenessFindsProductsThatNeverFinish(t *testing.T) {
	for name, p := range map[string]product{
		"waits forever": changeDecision(func(_ roll.Observed, d *roll.Decision) {
			if d.Step == rollout.StepReplace {
				d.Write, d.Step, d.Outcome = nil, rollout.NoStep, roll.Waiting
			}
		}),
		"never reports that it has finished": changeDecision(func(_ roll.Observed, d *roll.Decision) {
			if d.Outcome == roll.Converged {
				d.Write, d.Outcome = nil, roll.Waiting
			}
		}),
		"never stops to write": changeDecision(func(o roll.Observed, d *roll.Decision) {
			if d.Write == nil && d.Outcome == roll.Waiting {
				writeInstead(o, d, func(*rollout.Write) {})
			}
		}),
	} {
		broken := 0
		for seed := uint64(firstLivenessSeed); seed < firstLivenessSeed+30; seed++ {
			w := walkToRandomState(seed, p)
			w.runUntilStable("after the last fault")
			if w.invariants.violation != nil && w.invariants.violation.invariant == rolloutEnds {
				broken++
			}
		}
		if broken == 0 {
			t.Errorf("no invariant is violated by a product that %s", name)
		}
		t.Logf("a product that %s violates I5 in %d of 30 states", name, broken)
	}
}
