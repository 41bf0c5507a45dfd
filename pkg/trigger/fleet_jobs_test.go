package trigger

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// A backup can take longer than startTimeout. Another rollout must not begin meanwhile.
func TestARolloutThatRunsAJobCountsAsRunningUnlessItIsBlocked(t *testing.T) {
	for phase, want := range map[rollout.Phase]bool{rollout.PhaseRolling: true, rollout.PhaseBlocked: false} {
		var r trackedRollout
		r.update("a", nil, roll.Observed{Record: rollout.Record{Jobs: rollout.Jobs{Current: &rollout.Job{}}}, Status: rollout.Status{Phase: phase}})
		if r.countsAsRunning() != want {
			t.Errorf("%s: %+v", phase, r)
		}
	}
}
