package trigger

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// newStatefulSet returns a StatefulSet in the namespace prod. Its latest revision is "new", and its rollout has finished.
func newStatefulSet(name string, changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	set := &appsv1.StatefulSet{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "prod", Name: name, UID: types.UID("uid-" + name), Generation: 1,
			Labels: map[string]string{keys.LabelManaged: "true", "app": "etcd"},
			Annotations: map[string]string{
				keys.AnnotationPhase: string(rollout.PhaseConverged), keys.AnnotationConvergedRevision: "new", "other": "thing",
				keys.AnnotationRollout: `{"uid":"uid-` + name + `","seq":4,"target":"new","done":true,"members":{"0":"a0","1":"a1","2":"a2"}}`,
			},
		},
		Spec: appsv1.StatefulSetSpec{Replicas: new(int32(3)), UpdateStrategy: appsv1.StatefulSetUpdateStrategy{
			Type: appsv1.RollingUpdateStatefulSetStrategyType, RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(3))},
		}},
		Status: appsv1.StatefulSetStatus{ObservedGeneration: 1, CurrentRevision: "new", UpdateRevision: "new"},
	}
	set.Spec.Template.Labels = map[string]string{"large": strings.Repeat("x", 1000)} // the trigger must not keep the template in memory
	for _, change := range changes {
		change(set)
	}
	return set
}

// newPod returns the metadata of a pod of this StatefulSet.
func newPod(set string, ordinal int, revision string) *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{
		Namespace: "prod", Name: fmt.Sprintf("%s-%d", set, ordinal), UID: types.UID(fmt.Sprintf("%s-%d-%s", set, ordinal, revision)),
		Labels: map[string]string{keys.PodRevisionLabel: revision, "app": "etcd"},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: "apps/v1", Kind: "StatefulSet", Name: set, UID: types.UID("uid-" + set), Controller: new(true),
		}},
	}}
}

// eventually waits until the condition is true. what describes the condition.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for !condition() {
		if time.Now().After(deadline) {
			t.Fatalf("not true within 30 s: %s", what)
		}
		time.Sleep(10 * time.Millisecond)
	}
}
