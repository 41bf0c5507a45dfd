package evidence

import (
	"sync"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
)

func TestEvidenceThatSeveralGoroutinesNeedIsReadOnce(t *testing.T) {
	var reads atomic.Int32
	length := onDemand(func(key string) int {
		reads.Add(1)
		return len(key)
	})
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			if length("a") != 1 || length("bc") != 2 {
				t.Error("a key has got the value of another")
			}
		})
	}
	all.Wait()
	if got := reads.Load(); got != 2 {
		t.Errorf("%d reads for 2 keys", got)
	}
}

func TestACrashLoopThatMovesOnHidesNoError(t *testing.T) {
	for name, c := range map[string]struct {
		state      corev1.ContainerState
		isPrevious bool
	}{
		"it has started again": {corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{}}, true},
		"it has ended again":   {corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, false},
	} {
		status := corev1.ContainerStatus{State: c.state}
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: 1}
		logs := map[bool]string{c.isPrevious: "the member has been permanently removed from the cluster"}
		if got := errorOfLastRun(status, func(previous bool) string { return logs[previous] }); got.Kind != diagnosis.Rejected {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
