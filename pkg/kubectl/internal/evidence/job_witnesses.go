package evidence

import (
	"context"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// witnessesOfJob adds what the function does not store about the latest pod of a rehearsal or a hook: what it demands of
// a node, and the output of a hook that has failed.
func witnessesOfJob(ctx context.Context, c *plugin.Cluster, namespace string, job *rollout.Job) []diagnosis.Witnesses {
	if job == nil || job.Over {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	pods, err := c.Client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + job.Name})
	if err != nil || len(pods.Items) == 0 {
		return nil
	}
	pod := slices.MaxFunc(pods.Items, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	w := diagnosis.Witnesses{Pod: pod.Name, Command: describePod}
	findsNoNode := func(c corev1.PodCondition) bool { return c.Reason == corev1.PodReasonUnschedulable }
	switch {
	case slices.ContainsFunc(pod.Status.Conditions, findsNoNode):
		// A rehearsal mounts no claim of the member, so its own node affinity has the zone of that volume.
		quoteDemands(ctx, c, &w, &pod)
	case job.Failure != "":
		quoteOutput(ctx, c, &w, &pod)
	default:
		return nil
	}
	return []diagnosis.Witnesses{w}
}

// quoteOutput takes the termination message only if there is no log, because it is usually the end of that log.
func quoteOutput(ctx context.Context, c *plugin.Cluster, w *diagnosis.Witnesses, pod *corev1.Pod) {
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		ended := lastEnd(s)
		if ended == nil || ended.ExitCode == 0 {
			continue
		}
		words := lastWordsOf(ctx, c, pod, s.Name)
		w.Add("log of "+s.Name, words...)
		if len(words) == 0 {
			w.Add("last message of "+s.Name, diagnosis.ReadLog(ended.Message).LastWords...)
		}
		w.Command = "kubectl logs POD -c " + s.Name
	}
}
