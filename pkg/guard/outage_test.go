package guard_test

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestIfAllPodsNeedARepairOnlyTheQuorumIsNamed(t *testing.T) {
	s := snapshot.Snapshot{Set: snapshot.Set{Replicas: 3}, Probed: true, Pods: make([]snapshot.Pod, 3), Members: make([]snapshot.Member, 3)}
	causes := guard.Judge(s, snapshot.Plan{PodBroken: true}.Despite(1, 2)).Causes()
	if got := causes.Only(guard.LeaderAgreed, guard.NoAlarms, guard.QuorumRemains); len(got) != 1 || got[0].Gate != guard.QuorumRemains {
		t.Error(causes)
	}
}
