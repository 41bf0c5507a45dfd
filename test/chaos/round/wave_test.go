package round

import (
	"testing"
	"testing/synctest"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
)

func roundWith(kinds ...plan.Kind) (r plan.Round) {
	for _, k := range kinds {
		r.Faults = append(r.Faults, plan.Fault{Kind: k})
	}
	return r
}

func TestOneRoundOfAWaveInjectsAFaultOfTheClusterAndTheOthersRecordIt(t *testing.T) {
	seats := NewWave([]plan.Round{roundWith(plan.KillAPIServer), roundWith(plan.BrokenMember, plan.KillAPIServer, plan.Lose)})
	first, none := seats[0].faults()
	second, shared := seats[1].faults()
	if len(first) != 1 || len(none) != 0 || len(second) != 1 || second[0].Kind != plan.Lose || len(shared) != 1 {
		t.Fatalf("the rounds inject %v and %v, and follow %d and %d faults", first, second, len(none), len(shared))
	}
	want := &judge.Incident{Fault: first[0]}
	seats[0].publish(first[0], want)
	seats[0].Leave()
	if got := shared[0].wait(); got != want {
		t.Errorf("the second round records %v", got)
	}
}

func TestAWaveWaitsForEachRoundUntilItLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seats, ended := NewWave([]plan.Round{roundWith(plan.CrashNode), roundWith(plan.CrashNode)}), false
		go func() {
			seats[1].waitForOthers()
			seats[1].waitForOthers()
			ended = true
		}()
		if synctest.Wait(); ended {
			t.Fatal("the second round began without the first")
		}
		seats[0].Leave()
		synctest.Wait()
		if _, shared := seats[1].faults(); !ended || shared[0].wait() != nil {
			t.Error("the second round still waits, or records a fault that did not happen")
		}
	})
}
