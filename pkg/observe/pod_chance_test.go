package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestAPodCouldStartWhenItsNodeLastGotTheChance(t *testing.T) {
	early, late := metav1.NewTime(time.Unix(1000, 0)), metav1.NewTime(time.Unix(2000, 0))
	for name, change := range map[string]func(*corev1.PodStatus){
		"it gets a node":   func(s *corev1.PodStatus) { s.Conditions[0].LastTransitionTime = late },
		"its node is back": func(s *corev1.PodStatus) { s.Conditions[1].LastTransitionTime = late },
		"etcd ends once": func(s *corev1.PodStatus) {
			s.ContainerStatuses = make([]corev1.ContainerStatus, 1)
			s.ContainerStatuses[0].State.Terminated = &corev1.ContainerStateTerminated{FinishedAt: late}
		},
	} {
		pod := &corev1.Pod{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: early},
			{Type: corev1.ContainersReady, Status: corev1.ConditionFalse, LastTransitionTime: early},
		}}}
		change(&pod.Status)
		if got := Pod(pod, "").CouldStart; !got.Equal(late.Time) {
			t.Errorf("%s: %s", name, got)
		}
	}
}
