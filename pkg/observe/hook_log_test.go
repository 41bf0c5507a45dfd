package observe

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAFailedHookShowsTheEndOfItsLog(t *testing.T) {
	end := &corev1.ContainerStateTerminated{ExitCode: 1, Message: strings.Repeat("fetching snapshot\n", 100) + "no space left on device\n"}
	pod := corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: end}}}}}
	if words := hookTrouble([]corev1.Pod{pod}, nil); len(words) > maxWords || !strings.HasSuffix(words, "no space left on device") {
		t.Error(words)
	}
}
