// Package differential compares the StatefulSet controller of the simulation, the model in
// test/sim/statefulset, with the code of the real controller from k8s.io/kubernetes. Both get the
// same random states. In one sync, they must create and delete the same pods and write the same
// status.
//
// The real controller also shows whether etcdroll knows which templates get a new revision.
//
// Some states do not occur, because etcdroll refuses them or the API server does:
//
//   - a number of replicas that changes, and ordinals that do not start at 0;
//   - volume claims;
//   - RollingUpdate without its parameters, and OnDelete with them;
//   - maxUnavailable as a percentage or below 1, and the strategy Recreate;
//   - a history with so many revisions that some are deleted.
package differential

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"

	utilfeature "k8s.io/apiserver/pkg/util/feature"
	featuregatetesting "k8s.io/component-base/featuregate/testing"
	"k8s.io/kubernetes/pkg/features"

	"github.com/etcdroll/etcdroll/test/sim/statefulset"
)

// The controller creates much garbage. The tests are faster if it is collected less often.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	os.Exit(m.Run())
}

// model is statefulset.Decide, or a broken version of it.
type model func(*statefulset.Input) statefulset.Plan

// difference describes how the model and the real controller differ in this state. It is empty if
// they agree.
func (s state) difference(m model) string {
	real, modelled := syncReal(s), syncModel(s, m)
	if real == modelled {
		return ""
	}
	return fmt.Sprintf("%s  real:  %+v\n  model: %+v", s, real, modelled)
}

func TestTheModelDecidesLikeTheRealController(t *testing.T) {
	const states = 10_000
	for _, gate := range []bool{true, false} {
		t.Run(fmt.Sprintf("MaxUnavailableStatefulSet=%v", gate), func(t *testing.T) {
			setFeatureGate(t, gate)
			var seen coverage
			var next atomic.Int64
			var group sync.WaitGroup
			for range runtime.GOMAXPROCS(0) {
				group.Go(func() {
					for seed := next.Add(1); seed <= states && !t.Failed(); seed = next.Add(1) {
						s := randomState(uint64(seed), gate)
						seen.add(s)
						if difference := s.difference(statefulset.Decide); difference != "" {
							t.Errorf("seed %d: %s", seed, difference)
						}
					}
				})
			}
			group.Wait()
			seen.check(t)
		})
	}
}

func setFeatureGate(t *testing.T, on bool) {
	featuregatetesting.SetFeatureGateDuringTest(t, utilfeature.DefaultFeatureGate, features.MaxUnavailableStatefulSet, on)
}

// coverage counts what happens in the random states. If nothing happened, the comparison would
// prove nothing.
type coverage struct {
	mu                                                                     sync.Mutex
	createdOld, createdNew, deletedFinished, deletedOutdated, deletedTwice int
	promoted, written, unchanged                                           int
}

func (c *coverage) add(s state) {
	plan := statefulset.Decide(&s.Input)
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range s.Replicas {
		switch plan.Creates[i] {
		case statefulset.Unset:
		case s.Template:
			c.createdNew++
		default:
			c.createdOld++
		}
		switch plan.Deletes[i] {
		case statefulset.IsFinished:
			c.deletedFinished++
		case statefulset.IsOutdated:
			c.deletedOutdated++
		case statefulset.IsFinished | statefulset.IsOutdated:
			c.deletedTwice++
		}
	}
	if s.Current != statefulset.Unset && plan.Status.CurrentRevision != s.Current {
		c.promoted++
	}
	if plan.Status.Differs(s.status) {
		c.written++
	} else {
		c.unchanged++
	}
}

func (c *coverage) check(t *testing.T) {
	t.Logf("%+v", c)
	if min(c.createdOld, c.createdNew, c.deletedFinished, c.deletedOutdated, c.promoted, c.written, c.unchanged) < 50 {
		t.Error("some of these cases are too rare")
	}
}
