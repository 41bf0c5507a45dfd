package trigger

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// readPod asks the API server for the metadata of one pod, past the cache. The trigger may list pods but not get them.
// A list without a resourceVersion is as recent as a get.
func (c apiClients) readPod(ctx context.Context, set snapshot.Set, name string) (snapshot.Pod, error) {
	byName := metav1.ListOptions{FieldSelector: fields.OneTermEqualSelector(metav1.ObjectNameField, name).String()}
	list, err := c.reviews.Resource(podsResource).Namespace(set.Namespace).List(ctx, byName)
	if err != nil {
		return snapshot.Pod{}, fmt.Errorf("list pod %s/%s: %w", set.Namespace, name, err)
	}
	if len(list.Items) == 0 {
		return snapshot.Pod{}, nil
	}
	return observe.Pod(&corev1.Pod{ObjectMeta: list.Items[0].ObjectMeta}, types.UID(set.UID)), nil
}
