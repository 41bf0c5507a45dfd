package e2e

import (
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The function dies after every second call, which is mostly the creation or the deletion of a Job.
// Cases SS-42 and SS-44 in test/checks/cases.
func TestAFailedHookHaltsAndAKilledFunctionRepeatsNoJob(t *testing.T) {
	if shared.AuditLog == "" {
		t.Skip("the audit log of this cluster cannot be read")
	}
	t.Parallel()
	o := quickOptions()
	o.Config["rehearse"], o.Config["hooks"] = true, map[string]any{"before": "etcd-snapshot", "afterEach": "etcd-check"}
	s := newTestbed(t, o)
	s.createEtcdCronJob("etcd-snapshot", "--version")
	s.createEtcdCronJob("etcd-check", "--no-such-flag")
	built, err := programs()
	s.must(err)
	rights := overlay.Rights(s.namespace, overlay.WithoutPodDelete)
	rights.Components = append(rights.Components, "jobs")
	installation, err := product.InstallOverlay(s.ctx, shared, built, rights)
	s.must(err)
	function := s.mustStart(installation.StartCrashingFunction("after-effect", "even"))
	s.mustStart(installation.StartTrigger(function.URL, "--leader-elect=false"))
	s.waitConverged()
	s.moveLeaderTo(0)
	s.startRollout(etcdset.ToVersion("3.7.3"))

	sets, status := shared.Client.AppsV1().StatefulSets(s.namespace), map[string]string{}
	s.waitUntil(rolloutTimeout, "the rollout does not halt", func() bool {
		set, err := sets.Get(s.ctx, s.set.Name, metav1.GetOptions{})
		s.must(err)
		if message := set.Annotations[keys.AnnotationMessage]; message != status[keys.AnnotationMessage] {
			t.Log(message)
		}
		status = set.Annotations
		return status[keys.AnnotationHaltID] != ""
	})
	s.checkContains(status[keys.AnnotationMessage], "hooks.afterEach", "etcd-2", "BackoffLimitExceeded", "exit code")
	if n := s.countJobsAndTheirPods(); n < 2 {
		t.Errorf("%d objects; the failed Job and its pod must stay", n)
	}

	repair := `[{"op":"replace","path":"/spec/jobTemplate/spec/template/spec/containers/0/args/0","value":"--version"}]`
	_, err = shared.Client.BatchV1().CronJobs(s.namespace).Patch(s.ctx, "etcd-check", types.JSONPatchType, []byte(repair), metav1.PatchOptions{})
	s.must(err)
	resume := `{"metadata":{"annotations":{"` + keys.AnnotationResume + `":"` + status[keys.AnnotationHaltID] + `"}}}`
	_, err = sets.Patch(s.ctx, s.set.Name, types.MergePatchType, []byte(resume), metav1.PatchOptions{})
	s.must(err)
	checkEachPodReplacedOnce(t, s.waitSafeEnd())
	s.waitUntil(startTimeout, "a Job or its pod is left", func() bool { return s.countJobsAndTheirPods() == 0 })

	requests, err := audit.AllRequests(shared.AuditLog, installation.FunctionUser())
	s.must(err)
	var created []string
	for _, r := range requests {
		if r.Verb == "create" && r.Object.Resource == "jobs" && !strings.Contains(r.URI, "dryRun") {
			created = append(created, r.Object.Name[len("etcd-"):strings.LastIndex(r.Object.Name, "-")])
		}
	}
	// If the crashes make the hook end over 15 seconds after the rehearsal, the rehearsal is rightly repeated.
	if len(created) > 2 && created[1] == "before" && created[2] == "rehearsal" {
		created = slices.Delete(created, 2, 3)
	}
	want := []string{"rehearsal", "before", "after-each", "after-each", "rehearsal", "after-each", "rehearsal", "after-each"}
	if !slices.Equal(created, want) || function.Exits() < len(want) {
		t.Errorf("Jobs %v, want %v; the function was killed %d times", created, want, function.Exits())
	}
}

// createEtcdCronJob creates a hook that runs etcd with one flag, because the image has no shell.
func (s *testbed) createEtcdCronJob(name, flag string) {
	s.Helper()
	cronJob := &batchv1.CronJob{
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{keys.AnnotationStatefulSet: s.set.Name}},
		Spec:       batchv1.CronJobSpec{Schedule: "@yearly", Suspend: new(true)},
	}
	cronJob.Spec.JobTemplate.Spec = batchv1.JobSpec{BackoffLimit: new(int32(0)), Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever,
		Containers:    []corev1.Container{{Name: "hook", Image: etcdset.Image("3.7.3"), Command: []string{"etcd"}, Args: []string{flag}}},
	}}}
	_, err := shared.Client.BatchV1().CronJobs(s.namespace).Create(s.ctx, cronJob, metav1.CreateOptions{})
	s.must(err)
}

func (s *testbed) countJobsAndTheirPods() int {
	s.Helper()
	ours := metav1.ListOptions{LabelSelector: keys.LabelJob}
	jobs, err := shared.Client.BatchV1().Jobs(s.namespace).List(s.ctx, ours)
	s.must(err)
	pods, err := shared.Client.CoreV1().Pods(s.namespace).List(s.ctx, ours)
	s.must(err)
	return len(jobs.Items) + len(pods.Items)
}
