package evidence

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

// A member that its liveness probe kills every few minutes is up nearly whenever somebody looks. Only the restarts show it.

// recently is as long as Kubernetes keeps the Events that name a cause, by default.
const recently = time.Hour

func readRestarts(ctx context.Context, c *plugin.Cluster, pods Pods) (list []situation.Restart) {
	for _, pod := range pods.List() {
		for _, s := range slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses) {
			ended := s.LastTerminationState.Terminated
			if s.State.Running == nil || ended == nil || c.Clock().Sub(ended.FinishedAt.Time) > recently {
				continue
			}
			list = append(list, situation.Restart{
				Pod: pod.Name, Container: s.Name, Count: s.RestartCount, At: ended.FinishedAt.Time,
				Cause: safetext.BothEnds(causeOfRestart(ctx, c, pod, s), diagnosis.ErrorWidth), IsReady: s.Ready,
			})
		}
	}
	return list
}

func causeOfRestart(ctx context.Context, c *plugin.Cluster, pod *corev1.Pod, s corev1.ContainerStatus) string {
	ended := s.LastTerminationState.Terminated
	if ended.Reason == "OOMKilled" {
		return "it ran out of memory (OOMKilled)"
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if probe := fatalProbe(eventsOf(ctx, c, pod), s); probe != "" {
		return probe
	}
	how := fmt.Sprintf("exit code %d (%s)", ended.ExitCode, cmp.Or(ended.Reason, "no reason"))
	// After a signal or the loss of its node, the last lines of a log are not the cause.
	if endedByItself := ended.ExitCode > 0 && ended.ExitCode <= 128; !endedByItself {
		return how
	}
	log := readLog(ctx, c, pod, corev1.PodLogOptions{Container: s.Name, Previous: true, TailLines: new(int64(2000))})
	return safetext.WithDetail(how, diagnosis.ReadLog(log+"\n"+ended.Message).Error)
}
