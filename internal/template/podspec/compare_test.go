package podspec

import (
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestARunningPodCanBeComparedWithATemplate(t *testing.T) {
	set := etcdSet(3)
	etcd := &set.Spec.Template.Spec.Containers[0]
	etcd.Command, etcd.Args = []string{"sh", "-c", "exec etcd --name=$HOSTNAME --advertise-client-urls=http://$(hostname -f):2379"}, nil
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: set.Namespace, Name: "etcd-1"}, Spec: *set.Spec.Template.Spec.DeepCopy()}
	pod.Spec.Subdomain = set.Spec.ServiceName
	running := OfPod(pod, nil).Etcd().Values()
	if next := OfTemplate(set, 1, nil).Etcd().Values(); !maps.Equal(running, next) || running["name"] != "etcd-1" {
		t.Errorf("the pod has %v, and its template %v", running, next)
	}
	etcd.Env = append(etcd.Env, corev1.EnvVar{Name: "ETCD_QUOTA_BACKEND_BYTES", Value: "1"})
	if next := OfTemplate(set, 1, nil).Etcd().Values(); next["quota-backend-bytes"] != "1" || running["quota-backend-bytes"] != "" {
		t.Errorf("the pod has %v, and the changed template %v", running, next)
	}
}
