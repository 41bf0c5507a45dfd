package report

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/etcdroll/etcdroll/internal/plugin"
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
