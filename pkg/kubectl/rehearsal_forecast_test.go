package kubectl

import (
	"errors"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

func TestAdoptAndDoctorSayWhatTheNamespaceWouldLeaveOfARehearsal(t *testing.T) {
	const policy = "admission webhook p denied the request: no"
	always := func(*corev1.Pod) bool { return true }
	startsEtcd := func(pod *corev1.Pod) bool {
		return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.StartupProbe != nil })
	}
	for name, c := range map[string]struct {
		refuses             func(*corev1.Pod) bool
		refusal, code, says string
	}{
		"room":          {func(*corev1.Pod) bool { return false }, "", "", ""},
		"no room":       {always, "exceeded quota: q, requested: pods=1, used: pods=3, limited: pods=3", "RehearsalSkipped", "without a rehearsal"},
		"overdrawn":     {always, "exceeded quota: q, requested: pods=1, used: pods=3, limited: pods=2", "RehearsalRefused", "no new pod"},
		"no trial":      {startsEtcd, policy, "RehearsalSkipped", "would not start etcd"},
		"no permission": {always, `User "u" cannot create resource "pods"`, "RehearsalNotChecked", "cannot create"},
	} {
		for command, set := range map[string]*appsv1.StatefulSet{"adopt etcd": unmanagedStatefulSet(), "doctor": newStatefulSet()} {
			t.Run(name+" "+command, func(t *testing.T) {
				cluster := newTestCluster(append(withPods(set, oldRevision), recommendedInstallation("ETCDROLL_LISTEN_EVICTIONS")...)...)
				setRollFnRights(cluster, granted)
				for _, resource := range []string{"jobs", "pods"} {
					cluster.client.PrependReactor("create", resource, func(a clienttesting.Action) (bool, runtime.Object, error) {
						create := a.(clienttesting.CreateActionImpl)
						if len(create.CreateOptions.DryRun) == 0 {
							t.Errorf("creates %s for real", resource)
						}
						if pod, isPod := create.Object.(*corev1.Pod); isPod && c.refuses(pod) {
							return true, nil, apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, errors.New(c.refusal))
						}
						return true, create.Object, nil
					})
				}
				_, findings := findingsOf(t, cluster, strings.Fields(command)...)
				var found check.Finding
				for _, f := range findings {
					if strings.HasPrefix(string(f.Code), "Rehearsal") {
						found = f
					}
				}
				if string(found.Code) != c.code || !strings.Contains(found.What, c.says) {
					t.Errorf("%+v, want %s and %q", found, c.code, c.says)
				}
			})
		}
	}
}
