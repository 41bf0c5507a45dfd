package trigger

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// A backup can take longer than startTimeout. Another rollout must not begin meanwhile.
func TestARolloutThatRunsAJobCountsAsRunningUnlessItIsBlocked(t *testing.T) {
	for phase, want := range map[roll.Phase]bool{roll.PhaseRolling: true, roll.PhaseBlocked: false} {
		var r rollout
		r.update("a", nil, roll.Observed{Record: roll.Record{Jobs: roll.Jobs{Current: &roll.Job{}}}, Status: roll.Status{Phase: phase}})
		if r.countsAsRunning() != want {
			t.Errorf("%s: %+v", phase, r)
		}
	}
}
