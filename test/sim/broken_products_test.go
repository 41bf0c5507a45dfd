package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// brokenProduct is etcdroll without one of its rules. The simulation must notice that.
type brokenProduct struct {
	name     string
	product  product
	violates []string // it must violate one of these invariants
	walks    int      // within so many walks
}

// withoutChecking turns off the checks of some invariants, so that others must notice the missing
// rule.
func (p product) withoutChecking(invariants ...string) product {
	p.skippedInvariants = map[string]bool{}
	for _, i := range invariants {
		p.skippedInvariants[i] = true
	}
	return p
}

// changeDecision makes a product that changes each decision of pkg/roll.
func changeDecision(change func(roll.Observed, *roll.Decision)) product {
	return product{nextDecision: func(o roll.Observed) roll.Decision {
		d := roll.Next(o)
		change(o, &d)
		return d
	}}
}

// changeObservation makes a product that changes what pkg/roll sees. It also skips the last check,
// which would notice some of these changes.
func changeObservation(change func(roll.Observed) roll.Observed) product {
	decide := func(o roll.Observed) roll.Decision { return roll.Next(change(o)) }
	return product{nextDecision: decide, skipsLastCheck: true}
}

// writeInstead replaces a decision by a write to the StatefulSet. The write starts with the present
// record and status, and change changes it.
func writeInstead(o roll.Observed, d *roll.Decision, change func(*rollout.Write)) {
	r := o.Record
	if r.Step != nil {
		step := *r.Step
		r.Step = &step
	}
	r.UID, r.Target, r.Seq = o.Set.UID, o.Set.UpdateRevision, r.Seq+1
	d.Write = &rollout.Write{Record: r, Status: o.Status}
	d.Effect, d.Outcome, d.Needs = roll.Effect{}, roll.Stepped, ""
	change(d.Write)
}

// lockTooEarly locks the StatefulSet while the replaced pod is missing. Kubernetes then recreates the
// pod with the old template.
func lockTooEarly(o roll.Observed, d *roll.Decision) {
	if d.Reason == rollout.ReasonPodMissing && d.Outcome == roll.Waiting && o.Set.Unlocked() {
		writeInstead(o, d, func(w *rollout.Write) {
			w.Partition, w.SetPartition = o.Set.Replicas, true
			if w.Record.Step != nil {
				w.Record.Step.PartitionChanged = true
			}
		})
	}
}

// neverLock leaves the StatefulSet unlocked after a pod was replaced.
func neverLock(o roll.Observed, d *roll.Decision) {
	if d.Write != nil && d.Write.SetPartition && d.Write.Partition >= o.Set.Replicas {
		d.Write.SetPartition = false
	}
}

// neverLockBeforeReplacement keeps the StatefulSet unlocked until Kubernetes replaces the pod, even if
// its member has become the leader.
func neverLockBeforeReplacement(_ roll.Observed, d *roll.Decision) {
	if d.Reason == rollout.ReasonNotReplaced {
		d.Write, d.Outcome, d.Effect = nil, roll.Waiting, roll.Effect{}
	}
}

// unlockForTwoPods lowers the partition by one more than etcdroll has decided.
func unlockForTwoPods(_ roll.Observed, d *roll.Decision) {
	if d.Step == rollout.StepReplace && d.Write.Partition > 0 {
		d.Write.Partition--
		d.Write.Record.Step.Partition--
	}
}

// convergeEarly marks the StatefulSet as converged as soon as every pod has the new
// revision, even if the pods are not Ready.
func convergeEarly(o roll.Observed, d *roll.Decision) {
	for i := range o.Set.Replicas {
		if p := o.Pod(i); !p.Exists || p.Revision != o.Set.UpdateRevision {
			return
		}
	}
	isMarked := d.Outcome == roll.Converged || d.Reason == rollout.ReasonConverged || o.Status.ConvergedRevision == o.Set.UpdateRevision
	if o.Set.StatusCurrent() && !isMarked {
		writeInstead(o, d, func(w *rollout.Write) {
			w.Record.Done, w.Record.Step = true, nil
			w.Status = rollout.Status{Phase: rollout.PhaseConverged, ConvergedRevision: o.Set.UpdateRevision, ConvergedRelease: o.Release}
		})
	}
}

// forgetHistory deletes the earlier rollouts from the record at each write.
func forgetHistory(_ roll.Observed, d *roll.Decision) {
	if d.Write != nil {
		d.Write.Record.History = nil
	}
}

// stayUnlockedToTheEnd does not lock the StatefulSet after the last pod, until Kubernetes has
// finished its own update.
func stayUnlockedToTheEnd(o roll.Observed, d *roll.Decision) {
	isLastPod := o.Set.Management == snapshot.OrderedReady && o.Set.Partition == 0
	if d.Reason == rollout.ReasonRelocked && isLastPod && o.Set.CurrentRevision != o.Set.UpdateRevision {
		d.Write, d.Outcome, d.Step = nil, roll.Waiting, rollout.NoStep
	}
}

// hideLeader makes pkg/roll believe that the next pod to replace is not the leader.
func hideLeader(o roll.Observed) roll.Observed {
	next := noPod
	for i := range o.Set.Replicas {
		if p := o.Pod(i); p.Exists && p.Revision != o.Set.UpdateRevision {
			next = i // the outdated pod with the highest index
		}
	}
	if !o.Probed || next == noPod || o.Set.Replicas == 1 {
		return o
	}
	claimedLeader := memberID(0)
	if next == 0 {
		claimedLeader = memberID(1)
	}
	o.Members = slices.Clone(o.Members)
	for i := range o.Members {
		o.Members[i].Leader = claimedLeader
	}
	return o
}

// hideLag makes pkg/roll believe that a member has caught up as soon as it answers.
func hideLag(o roll.Observed) roll.Observed {
	if o.Commit > 0 {
		o.Commit = 1 // every member has applied more entries than this
	}
	o.Members = slices.Clone(o.Members)
	for i := range o.Members {
		if o.Members[i].Reached {
			o.Members[i].Read = snapshot.Yes
		}
	}
	return o
}

// forgetEviction does not wait for a pod that may still be evicted.
func forgetEviction(o roll.Observed) roll.Decision {
	o.Record.Eviction = nil
	return roll.Next(o)
}

// slowFunctions makes walks in which etcdroll's function is often paused, and the template changes
// often. etcdroll deletes the pods itself, because the strategy is OnDelete.
func slowFunctions(p *profile) {
	p.noFaults, p.strategy, p.mayDelete = false, snapshot.OnDelete, true
	p.functions, p.replicas, p.limits.AllowDowntime, p.limits.RevisionsPerHour = 3, 5, false, 100
	p.rates = [faultKinds]float64{pauseFunction: 0.3, changeTemplate: 0.03}
}

// slowController makes walks in which the controller deletes a pod long before it writes
// the status. Then the resourceVersion does not show etcdroll that something has changed.
func slowController(p *profile) {
	p.noFaults, p.start, p.strategy, p.management, p.slowness = false, convergedSet, snapshot.RollingUpdate, snapshot.OrderedReady, 1
	p.functions, p.replicas, p.limits.AllowDowntime, p.limits.RevisionsPerHour = 3, 3, false, 100
	p.rates = [faultKinds]float64{pauseFunction: 0.3, stallController: 0.5, doubleEvent: 0.5, changeTemplate: 0.02}
}

// drainedNodes makes walks in which nodes are drained during rollouts.
func drainedNodes(p *profile) {
	p.noFaults, p.start, p.replicas, p.limits.AllowDowntime, p.limits.RevisionsPerHour = false, convergedSet, 5, false, 100
	p.rates = [faultKinds]float64{drainNode: 0.05, changeTemplate: 0.02, pauseFunction: 0.1}
}

// manyWaits makes walks with windows, holds and hints.
func manyWaits(p *profile) {
	p.features = features{windows: true, otherSets: true, hints: true, requireApproval: p.admissionPolicy, lastMember: rollout.LastMemberHold{Approval: true}}
	if p.wholeSeconds {
		p.lastMember = rollout.LastMemberHold{After: 12 * time.Second}
	}
}

// waitsAndMistakes adds more templates that a gate refuses.
func waitsAndMistakes(p *profile) {
	manyWaits(p)
	p.rates[changeCondition] = 0.1
}

// judgeLate takes every template for safe while the window is closed.
func judgeLate(o *roll.Observed) {
	if !o.Schedule.Opens.IsZero() {
		o.Template.Grace = time.Minute
	}
}

// manyJobs makes walks with every kind of Job, in which the function is often paused and the template changes often.
func manyJobs(p *profile) {
	p.noFaults, p.functions, p.limits.RevisionsPerHour = false, 3, 100
	p.features = features{rehearsal: true, beforeHook: true, afterEachHook: true, jobFaults: true}
	p.rates = [faultKinds]float64{pauseFunction: 0.2, killFunction: 0.02, doubleEvent: 0.15, changeTemplate: 0.01}
}

// jobsAndClocks adds clocks that differ, and more reasons to give a Job up.
func jobsAndClocks(p *profile) {
	manyJobs(p)
	p.clocksDiffer, p.wholeSeconds = true, true
	p.rates[changeTemplate], p.rates[togglePause] = 0.03, 0.01
}

// overlooking makes a product that does not see a part of the observation, in walks with these settings.
func overlooking(settings func(*profile), hide func(*roll.Observed)) product {
	return product{changeProfile: settings, nextDecision: func(o roll.Observed) roll.Decision {
		hide(&o)
		return roll.Next(o)
	}}
}

func takeHintForCheck(o *roll.Observed) {
	if o.Intent.Kind == roll.Hint {
		o.Intent.Kind = roll.Check
	}
}

func misreadJob(state, as roll.JobState) func(*roll.Observed) {
	return func(o *roll.Observed) {
		if o.Job != nil && o.Job.State == state {
			o.Job = new(*o.Job)
			o.Job.State = as
		}
	}
}

var brokenProducts = []brokenProduct{
	{name: "locks while a pod is being replaced",
		product: changeDecision(lockTooEarly), violates: []string{noLockDuringReplace}, walks: 200},
	{name: "the same, found by its result",
		product: changeDecision(lockTooEarly).withoutChecking(noLockDuringReplace), violates: []string{rolloutEnds}, walks: 200},
	{name: "does not read the pod again before it locks",
		product: product{nextDecision: roll.Next, skipsPodCheck: true, changeProfile: slowController}, violates: []string{noLockDuringReplace}, walks: 400},
	{name: "never locks again",
		product: changeDecision(neverLock), violates: []string{rolloutEnds}, walks: 200},
	{name: "never locks before the pod was replaced",
		product: changeDecision(neverLockBeforeReplacement), violates: []string{leaderGetsLocked}, walks: 1500},
	{name: "does not ask who leads",
		product: changeObservation(hideLeader), violates: []string{leaderStaysUp}, walks: 100},
	{name: "does not wait for members to catch up",
		product: changeObservation(hideLag), violates: []string{othersWereHealthy}, walks: 200},
	{name: "the same, found by its result",
		product: changeObservation(hideLag).withoutChecking(othersWereHealthy), violates: []string{oneMemberDown}, walks: 400},
	{name: "writes without resourceVersion",
		product:  product{nextDecision: roll.Next, ignoresConflicts: true},
		violates: []string{oneMemberDown, unlockedForOnePod, reallyConverged, noIdleWrites}, walks: 400},
	{name: "the same, found by its result",
		product:  product{nextDecision: roll.Next, ignoresConflicts: true}.withoutChecking(unlockedForOnePod),
		violates: []string{oneMemberDown, onePodPerUnlock, rolloutEnds, reallyConverged, noIdleWrites}, walks: 1500},
	{name: "unlocks the StatefulSet for two pods at once",
		product: changeDecision(unlockForTwoPods), violates: []string{unlockedForOnePod}, walks: 100},
	{name: "the same, found by its result",
		product:  changeDecision(unlockForTwoPods).withoutChecking(othersWereHealthy, leaderStaysUp, leaderGetsLocked, unlockedForOnePod),
		violates: []string{oneMemberDown, onePodPerUnlock}, walks: 200},
	{name: "reports the rollout as converged before the pods are Ready",
		product: changeDecision(convergeEarly), violates: []string{reallyConverged}, walks: 100},
	{name: "deletes pods after its call window is over",
		product: product{nextDecision: roll.Next, ignoresCallWindow: true, changeProfile: slowFunctions}, violates: []string{oneMemberDown}, walks: 800},
	{name: "moves the leader although the announcement was not written",
		product: product{nextDecision: roll.Next, movesAfterConflict: true}, violates: []string{fewLeaderMoves}, walks: 1000},
	{name: "takes the next step while a pod may be evicted",
		product: product{nextDecision: forgetEviction, changeProfile: drainedNodes}, violates: []string{oneMemberDown}, walks: 2000},
	{name: "forgets earlier rollouts",
		product: changeDecision(forgetHistory), violates: []string{haltsInHistory}, walks: 100},
	{name: "ignores the window",
		product: overlooking(manyWaits, func(o *roll.Observed) { o.Schedule.Opens = time.Time{} }), violates: []string{restartsWait}, walks: 100},
	{name: "judges the template only in its window",
		product: overlooking(waitsAndMistakes, judgeLate), violates: []string{restartsWait}, walks: 150},
	{name: "does not hold the last member",
		product: overlooking(manyWaits, func(o *roll.Observed) { o.Schedule.LastMember = rollout.LastMemberHold{} }), violates: []string{restartsWait}, walks: 200},
	{name: "ignores the hold in an event",
		product: overlooking(manyWaits, func(o *roll.Observed) { o.Intent.Hold = nil }), violates: []string{restartsWait}, walks: 100},
	{name: "forgets the hold between two events",
		product: overlooking(manyWaits, func(o *roll.Observed) { o.Record.Hold = rollout.Hold{} }).withoutChecking(rolloutEnds), violates: []string{restartsWait}, walks: 200},
	{name: "starts a rollout on a hint",
		product: overlooking(manyWaits, takeHintForCheck), violates: []string{restartsWait}, walks: 200},
	{name: "skips the rehearsal",
		product: overlooking(manyJobs, func(o *roll.Observed) { o.Limits.Rehearse = false }), violates: []string{jobsComeFirst}, walks: 50},
	{name: "skips hooks.before",
		product: overlooking(manyJobs, func(o *roll.Observed) { o.Limits.BeforeHook = "" }), violates: []string{jobsComeFirst}, walks: 50},
	{name: "skips hooks.afterEach",
		product: overlooking(manyJobs, func(o *roll.Observed) { o.Limits.AfterEachHook = "" }), violates: []string{jobsComeFirst}, walks: 50},
	{name: "takes a failed Job for a passed one",
		product: overlooking(manyJobs, misreadJob(roll.JobFailed, roll.JobPassed)), violates: []string{jobsComeFirst}, walks: 200},
	{name: "forgets a Job that it cannot read",
		product: overlooking(manyJobs, misreadJob(roll.JobUnknown, roll.JobAbsent)), violates: []string{noStrayJobs}, walks: 200},
	{name: "creates a Job after its call window is over",
		product: product{nextDecision: roll.Next, ignoresCallWindow: true, changeProfile: manyJobs}, violates: []string{noStrayJobs}, walks: 150},
}

// TestTheSimulationFindsEachBrokenRule removes one rule after the other. If the simulation
// did not notice this, it would prove nothing.
func TestTheSimulationFindsEachBrokenRule(t *testing.T) {
	for _, broken := range brokenProducts {
		t.Run(broken.name, func(t *testing.T) {
			seen, failures := batch{firstSeed: 1, walks: broken.walks, maxFailures: 12}.run(broken.product)
			violated := map[string]int{}
			expected := false
			for _, f := range failures {
				violated[f.violation.invariant]++
				expected = expected || slices.Contains(broken.violates, f.violation.invariant)
			}
			if !expected {
				t.Fatalf("violates %v within %d walks, want one of %v", violated, broken.walks, broken.violates)
			}
			first := failures[0]
			t.Logf("%d of %d walks violate %v; seed %d: %s: %s", len(failures), seen.walks, violated, first.seed, first.violation.invariant, first.violation.text)
		})
	}
}

// Some of the broken products above run in walks with special settings. With the same settings,
// etcdroll with all its rules violates no invariant.
func TestTheRealProductIsSafeInTheSameWorlds(t *testing.T) {
	for name, settings := range map[string]func(*profile){"slow functions": slowFunctions, "slow controller": slowController, "drained nodes": drainedNodes} {
		etcdroll := realProduct()
		etcdroll.changeProfile = settings
		_, failures := batch{firstSeed: 1, walks: 800, maxFailures: 3}.run(etcdroll)
		for _, f := range failures {
			t.Errorf("%s, seed %d violates %s: %s", name, f.seed, f.violation.invariant, f.violation.text)
		}
	}
}

func TestTheRealProductIsSafeWithManyWaitsAndJobs(t *testing.T) {
	for name, settings := range map[string]func(*profile){"many waits": manyWaits, "many Jobs": manyJobs, "Jobs and clocks": jobsAndClocks} {
		_, failures := batch{firstSeed: 1, walks: 250, maxFailures: 3}.run(product{nextDecision: roll.Next, changeProfile: settings})
		for _, f := range failures {
			t.Errorf("%s, seed %d violates %s: %s", name, f.seed, f.violation.invariant, f.violation.text)
		}
	}
}

// After the last pod is replaced, etcdroll could leave the StatefulSet unlocked until
// Kubernetes has finished its own update. This test shows why it locks at once: without the
// admission policy, a new template would replace more pods without any check.
func TestLockingAtOnceIsSaferThanStayingOpen(t *testing.T) {
	const walks = 400
	run := func(p product) (uncheckedPods, failedWalks int) {
		p.changeProfile = func(p *profile) {
			p.admissionPolicy, p.strategy, p.management, p.replicas = false, snapshot.RollingUpdate, snapshot.OrderedReady, 3
			p.noFaults, p.slowness, p.features = false, 3, features{}
			p.rates[changeTemplate], p.rates[unlockByOthers] = 0.04, 0
		}
		seen, failures := batch{firstSeed: 1, walks: walks, maxFailures: walks}.run(p)
		return seen.situations[templateWithoutPolicy], len(failures)
	}
	ifLocked, failedIfLocked := run(realProduct())
	ifUnlocked, failedIfUnlocked := run(changeDecision(stayUnlockedToTheEnd))
	t.Logf("pods replaced without a check in %d walks: %d if locked at once (%d failed walks), %d if left unlocked (%d failed walks)",
		walks, ifLocked, failedIfLocked, ifUnlocked, failedIfUnlocked)
	if ifUnlocked <= ifLocked || failedIfLocked > 0 {
		t.Errorf("locking at once is not better: %d and %d", ifLocked, ifUnlocked)
	}
}
