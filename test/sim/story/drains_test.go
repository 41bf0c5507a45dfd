package story

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/lib/slice"
)

// obstacles keep a change from its first restart. begin happens with and without the change.
var obstacles = []struct {
	name      string
	features  feature
	objection objection
	begin     func(*world)
}{
	{"pause", 0, unopposed, func(w *world) { w.paused = true }},
	{"window", window, unopposed, func(w *world) { w.opens = w.now + longWait }},
	{"wave", wave, unopposed, func(w *world) { w.otherFirst = true }},
	{"approval", approval, unopposed, func(*world) {}},
	{"rehearsal", rehearsal, unopposed, func(w *world) { w.jobsFail = true }},
	{"backup", hookBefore, unopposed, func(w *world) { w.jobsSlow = true }},
	{"conflict", 0, conflicts, func(*world) {}},
	{"unreadable Secret", 0, unreadableSecret, func(*world) {}},
	{"credentials", 0, noCredentials, func(*world) {}},
}

// drainOf asks for an eviction for two minutes, in a copy of the world. waited is false if etcdroll has begun a restart.
func drainOf(w world, index int) (refusal string, waited bool) {
	restarts, uid := w.work.restarts, uidName(w.slots[index].uid)
	for end := w.now + 2*minute; w.now < end; w.runUntil(w.now + 6) {
		d, _ := w.function(roll.Intent{Kind: roll.Evict, PodUID: uid, Request: "request"})
		if refusal = d.String(); d.Write != nil && d.Write.Record.Eviction != nil && d.Write.Record.Eviction.AllowedRequest != "" {
			return "", w.work.restarts == restarts
		}
	}
	return refusal, w.work.restarts == restarts
}

// mayRefuse has the exceptions of P7.
func (w *world) mayRefuse(index int) bool {
	gets := w.nextRevision(index)
	cannotComeBack := w.templates[gets].objection == conflicts || w.templates[gets].minor < w.clusterMinor
	return cannotComeBack || gets == w.update && (w.heldAsLast(index) || w.status.HaltID != "")
}

func TestAChangeThatWaitsHoldsNoDrain(t *testing.T) {
	compared, excused := 0, 0
	for seed := range uint64(pick(testing.Short(), 300, 2000)) {
		random := rand.New(rand.NewPCG(seed, 7))
		obstacle, c := obstacles[random.IntN(len(obstacles))], randomConfig(random)
		c.features |= webhook | obstacle.features
		s := newStory(c)
		s.wander(random, random.IntN(5))
		s.settle(nil)
		without := s.ours
		obstacle.begin(&without)
		without.changed()
		with, isMinor := without, random.IntN(2) == 0
		with.applyNew(func(t *template) { t.objection, t.minor = obstacle.objection, pick(isMinor, 1, t.minor) })
		wait := seconds(random.IntN(60))
		without.runUntil(without.now + wait)
		with.runUntil(with.now + wait)
		for i := range with.replicas {
			if max(with.work.restarts, without.work.restarts) != s.ours.work.restarts || !with.alive(i) {
				continue // a repair does not wait, not even that of an earlier change
			}
			before, alsoWaited := drainOf(without, i)
			switch after, waited := drainOf(with, i); {
			case before != "" || !waited || !alsoWaited:
			case after == "":
				compared++
			case with.mayRefuse(i):
				excused++
			default:
				t.Errorf("seed %d, pod %d, %s after %s: %s", seed, i, obstacle.name, &s, after)
			}
		}
	}
	if t.Logf("%d evictions stay allowed, %d are excused", compared, excused); compared < 10*excused || excused == 0 {
		t.Error("the stories do not show the property")
	}
}

// The figures are for the manual, which -update writes. The test judges their sums, so it always tells all its stories.
func TestRandomDrainsOfAHealthyEtcdHoldTheProperties(t *testing.T) {
	r := walkAll(t, slice.Slice{}, pick(testing.Short(), 150, 2000), drainWalk{}.tell)
	if r.blindEvictions == 0 || r.deadlines[installedByDefault].twin == 0 {
		t.Error("the stories reach no blind eviction, or no deadline that matters")
	}
	if d := r.deadlines[installedByDefault]; 3*d.ours > d.twin {
		t.Errorf("by default, deadlines may cost a third of a budget's losses: %+v", d)
	}
	if d := r.deadlines[heldByAPerson]; 3*d.ours > d.twin || d.onlyOursOfThree > 0 {
		t.Errorf("beside a held template, deadlines may cost a third of a budget's losses, and three members nothing more: %+v", d)
	}
	outage := walkAll(t, slice.Slice{}, pick(testing.Short(), 75, 1000), drainWalk{withOutage: true}.tell)
	if outage.unaidedEvictions == 0 {
		t.Error("the stories reach no eviction without the function")
	}
	if *update && !testing.Short() {
		writeDeadlines(t, r, outage)
	}
}

// shortestFatalStart is the time in which a member starts, from which on the deletion of an EKS node group costs the quorum.
func shortestFatalStart(five bool) (ours, twin seconds) {
	for start := seconds(5); ours == 0 || twin == 0; start += 5 {
		for _, leader := range leaders {
			c := config{parallel: true, five: five, punctual: true, startTime: start, shortDNSCache: true}.byDefault()
			s := continued(newStory(c), "%s +400s eks-deletion-0 +420s", leader)
			ours, twin = cmp.Or(ours, pick(s.ours.lostQuorum, start, 0)), cmp.Or(twin, pick(s.twin.lostQuorum, start, 0))
		}
	}
	return ours, twin
}

func TestTheManualHasTheShortestStartThatEKSDoesNotWaitFor(t *testing.T) {
	table := "| members | with etcdroll | with a budget alone |\n|---|---|---|\n"
	for _, five := range []bool{false, true} {
		ours, twin := shortestFatalStart(five)
		if table += fmt.Sprintf("| %d | %d s | %d s |\n", pick(five, 5, 3), ours, twin); !five && ours < twin {
			t.Errorf("three members lose the quorum with starts of %d s, and beside a budget only with %d s", ours, twin)
		}
	}
	if err := measure.CheckFigures("../../../docs/evidence.md", "fatal starts", table, *update); err != nil {
		t.Error(err)
	}
}

func TestRandomDrainsAmongFaultsHoldTheProperties(t *testing.T) {
	walkAll(t, slice.Chosen(t), pick(testing.Short(), 100, 2000), drainWalk{withFaults: true}.tell)
}

func TestRandomDrainsAmongFaultsAndAnOutageHoldTheProperties(t *testing.T) {
	walkAll(t, slice.Chosen(t), pick(testing.Short(), 50, 1000), drainWalk{withFaults: true, withOutage: true}.tell)
}
