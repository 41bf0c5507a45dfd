package trigger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/tools/cache"

	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

var (
	setsResource = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "statefulsets"}
	podsResource = schema.GroupVersionResource{Version: "v1", Resource: "pods"}
)

// Scope is what the trigger watches.
type Scope struct {
	// Namespaces to watch; empty: all.
	Namespaces []string
	// PodSelector narrows the pods that are watched, for namespaces with very many of them; empty: all pods.
	PodSelector string
}

// namespaces returns the namespaces for which informers are needed. One for "" watches all namespaces.
func (s Scope) namespaces() []string {
	if len(s.Namespaces) == 0 {
		return []string{metav1.NamespaceAll}
	}
	return s.Namespaces
}

// Cache keeps the managed StatefulSets and the metadata of their pods in memory. It keeps only what a decision needs.
type Cache struct {
	sets, pods       []cache.SharedIndexInformer // one for each namespace that is watched
	metadata         metadata.Interface
	permissionErrors chan error // receives the error if the API server refuses a list or a watch
}

// newCache starts to fill a cache. The cache follows all changes until ctx ends.
func newCache(ctx context.Context, clients apiClients, scope Scope) (*Cache, error) {
	c := &Cache{metadata: clients.metadata, permissionErrors: make(chan error, 1)}
	for _, namespace := range scope.namespaces() {
		sets := dynamicinformer.NewFilteredDynamicInformer(clients.dynamic, setsResource, namespace, 0, nil,
			func(o *metav1.ListOptions) { o.LabelSelector = events.ManagedSelector }).Informer()
		pods := metadatainformer.NewFilteredMetadataInformer(clients.metadata, podsResource, namespace, 0, nil,
			func(o *metav1.ListOptions) { o.LabelSelector = scope.PodSelector }).Informer()
		if err := errors.Join(
			sets.SetTransform(slimSet), sets.SetWatchErrorHandlerWithContext(c.watchFailed),
			pods.SetTransform(slimPod), pods.SetWatchErrorHandlerWithContext(c.watchFailed),
		); err != nil {
			return nil, err
		}
		c.sets, c.pods = append(c.sets, sets), append(c.pods, pods)
	}
	for _, informer := range slices.Concat(c.sets, c.pods) {
		go informer.RunWithContext(ctx)
	}
	return c, nil
}

// watchFailed is called when a list or a watch fails. It reports a refusal. The informer tries again in any case.
func (c *Cache) watchFailed(ctx context.Context, r *cache.Reflector, err error) {
	cache.DefaultWatchErrorHandler(ctx, r, err)
	if refusal := permissionError(err); refusal != nil {
		select {
		case c.permissionErrors <- refusal:
		default: // an earlier refusal has not been handled yet
		}
	}
}

// Sync waits until the cache is filled. Before it returns, it calls changed for each StatefulSet. From then on, changed is
// called whenever a StatefulSet or one of its pods has changed. byRollFn says that roll-fn itself made the change.
func (c *Cache) Sync(ctx context.Context, timeout time.Duration, changed func(key string, byRollFn bool)) error {
	filling, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("the caches were not filled within %s; if there is a proxy "+
		"in front of the API server, try the environment variable KUBE_FEATURE_WatchListClient=false", timeout))
	defer cancel()
	for _, informer := range slices.Concat(c.sets, c.pods) {
		if err := c.waitFor(filling, informer.HasSyncedChecker()); err != nil {
			return err
		}
	}
	for _, informer := range c.pods {
		if _, err := informer.AddEventHandler(podHandler(changed, c.standsStill)); err != nil {
			return err
		}
	}
	for _, informer := range c.sets {
		registration, err := informer.AddEventHandler(setHandler(changed))
		if err != nil {
			return err
		}
		if err := c.waitFor(filling, registration.HasSyncedChecker()); err != nil {
			return err
		}
	}
	return nil
}

// waitFor waits until a part of the cache is filled. It gives up at once if the API server refuses a request.
func (c *Cache) waitFor(ctx context.Context, done cache.DoneChecker) error {
	select {
	case <-done.Done():
		return nil
	case err := <-c.permissionErrors:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// byOthers is the argument byRollFn for a change that roll-fn has not made.
const byOthers = false

// annotationsOfRollFn has those annotations of which at least one changes with each write of roll-fn.
var annotationsOfRollFn = []string{events.AnnotationRollout, events.AnnotationEvictionRefused}

// setHandler reports changes of StatefulSets.
func setHandler(changed func(key string, byRollFn bool)) cache.ResourceEventHandler {
	key := func(object any) string {
		key, _ := cache.DeletionHandlingMetaNamespaceKeyFunc(object) // fails only for objects without a name
		return key
	}
	return cache.ResourceEventHandlerFuncs{
		AddFunc: func(object any) { changed(key(object), byOthers) },
		UpdateFunc: func(before, after any) {
			old, current := before.(*appsv1.StatefulSet), after.(*appsv1.StatefulSet)
			if old.ResourceVersion == current.ResourceVersion { // no change: the informer has listed everything again
				return
			}
			byRollFn := slices.ContainsFunc(annotationsOfRollFn, func(name string) bool { return old.Annotations[name] != current.Annotations[name] })
			changed(key(after), byRollFn)
		},
		DeleteFunc: func(object any) { changed(key(object), byOthers) },
	}
}

// podHandler reports changes of pods as changes of their StatefulSets. It ignores most updates, because the kubelet often
// writes the status of a pod, which the trigger does not use. But while a rollout stands still, only such an update
// tells roll-fn that a pod may have recovered.
func podHandler(changed func(key string, byRollFn bool), standsStill func(key string) bool) cache.ResourceEventHandler {
	report := func(object any) {
		if deleted, isDeleted := object.(cache.DeletedFinalStateUnknown); isDeleted { // the informer has missed the deletion itself
			object = deleted.Obj
		}
		pod, isPod := object.(*cachedPod)
		if !isPod {
			return
		}
		if owner := metav1.GetControllerOfNoCopy(pod); owner != nil {
			changed(pod.Namespace+"/"+owner.Name, byOthers)
		}
	}
	return cache.ResourceEventHandlerDetailedFuncs{
		AddFunc: func(object any, isInInitialList bool) {
			if !isInInitialList { // for the pods of the initial list, Sync reports all StatefulSets
				report(object)
			}
		},
		DeleteFunc: report,
		UpdateFunc: func(before, after any) {
			old, current := before.(*cachedPod), after.(*cachedPod)
			owner := metav1.GetControllerOfNoCopy(current)
			watched := owner != nil && old.ResourceVersion != current.ResourceVersion && standsStill(current.Namespace+"/"+owner.Name)
			if watched || old.UID != current.UID || old.DeletionTimestamp.IsZero() != current.DeletionTimestamp.IsZero() ||
				old.revision != current.revision {
				report(after)
			}
		},
	}
}

// standsStill says that the rollout of the StatefulSet is halted, paused or pending.
func (c *Cache) standsStill(key string) bool {
	set, found := find(c.sets, key).(*appsv1.StatefulSet)
	if !found {
		return false
	}
	observed := roll.Observed{Status: stored.Status(set.Annotations), Paused: events.IsPaused(set.Annotations)}
	observed.Set.UpdateRevision = observed.Status.HaltedRevision // any halt counts, so that no record has to be parsed
	return observed.StandsStill()
}

// slimSet returns the StatefulSet without the parts that the trigger does not need. The informers call it before they store
// an object. The pod template alone would take nine tenths of the memory.
func slimSet(object any) (any, error) {
	u, isNew := object.(*unstructured.Unstructured)
	if !isNew { // informers may call this twice
		return object, nil
	}
	set := &appsv1.StatefulSet{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, set); err != nil {
		return nil, fmt.Errorf("read StatefulSet %s/%s: %w", u.GetNamespace(), u.GetName(), err)
	}
	set.TypeMeta = metav1.TypeMeta{}
	set.Spec.Template, set.Spec.VolumeClaimTemplates, set.Spec.Selector = corev1.PodTemplateSpec{}, nil, nil
	set.Labels = keepKeys(set.Labels, func(name string) bool { return name == events.LabelManaged })
	set.Annotations = keepKeys(set.Annotations, func(name string) bool {
		return strings.HasPrefix(name, events.Prefix) && name != events.AnnotationHistory
	})
	if !observe.Read(set, nil, time.Time{}).OwnsPartitionField {
		set.ManagedFields = nil // they are only needed to see that roll-fn must change the owners of the lock
	}
	return set, nil
}

// cachedPod has the pod's revision in place of its labels. A map, even with one entry, would be a third of its size.
type cachedPod struct {
	metav1.PartialObjectMetadata
	revision string
}

// slimPod returns the metadata of a pod without the parts that the trigger does not need. Of a pod without a StatefulSet, it
// keeps only the name.
func slimPod(object any) (any, error) {
	pod, isPod := object.(*metav1.PartialObjectMetadata)
	if !isPod {
		return object, nil
	}
	slim := &cachedPod{}
	slim.Name, slim.Namespace, slim.ResourceVersion = pod.Name, pod.Namespace, pod.ResourceVersion
	if owner := metav1.GetControllerOf(pod); owner != nil && owner.Kind == "StatefulSet" {
		slim.UID, slim.DeletionTimestamp, slim.OwnerReferences = pod.UID, pod.DeletionTimestamp, []metav1.OwnerReference{*owner}
		slim.revision = pod.Labels[events.PodRevisionLabel]
	}
	return slim, nil
}

// keepKeys returns the labels or annotations with the wanted names.
func keepKeys(all map[string]string, wanted func(name string) bool) map[string]string {
	kept := map[string]string{}
	for name, value := range all {
		if wanted(name) {
			kept[name] = value
		}
	}
	return kept
}

// Observe returns the StatefulSet, and what the cache knows about it. This is enough to decide whether roll-fn needs an event.
// Only roll-fn itself reads whether the pods are Ready, and the state of the members.
func (c *Cache) Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	set, found := find(c.sets, key).(*appsv1.StatefulSet)
	if !found {
		return nil, roll.Observed{}, false
	}
	return set, observe.Read(set, func(name string) *corev1.Pod {
		cached, exists := find(c.pods, set.Namespace+"/"+name).(*cachedPod)
		if !exists {
			return nil
		}
		pod := &corev1.Pod{ObjectMeta: cached.ObjectMeta}
		pod.Labels = map[string]string{events.PodRevisionLabel: cached.revision}
		return pod
	}, now), true
}

// find returns the object with this key, "namespace/name", or nil. Each informer has the objects of one namespace.
func find(informers []cache.SharedIndexInformer, key string) any {
	for _, informer := range informers {
		if object, found, err := informer.GetStore().GetByKey(key); err == nil && found {
			return object
		}
	}
	return nil
}
