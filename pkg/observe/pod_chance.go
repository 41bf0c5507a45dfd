package observe

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// couldStart is the latest moment at which the kubelet got a new chance to start the containers of the pod.
func couldStart(pod *corev1.Pod) time.Time {
	var moments []time.Time
	// The condition Ready changes when a node falls silent. ContainersReady changes only when its kubelet is back.
	for _, kind := range []corev1.PodConditionType{corev1.PodScheduled, corev1.ContainersReady, corev1.PodReadyToStartContainers} {
		moments = append(moments, podspec.ConditionOf(pod, kind).LastTransitionTime.Time)
	}
	for _, s := range pod.Status.ContainerStatuses {
		if ended := s.State.Terminated; ended != nil && ended.Reason != "StartError" { // which repeats without end
			moments = append(moments, ended.FinishedAt.Time)
		}
	}
	return slices.MaxFunc(moments, time.Time.Compare)
}
