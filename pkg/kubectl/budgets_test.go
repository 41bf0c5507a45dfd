package kubectl

import (
	"testing"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// soundBudget has no status, so by its count it allows nothing.
func soundBudget(name, app string) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name}, Spec: policyv1.PodDisruptionBudgetSpec{
		Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}, MaxUnavailable: new(intstr.FromInt32(1)),
	}}
}

func TestAdoptNamesBothBudgetsOfAPodAndGoesOn(t *testing.T) {
	cluster := clusterWithEtcdroll(unmanagedStatefulSet(), soundBudget("hand-made", "etcd"), soundBudget("from-chart", "etcd"), soundBudget("web", "web"))
	exit, findings := findingsOf(t, cluster, "adopt", "etcd")
	if wantFinding(t, findings, "BudgetsOverlap"); exit != plugin.ExitDone {
		t.Errorf("exit code %d", exit)
	}
}

func TestDoctorNamesBothBudgetsOfAPod(t *testing.T) {
	cluster := doctorCluster(nil)
	cluster.add(t, newPod(0, oldRevision), soundBudget("hand-made", "etcd"), soundBudget("web", "web"))
	if exit, findings := findingsOf(t, cluster, "doctor"); exit != plugin.ExitDone {
		t.Fatalf("with one budget: %+v", findings)
	}
	cluster.add(t, soundBudget("from-chart", "etcd"))
	exit, findings := findingsOf(t, cluster, "doctor")
	if wantFinding(t, ofCheck(findings, "Budgets"), "BudgetsOverlap"); exit != plugin.ExitStop {
		t.Errorf("exit code %d", exit)
	}
}

func TestPlanKnowsFromTheClusterThatABudgetSelectsOtherPodsToo(t *testing.T) {
	const budget = `{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "b"},
		"spec": {"minAvailable": 3, "selector": {"matchLabels": {"app": "etcd"}}}}`
	for pods, want := range map[int32]string{3: "DisruptionAllowed", 4: ""} {
		live := soundBudget("b", "etcd")
		live.Status.ExpectedPods = pods
		cluster := newTestCluster(append(withPods(newStatefulSet(markConverged), oldRevision), live)...)
		if _, findings := propose(t, cluster, asManifest(withArguments("--log-level=debug"))+budget); findings != want {
			t.Errorf("with %d pods: %s", pods, cluster.out.String())
		}
	}
}
