package observe

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Case SS-49 in test/checks/cases.
func TestTheTroubleOfASidecarIsNotThatOfTheMember(t *testing.T) {
	waits := func(reason string) corev1.ContainerState {
		return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}
	}
	endedAfter := func(d time.Duration) corev1.ContainerState {
		start := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
			ExitCode: 1, StartedAt: metav1.NewTime(start), FinishedAt: metav1.NewTime(start.Add(d)),
		}}
	}
	runs := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	for name, c := range map[string]struct {
		etcd, sidecar corev1.ContainerState
		restarts      int32
		sidecarReady  bool

		sidecarFails, firstRun bool
		trouble                snapshot.Trouble
	}{
		"the sidecar is unready":     {runs, runs, 0, false, true, true, snapshot.NoTrouble},
		"the sidecar crashes":        {runs, waits("CrashLoopBackOff"), 1, false, true, false, snapshot.CrashLoop},
		"only etcd is unready":       {runs, runs, 0, true, false, true, snapshot.NoTrouble},
		"both crash":                 {waits("CrashLoopBackOff"), waits("CrashLoopBackOff"), 3, false, false, false, snapshot.CrashLoop},
		"neither has started":        {waits("PodInitializing"), waits("PodInitializing"), 0, false, false, false, snapshot.NoTrouble},
		"etcd ends again at once":    {endedAfter(time.Second), runs, 1, true, false, false, snapshot.CrashLoop},
		"etcd ends after a long run": {endedAfter(time.Hour), runs, 1, true, false, false, snapshot.NoTrouble},
	} {
		pod := etcdPod("etcd-1", fixture.OldRevision)
		pod.Status.Conditions[0].Status = corev1.ConditionFalse
		etcd := &pod.Status.ContainerStatuses[0]
		etcd.State, etcd.RestartCount = c.etcd, c.restarts
		pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, corev1.ContainerStatus{Name: "backup", State: c.sidecar, Ready: c.sidecarReady})
		if got := Pod(pod, fixture.SetUID); got.SidecarFails != c.sidecarFails || got.FirstRun != c.firstRun || got.Trouble != c.trouble {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestOnlyTheRuntimesMessageOfACrashIsPassedOn(t *testing.T) {
	for reason, isShown := range map[string]bool{"StartError": true, "Error": false} {
		var s corev1.ContainerStatus
		s.State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
		s.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{Reason: reason, Message: "its words"}
		if _, detail := containerTrouble(s); strings.Contains(detail, "its words") != isShown {
			t.Errorf("%s: %s", reason, detail)
		}
	}
}
