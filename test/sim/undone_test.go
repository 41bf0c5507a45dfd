package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// fight is a walk without faults, except that something undoes one kind of write for ten minutes.
type fight struct {
	*world
	// undone has the tick of each write that was undone.
	undone []int
	// told has each message of a halt or a block, and each report of a loop.
	told string
}

// newFight begins with a converged StatefulSet, which gets a new template a moment later.
func newFight() *fight {
	f := &fight{}
	p := changeDecision(func(_ roll.Observed, d *roll.Decision) {
		if d.NewLoop != nil {
			f.told += d.NewLoop.String() + "\n"
		}
		if d.Write != nil && (d.Outcome == roll.Halted || d.Outcome == roll.Blocked) {
			f.told += d.Message + "\n"
		}
	})
	p.changeProfile = func(p *profile) {
		*p = profile{
			replicas: 3, strategy: snapshot.RollingUpdate, management: snapshot.Parallel, functions: 1, slowness: 1,
			mayDelete: true, maySetRevision: true, noFaults: true, recordAsJSON: true, limits: simulatedLimits(),
		}
	}
	f.world = newWorld(2, p)
	return f
}

// run calls undo between the turns of the function and the controller. It says whether it has found something to undo.
func (f *fight) run(undo func(*fight) bool) {
	for end := f.tick + ticksOf(10*time.Minute); f.tick < end; {
		f.control.stoppedUntil = f.tick + 2
		f.advance()
		if undo(f) {
			f.undone = append(f.undone, f.tick)
			f.set.resourceVersion++
		}
		f.control.stoppedUntil = 0
		f.controllerTurn()
	}
}

func (f *fight) finishRollout() {
	f.runTicks(firstChange)
	f.runUntil(f.maxTicks(), f.converged)
}

// withNewSelector is a StatefulSet that was created again with a new template, and has adopted the pods of another.
func (f *fight) withNewSelector() {
	f.set.paused = true
	f.runTicks(firstChange + 8)
	f.set.record, f.set.status, f.set.currentRevision, f.set.paused = nil, rollout.Status{}, f.set.template, false
	f.set.resourceVersion++
}

// reset gives a field this value, and says whether it had another.
func reset[T comparable](field *T, value T) (differed bool) {
	differed, *field = *field != value, value
	return differed
}

func resetPartition(partition int) func(*fight) bool {
	return func(f *fight) bool {
		differed := f.set.partition != partition
		f.setPartitionByOthers(partition)
		return differed
	}
}

func resetToNewRevision(f *fight) bool { return reset(&f.set.currentRevision, f.set.template) }

func TestAWriteThatIsUndoneIsRepeatedAFewTimesAndThenReported(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*fight)
		undo    func(*fight) bool
		says    string
		ends    rollout.Phase
	}{
		"the lowered partition":                   {func(*fight) {}, resetPartition(3), "sets partition", rollout.PhaseHalted},
		"the revision from before a new selector": {(*fight).withNewSelector, resetToNewRevision, "new selector", rollout.PhaseConverged},
		"a promotion": {
			func(f *fight) { f.ailment.ofPod[0] = crashes; f.deletePod(0, byOthers) },
			func(f *fight) bool { return reset(&f.set.currentRevision, 0) }, "has not lasted", rollout.PhaseBlocked,
		},
		"the deletion of a pod": {
			func(f *fight) { f.strategy = snapshot.OnDelete },
			func(f *fight) bool { return reset(&f.pods[2].revision, 0) }, "tried 3 times", rollout.PhaseHalted,
		},
		"the owners of the partition": {
			(*fight).finishRollout, func(f *fight) bool { return reset(&f.set.claimsPartition, true) }, "managedFields", rollout.PhaseConverged,
		},
		"a leader move": {
			func(f *fight) { f.elect(2) },
			func(f *fight) bool { return f.transfer(f.leader, 2) }, "leadership", rollout.PhaseHalted,
		},
		"a Job": {
			func(f *fight) { f.beforeHook = true },
			func(f *fight) bool { return len(f.jobs.all) > 0 && reset(&f.jobs.all[0].exists, false) }, "never found it", rollout.PhaseHalted,
		},
		"the removal of a resume": {
			func(f *fight) { f.rehearsal = true; f.runTicks(firstChange); f.behaviors[f.set.template] = crashes },
			func(f *fight) bool { return reset(&f.set.resume, "from-git") }, "etcdroll.dev/resume", rollout.PhaseBlocked,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFight()
			c.prepare(f)
			f.run(c.undo)
			n := len(f.undone)
			if n < 3 || n > 6 || f.undone[n-1]-f.undone[n-2] < ticksOf(time.Second) {
				t.Errorf("the write was undone at the ticks %v", f.undone)
			}
			if !strings.Contains(f.told, c.says) || f.set.status.Phase != c.ends || f.invariants.violation != nil {
				t.Errorf("ends as %s (violation %v), and has told:\n%s", f.state(), f.invariants.violation, f.told)
			}
		})
	}
}

func TestTheLockAndTheTakingBackOfARevisionAreReportedAndNeverGivenUp(t *testing.T) {
	for name, c := range map[string]struct {
		prepare    func(*fight)
		undo       func(*fight) bool
		says       string
		longestGap time.Duration
		mostWrites int
	}{
		"the lock": {(*fight).finishRollout, resetPartition(0), "keeps unlocking", 2 * time.Second, 2400},
		"the revision after a halt": {
			func(f *fight) {
				f.runTicks(firstChange)
				f.behaviors[f.set.template] = crashes
				f.runUntil(f.maxTicks(), f.halted)
			},
			resetToNewRevision, "status.currentRevision", 90 * time.Second, 20,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFight()
			c.prepare(f)
			last := f.tick
			f.run(c.undo)
			for _, tick := range append(f.undone, f.tick) {
				if tick-last > ticksOf(c.longestGap) {
					t.Fatalf("no write from tick %d to %d", last, tick)
				}
				last = tick
			}
			if len(f.undone) > c.mostWrites || !strings.Contains(f.told, c.says) {
				t.Errorf("%d writes, and has told:\n%s", len(f.undone), f.told)
			}
		})
	}
}
