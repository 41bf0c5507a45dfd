package podspec

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// StatusOf returns what the runtime reports of a container or init container; it is empty if the pod is nil or lacks it.
func StatusOf(pod *corev1.Pod, container string) corev1.ContainerStatus {
	if pod == nil {
		return corev1.ContainerStatus{}
	}
	isIt := func(s corev1.ContainerStatus) bool { return s.Name == container }
	all := slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses)
	return lookup.First(all, isIt)
}

// ConditionOf is empty if the pod lacks that condition.
func ConditionOf(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	return lookup.First(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind })
}
