package kubectl

import (
	"context"
	"errors"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestAdoptWarnsOfAWebhookThatIsInstalledAndDoesNotAnswer(t *testing.T) {
	forbidden := apierrors.NewForbidden(podsResource.GroupResource(), "etcd-0", errors.New("no"))
	for name, c := range map[string]struct {
		installed, warns bool
		answer           []string
		err              error
	}{
		"it answers":                        {installed: true, answer: []string{keys.EvictionNotGuarded}},
		"it is silent":                      {installed: true, warns: true},
		"only another webhook answers":      {installed: true, answer: []string{"mind the policy"}, warns: true},
		"it is silent, and a budget spent":  {installed: true, err: apierrors.NewTooManyRequests("budget", 0), warns: true},
		"the user may not evict":            {installed: true, err: forbidden},
		"the installation does not have it": {},
	} {
		t.Run(name, func(t *testing.T) {
			installation := testInstallation("db", "db")
			if c.installed {
				trigger := installation[triggerDeployment].(*appsv1.Deployment)
				trigger.Spec.Template.Spec.Containers = []corev1.Container{{Args: []string{"--listen-evictions=:8443"}}}
			}
			cluster := newTestCluster(append(withPods(unmanagedStatefulSet(), oldRevision), installation...)...)
			cluster.evict = func(_ context.Context, pod *corev1.Pod, dryRun bool) ([]string, error) {
				if !dryRun || !c.installed {
					t.Errorf("an eviction of %s; as a dry run: %t", pod.Name, dryRun)
				}
				return c.answer, c.err
			}
			exit, findings := findingsOf(t, cluster, "adopt", "etcd")
			warns := slices.ContainsFunc(findings, func(f check.Finding) bool { return f.Code == "EvictionNotReviewed" && f.Severity == check.Warn })
			if exit != plugin.ExitDone || warns != c.warns {
				t.Errorf("exit code %d: %+v", exit, findings)
			}
		})
	}
}

// A trigger that may not read the namespace answers, and lets each eviction pass.
func TestAWebhookThatOnlyAnswersSatisfiesNeitherDoctorNorRestart(t *testing.T) {
	cluster := doctorCluster(withTriggerVariable("ETCDROLL_LISTEN_EVICTIONS", ":8443"))
	cluster.add(t, newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, oldRevision))
	cluster.evict = func(_ context.Context, pod *corev1.Pod, dryRun bool) ([]string, error) {
		if !dryRun {
			t.Fatalf("%s is evicted without a review", pod.Name)
		}
		return []string{keys.EvictionNotGuarded}, nil
	}
	_, findings := findingsOf(t, cluster, "doctor")
	wantFinding(t, ofCheck(findings, "Evictions"), "EvictionNotReviewed")
	if exit, _ := cluster.run(t, "restart", "etcd"); exit != plugin.ExitError {
		t.Errorf("restart exits with %d", exit)
	}
}
