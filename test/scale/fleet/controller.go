package fleet

import (
	"context"
	"fmt"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// Configure gives the first count StatefulSets these settings of etcdroll.
func (f *Fleet) Configure(ctx context.Context, count int, settings string) error {
	config := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "settings"}, Data: map[string]string{"config.yaml": settings}}
	if _, err := f.client.CoreV1().ConfigMaps(f.Namespace).Create(ctx, config, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("create ConfigMap: %w", err)
	}
	annotation := map[string]any{"metadata": map[string]any{"annotations": map[string]string{keys.AnnotationConfig: config.Name}}}
	return ForEach(ctx, count, 16, func(ctx context.Context, i int) error { return f.patch(ctx, Name(i), annotation, owner) })
}

// Sets reads all StatefulSets.
func (f *Fleet) Sets(ctx context.Context) ([]appsv1.StatefulSet, error) {
	list, err := f.client.AppsV1().StatefulSets(f.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list StatefulSets: %w", err)
	}
	return list.Items, nil
}

// RunController plays the StatefulSet controller for the real function, until ctx ends or a request fails. It calls
// replaced for each new pod.
func (f *Fleet) RunController(ctx context.Context, replaced func(set string, index int)) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	queue := workqueue.NewTyped[string]()
	context.AfterFunc(ctx, queue.ShutDown)
	sets := cache.NewListWatchFromClient(f.client.AppsV1().RESTClient(), "statefulsets", f.Namespace, fields.Everything())
	add := func(set any) { queue.Add(set.(*appsv1.StatefulSet).Name) }
	handler := cache.ResourceEventHandlerFuncs{AddFunc: add, UpdateFunc: func(_, set any) { add(set) }}
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{ListerWatcher: sets, ObjectType: &appsv1.StatefulSet{}, Handler: handler})
	go informer.RunWithContext(ctx)
	var workers sync.WaitGroup
	for range 16 {
		workers.Go(func() {
			for name, ended := queue.Get(); !ended; name, ended = queue.Get() {
				if err := f.reconcile(ctx, name, replaced); err != nil {
					fail(err)
				}
				queue.Done(name)
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}

// reconcile brings the status up to date, or else replaces the pod that the partition has released.
func (f *Fleet) reconcile(ctx context.Context, name string, replaced func(set string, index int)) error {
	set, err := f.Set(ctx, name)
	if err != nil {
		return err
	}
	if set.Status.ObservedGeneration != set.Generation {
		return f.UpdateStatus(ctx, name, func(s *appsv1.StatefulSetStatus) { s.UpdateRevision = Revision(name, versionOf(set)) })
	}
	index := int(*set.Spec.UpdateStrategy.RollingUpdate.Partition)
	if index >= Replicas {
		return nil
	}
	revisions, err := f.PodRevisions(ctx, name)
	if err != nil || revisions[index] == set.Status.UpdateRevision {
		return err
	}
	replaced(name, index)
	return f.ReplacePod(ctx, name, index)
}

// versionOf returns the version of etcd in the template.
func versionOf(set *appsv1.StatefulSet) string {
	if set.Spec.Template.Spec.Containers[0].Image == image(OldVersion) {
		return OldVersion
	}
	return NewVersion
}
