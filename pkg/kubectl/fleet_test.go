package kubectl

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// fleetOf has the StatefulSet etcd and more converged ones, each with a pod, a Service and two budgets.
func fleetOf(t *testing.T, others int) *testCluster {
	t.Helper()
	cluster := doctorCluster(nil)
	cluster.add(t, newPod(0, oldRevision))
	for i := range others {
		name := fmt.Sprintf("other%02d", i)
		labels := map[string]string{"app": name}
		cluster.add(t,
			newStatefulSet(markConverged, func(s *appsv1.StatefulSet) {
				s.Name, s.Spec.Selector.MatchLabels, s.Spec.Template.Labels = name, labels, labels
			}),
			newPod(0, oldRevision, func(p *corev1.Pod) { p.Name, p.Labels["app"] = name+"-0", name }),
			&corev1.Service{
				ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name},
				Spec:       corev1.ServiceSpec{Selector: labels, Ports: []corev1.ServicePort{{Port: 2379}}},
			},
			soundBudget(name+"-a", name), soundBudget(name+"-b", name))
	}
	cluster.client.ClearActions()
	return cluster
}

func (c *testCluster) requests(verb, resource string) int {
	return len(lookup.Where(c.client.Actions(), func(a clienttesting.Action) bool { return a.Matches(verb, resource) }))
}

func TestWhatTheStatefulSetsShareIsNotReadForEachOfThem(t *testing.T) {
	for _, c := range []struct{ command, verb, resource string }{
		{"status etcd", "list", "pods"},
		{"status", "list", "services"},
		{"status", "list", "statefulsets"},
		{"status", "get", "deployments"},
		{"doctor", "list", "poddisruptionbudgets"},
	} {
		var requests []int
		for _, others := range []int{2, 20} {
			cluster := fleetOf(t, others)
			cluster.run(t, strings.Fields(c.command)...)
			requests = append(requests, cluster.requests(c.verb, c.resource))
		}
		if requests[0] == 0 || requests[1] != requests[0] {
			t.Errorf("%s: %s %s beside 2 and 20 other StatefulSets: %v requests", c.command, c.verb, c.resource, requests)
		}
	}
}

func TestTheListAsksOnceForThePodsOfAServiceThatNoStatefulSetExplains(t *testing.T) {
	without, with := fleetOf(t, 5), fleetOf(t, 5)
	with.add(t, clientService(t, "tier: store", "port: 2379"))
	without.run(t, "status")
	with.run(t, "status")
	if more := with.requests("list", "pods") - without.requests("list", "pods"); more != 1 {
		t.Errorf("%d more requests", more)
	}
}

func TestDoctorNamesEachStatefulSetOfAFleetInOrder(t *testing.T) {
	_, findings := findingsOf(t, fleetOf(t, 40), "doctor")
	texts := lookup.Map(ofCheck(findings, "Budgets"), func(f check.Finding) string { return f.What })
	if len(texts) != 40 || !slices.IsSorted(texts) {
		t.Errorf("%d findings: %q", len(texts), texts)
	}
}
