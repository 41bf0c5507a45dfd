package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/scale/rollouts"
)

// waveCount is how many waves the StatefulSets form. etcdroll starts the second wave when
// the first one has finished.
const waveCount = 2

// TestFleetRollsInWaves changes the templates of many StatefulSets at the same time. At
// most --max-rolling of them may have a rollout at any moment. The second wave may start
// only after the first one has finished.
func TestFleetRollsInWaves(t *testing.T) {
	maxRolling := max(2, *fleetSize/5) // as the flag -fleet says
	base := emptyTestbed(t)
	sets := make([]*testbed, *fleetSize)
	for i := range sets {
		sets[i] = &testbed{T: t, ctx: base.ctx, namespace: base.namespace}
		sets[i].create(fleetOptions(i))
		sets[i].waitReady()
	}
	installation := base.installRights()
	function := base.mustStart(installation.StartFunction())
	base.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false", "--max-rolling="+strconv.Itoa(maxRolling)))
	for i, s := range sets {
		s.waitConverged()
		s.moveLeaderTo(i % 3)
	}
	recorder, err := rollouts.Watch(t.Context(), shared.Client, base.namespace)
	base.must(err)
	defer recorder.Stop()
	began := time.Now()
	for _, s := range sets {
		s.must(s.set.Edit(s.ctx, etcdset.ToVersion("3.7.3")))
	}
	second := sets[1] // the first StatefulSet of the second wave
	second.must(second.observer.Until(second.ctx, rolloutTimeout, "the StatefulSet does not show that it waits", func(v observer.View) bool {
		return v.Set.Annotations[keys.AnnotationReason] == string(rollout.ReasonWaitingForWave)
	}))
	timeout := rolloutTimeout + time.Duration(*fleetSize)*time.Minute
	for _, s := range sets {
		s.must(s.observer.Until(s.ctx, timeout, "the rollout has not converged", func(v observer.View) bool {
			return v.Set.ObservedGeneration >= s.set.EditedGeneration && v.Converged()
		}))
		r := s.report()
		checkSafe(t, r)
		checkConverged(t, r)
		s.checkFewestMoves(r)
	}
	summary := finalSummary(t, recorder)
	checkWaves(t, summary, maxRolling)
	t.Logf("%d rollouts in %s, %d at the same time", *fleetSize, time.Since(began).Round(time.Second), len(summary.Busiest))
}

// finalSummary waits until the recorder has seen the end of all rollouts. The recorder has its
// own watch, which can be slower than the observers.
func finalSummary(t *testing.T, recorder *rollouts.Recorder) rollouts.Summary {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		s, err := recorder.Summary()
		if err != nil {
			t.Fatal(err)
		}
		if len(s.Unfinished) == 0 || time.Now().After(deadline) {
			return s
		}
	}
}

// checkWaves checks the order of the rollouts, and how many ran at the same time.
func checkWaves(t *testing.T, s rollouts.Summary, maxRolling int) {
	t.Helper()
	if len(s.Began) != *fleetSize || len(s.Unfinished) != 0 {
		t.Errorf("%d of %d StatefulSets had a rollout, not finished: %v", len(s.Began), *fleetSize, s.Unfinished)
	}
	if len(s.Busiest) != maxRolling { // the StatefulSets that had a rollout at the busiest moment
		t.Errorf("%d rollouts at the same time, want %d: %v", len(s.Busiest), maxRolling, s.Busiest)
	}
	for later, began := range s.Began {
		for _, earlier := range slices.Sorted(maps.Keys(s.Ended)) {
			if waveOf(earlier) < waveOf(later) && s.Ended[earlier] > began {
				t.Errorf("the rollout of %s began before that of %s had finished, which is in an earlier wave", later, earlier)
			}
		}
	}
}

// fleetOptions puts the number of the wave into the name and into the annotation.
func fleetOptions(i int) etcdset.Options {
	o := quickOptionsNamed(fmt.Sprintf("etcd-w%d-%02d", i%waveCount, i))
	o.Modify = func(set *appsv1.StatefulSet) {
		set.Annotations[keys.AnnotationWave] = strconv.Itoa(i % waveCount)
	}
	return o
}

// waveOf reads the number of the wave from a name that fleetOptions has made.
func waveOf(name string) byte { return name[len("etcd-w")] }
