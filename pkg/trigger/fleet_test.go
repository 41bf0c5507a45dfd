package trigger

import (
	"fmt"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"
	"pgregory.net/rapid"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
)

var noon = time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)

// newRollout returns a rollout that waits to start.
func newRollout(key string, changes ...func(*trackedRollout)) *trackedRollout {
	r := &trackedRollout{key: key, unfinished: true, replacesPods: true, waitsSince: noon}
	for _, change := range changes {
		change(r)
	}
	return r
}

func TestWhichRolloutMayStart(t *testing.T) {
	started := func(r *trackedRollout) { r.started = true }
	startsSoon := func(r *trackedRollout) { r.startAllowedAt = noon }
	waitsLonger := func(r *trackedRollout) { r.waitsSince = noon.Add(-time.Hour) }
	important := func(r *trackedRollout) { r.priority = 1 }
	stuck := func(r *trackedRollout) { r.stuck = true }
	inWave2 := func(r *trackedRollout) { r.wave = 2 }
	finished := func(r *trackedRollout) { r.unfinished, r.replacesPods = false, false }
	afterB, waveOfB := rollout.Hold{WaitsFor: "b", MaxRolling: 1}, rollout.Hold{WaitsFor: "b"}
	replacesNoPod := func(r *trackedRollout) { r.replacesPods = false }
	for name, c := range map[string]struct {
		a      *trackedRollout
		others []*trackedRollout
		limits Limits
		want   rollout.Hold // of rollout "a"
	}{
		"no limit":                         {newRollout("a"), []*trackedRollout{newRollout("b", started), newRollout("c")}, Limits{}, rollout.Hold{}},
		"one runs, two may run":            {newRollout("a"), []*trackedRollout{newRollout("b", started)}, Limits{MaxRolling: 2}, rollout.Hold{}},
		"one runs, one may run":            {newRollout("a"), []*trackedRollout{newRollout("b", started)}, Limits{MaxRolling: 1}, afterB},
		"another rollout starts soon":      {newRollout("a"), []*trackedRollout{newRollout("b", startsSoon)}, Limits{MaxRolling: 1}, afterB},
		"it has already started":           {newRollout("a", started), []*trackedRollout{newRollout("b", started)}, Limits{MaxRolling: 1}, rollout.Hold{}},
		"it replaces no pod":               {newRollout("a", replacesNoPod), []*trackedRollout{newRollout("b", started)}, Limits{MaxRolling: 1}, rollout.Hold{}},
		"another rollout waits longer":     {newRollout("a"), []*trackedRollout{newRollout("b", waitsLonger)}, Limits{MaxRolling: 1}, afterB},
		"it has a higher priority":         {newRollout("a", important), []*trackedRollout{newRollout("b", waitsLonger)}, Limits{MaxRolling: 1}, rollout.Hold{}},
		"the next rollout is stuck":        {newRollout("a"), []*trackedRollout{newRollout("b", waitsLonger, stuck)}, Limits{MaxRolling: 1}, rollout.Hold{}},
		"a lower wave is unfinished":       {newRollout("a", inWave2), []*trackedRollout{newRollout("b")}, Limits{}, waveOfB},
		"a lower wave is stuck":            {newRollout("a", inWave2), []*trackedRollout{newRollout("b", stuck)}, Limits{}, waveOfB},
		"the stuck one of a wave is named": {newRollout("a", inWave2), []*trackedRollout{newRollout("b", stuck), newRollout("c")}, Limits{}, waveOfB},
		"the one directly ahead is named":  {newRollout("a"), []*trackedRollout{newRollout("b", waitsLonger), newRollout("c", started)}, Limits{MaxRolling: 1}, afterB},
		"a lower wave is finished":         {newRollout("a", inWave2), []*trackedRollout{newRollout("b", finished)}, Limits{}, rollout.Hold{}},
	} {
		if got := findHolds(append(c.others, c.a), c.limits)["a"]; got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// Random rollouts may start, in a random order. There must never be more than the limit allows, and no rollout may wait for the
// end of another one while fewer are running.
func TestPropertyNeverMoreRolloutsThanTheLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var rollouts []*trackedRollout
		for i := range rapid.IntRange(1, 8).Draw(t, "size") {
			r := newRollout(fmt.Sprint("ns/", i))
			r.wave, r.priority = rapid.IntRange(0, 2).Draw(t, "wave"), rapid.IntRange(0, 1).Draw(t, "priority")
			r.started, r.stuck = rapid.Bool().Draw(t, "started"), rapid.Bool().Draw(t, "stuck")
			rollouts = append(rollouts, r)
		}
		limits := Limits{MaxRolling: rapid.IntRange(1, 4).Draw(t, "limit")}
		countRunning := func() (n int) {
			for _, r := range rollouts {
				if r.countsAsRunning() {
					n++
				}
			}
			return n
		}
		before := countRunning()
		for range rollouts {
			for _, r := range rapid.Permutation(rollouts).Draw(t, "order") {
				if r.waitsToStart() && findHolds(rollouts, limits)[r.key].WaitsFor == "" {
					r.startAllowedAt = noon
				}
			}
		}
		after, holds := countRunning(), findHolds(rollouts, limits)
		if after > max(limits.MaxRolling, before) {
			t.Fatalf("%d rollouts are running, and the limit is %d", after, limits.MaxRolling)
		}
		for _, r := range rollouts {
			if holds[r.key].MaxRolling > 0 && after < limits.MaxRolling {
				t.Fatalf("%s waits although only %d rollouts are running", r.key, after)
			}
		}
	})
}

// Case SS-29 in test/checks/cases.
func TestWithALimitOfOneTheStatefulSetsRollOneAfterTheOther(t *testing.T) {
	inSimulation(t, Limits{MaxRolling: 1}, func(t *testing.T, sim *simulation) {
		sim.answer = func(r events.Request, e event.Event) (events.Response, error) {
			sim.startRollout(r.Target.String())
			return continueIn(r, e, time.Minute), nil
		}
		for _, key := range []string{"prod/a", "prod/b", "prod/c"} {
			sim.addConverged(key)
			sim.changeByUser(key, changeTemplate)
		}
		time.Sleep(10 * time.Second)
		if len(sim.sendTimes("prod/a")) == 0 || sim.sendTimes("prod/b") != nil || sim.sendTimes("prod/c") != nil {
			t.Fatalf("only prod/a must start at first: %v", sim.sent)
		}
		sim.finishRollout("prod/a")
		time.Sleep(time.Second)
		if sim.sendTimes("prod/b") == nil || sim.sendTimes("prod/c") != nil {
			t.Fatalf("only prod/b must start next: %v", sim.sent)
		}
		sim.wantHolds(t, "prod/b", events.Hold{WaitsFor: "prod/a", MaxRolling: 1})
		sim.wantHolds(t, "prod/c", events.Hold{WaitsFor: "prod/b", MaxRolling: 1})
	})
}

func TestABlockedRolloutStaysBlockedWhileAnotherOneRuns(t *testing.T) {
	inSimulation(t, Limits{MaxRolling: 1}, func(t *testing.T, sim *simulation) {
		sim.addConverged("prod/a")
		sim.changeByUser("prod/a", changeTemplate)
		sim.startRollout("prod/a")
		sim.addConverged("prod/b")
		sim.changeByUser("prod/b", func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			setPhaseAndRecord(set, rollout.PhaseBlocked, `{"uid":"prod/b","seq":2,"target":"template2"}`)
		})
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, "prod/b") // only events with the hold, which still allow a repair
		if _, b, _ := sim.Observe("prod/b", time.Now()); !b.Blocked() || !b.Held() {
			t.Errorf("status %+v, hold %+v", b.Status, b.Record.Hold)
		}
	})
}

// Only one rollout may run at a time. A halted rollout does not count.
func TestAHaltedRolloutGivesItsPlaceToTheNext(t *testing.T) {
	inSimulation(t, Limits{MaxRolling: 1}, func(t *testing.T, sim *simulation) {
		for _, key := range []string{"prod/a", "prod/b"} {
			sim.addConverged(key)
			sim.changeByUser(key, changeTemplate)
		}
		sim.startRollout("prod/a")
		time.Sleep(time.Minute)
		sim.wantSendTimes(t, "prod/b")                               // no event yet
		sim.changeByRollFn("prod/a", func(set *appsv1.StatefulSet) { // halts the rollout
			setPhaseAndRecord(set, rollout.PhaseHalted, `{"uid":"prod/a","seq":2,"target":"template2","pods":{"2":{"began":"2026-12-17T12:00:00Z"}}}`)
			set.Annotations[keys.AnnotationHaltID], set.Annotations[keys.AnnotationHaltedRevision] = "template2-2", "template2"
		})
		sim.wantSendTimes(t, "prod/b", time.Minute)
	})
}

// Only one rollout may run, which is that of prod/a. roll-fn needs one event about prod/etcd, to lock this StatefulSet. After
// that, the rollout of prod/etcd must wait.
func TestAnOpenStatefulSetIsLockedEvenIfItsRolloutMustWait(t *testing.T) {
	inSimulation(t, Limits{MaxRolling: 1}, func(t *testing.T, sim *simulation) {
		sim.addConverged("prod/a")
		sim.changeByUser("prod/a", changeTemplate)
		sim.startRollout("prod/a")
		sim.answer = func(r events.Request, e event.Event) (events.Response, error) {
			if r.Target.String() == etcdSet {
				sim.changeByRollFn(etcdSet, func(set *appsv1.StatefulSet) { *set.Spec.UpdateStrategy.RollingUpdate.Partition = 3 })
			}
			return continueIn(r, e, time.Second), nil
		}
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			*set.Spec.UpdateStrategy.RollingUpdate.Partition = 0
		})
		time.Sleep(time.Minute)
		sim.wantSendTimes(t, etcdSet, seconds(0)...)
	})
}

// The owner of a StatefulSet can give it a wave. The rollouts of a wave start together.
func TestAWaveStartsWhenThePreviousWaveIsFinished(t *testing.T) {
	inSimulation(t, Limits{}, func(t *testing.T, sim *simulation) {
		for wave, key := range []string{"prod/first", "prod/second"} {
			sim.addConverged(key)
			sim.changeByUser(key, func(set *appsv1.StatefulSet) {
				changeTemplate(set)
				set.Annotations[keys.AnnotationWave] = fmt.Sprint(wave)
			})
		}
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, "prod/second") // no event yet
		sim.wantHolds(t, "prod/second", events.Hold{WaitsFor: "prod/first"})
		sim.finishRollout("prod/first")
		sim.wantSendTimes(t, "prod/second", time.Hour)
	})
}

func TestARolloutLearnsThatALaterWaveWaitsForIt(t *testing.T) {
	first, second := &trackedRollout{unfinished: true, started: true}, &trackedRollout{wave: 1, unfinished: true, replacesPods: true}
	for name, c := range map[string]struct {
		other   trackedRollout
		awaited bool
	}{
		"it waits":      {*second, true},
		"it has begun":  {trackedRollout{wave: 1, unfinished: true, replacesPods: true, started: true}, false},
		"it is idle":    {trackedRollout{wave: 1}, false},
		"the same wave": {trackedRollout{unfinished: true, replacesPods: true}, false},
	} {
		if got := first.isAwaited([]*trackedRollout{first, &c.other}); got != c.awaited {
			t.Errorf("%s: awaited %t", name, got)
		}
	}
}

func TestARolloutWaitsForApproval(t *testing.T) {
	inSimulation(t, Limits{RequireApproval: true}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, changeTemplate)
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, etcdSet) // no event yet
		sim.wantHolds(t, etcdSet, events.Hold{RequireApproval: true})
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationApproved] = "template2" })
		sim.wantSendTimes(t, etcdSet, time.Hour)
	})
}

// roll-fn takes no step for this template. It needs the event to write the reason on the StatefulSet.
func TestAnApprovalOfAnotherTemplateIsReported(t *testing.T) {
	inSimulation(t, Limits{RequireApproval: true}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			set.Annotations[keys.AnnotationApproved] = "template1"
		})
		sim.wantSendTimes(t, etcdSet, seconds(0)...)
	})
}

func TestARolloutStopsIfItsRequiredApprovalIsRemoved(t *testing.T) {
	inSimulation(t, Limits{RequireApproval: true}, func(t *testing.T, sim *simulation) {
		sim.addConverged(etcdSet)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			set.Annotations[keys.AnnotationApproved] = "template2"
		})
		sim.wantSendTimes(t, etcdSet, seconds(0)...)
		sim.startRollout(etcdSet)
		sim.changeByUser(etcdSet, func(set *appsv1.StatefulSet) {
			delete(set.Annotations, keys.AnnotationApproved)
			*set.Spec.UpdateStrategy.RollingUpdate.Partition = 3
		})
		time.Sleep(time.Hour)
		sim.wantSendTimes(t, etcdSet, seconds(0)...)
	})
}
