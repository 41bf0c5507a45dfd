package guard_test

import (
	"testing"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestIfAllPodsNeedARepairOnlyTheQuorumIsNamed(t *testing.T) {
	s := guard.Snapshot{Set: guard.Set{Replicas: 3}, Probed: true, Pods: make([]guard.Pod, 3), Members: make([]guard.Member, 3)}
	causes := guard.Judge(s, guard.Plan{PodBroken: true}.Despite(1, 2)).Causes()
	if got := causes.Only(guard.LeaderAgreed, guard.NoAlarms, guard.QuorumRemains); len(got) != 1 || got[0].Gate != guard.QuorumRemains {
		t.Error(causes)
	}
}
