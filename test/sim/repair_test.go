package sim

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

const firstRepairSeed = 700_000

// repair is a walk in which the new template cures the only fault of the cluster, and a person does nothing but run
// the commands that etcdroll prints.
type repair struct {
	*world
	commands   int
	repairedAt int              // the tick at which the last ailing pod got the new template
	cured      [maxMembers]bool // the pod has run the new template with the right to keep it there
}

// newRepair returns the walk at the moment when the owner applies the cure. Of the usual faults, it has those of the
// events, the function and the controller, and a GitOps tool that applies a manifest with the partition.
func newRepair(seed uint64, p product, change func(*profile)) *repair {
	p.changeProfile = func(p *profile) {
		p.start, p.replicas, p.noFaults, p.overridesGates = convergedSet, max(3, p.replicas), false, false
		p.limits.AllowDowntime = false
		p.jobFaults, p.sidecars, p.scarceNodes = false, false, false // no template cures these
		for _, f := range []fault{
			evictPod, failPod, loseNode, containerRestart, driftLeader, failMove, lateMove, loseMemberAnswer, stopController,
			changeTemplate, togglePause, approveTemplate, unlockByOthers, loseRecord, changeCondition, drainNode,
		} {
			p.rates[f] = 0
		}
		change(p)
	}
	w := newWorld(seed, p)
	w.tick = firstChange // this walk applies its own template
	for i := range w.history {
		w.history[i] = storedVersion{w.set, w.pods}
	}
	w.drawAilment()
	w.runTicks(60)
	w.applyTemplate(1)
	w.faultsOn = true
	return &repair{world: w}
}

// run ends when the set has converged. It calls each after every tick.
func (r *repair) run(each func(ticksSinceCure int)) {
	const personNeeds = 60 // ticks, during which the message stays the same
	began, shown, shownAt, resumed := r.tick, "", 0, false
	done := r.runUntil(3*r.maxTicks(), func() bool {
		r.check()
		each(r.tick - began)
		r.faultsOn = r.faultsOn && r.tick-began < 400
		if message := r.set.status.Message; message != shown {
			shown, shownAt = message, r.tick
		} else if r.tick-shownAt >= personNeeds && r.runShownCommand() {
			r.commands, shownAt = r.commands+1, r.tick
		}
		// A function that dies three times between its write and its delete has used up the attempts. For each halt,
		// status prints the command to resume. Once the faults are over, one must be enough.
		if r.halted() && r.set.status.Reason == rollout.ReasonAttemptsExhausted && !r.faultsOn && !resumed {
			r.resume()
			r.commands, resumed = r.commands+1, true
		}
		return r.converged() && !r.ailment.alarm
	})
	if !done {
		r.violated(rolloutEnds, "not converged after %d commands: %s: %s", r.commands, r.state(), r.set.status.Message)
	}
}

func (r *repair) check() {
	if !r.hasQuorum() {
		r.violated(repairsAreSafe, "the quorum is lost: %s", r.state())
	}
	for i := range r.replicas {
		p := &r.pods[i]
		if r.ailment.ofPod[i] == works || !p.exists {
			continue
		}
		if r.cured[i] && p.revision == 0 {
			r.violated(repairsAreSafe, "%s has fallen back to the old template", podName(i))
		}
		if !r.cured[i] && p.revision == 1 && r.healthy(i) && r.maySetRevision && r.ailment.ofPod[i] != neverJoins {
			r.cured[i], r.repairedAt = true, r.tick
		}
	}
}

func (r *repair) report(t *testing.T, what string) {
	t.Helper()
	if v := r.invariants.violation; v != nil {
		t.Errorf("seed %d%s violates %s at tick %d: %s\n%s\n%+v", r.seed, what, v.invariant, v.tick, v.text, r.profile, r.ailment)
	}
}

func withBothRights(p *profile) { p.mayDelete, p.maySetRevision = true, true }

// Invariant I13 in pkg/roll/doc.go.
func TestATemplateThatCuresEveryFaultConvergesWithAtMostThePrintedCommands(t *testing.T) {
	walks, alone := uint64(3_000), 0
	if testing.Short() {
		walks = 300
	}
	for seed := uint64(firstRepairSeed); seed < firstRepairSeed+walks && !t.Failed(); seed++ {
		r := newRepair(seed, realProduct(), func(*profile) {})
		r.run(func(int) {})
		r.report(t, "")
		if r.commands == 0 {
			alone++
		}
	}
	if !t.Failed() && (alone < int(walks)/4 || alone == int(walks)) {
		t.Errorf("%d of %d walks needed no command", alone, walks)
	}
}

// Each tick of a repair is tried once: all functions die for ten seconds, and a GitOps tool applies the manifest.
func TestARepairSurvivesACrashAndAnApplyAtEveryStep(t *testing.T) {
	quiet := func(p *profile) { withBothRights(p); p.rates, p.features = [faultKinds]float64{}, features{} }
	repairs := 24
	if testing.Short() {
		repairs = 6
	}
	for seed := uint64(firstRepairSeed); repairs > 0 && !t.Failed(); seed++ {
		plain := newRepair(seed, realProduct(), quiet)
		began := plain.tick
		if plain.run(func(int) {}); plain.repairedAt == 0 {
			continue
		}
		repairs--
		for at := 1; at <= plain.repairedAt-began; at++ {
			r := newRepair(seed, realProduct(), quiet)
			r.run(func(now int) {
				if now == at {
					r.setPartitionByOthers(r.replicas) // without the partition in the manifest, the apply changes no field
					r.set.resourceVersion++
				}
				if r.rates[killFunction] = 0; now == at-1 { // so that a run also ends between its write and its call
					r.rates[killFunction] = 0.3
				}
				for i := range r.functions {
					if now >= at && now < at+40 {
						r.functions[i].phase = idle
					}
				}
				if r.set.unlocked() && r.hasUncuredPod() {
					r.violated(repairsAreSafe, "unlocked during the repair: %s", r.state())
				}
			})
			if r.report(t, " with a crash"); r.commands > 0 {
				t.Errorf("seed %d, crash at tick %d: a person had to run %d commands", seed, at, r.commands)
			}
		}
	}
}

func (r *repair) hasUncuredPod() bool {
	for i := range r.replicas {
		if r.ailment.ofPod[i] != works && !r.cured[i] {
			return true
		}
	}
	return false
}

// Case SS-32 in test/checks/cases.
func TestARepairedPodThatIsDeletedKeepsTheNewTemplate(t *testing.T) {
	deletions := 0
	for seed := uint64(firstRepairSeed); seed < firstRepairSeed+150 && !t.Failed(); seed++ {
		r := newRepair(seed, realProduct(), func(p *profile) {
			withBothRights(p)
			p.rates, p.replicas = [faultKinds]float64{}, 3
			p.lastMember, p.afterEachHook = rollout.LastMemberHold{}, false // either keeps the old revision current for longer
		})
		r.run(func(int) {
			for i := range r.replicas {
				if r.ailment.ofPod[i] == works || r.ailment.ofPod[i] == neverJoins {
					continue
				}
				if r.ailment.ofPod[i] == fitsNoNode { // it moves as in a routine step, so a pause withholds the template
					continue
				}
				// The pause keeps etcdroll from taking the next pod down, and from repairing this one again.
				if paused := r.pods[i].revision == 1 && !r.cured[i] || r.cured[i] && r.tick < r.repairedAt+60; paused != r.set.paused {
					r.set.paused = paused
					r.set.resourceVersion++
				}
				if r.cured[i] && r.tick == r.repairedAt+40 { // the cool-down has proved the template
					r.deletePod(i, byOthers)
					deletions++
				}
			}
		})
		r.report(t, "")
	}
	if deletions < 30 {
		t.Errorf("only %d pods were deleted", deletions)
	}
}

// Without the promotion, the walks must fail. Otherwise they would prove nothing.
func TestRepairWalksNoticeAProductThatCannotRepair(t *testing.T) {
	forgetful := changeDecision(func(_ roll.Observed, d *roll.Decision) {
		if d.Write != nil {
			d.Write.CurrentRevision = ""
			d.Write.Status.Message, _, _ = strings.Cut(d.Write.Status.Message, "run: ")
		}
	})
	for seed := uint64(firstRepairSeed); seed < firstRepairSeed+20; seed++ {
		r := newRepair(seed, forgetful, func(p *profile) { withBothRights(p); p.strategy = snapshot.RollingUpdate })
		if r.run(func(int) {}); r.invariants.violation != nil {
			return
		}
	}
	t.Error("all walks have converged")
}
