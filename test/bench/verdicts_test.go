package main

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

func TestTheDocumentHasTheTableOfTheVerdicts(t *testing.T) {
	all, err := readVerdicts("../../docs")
	if err != nil {
		t.Fatal(err)
	}
	if err := measure.CheckFigures("../../docs/evidence.md", verdictsPlace, all.table(), *update); err != nil {
		t.Error(err)
	}
}

func TestEachVerdictMustComeWithinItsTarget(t *testing.T) {
	gate, start := verdicts[0].name, verdicts[1].name
	inTime := verdictRuns{{Mistake: gate, Window: windowOpen, Took: 5}, {Mistake: gate, Window: windowOpen, Took: 0.8}, {Mistake: start, Window: windowClosed, Took: 30}}
	if err := inTime.missedTargets(); err != nil {
		t.Error(err)
	}
	checkContains(t, inTime.table(), "| open | 2 | 0.8 to 5.0 | 5 |\n", "| closed | 1 | 30.0 | 30 |\n")
	for _, late := range []verdictRun{{Mistake: gate, Took: 5.1}, {Mistake: start, Took: 30.1}, {Mistake: start, TimedOut: true}} {
		checkContains(t, verdictRuns{late}.table(), "- missed target")
	}
}

func TestTheRevertLeavesNothingOfAMistake(t *testing.T) {
	good := corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "etcd", Env: []corev1.EnvVar{{Name: "POD"}}}}}}
	for _, v := range verdicts {
		set := &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "etcd"}, Spec: appsv1.StatefulSetSpec{Template: *good.DeepCopy()}}
		v.change(&set.Spec.Template)
		sets := fake.NewClientset(set).AppsV1().StatefulSets(namespace)
		if err := replaceTemplate(t.Context(), sets, "etcd", &good); err != nil {
			t.Fatal(err)
		}
		if got, err := sets.Get(t.Context(), "etcd", metav1.GetOptions{}); err != nil || !equality.Semantic.DeepEqual(got.Spec.Template, good) {
			t.Errorf("%s: %v, %+v", v.name, err, got)
		}
	}
}
