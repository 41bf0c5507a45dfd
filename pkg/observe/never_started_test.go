package observe

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
)

// A pod is also Pending while any other container waits, and again after its node has rebooted.
// Case SS-52 in test/checks/cases.
func TestOnlyAPendingPodWithoutATraceOfEtcdHasNeverStarted(t *testing.T) {
	waits := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ContainerCreating"}}
	ended := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}
	for name, c := range map[string]struct {
		phase corev1.PodPhase
		etcd  []corev1.ContainerStatus
		want  bool
	}{
		"it has no node":       {corev1.PodPending, nil, true},
		"it is being created":  {corev1.PodPending, []corev1.ContainerStatus{{Name: "etcd", State: waits}}, true},
		"only a sidecar waits": {corev1.PodPending, []corev1.ContainerStatus{{Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}, false},
		"it has ended":         {corev1.PodPending, []corev1.ContainerStatus{{Name: "etcd", State: ended}}, false},
		"it has run before":    {corev1.PodPending, []corev1.ContainerStatus{{Name: "etcd", State: waits, LastTerminationState: ended}}, false},
		"it was restarted":     {corev1.PodPending, []corev1.ContainerStatus{{Name: "etcd", State: waits, RestartCount: 1}}, false},
		"it has failed":        {corev1.PodFailed, nil, false},
	} {
		pod := fixture.Pod("etcd-0", fixture.OldRevision)
		pod.Status = corev1.PodStatus{Phase: c.phase, ContainerStatuses: c.etcd}
		if got := Pod(pod, fixture.SetUID).NeverStarted; got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
