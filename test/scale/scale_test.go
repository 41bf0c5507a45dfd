// Package scale tests the trigger with many StatefulSets: etcdroll must not roll them all out at
// once, and an outage of the API server must not cause a flood of events. The API server, its etcd
// and the trigger are real. The packages fleet and fakefunction replace everything else.
package scale

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
	"github.com/etcdroll/etcdroll/test/scale/fakefunction"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
	"github.com/etcdroll/etcdroll/test/scale/rollouts"
)

const (
	setCount    = 200
	maxRolling  = 5 // rollouts at the same time
	memoryLimit = 64 * measure.MiB
)

var (
	keepLogs = flag.Bool("keep", false, "keep the scratch directory with all logs, also after success")
	shared   *cluster.Cluster
)

func TestMain(m *testing.M) {
	flag.Parse()
	os.Exit(cluster.RunOnNodes(m, os.Stderr, *keepLogs, func(c *cluster.Cluster) { shared = c }))
}

type testbed struct {
	*testing.T
	fleet    *fleet.Fleet
	function *fakefunction.Function
	trigger  *product.Part
}

// Half of the StatefulSets are outdated at the beginning. The API server fails while the first
// five have a rollout. Then all StatefulSets become outdated, and all must converge.
func TestTwoHundredSets(t *testing.T) {
	s := &testbed{T: t}
	programs, err := product.Build(t.Context(), filepath.Join(shared.Dir, "bin"), "trigger")
	s.must(err)
	s.fleet, err = fleet.New(t.Context(), shared, programs)
	s.must(err)
	s.must(s.fleet.Fill(t.Context(), setCount, firstCondition))
	s.function, err = fakefunction.Start(s.fleet)
	s.must(err)
	t.Cleanup(s.function.Stop)
	resumePods := s.function.HoldPods()
	s.trigger, err = s.fleet.Installation.StartTrigger(s.function.URL, "--max-rolling="+strconv.Itoa(maxRolling), "--log-level=info")
	s.must(err)
	s.trigger.RestartOnExit()
	t.Cleanup(s.trigger.Stop)

	s.waitUntil(30*time.Second, "too few rollouts have started", func() bool { return s.function.MaxRolling() >= maxRolling })
	s.waitUntil(time.Minute, "the trigger keeps sending events about rollouts that stand still", s.waitingSetsAreQuiet)
	s.must(s.function.Err())
	s.checkEventsAfterOutage()

	recorder, err := rollouts.Watch(t.Context(), shared.Client, s.fleet.Namespace)
	s.must(err)
	defer recorder.Stop()
	resumePods()
	s.makeAllOutdated()
	s.waitAllConverged(recorder)
	s.must(s.function.Err())
	memory, err := measure.MemoryOf(s.trigger.PID())
	s.must(err)
	t.Logf("memory of the trigger: %d MiB, peak %d MiB", memory.Now/measure.MiB, memory.Peak/measure.MiB)
	if memory.Peak >= memoryLimit {
		t.Error("the trigger used too much memory")
	}
}

func firstCondition(i int) fleet.Condition {
	switch {
	case i < 100:
		return fleet.Outdated
	case i < 110:
		return fleet.Halted
	case i < 120:
		return fleet.Paused
	case i < 130:
		return fleet.Blocked
	}
	return fleet.Converged
}

func (s *testbed) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *testbed) waitUntil(timeout time.Duration, failure string, condition func() bool) {
	s.Helper()
	for deadline := time.Now().Add(timeout); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.Fatalf("after %s: %s", timeout, failure)
		}
	}
}

// waitingSetsAreQuiet says that the events of the last 5 seconds were only about running or blocked rollouts.
func (s *testbed) waitingSetsAreQuiet() bool {
	busy := s.function.Rolling()
	for i := range setCount {
		if firstCondition(i) == fleet.Blocked {
			busy[fleet.Name(i)] = true
		}
	}
	return !slices.ContainsFunc(s.function.Events(), func(e fakefunction.Event) bool { return !busy[e.Set] && time.Since(e.At) < 5*time.Second })
}

// checkEventsAfterOutage kills the API server, which restarts after a second, and counts the events of
// each StatefulSet.
func (s *testbed) checkEventsAfterOutage() {
	began := time.Now()
	s.must(shared.NodesCommand(s.Context(), "in", "pkill", "-KILL", "kube-apiserver"))
	time.Sleep(25 * time.Second) // long enough for the trigger to fill its caches, and to repeat events three times
	_ = s.function.Err()         // these errors are the outage
	events := map[string]int{}
	for _, e := range s.function.Events() {
		if e.At.After(began) {
			events[e.Set]++
		}
	}
	rolling := s.function.Rolling()
	for i := range setCount {
		name := fleet.Name(i)
		// A restarted trigger sends one event per StatefulSet, and one more may have been due already.
		allowed := 2
		if rolling[name] {
			allowed += int(time.Since(began) / fakefunction.PollInterval)
		}
		if firstCondition(i) == fleet.Blocked { // it is checked again after 1, 2, 4, 8 and 8 seconds
			allowed += 5
		}
		if events[name] > allowed {
			s.Errorf("%s: %d events during and after the outage, at most %d are allowed", name, events[name], allowed)
		}
	}
	s.Logf("the trigger restarted %d times", s.trigger.Exits())
}

func (s *testbed) makeAllOutdated() {
	s.must(fleet.ForEach(s.Context(), setCount, 16, func(ctx context.Context, i int) error {
		switch firstCondition(i) {
		case fleet.Converged:
			_, err := s.fleet.ChangeTemplate(ctx, fleet.Name(i), fleet.NewVersion)
			return err
		case fleet.Outdated:
			return nil
		default:
			return s.fleet.Unblock(ctx, fleet.Name(i))
		}
	}))
}

// waitAllConverged also checks that not too many rollouts ran at the same time.
func (s *testbed) waitAllConverged(recorder *rollouts.Recorder) {
	began := time.Now()
	var summary rollouts.Summary
	s.waitUntil(4*time.Minute, "not all StatefulSets have converged", func() bool {
		var err error
		summary, err = recorder.Summary()
		s.must(err)
		return len(summary.Unfinished) == 0
	})
	if len(summary.Busiest) != maxRolling || s.function.MaxRolling() != maxRolling {
		s.Errorf("%d rollouts at the same time, or %d by the function, want %d: %v", len(summary.Busiest), s.function.MaxRolling(), maxRolling, summary.Busiest)
	}
	if len(summary.Began) != setCount {
		s.Errorf("%d of %d StatefulSets had a rollout", len(summary.Began), setCount)
	}
	s.Logf("%d StatefulSets converged in %s, with %d events", setCount, time.Since(began).Round(time.Second), len(s.function.Events()))
}
