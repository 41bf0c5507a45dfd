package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// A member that its liveness probe kills every few minutes is up nearly whenever somebody looks. Only the restarts show it.

// recently is as long as Kubernetes keeps the Events that name a cause, by default.
const recently = time.Hour

// restart is the latest one of a container that runs again.
type restart struct {
	Pod       string    `json:"pod"`
	Container string    `json:"container"`
	Count     int32     `json:"count"` // since the pod was created
	At        time.Time `json:"at"`
	Cause     string    `json:"cause"`

	isReady bool
}

func readRestarts(ctx context.Context, c *plugin.Cluster, pods map[string]*corev1.Pod) (list []restart) {
	for _, name := range lookup.SortedKeys(pods) {
		pod := pods[name]
		for _, s := range slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses) {
			ended := s.LastTerminationState.Terminated
			if s.State.Running == nil || ended == nil || c.Clock().Sub(ended.FinishedAt.Time) > recently {
				continue
			}
			list = append(list, restart{
				Pod: name, Container: s.Name, Count: s.RestartCount, At: ended.FinishedAt.Time,
				Cause: safetext.BothEnds(causeOfRestart(ctx, c, pod, s), diagnosis.ErrorWidth), isReady: s.Ready,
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

func (r restart) describe(now time.Time) string {
	ago := ShortDuration(max(0, now.Sub(r.At).Seconds())) + " ago"
	if r.Count > 1 {
		ago = fmt.Sprintf("%d times, last %s", r.Count, ago)
	}
	return fmt.Sprintf("container %s of %s, %s: %s", r.Container, r.Pod, ago, r.Cause)
}

// restartTexts leaves out a container that is still unready if there is a cause, because that has its error already.
func (s Status) restartTexts(wide bool) (texts []string) {
	for _, r := range s.Restarts {
		if wide || r.isReady || s.Cause == "" {
			texts = append(texts, r.describe(s.now))
		}
	}
	return texts
}

// warnOfRestarts is for the list of StatefulSets, which has room only for the latest restart.
func (s *Status) warnOfRestarts() {
	if len(s.Restarts) == 0 || s.Cause != "" {
		return
	}
	latest := slices.MaxFunc(s.Restarts, func(a, b restart) int { return a.At.Compare(b.At) })
	s.mistakes = append(s.mistakes, check.Finding{Severity: check.Warn, What: s.Namespace + "/" + s.Name + ": restarted " + latest.describe(s.now)})
}
