package roll

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// The tests below check the invariants I1 to I9 of doc.go on random observations.

// anyObservation draws a healthy cluster in any stage of a rollout and adds up to three
// faults. With more faults, one of the first rules would nearly always apply.
func anyObservation(t *rapid.T) Observed {
	n := rapid.IntRange(1, 5).Draw(t, "replicas")
	o := with(outdated(n), ledBy(rapid.IntRange(0, n-1).Draw(t, "leader")))
	o.Limits.AllowDowntime = rapid.Bool().Draw(t, "allowDowntime")
	o.Set.Strategy = rapid.SampledFrom([]snapshot.Strategy{snapshot.RollingUpdate, snapshot.RollingUpdate, snapshot.OnDelete}).Draw(t, "strategy")
	o.Set.Management = rapid.SampledFrom([]snapshot.Management{snapshot.OrderedReady, snapshot.Parallel}).Draw(t, "management")
	o.Set.CurrentRevision = rapid.SampledFrom([]string{oldRev, newRev}).Draw(t, "current")
	for i := range n {
		if rapid.Bool().Draw(t, "updated") {
			updated(i)(&o)
		}
	}
	o.MaySetRevision, o.Limits.AutoResume = rapid.SampledFrom([]snapshot.Answer{snapshot.No, snapshot.Yes}).Draw(t, "maySet"), rapid.Bool().Draw(t, "autoResume")
	anyRecord(t, &o, n)
	for range rapid.SampledFrom([]int{0, 0, 1, 1, 2, 3}).Draw(t, "faults") {
		i := rapid.IntRange(0, n-1).Draw(t, "at")
		rapid.SampledFrom(faults).Draw(t, "fault")(t, &o, i)
	}
	if i := rapid.IntRange(0, 8*n).Draw(t, "evicted"); i < n { // one event in eight asks for an eviction
		evict(i)(&o)
	}
	return o
}

// faults are functions that each spoil the observation, most of them the pod or the member
// at one index.
var faults = []func(*rapid.T, *Observed, int){
	func(_ *rapid.T, o *Observed, i int) { o.Pods[i].Terminating = true },
	func(_ *rapid.T, o *Observed, i int) { o.Pods[i] = snapshot.Pod{} },
	func(_ *rapid.T, o *Observed, i int) { o.Pods[i].Revision = "etcd-c" },
	func(_ *rapid.T, o *Observed, i int) { o.Pods[i].Ready, o.Pods[i].Trouble = false, snapshot.CrashLoop },
	func(_ *rapid.T, o *Observed, i int) { down(i)(o) },
	func(_ *rapid.T, o *Observed, i int) { crashing(i)(o) },
	func(t *rapid.T, o *Observed, i int) {
		down(i)(o)
		o.Pods[i].ReadyChanged = noon.Add(-time.Duration(rapid.IntRange(0, 200).Draw(t, "downFor")) * time.Second)
		silentFor(i, noon.Sub(o.Pods[i].ReadyChanged))(o)
	},
	func(t *rapid.T, o *Observed, i int) {
		o.Pods[i].ReadyChanged = noon.Add(-time.Duration(rapid.IntRange(0, 70).Draw(t, "upFor")) * time.Second)
	},
	func(_ *rapid.T, o *Observed, i int) { o.Members[i] = snapshot.Member{} },
	func(_ *rapid.T, o *Observed, i int) { o.Members[i].Last.Applied -= 3 },
	func(_ *rapid.T, o *Observed, i int) { o.Members[i].Read = snapshot.No },
	func(_ *rapid.T, o *Observed, i int) { o.Members[i].Term++ },
	func(_ *rapid.T, o *Observed, i int) { elected(i)(o) },
	func(t *rapid.T, o *Observed, _ int) {
		o.Set.Partition = rapid.IntRange(0, o.Set.Replicas+1).Draw(t, "partition")
	},
	func(_ *rapid.T, o *Observed, _ int) { o.Set.ObservedGeneration-- },
	func(_ *rapid.T, o *Observed, _ int) { o.Set.UpdateRevision = "etcd-c" },
	func(_ *rapid.T, o *Observed, _ int) { o.MayDelete = snapshot.Unknown },
	func(_ *rapid.T, o *Observed, _ int) { o.Set.Strategy = snapshot.StrategyUnknown },
	func(_ *rapid.T, o *Observed, _ int) { o.Paused = true },
	func(_ *rapid.T, o *Observed, _ int) { o.Approved = oldRev },
	func(_ *rapid.T, o *Observed, _ int) { o.Release = "v2" },
	func(_ *rapid.T, o *Observed, _ int) { o.OwnsPartitionField = true },
	func(_ *rapid.T, o *Observed, _ int) {
		o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid, Message: "no"}
	},
}

// anyRecord adds the record of a rollout in any state, or none.
func anyRecord(t *rapid.T, o *Observed, n int) {
	if rapid.Bool().Draw(t, "noRecord") {
		return
	}
	o.Record = rollout.Record{UID: "set-1", Seq: 3, Target: rapid.SampledFrom([]string{newRev, oldRev}).Draw(t, "recTarget"), Term: 5}
	switch rapid.IntRange(0, 4).Draw(t, "recordState") { // 4: between two steps
	case 0: // finished, but the status does not say so
		o.Record.Done = true
	case 1: // halted
		o.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltID: "h", HaltedRevision: newRev, Reason: rollout.ReasonNotReady}
		o.Record.PassingHalt = true
		o.ResumeToken = rapid.SampledFrom([]string{"", "", "h"}).Draw(t, "resume")
	case 2: // during a step
		anyStep(t, o, n)
	case 3: // finished
		finished := converged(n)
		o.Record, o.Status = finished.Record, finished.Status
	}
	if i := rapid.IntRange(0, 8*n).Draw(t, "evictedBefore"); i < n { // one record in eight has an eviction
		limit := o.Limits.EvictWindow
		age := rapid.SampledFrom([]time.Duration{0, limit - time.Second, limit, time.Hour}).Draw(t, "evictionAge")
		o.Record.Eviction = &rollout.Eviction{Index: i, PodUID: rapid.SampledFrom([]string{o.Pods[i].UID, "gone"}).Draw(t, "evictedUID"), At: noon.Add(-age), AllowedRequest: "request-0"}
	}
}

// anyStep adds a step that is still running, at a random age.
func anyStep(t *rapid.T, o *Observed, n int) {
	i := rapid.IntRange(0, n-1).Draw(t, "stepIndex")
	step := &rollout.Step{
		Kind:      rapid.SampledFrom([]rollout.StepKind{rollout.StepReplace, rollout.StepRecover, rollout.StepDelete, rollout.StepMove, rollout.StepAwaitMissingPod}).Draw(t, "kind"),
		Index:     i,
		PodUID:    rapid.SampledFrom([]string{o.Pods[i].UID, "gone"}).Draw(t, "uid"),
		Target:    newRev,
		Partition: i,
		Started:   noon.Add(-rapid.SampledFrom([]time.Duration{0, 5 * time.Second, pastCallWindow, pastReplaceWindow, pastReadyTimeout}).Draw(t, "age")),
		From:      o.Members[0].Leader, To: memberID(i), ToIndex: i,
	}
	if step.Kind == rollout.StepReplace || step.Kind == rollout.StepRecover {
		o.Set.Partition = i
	}
	if rapid.Bool().Draw(t, "locked") {
		o.Set.Partition, step.PartitionChanged = n, true
	}
	o.Record.Step = step
}

// The tests below prove nothing if the random observations never lead to a step.
func TestRandomObservationsLeadToEveryKindOfStep(t *testing.T) {
	seen := map[rollout.StepKind]int{}
	gen := rapid.Custom(anyObservation)
	for seed := range 12_000 {
		seen[Next(gen.Example(seed)).Step]++
	}
	for _, kind := range []rollout.StepKind{rollout.StepReplace, rollout.StepRecover, rollout.StepDelete, rollout.StepMove, rollout.StepLock, rollout.StepNote, rollout.StepEvict, rollout.StepSetCurrentRevision} {
		if seen[kind] < 10 {
			t.Errorf("only %d states led to %q: %v", seen[kind], kind, seen)
		}
	}
}

// etcdroll never takes down the pod of a member that leads or may lead.
// Invariant I2 in pkg/roll/doc.go.
func TestNoLeadingMemberIsTakenDown(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := anyObservation(t)
		d := Next(o)
		if d.Disruption() < InterruptsMember || o.Set.Replicas == 1 {
			return
		}
		index := d.Pod
		if o.Set.Replicas == 2 && o.Limits.AllowDowntime && !o.Pod(index).Ready && !o.Member(index).Reached {
			return // one of two members is down, so there is no leader
		}
		if leader := o.LeaderIndex(); leader < 0 || leader == index {
			t.Fatalf("pod %d, leader %d: %s", index, leader, d)
		}
		for _, m := range o.Members {
			if m.Reached && m.Leader == o.Members[index].ID && m.Leader != 0 {
				t.Fatalf("a member still names the pod as leader: %s", d)
			}
		}
	})
}

// When a pod is taken down, every other pod and member is up.
// Invariant I1 in pkg/roll/doc.go.
func TestEverythingElseIsUpWhenAPodIsTakenDown(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := anyObservation(t)
		d := Next(o)
		if d.Disruption() < InterruptsMember {
			return
		}
		for i := range o.Set.Replicas {
			if i == d.Pod || bothAreDown(o, i, d.Pod) || waitsForItsOnlyPeer(o, i, d.Pod) {
				continue
			}
			if m := o.Members[i]; !countsAsUp(o, i, d) || !m.Reached || m.Read != snapshot.Yes || m.Last.Applied < o.Commit {
				t.Fatalf("member %d is not up: %s", i, d)
			}
		}
		if e := o.Record.Eviction; e != nil && e.Index != d.Pod && !evictionHasBegun(*e, o.Snapshot) && o.Now.Sub(e.At) < o.Limits.EvictWindow {
			t.Fatalf("pod %d may still be evicted: %s", e.Index, d)
		}
		if o.Set.Unlocked() && d.Effect.Kind != DeletePod {
			t.Fatalf("a pod is taken down while the StatefulSet is unlocked: %s", d)
		}
	})
}

// countsAsUp says that pod i is Ready. It need not be if the decision is about a pod that is not Ready either, or if etcd
// is out of space.
func countsAsUp(o Observed, i int, d Decision) bool {
	p := o.Pod(i)
	excused := o.OutOfSpace() || o.OutdatedAt(i) && !o.Pod(d.Pod).Ready
	if d.Reason == rollout.ReasonEvicting || o.Intent.Kind == Evict { // for a drain, any pod that has had its time to become Ready
		excused = !o.Intent.CanWait && o.Now.Sub(p.Started) >= o.Limits.HealthTimeout
	}
	return p.Usable() || p.Exists && !p.Terminating && excused
}

// bothAreDown says that the deletion of one of the pods costs no voter, so that the other need not be up.
func bothAreDown(o Observed, i, j int) bool {
	return !o.Pod(i).Ready && !serves(o.Member(i)) && !o.Pod(j).Ready && !serves(o.Member(j))
}

// isDownWithoutQuorum says that this one of at most two members is down, and that the user accepts interruptions. Only
// a new pod can end the interruption, so it may be evicted.
func isDownWithoutQuorum(o Observed, i int) bool {
	return o.Set.Replicas <= 2 && o.Limits.AllowDowntime && !o.Pod(i).Ready && !o.Member(i).Reached
}

// waitsForItsOnlyPeer says that member i runs, but can neither read nor catch up, because the other of two is down.
func waitsForItsOnlyPeer(o Observed, i, peer int) bool {
	return isDownWithoutQuorum(o, peer) && o.Pod(i).Usable() && o.Member(i).Reached
}

// The fixtures have the answers of the members from the start, but the function asks only when Next needs them. A rule
// that decides too early shows only here.
func TestFollowingNeedsGivesTheSameStepAsAProbedObservation(t *testing.T) {
	observations := rapid.Custom(func(t *rapid.T) Observed {
		o := anyObservation(t)
		if o.MayDelete = snapshot.Yes; rapid.IntRange(0, 5).Draw(t, "outOfSpace") == 0 {
			o = with(o, outOfSpace, probeFails(rapid.IntRange(0, o.Set.Replicas-1).Draw(t, "unready")))
		}
		return o
	})
	for seed := range 10_000 {
		probed := observations.Example(seed)
		o := probed
		o.Probed, o.Members, o.Commit, o.AlarmsRead, o.Alarms, o.MayDelete = false, nil, 0, snapshot.Unknown, nil, snapshot.Unknown
		d := Next(o)
		for tries := 0; d.Needs != "" && tries < 2; tries++ {
			if d.Needs == Members {
				o.Snapshot = probed.Snapshot
			} else {
				o.MayDelete = probed.MayDelete
			}
			d = Next(o)
		}
		step := func(d Decision) rollout.StepKind { // a note may record an election, which only the members show
			if d.Step == rollout.StepNote {
				return rollout.NoStep
			}
			return d.Step
		}
		if want := Next(probed); d.Needs != "" || step(d) != step(want) || d.Outcome != want.Outcome || d.Effect != want.Effect {
			t.Fatalf("seed %d: %s (rule %q)\nprobed: %s (rule %q)", seed, d, d.Rule, want, want.Rule)
		}
	}
}

// When one reading is missing or worse, the next step is never more disruptive.
// Invariant I6 in pkg/roll/doc.go.
func TestMissingDataNeverAllowsAStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := anyObservation(t)
		before := Next(o)
		worse := worsen(t, o)
		after := Next(worse)
		if after.Disruption() > before.Disruption() && !silenceCountsAsDown(o, worse, after) {
			t.Fatalf("the step interrupts more after one reading got worse:\n%s (rule %q)\n%s (rule %q)", before, before.Rule, after, after.Rule)
		}
	})
}

// silenceCountsAsDown says that the step is one of the exceptions of I1, which take only a member that is down. An
// unready member that stops answering can make them apply.
func silenceCountsAsDown(o, worse Observed, d Decision) bool {
	for i := range o.Set.Replicas {
		fellSilent := o.Member(i).Reached && !worse.Member(i).Reached
		repaired := d.Step == rollout.StepRecover && i != d.Pod && bothAreDown(worse, i, d.Pod)
		evicted := d.Step == rollout.StepEvict && i == d.Pod && isDownWithoutQuorum(worse, i)
		if fellSilent && (repaired || evicted) {
			return true
		}
	}
	return false
}

// worsen makes etcdroll know less, or spoils one reading. It never changes a reading that decides
// which pod is next, because the decisions before and after must be about the same pod.
func worsen(t *rapid.T, o Observed) Observed {
	i := rapid.IntRange(0, o.Set.Replicas-1).Draw(t, "worse")
	o.Pods, o.Members = slices.Clone(o.Pods), slices.Clone(o.Members)
	m := &o.Members[i]
	switch rapid.IntRange(0, 13).Draw(t, "how") {
	case 0:
		*m = snapshot.Member{}
	case 1:
		m.Read = snapshot.Unknown
	case 2:
		m.Peers = nil
	case 3:
		m.Leader = 0
	case 4:
		m.Last.Applied = 0
	case 5:
		m.Version = ""
	case 6:
		o.AlarmsRead = snapshot.Unknown
	case 7:
		o.Commit = 0
	case 8:
		o.Probed, o.Members, o.AlarmsRead, o.Commit = false, nil, snapshot.Unknown, 0
	case 9:
		o.Set.ObservedGeneration--
	case 10:
		o.MayDelete = snapshot.Unknown
	case 11:
		o.Template.Data = snapshot.StorageUnknown
	case 12:
		o.Limits = snapshot.Limits{} // unknown
	case 13:
		m.Term += 3 // the members disagree about the term
	}
	return o
}

// The order of the member lists does not matter, and the same observation gives the
// same decision.
// Invariant I7 in pkg/roll/doc.go.
func TestTheSameStateGivesTheSameDecision(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := anyObservation(t)
		first := Next(o)
		shuffled := o
		shuffled.Members = slices.Clone(o.Members)
		for i := range shuffled.Members {
			m := &shuffled.Members[i]
			if len(m.Peers) > 1 {
				m.Peers = rapid.Permutation(m.Peers).Draw(t, "peers")
			}
		}
		if second := Next(shuffled); !reflect.DeepEqual(first, second) {
			t.Fatalf("%s\n%s", first, second)
		}
	})
}

// SinceFullSecond is the part of a second that the API server's time lacks. It comes from the clock of
// this machine, which may be wrong. So it may only change when to check again.
func TestSinceFullSecondChangesOnlyTheWaitingTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := anyObservation(t)
		without := Next(o)
		o.SinceFullSecond = time.Duration(rapid.IntRange(0, 999).Draw(t, "into")) * time.Millisecond
		d := Next(o)
		checksAgain, checkedAgain := d.After > 0, without.After > 0
		if checksAgain != checkedAgain || d.After > without.After {
			t.Fatalf("check again after %v instead of %v", d.After, without.After)
		}
		d.After = without.After
		if !reflect.DeepEqual(d, without) {
			t.Fatalf("%s\nwithout it %s", d, without)
		}
	})
}

// The test tries every size, every leader and every partly finished rollout.
// Invariant I9 in pkg/roll/doc.go.
func TestTheLeaderMovesAsRarelyAsPossible(t *testing.T) {
	largest := snapshot.MaxReplicas
	if testing.Short() {
		largest = 5 // each further member triples the time
	}
	for n := 1; n <= largest; n++ {
		for leader := range n {
			for bits := range 1 << n { // each number has another combination of n bits
				toReplace := make([]bool, n)
				for i := range n {
					toReplace[i] = bits&(1<<i) != 0
				}
				checkMoves(t, leader, toReplace, snapshot.RollingUpdate)
				checkMoves(t, leader, toReplace, snapshot.OnDelete)
			}
		}
	}
}

// fewestMoves is the smallest possible number of leader moves until no pod is outdated. Pods
// are replaced from the highest index down, but with OnDelete the leader's pod comes last.
func fewestMoves(leader int, toReplace []bool, strategy snapshot.Strategy) int {
	if len(toReplace) == 1 || !toReplace[leader] {
		return 0 // no other member can take over, or the leader's pod is not replaced
	}
	for i := range toReplace {
		updatedByThen := !toReplace[i] || strategy == snapshot.OnDelete || i > leader
		if i != leader && updatedByThen {
			return 1
		}
	}
	return 2 // an outdated pod takes over, and must hand over again
}

// checkMoves plays a partly finished rollout to its end, and compares the number of leader
// moves with fewestMoves. toReplace has one entry for each pod.
func checkMoves(t *testing.T, leader int, toReplace []bool, strategy snapshot.Strategy) {
	o := with(outdated(len(toReplace)), ledBy(leader))
	o.Set.Strategy, o.Limits.AllowDowntime = strategy, true
	for i := range toReplace {
		if !toReplace[i] {
			updated(i)(&o)
		}
	}
	moves, left := 0, slices.Clone(toReplace)
	for tries := 0; slices.Contains(left, true) && tries < 6*len(toReplace); tries++ {
		d := Next(o)
		o = with(o, written(d))
		switch {
		case d.Effect.Kind == MoveLeader:
			moves++
			o = with(o, elected(memberIndex(d.Effect.To)), later(time.Second))
		case d.Step == rollout.StepReplace || d.Step == rollout.StepDelete:
			if !left[d.Pod] {
				t.Fatalf("leader %d, to replace %v: pod %d is updated already", leader, toReplace, d.Pod)
			}
			left[d.Pod] = false
			o = with(o, updated(d.Pod))
			if strategy == snapshot.RollingUpdate {
				o = afterStep(o) // locks the StatefulSet
			}
		}
	}
	if slices.Contains(left, true) {
		t.Fatalf("leader %d, to replace %v: still outdated are %v: %s", leader, toReplace, left, Next(o))
	}
	if want := fewestMoves(leader, toReplace, strategy); moves != want {
		t.Fatalf("leader %d, to replace %v, strategy %d: %d moves, want %d", leader, toReplace, strategy, moves, want)
	}
}

// Nothing is known about the pods and the members, or not even about the StatefulSet. Next
// still gives a decision, and that decision interrupts nothing.
func TestNextDecidesOnAnEmptyObservation(t *testing.T) {
	onlyManaged := snapshot.Set{UID: "x", Managed: true}
	supported := snapshot.Set{
		UID: "x", Managed: true, Replicas: 3, Strategy: snapshot.RollingUpdate, Management: snapshot.OrderedReady, MaxUnavailable: 1,
		Generation: 1, ObservedGeneration: 1, UpdateRevision: "b",
	}
	for _, set := range []snapshot.Set{{}, onlyManaged, supported} {
		d := Next(Observed{Snapshot: snapshot.Snapshot{Set: set}})
		if d.Disruption() != InterruptsNothing || d.Rule == "" {
			t.Errorf("%+v: %s", set, d)
		}
	}
}

// Rules must not change the view, because later rules read it too.
func TestRulesChangeNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := anyObservation(t)
		v, untouched := newView(o), newView(o)
		for _, r := range rules {
			if r.decide(v); !reflect.DeepEqual(v, untouched) {
				t.Fatalf("rule %q changed the observation or the record", r.name)
			}
		}
	})
}
