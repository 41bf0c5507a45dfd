package main

import (
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/round"
)

// The judge of any other round would not know about the fault.
func TestRoundsThatDisturbTheClusterRunOnlyBesideTheirLike(t *testing.T) {
	var plans []plan.Round
	for n, k := range []plan.Kind{plan.Pause, plan.CrashNode, plan.KillAPIServer, plan.Cut, plan.StopControllers,
		plan.CrashNode, plan.Drain, plan.KillAPIServer} {
		plans = append(plans, plan.Round{Number: n, Faults: []plan.Fault{{Kind: k}}})
	}
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		began, second := time.Now(), map[int]int{}
		runAll(plans, 2, func(s *round.Seat) {
			mu.Lock()
			second[s.Plan.Number] = int(time.Since(began).Seconds())
			mu.Unlock()
			time.Sleep(time.Second)
		})
		if want := map[int]int{0: 0, 3: 0, 6: 1, 2: 2, 4: 2, 7: 3, 1: 4, 5: 4}; !maps.Equal(second, want) {
			t.Errorf("the rounds began in the seconds %v, want %v", second, want)
		}
	})
}
