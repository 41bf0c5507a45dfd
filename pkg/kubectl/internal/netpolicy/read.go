package netpolicy

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// ReadNamespace returns a party that still lacks its pod. If its policies are not known, it has none.
func ReadNamespace(ctx context.Context, client kubernetes.Interface, name string) (p Party, knowsPolicies bool) {
	p.Pod.Namespace = name
	if namespace, err := client.CoreV1().Namespaces().Get(ctx, name, metav1.GetOptions{}); err == nil {
		p.NamespaceLabels = namespace.Labels
	}
	policies, err := client.NetworkingV1().NetworkPolicies(name).List(ctx, metav1.ListOptions{})
	if err == nil {
		p.Policies = policies.Items
	}
	return p, err == nil
}
