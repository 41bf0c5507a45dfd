package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

func TestANameIsOlderThanItsReadinessOnlyIfEachHeadlessServiceSaysSo(t *testing.T) {
	service := func(name, clusterIP string, publishes bool) corev1.Service {
		return corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec: corev1.ServiceSpec{ClusterIP: clusterIP, PublishNotReadyAddresses: publishes, Selector: map[string]string{"tier": "etcd"}}}
	}
	peers := service("peers", "None", true)
	for name, c := range map[string]struct {
		services []corev1.Service
		want     bool
	}{
		"it publishes":            {[]corev1.Service{peers, service("clients", "10.0.0.1", false)}, true},
		"it does not":             {[]corev1.Service{service("peers", "None", false)}, false},
		"a second one does not":   {[]corev1.Service{peers, service("clients", "None", false)}, false},
		"only another one exists": {[]corev1.Service{service("clients", "None", true)}, false},
	} {
		cluster := newFakeCluster(3)
		cluster.StatefulSet.Spec.ServiceName, cluster.Services = "peers", c.services
		pod := cluster.Pods["etcd-1"]
		pod.Labels["tier"] = "etcd"
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(noon)}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: pod.Spec.Containers[0].Name, Ready: true,
			State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(noon.Add(-time.Minute))}}}}
		s, _, err := newObserver(cluster).Decide(t.Context(), target, roll.Intent{Kind: roll.Evict, PodUID: "uid-etcd-2", Request: "1"})
		if err != nil || s.DNS.PublishesUnready != c.want {
			t.Errorf("%s: %+v, %v", name, s.DNS, err)
		}
	}
}
