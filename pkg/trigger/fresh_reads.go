package trigger

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"

	"github.com/etcdroll/etcdroll/internal/server/apiclock"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// freshReader reads for the webhook, past the cache. The trigger may list objects but not get them. A list without a
// resourceVersion is as recent as a get.
type freshReader struct {
	metadata metadata.Interface
	dynamic  dynamic.Interface
}

func byName(name string) metav1.ListOptions {
	return metav1.ListOptions{FieldSelector: fields.OneTermEqualSelector(metav1.ObjectNameField, name).String()}
}

// ReadPod reads the metadata of one pod.
func (r freshReader) ReadPod(ctx context.Context, set snapshot.Set, name string) (snapshot.Pod, error) {
	list, err := r.metadata.Resource(podsResource).Namespace(set.Namespace).List(ctx, byName(name))
	if err != nil {
		return snapshot.Pod{}, fmt.Errorf("list pod %s/%s: %w", set.Namespace, name, err)
	}
	if len(list.Items) == 0 {
		return snapshot.Pod{}, nil
	}
	return observe.Pod(&corev1.Pod{ObjectMeta: list.Items[0].ObjectMeta}, types.UID(set.UID)), nil
}

// ReadSet reads the whole StatefulSet, and then all its pods at one moment.
func (r freshReader) ReadSet(ctx context.Context, cached snapshot.Set) (roll.Observed, error) {
	now := time.Now()
	var sets appsv1.StatefulSetList
	if err := r.list(apiclock.WithDate(ctx, &now), setsResource, cached.Namespace, byName(cached.Name), &sets); err != nil {
		return roll.Observed{}, err
	}
	if len(sets.Items) == 0 {
		return roll.Observed{}, fmt.Errorf("StatefulSet %s/%s has just been deleted", cached.Namespace, cached.Name)
	}
	set := &sets.Items[0]
	selector, err := metav1.LabelSelectorAsSelector(set.Spec.Selector)
	if err != nil {
		return roll.Observed{}, fmt.Errorf("the selector of StatefulSet %s/%s: %w", set.Namespace, set.Name, err)
	}
	var pods corev1.PodList
	if err := r.list(ctx, podsResource, set.Namespace, metav1.ListOptions{LabelSelector: selector.String()}, &pods); err != nil {
		return roll.Observed{}, err
	}
	named := map[string]*corev1.Pod{}
	for i, pod := range pods.Items {
		named[pod.Name] = &pods.Items[i]
	}
	return observe.ReadWhole(set, named, now), nil
}

func (r freshReader) list(ctx context.Context, resource schema.GroupVersionResource, namespace string, options metav1.ListOptions, into any) error {
	list, err := r.dynamic.Resource(resource).Namespace(namespace).List(ctx, options)
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(list.UnstructuredContent(), into)
	}
	if err != nil {
		return fmt.Errorf("the trigger cannot list %s in namespace %s: %w", resource.Resource, namespace, err)
	}
	return nil
}
