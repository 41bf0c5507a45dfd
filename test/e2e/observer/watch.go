package observer

import (
	"context"
	"fmt"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	toolswatch "k8s.io/client-go/tools/watch"

	"github.com/etcdroll/etcdroll/test/e2e/access"
)

// Observer watches one StatefulSet, its pods and its members.
type Observer struct {
	namespace, name string
	members         access.Access // for connections to the members
	pollEvery       time.Duration

	mu      sync.Mutex
	changed chan struct{} // closed and replaced at every change
	sets    []SetState
	pods    []PodState
	jobs    []JobState
	samples []Sample
	failure error

	cancel context.CancelFunc
	wait   sync.WaitGroup
}

// Start observes the StatefulSet with this name, and the pods with the label app=name.
func Start(ctx context.Context, client kubernetes.Interface, namespace, name string) (*Observer, error) {
	return StartWith(ctx, client, namespace, name, access.Access{})
}

// StartWith is Start for members that require a client certificate or a password.
func StartWith(ctx context.Context, client kubernetes.Interface, namespace, name string, members access.Access) (*Observer, error) {
	return start(ctx, client, namespace, name, members, pollOften)
}

// StartCheap is Start for measurements, which must not slow down the members. Its reports count every election, but
// their other findings about members can miss a short moment.
func StartCheap(ctx context.Context, client kubernetes.Interface, namespace, name string) (*Observer, error) {
	return StartCheapWith(ctx, client, namespace, name, access.Access{})
}

// StartCheapWith is StartCheap for members with TLS or a password.
func StartCheapWith(ctx context.Context, client kubernetes.Interface, namespace, name string, members access.Access) (*Observer, error) {
	return start(ctx, client, namespace, name, members, pollSeldom)
}

func start(ctx context.Context, client kubernetes.Interface, namespace, name string, members access.Access, pollEvery time.Duration) (*Observer, error) {
	ctx, cancel := context.WithCancel(ctx)
	o := &Observer{namespace: namespace, name: name, members: members, pollEvery: pollEvery, changed: make(chan struct{}), cancel: cancel}
	set, err := client.AppsV1().StatefulSets(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		cancel()
		return nil, fmt.Errorf("observe: %w", err)
	}
	selector := labels.SelectorFromSet(labels.Set{"app": name}).String()
	pods, err := client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		cancel()
		return nil, fmt.Errorf("observe: %w", err)
	}
	o.addSet(watch.Added, set)
	for i := range pods.Items {
		o.addPod(watch.Added, &pods.Items[i])
	}
	watchSet := func(ctx context.Context, opts metav1.ListOptions) (watch.Interface, error) {
		opts.FieldSelector = "metadata.name=" + name
		return client.AppsV1().StatefulSets(namespace).Watch(ctx, opts)
	}
	watchPods := func(ctx context.Context, opts metav1.ListOptions) (watch.Interface, error) {
		opts.LabelSelector = selector
		return client.CoreV1().Pods(namespace).Watch(ctx, opts)
	}
	err = o.follow(ctx, set.ResourceVersion, watchSet)
	if err == nil {
		err = o.follow(ctx, pods.ResourceVersion, watchPods)
	}
	if err != nil {
		o.Stop()
		return nil, fmt.Errorf("observe: %w", err)
	}
	for i := range o.Set().Replicas {
		o.wait.Go(func() { o.poll(ctx, i) })
	}
	return o, nil
}

// Stop ends the observer and waits until it has ended.
func (o *Observer) Stop() {
	o.cancel()
	o.wait.Wait()
}

// follow adds all changes after this resourceVersion. It starts the watch again when the API
// server ends it.
func (o *Observer) follow(ctx context.Context, resourceVersion string, start cache.WatchFuncWithContext) error {
	watcher, err := toolswatch.NewRetryWatcherWithContext(ctx, resourceVersion, &cache.ListWatch{WatchFuncWithContext: start})
	if err != nil {
		return err
	}
	o.wait.Go(func() {
		for event := range watcher.ResultChan() {
			o.addWatchEvent(event)
		}
		if ctx.Err() == nil {
			o.fail(fmt.Errorf("a watch of %s/%s ended, so changes are missing", o.namespace, o.name))
		}
	})
	return nil
}

func (o *Observer) addWatchEvent(event watch.Event) {
	switch object := event.Object.(type) {
	case *appsv1.StatefulSet:
		o.addSet(event.Type, object)
	case *corev1.Pod:
		o.addPod(event.Type, object)
	case runtime.Object:
		if event.Type == watch.Error { // the object is a metav1.Status
			o.fail(fmt.Errorf("watch of %s/%s: %v", o.namespace, o.name, object))
		}
	}
}

func (o *Observer) addSet(event watch.EventType, s *appsv1.StatefulSet) {
	state := newSetState(s)
	state.Deleted = event == watch.Deleted
	o.update(func() { o.sets = append(o.sets, state) })
}

func (o *Observer) addPod(event watch.EventType, p *corev1.Pod) {
	state := newPodState(p)
	state.Deleted = event == watch.Deleted
	if state.Index != notOfStatefulSet {
		o.update(func() { o.pods = append(o.pods, state) })
	}
}

// fail makes Until and Report return this error, because the observer has missed changes.
func (o *Observer) fail(err error) { o.update(func() { o.failure = err }) }

// update changes the observer's data and wakes up Until.
func (o *Observer) update(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change()
	close(o.changed)
	o.changed = make(chan struct{})
}
