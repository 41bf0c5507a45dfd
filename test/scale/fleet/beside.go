package fleet

import (
	"context"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// Beside freezes the controllers, and leaves the nodes on. So etcd and etcdroll keep running in the namespace, but get no
// new pods.
func Beside(ctx context.Context, c *cluster.Cluster, namespace string) (*Fleet, error) {
	client, err := newClient(c)
	if err == nil {
		err = c.NodesCommand(ctx, strings.Fields(freeze)...)
	}
	return &Fleet{Namespace: namespace, client: client}, err
}

// FillInFull creates converged StatefulSets with what the plugin reads besides their pods: a Service, a budget and claims.
func (f *Fleet) FillInFull(ctx context.Context, count int) error {
	return ForEach(ctx, count, 24, func(ctx context.Context, i int) error {
		if err := f.createSurroundings(ctx, Name(i)); err != nil {
			return err
		}
		return f.createSet(ctx, Name(i), Converged)
	})
}

func (f *Fleet) createSurroundings(ctx context.Context, name string) error {
	create, set := metav1.CreateOptions{FieldManager: owner}, newSet(f.Namespace, name, OldVersion)
	_, serviceErr := f.client.CoreV1().Services(f.Namespace).Create(ctx, &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: corev1.ServiceSpec{
			ClusterIP: corev1.ClusterIPNone, PublishNotReadyAddresses: true, Selector: podLabels(name),
			Ports: []corev1.ServicePort{{Name: "client", Port: 2379}, {Name: "peer", Port: 2380}},
		},
	}, create)
	_, budgetErr := f.client.PolicyV1().PodDisruptionBudgets(f.Namespace).Create(ctx, &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       policyv1.PodDisruptionBudgetSpec{MaxUnavailable: new(intstr.FromInt32(1)), Selector: set.Spec.Selector},
	}, create)
	errs := []error{serviceErr, budgetErr}
	for index := range Replicas {
		claim := set.Spec.VolumeClaimTemplates[0]
		claim.Name += "-" + podName(name, index)
		_, err := f.client.CoreV1().PersistentVolumeClaims(f.Namespace).Create(ctx, &claim, create)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
