package plugin

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/etcdroll/etcdroll/pkg/events"
)

// evictor implements cluster.evict for a real cluster.
type evictor struct{ client kubernetes.Interface }

// evict asks the API server to evict the pod. Unlike client-go's own method, it also returns the
// warnings in the answer.
func (e evictor) evict(ctx context.Context, pod *corev1.Pod, dryRun bool) (warnings []string, err error) {
	options := &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &pod.UID}} // not a new pod with the same name
	if dryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	// With this annotation, the webhook never allows the eviction without an answer of roll-fn.
	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{
		Namespace: pod.Namespace, Name: pod.Name, Annotations: map[string]string{events.AnnotationOnlyReviewed: "true"},
	}, DeleteOptions: options}
	result := e.client.CoreV1().RESTClient().Post().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("eviction").
		MaxRetries(0). // return a refusal at once, so that the user sees the reason
		Body(eviction).Do(ctx)
	for _, w := range result.Warnings() {
		warnings = append(warnings, w.Text)
	}
	return warnings, result.Error()
}
