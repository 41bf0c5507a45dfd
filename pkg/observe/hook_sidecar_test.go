package observe

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestAHookEndsWithItsOwnContainers(t *testing.T) {
	const runs, passed, failed = `{running: {}}`, `{terminated: {exitCode: 0}}`, `{terminated: {exitCode: 1}}`
	for name, c := range map[string]struct {
		own, proxy, restarts string
		completions          int32
		want                 roll.JobState
	}{
		"it runs":                     {runs, runs, "Never", 1, roll.JobRunning},
		"only the proxy runs":         {passed, runs, "Never", 1, roll.JobPassed},
		"it has failed":               {failed, runs, "Never", 1, roll.JobFailed},
		"the kubelet restarts it":     {failed, runs, "OnFailure", 1, roll.JobRunning},
		"the Job retries a whole pod": {failed, passed, "Never", 1, roll.JobRunning},
		"another pod must pass too":   {passed, runs, "Never", 2, roll.JobRunning},
	} {
		job, pods := &batchv1.Job{Spec: batchv1.JobSpec{Completions: &c.completions}}, []corev1.Pod{}
		job.Spec.Template.Spec.Containers = []corev1.Container{{Name: "backup"}}
		if err := yaml.UnmarshalStrict([]byte(`[{spec: {restartPolicy: `+c.restarts+`},
  status: {containerStatuses: [{name: proxy, state: `+c.proxy+`}, {name: backup, state: `+c.own+`}]}}]`), &pods); err != nil {
			t.Fatal(err)
		}
		if got, words, _ := judgeHook(job, pods, nil); got != c.want {
			t.Errorf("%s: state %d (%s), want %d", name, got, words, c.want)
		}
	}
}
