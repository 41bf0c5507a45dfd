package observe

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Case ET-42 in test/checks/cases.
func TestOfAFailedHookOnlyItsEndIsStored(t *testing.T) {
	end := &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled", Message: "copying /customers/acme\n"}
	pod := corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: end}}}}}
	job := &batchv1.Job{Status: batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue}}}}
	state, words, _ := judgeHook(job, []corev1.Pod{pod}, nil)
	if state != roll.JobFailed || strings.Contains(words, "acme") || !strings.HasSuffix(words, "exit code 137: OOMKilled") {
		t.Error(state, words)
	}
}
