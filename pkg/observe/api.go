package observe

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
)

// API reads from the Kubernetes API server, never from a cache. If the server refused the
// request, the error is one of k8s.io/apimachinery/pkg/api/errors. After any other error,
// the server may not have answered at all.
type API interface {
	// GetStatefulSet also returns the server's clock at the time of the answer, or the zero
	// time if the answer did not contain it.
	GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error)
	Pod(ctx context.Context, namespace, name string) (*corev1.Pod, error)
	ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error)
	Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error)
	ServiceAccount(ctx context.Context, namespace, name string) (*corev1.ServiceAccount, error)
	// EachService visits the Services of a namespace, which may have more than fit into the function's memory.
	EachService(ctx context.Context, namespace string, visit func(*corev1.Service)) error
	Budgets(ctx context.Context, namespace string) ([]policyv1.PodDisruptionBudget, error)
	Node(ctx context.Context, name string) (*corev1.Node, error)
	Events(ctx context.Context, namespace, fieldSelector string) ([]corev1.Event, error)
	MayDeletePods(ctx context.Context, namespace string) (bool, error)
}

// Clock returns the local time, for delays and deadlines of this process. The times in
// annotations come from the clock of the API server.
type Clock func() time.Time
