package observe

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// budgetFrom selects all pods, unless its spec has a selector.
func budgetFrom(t *testing.T, name, spec, status string) policyv1.PodDisruptionBudget {
	t.Helper()
	if !strings.Contains(spec, "selector") {
		spec = "selector: {}, " + spec
	}
	var pdb policyv1.PodDisruptionBudget
	if err := yaml.UnmarshalStrict(fmt.Appendf(nil, "{metadata: {name: %s}, spec: {%s}, status: {%s}}", name, spec, status), &pdb); err != nil {
		t.Fatal(err)
	}
	return pdb
}

// Case SS-27 in test/checks/cases.
func TestOnlyTheSpecOfABudgetHoldsARollout(t *testing.T) {
	const onlyEtcd0 = "selector: {matchLabels: {statefulset.kubernetes.io/pod-name: etcd-0}}, "
	for _, c := range []struct {
		spec, status string
		holds        bool
	}{
		{"maxUnavailable: 1", "disruptionsAllowed: 0, currentHealthy: 2, desiredHealthy: 2, expectedPods: 3", false},
		{"maxUnavailable: 1", "conditions: [{type: DisruptionAllowed, reason: SyncFailed}]", false},
		{"maxUnavailable: 1%", "", false},
		{"maxUnavailable: 0", "disruptionsAllowed: 1", true},
		{"maxUnavailable: 0%", "expectedPods: 30", true},
		{"minAvailable: 0", "", false},
		{"minAvailable: 2", "expectedPods: 2, desiredHealthy: 2", false}, // counted while a pod was missing
		{"minAvailable: 3", "expectedPods: 3", true},
		{"minAvailable: 3", "expectedPods: 4", false}, // with a pod of another workload
		{"minAvailable: 4", "expectedPods: 4", true},
		{"minAvailable: 51%", "", false},
		{"minAvailable: 66%", "", false},
		{"minAvailable: 67%", "", true},
		{"minAvailable: 67%", "expectedPods: 6", false},
		{"minAvailable: 100%", "expectedPods: 30", true},
		{"minAvailable: many", "", true},
		{"", "", true},
		{onlyEtcd0 + "minAvailable: 1", "", true},
		{onlyEtcd0 + "maxUnavailable: 1", "", false},
		{"selector: {matchLabels: {chart: old}}, minAvailable: 2", "expectedPods: 1", false},
		{"selector: {matchLabels: {app: web}}, maxUnavailable: 0", "", false},
		{"selector: null, maxUnavailable: 0", "", false},
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		cluster.Pods["etcd-0"].Labels["chart"] = "old"
		cluster.PodDisruptionBudgets = []policyv1.PodDisruptionBudget{budgetFrom(t, "b", c.spec, c.status)}
		_, d := decide(t, cluster)
		if holds := strings.Contains(d.Message, "DisruptionAllowed"); holds != c.holds || !holds && d.Step != rollout.StepReplace {
			t.Errorf("%+v: %s", c, d.Message)
		}
	}
}

func TestAllBudgetsOfThePodsCountInAnyOrder(t *testing.T) {
	ofPod := func(i int) policyv1.PodDisruptionBudget {
		return budgetFrom(t, fmt.Sprint("of-", i), fmt.Sprintf("selector: {matchLabels: {%s: '%d'}}, maxUnavailable: 1", appsv1.PodIndexLabel, i), "")
	}
	sound := budgetFrom(t, "a", "maxUnavailable: 1", "")
	strict, stricter := budgetFrom(t, "b", "minAvailable: 3", ""), budgetFrom(t, "c", "maxUnavailable: 0", "")
	for name, c := range map[string]struct {
		list          []policyv1.PodDisruptionBudget
		named         string
		overlap       []string
		anotherBlocks bool
	}{
		"one for each pod":   {[]policyv1.PodDisruptionBudget{ofPod(0), ofPod(1)}, "of-0", nil, false},
		"two for one pod":    {[]policyv1.PodDisruptionBudget{sound, ofPod(1)}, "a", []string{"a", "of-1"}, false},
		"one of two forbids": {[]policyv1.PodDisruptionBudget{sound, strict}, "b", []string{"a", "b"}, false},
		"two forbid":         {[]policyv1.PodDisruptionBudget{sound, strict, stricter}, "b", []string{"a", "b", "c"}, true},
	} {
		for range 2 {
			slices.Reverse(c.list)
			got := BudgetOfRollout(c.list, fixture.StatefulSet(3), nil)
			if got.Name != c.named || !slices.Equal(got.Overlap, c.overlap) || got.AnotherBlocks != c.anotherBlocks {
				t.Errorf("%s: %+v", name, got)
			}
		}
	}
}

// The cases are the branches of EvictionREST.Create, in Kubernetes' pkg/registry/core/pod/storage/eviction.go.
// Case SS-52 in test/checks/cases.
func TestABudgetRefusesOnlyTheEvictionsThatKubernetesWouldRefuse(t *testing.T) {
	one := func(spec, status string) []policyv1.PodDisruptionBudget {
		return []policyv1.PodDisruptionBudget{budgetFrom(t, "a", "maxUnavailable: 1, "+spec, status)}
	}
	const (
		oneDown = "currentHealthy: 2, desiredHealthy: 2, expectedPods: 3"
		twoDown = "currentHealthy: 1, desiredHealthy: 2, expectedPods: 3"
		always  = "unhealthyPodEvictionPolicy: AlwaysAllow"
	)
	two := append(one(always, "disruptionsAllowed: 1"), budgetFrom(t, "b", "maxUnavailable: 1", "disruptionsAllowed: 1"))
	outdated := one("", "disruptionsAllowed: 1")
	outdated[0].Generation = 2
	for name, c := range map[string]struct {
		list    []policyv1.PodDisruptionBudget
		phase   corev1.PodPhase
		ready   bool
		refusal string
	}{
		"room":                     {one("", "disruptionsAllowed: 1"), corev1.PodRunning, true, ""},
		"no room":                  {one(always, oneDown), corev1.PodRunning, true, "2 of its 3 pods are healthy, and it needs 2"},
		"an outdated status":       {outdated, corev1.PodRunning, true, "has not processed"},
		"a failed count":           {one("", "conditions: [{type: DisruptionAllowed, reason: SyncFailed, message: no scale}]"), corev1.PodRunning, true, "SyncFailed: no scale"},
		"the only unready pod":     {one("", oneDown), corev1.PodRunning, false, ""},
		"one of two unready pods":  {one("", twoDown), corev1.PodRunning, false, "allows 0"},
		"unready, and not counted": {one("", ""), corev1.PodRunning, false, "allows 0"},
		"unready, with the policy": {one(always, twoDown), corev1.PodRunning, false, ""},
		"Pending, without room":    {one("", twoDown), corev1.PodPending, false, ""},
		"two budgets":              {two, corev1.PodRunning, true, "a and b"},
		"two budgets, unready":     {two, corev1.PodRunning, false, "a and b"},
		"two budgets, Pending":     {two, corev1.PodPending, false, ""},
		"two budgets, Failed":      {two, corev1.PodFailed, false, ""},
		"two budgets, Succeeded":   {two, corev1.PodSucceeded, false, ""},
	} {
		s := snapshot.Snapshot{Pods: []snapshot.Pod{{Ready: c.ready}}, Budget: budgetOfEviction(c.list, &corev1.Pod{Status: corev1.PodStatus{Phase: c.phase}})}
		f := guard.JudgeGate(guard.DisruptionAllowed, s, snapshot.Plan{Evicts: true})
		if f.Passed != (c.refusal == "") || !strings.Contains(f.Measured, c.refusal) {
			t.Errorf("%s: passed is %t: %s", name, f.Passed, f.Measured)
		}
	}
}
