package fn

import (
	"strings"
	"testing"
	"testing/synctest"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// twoBudgets are sound, each by itself. Kubernetes updates only one of them when a pod changes.
func twoBudgets(allowedBySecond int32) []policyv1.PodDisruptionBudget {
	budget := func(name string, allowed int32) policyv1.PodDisruptionBudget {
		return policyv1.PodDisruptionBudget{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec:       policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}, MinAvailable: new(intstr.FromString("51%"))},
			Status:     policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: allowed, ExpectedPods: 3},
		}
	}
	return []policyv1.PodDisruptionBudget{budget("hand-made", 1), budget("from-chart", allowedBySecond)}
}

func TestTwoBudgetsHoldNoRollout(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.PodDisruptionBudgets = twoBudgets(0)
	sendEvent(t, newHandler(cluster), divergedEvent())
	wantMayReplace(t, cluster, mayReplaceEtcd2, "beside two budgets")
}

// Case SS-52 in test/checks/cases.
func TestTwoBudgetsAreNamedInTheRefusalAndNoLeaderMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newBlindWorld(t, false)
		seesMembers(w)
		w.PodDisruptionBudgets = twoBudgets(1)
		const leader, follower = "etcd-0", "etcd-1"
		if got := w.review(leader, "{}"); got.Allowed || !strings.Contains(got.Result.Message, "from-chart and hand-made") || len(w.Moves) > 0 {
			t.Errorf("%d leader moves: %+v", len(w.Moves), got)
		}
		w.PodDisruptionBudgets = w.PodDisruptionBudgets[:1]
		if got := w.review(follower, "{}"); !got.Allowed {
			t.Errorf("with one budget: %s", got.Result.Message)
		}
	})
}
