package plugin

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"
)

// StatefulSetWatch keeps a list of StatefulSets up to date with one watch, and starts the
// watch again when it ends. The list can be some seconds old.
type StatefulSetWatch struct {
	informer cache.SharedIndexInformer
	Changed  chan struct{}         // receives a value after one or several changes
	lastErr  atomic.Pointer[error] // of the last request
}

// OnlyNamed selects the StatefulSet with that name.
func OnlyNamed(name string) metav1.ListOptions {
	return metav1.ListOptions{FieldSelector: fields.OneTermEqualSelector(metav1.ObjectNameField, name).String()}
}

// WatchSets watches the StatefulSets that the selectors in only match, until ctx is done.
func WatchSets(ctx context.Context, c *Cluster, only metav1.ListOptions) *StatefulSetWatch {
	w := &StatefulSetWatch{Changed: make(chan struct{}, 1)}
	api := c.Client.AppsV1().StatefulSets(c.Namespace)
	requests := &cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			o.FieldSelector, o.LabelSelector = only.FieldSelector, only.LabelSelector
			list, err := api.List(ctx, o)
			w.lastErr.Store(&err)
			return list, err
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			o.FieldSelector, o.LabelSelector = only.FieldSelector, only.LabelSelector
			events, err := api.Watch(ctx, o)
			w.lastErr.Store(&err)
			return events, err
		},
	}
	const noResync = 0
	w.informer = cache.NewSharedIndexInformer(cache.ToListWatcherWithWatchListSemantics(requests, listFirst{}), &appsv1.StatefulSet{}, noResync, cache.Indexers{})
	_, _ = w.informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    func(any) { Notify(w.Changed) },
		UpdateFunc: func(any, any) { Notify(w.Changed) },
		DeleteFunc: func(any) { Notify(w.Changed) },
	})
	_ = w.informer.SetWatchErrorHandlerWithContext(func(_ context.Context, _ *cache.Reflector, err error) {
		w.lastErr.Store(&err)
		Notify(w.Changed)
	})
	go w.informer.RunWithContext(ctx)
	return w
}

// listFirst lets the informer list before it watches. Some proxies delay the
// bookmark that would otherwise complete the first list.
type listFirst struct{}

// IsWatchListSemanticsUnSupported makes the informer list first.
func (listFirst) IsWatchListSemanticsUnSupported() bool { return true }

// Notify tells the receiver of the channel that something has changed. It does not wait: if
// the receiver has not taken the last message yet, that one is enough.
func Notify(changed chan<- struct{}) {
	select {
	case changed <- struct{}{}:
	default:
	}
}

// Err returns why the watch is interrupted, or nil while it works.
func (w *StatefulSetWatch) Err() error { return ptr.Deref(w.lastErr.Load(), nil) }

// List returns the StatefulSets, sorted by namespace and name. complete is false until the
// API server has sent the first list.
func (w *StatefulSetWatch) List() (sets []*appsv1.StatefulSet, complete bool) {
	for _, object := range w.informer.GetStore().List() {
		sets = append(sets, object.(*appsv1.StatefulSet))
	}
	slices.SortFunc(sets, func(a, b *appsv1.StatefulSet) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return sets, w.informer.HasSynced()
}
