package product

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// CreatePlaceholders creates the Service and the Deployments of etcdroll, because `kubectl etcdroll
// adopt` checks that they exist. Their pods do nothing: in the tests, etcdroll's
// programs run outside the cluster.
func CreatePlaceholders(ctx context.Context, c *cluster.Cluster, namespace string) error {
	labels := map[string]string{"app": TriggerAccount}
	service := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: FunctionAccount},
		Spec:       corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 80}}},
	}
	idle := corev1.Container{ // the nodes have this image already, and this command runs until the pod is deleted
		Name: "idle", Image: "quay.io/coreos/etcd:v3.6.16",
		Command: []string{"etcd", "gateway", "start", "--listen-addr=127.0.0.1:0", "--endpoints=127.0.0.1:1"},
	}
	deployment := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: TriggerAccount},
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{idle}},
			},
		},
	}
	if _, err := c.Client.CoreV1().Services(namespace).Create(ctx, service, metav1.CreateOptions{}); err != nil {
		return err
	}
	if _, err := c.Client.AppsV1().Deployments(namespace).Create(ctx, deployment, metav1.CreateOptions{}); err != nil {
		return err
	}
	deployment.Name, labels["app"] = FunctionAccount, FunctionAccount
	if _, err := c.Client.AppsV1().Deployments(namespace).Create(ctx, deployment, metav1.CreateOptions{}); err != nil {
		return err
	}
	_, err := c.Kubectl(ctx, nil, "-n", namespace, "rollout", "status", "deployment/"+TriggerAccount, "deployment/"+FunctionAccount, "--timeout=60s")
	return err
}
