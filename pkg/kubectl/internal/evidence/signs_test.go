package evidence

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
)

func TestAnUnboundClaimHasTheWordsOfItsProvisioner(t *testing.T) {
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "db", Name: name} }
	c := &plugin.Cluster{Client: fake.NewClientset(
		&corev1.PersistentVolumeClaim{ObjectMeta: named("data")},
		&corev1.Event{ObjectMeta: named("a"), Type: corev1.EventTypeNormal, Message: "waiting for a volume"},
		&corev1.Event{ObjectMeta: named("b"), Type: corev1.EventTypeWarning, Message: "no capacity"},
	)}
	if got := whyUnbound(t.Context(), c, "db", "data"); got != "no capacity" {
		t.Errorf("%q", got)
	}
}

func TestTheMemoryLimitOfAnInitContainerIsKnownToo(t *testing.T) {
	limits := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Mi")}
	spec := corev1.PodSpec{InitContainers: []corev1.Container{{Name: "restore", Resources: corev1.ResourceRequirements{Limits: limits}}}}
	set := situation.WithTemplate(&appsv1.StatefulSet{}, corev1.PodTemplateSpec{Spec: spec})
	if got := memoryLimit(set, &corev1.Pod{Spec: spec}, "restore"); got != 1<<20 {
		t.Error(got)
	}
}
