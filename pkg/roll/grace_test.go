package roll

import (
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// The default ready timeout is five minutes.
const longGrace = 20 * time.Minute

// stopsSlowly lets pod i begin a long grace period. Neither the template nor another pod has that period.
func stopsSlowly(i int) func(*Observed) {
	return func(o *Observed) {
		o.Pods[i].Terminating, o.Pods[i].Grace, o.Pods[i].StopsBy = true, longGrace, o.Now.Add(longGrace)
	}
}

// createdNow gives index i a new pod of the latest template, which is not Ready.
func createdNow(i int) func(*Observed) {
	return func(o *Observed) {
		*o = with(*o, updated(i), down(i))
		pod := &o.Pods[i]
		pod.UID, pod.Created, pod.Started = o.Now.String(), o.Now, time.Time{}
		pod.Exists, pod.Owned, pod.Terminating, pod.Grace, pod.StopsBy = true, true, false, 0, time.Time{}
	}
}

// overdue lets the usual grace period pass with no new pod, and then the ready timeout.
func overdue(o Observed) Observed {
	o = with(o, later(31*time.Second))
	if d := Next(o); d.Write != nil {
		o = with(o, written(d))
	}
	return with(o, later(pastReadyTimeout))
}

// goesOn stores the next decisions, none of which may halt.
func goesOn(t *testing.T, when string, o Observed) Observed {
	t.Helper()
	for range 3 {
		d := Next(o)
		if d.Outcome == Halted {
			t.Fatalf("%s: %s", when, d)
		}
		if d.Write != nil {
			o = with(o, written(d))
		}
	}
	return o
}

func haltsWith(t *testing.T, reason rollout.Reason, o Observed) {
	t.Helper()
	if d := Next(o); d.Outcome != Halted || d.Reason != reason {
		t.Errorf("want a halt with %s: %s", reason, d)
	}
}

func TestALongGracePeriodUsesUpNoneOfTheReadyTimeout(t *testing.T) {
	asStep := func(kind rollout.StepKind) func(*Observed) { return func(o *Observed) { o.Record.Step.Kind = kind } }
	for name, begun := range map[string]Observed{
		"a replacement": afterStep(outdated(3)),
		"a repair":      afterStep(outdated(3), asStep(rollout.StepRecover)),
		"a deletion":    afterStep(outdated(3), asStep(rollout.StepDelete), partitionSet(3)),
	} {
		t.Run(name, func(t *testing.T) {
			begun.WhyNotCreated = "a quota"
			stopped := goesOn(t, "at the end of the grace period", with(begun, stopsSlowly(2), later(longGrace)))
			haltsWith(t, rollout.ReasonPodStuckTerminating, with(stopped, later(pastReadyTimeout)))

			gone := goesOn(t, "between the pods", with(stopped, missing(2)))
			gone = goesOn(t, "while no pod is created", with(gone, later(4*time.Minute)))
			haltsWith(t, rollout.ReasonPodNotRecreated, with(gone, later(61*time.Second)))

			for _, before := range []Observed{stopped, gone} {
				starts := goesOn(t, "with the new pod", with(before, createdNow(2)))
				starts = goesOn(t, "while it starts", with(starts, later(299*time.Second)))
				haltsWith(t, rollout.ReasonNotReady, with(starts, later(time.Second)))
			}
		})
	}
}

func TestAPodThatIsCreatedAgainAndAgainMissesItsDeadline(t *testing.T) {
	o := afterStep(outdated(3))
	for range 12 {
		o = with(o, later(time.Minute), createdNow(2))
		d := Next(o)
		if d.Outcome == Halted {
			return
		}
		if d.Write != nil {
			o = with(o, written(d))
		}
	}
	t.Errorf("no halt after twelve minutes: %s", Next(o))
}

func TestNoHaltCallsAPodStuckBeforeItsKubeletCanReport(t *testing.T) {
	o := afterStep(outdated(3), stopsSlowly(2), later(longGrace+20*time.Second))
	o.Limits.ReadyTimeout = 10 * time.Second
	haltsWith(t, rollout.ReasonPodStuckTerminating, with(goesOn(t, "just after the grace period", o), later(10*time.Second)))
}

func TestTheWaitForAMissingPodOutlastsItsGracePeriod(t *testing.T) {
	o := goesOn(t, "at first", with(outdated(3), partitionSet(2), stopsSlowly(2)))
	o.WhyNotCreated = "a quota"
	o = goesOn(t, "at the end of the grace period", with(o, later(longGrace)))
	o = goesOn(t, "between the pods", with(o, missing(2)))
	if !o.Set.Unlocked() {
		t.Error("the lock gives the pod the old template")
	}
	haltsWith(t, rollout.ReasonPodNotRecreated, with(o, later(pastReadyTimeout)))
}

func TestAnEvictionOutlastsTheGracePeriodOfItsPod(t *testing.T) {
	o := outdated(3)
	o.Template.Grace = longGrace
	o = with(afterStep(o), partitionSet(3), stopsSlowly(1))
	o.Record.Step, o.Record.Eviction = nil, &rollout.Eviction{Index: 1, PodUID: o.Pods[1].UID, At: o.Now, AllowedRequest: "drain"}
	stopped := with(o, later(longGrace))
	starts := with(stopped, createdNow(1), later(299*time.Second))
	for name, o := range map[string]Observed{"stopping": stopped, "gone": with(stopped, missing(1)), "starting": starts} {
		if d := Next(o); d.Reason != rollout.ReasonEvicting {
			t.Errorf("%s: %s", name, d)
		}
		if d := Next(with(o, later(pastReadyTimeout))); d.Reason == rollout.ReasonEvicting {
			t.Errorf("%s, after the timeout: %s", name, d)
		}
	}
}
