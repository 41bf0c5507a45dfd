package trigger

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/tools/cache"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored"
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
// Each namespace has its own informers, so that the trigger can do without one that it may not read (namespaces.go).
type Cache struct {
	clients    apiClients
	scope      Scope
	ended      <-chan struct{} // ends all informers
	namespaces map[string]*watchedNamespace
}

// watchedNamespace is a namespace of the scope. The one with the name "" stands for all.
type watchedNamespace struct {
	name      string
	informers atomic.Pointer[informers] // nil while they are not filled
	served    atomic.Bool               // the trigger has been told of all its StatefulSets, and of their changes
	refusal   error                     // why Sync has left it out
}

// informers follow one namespace. They cannot be started again, so a namespace that returns gets new ones.
type informers struct {
	sets, pods cache.SharedIndexInformer
	stop       func()
	// doubts receives each sign that the trigger may have lost a permission. Until the informers are filled, these are
	// only the refusals of their own lists and watches.
	doubts chan error
}

// newCache returns an empty cache. After Sync, it follows all changes until ctx ends.
func newCache(ctx context.Context, clients apiClients, scope Scope) *Cache {
	c := &Cache{clients: clients, scope: scope, ended: ctx.Done(), namespaces: map[string]*watchedNamespace{}}
	for _, name := range scope.namespaces() {
		c.namespaces[name] = &watchedNamespace{name: name}
	}
	return c
}

// Sync fills the cache with each namespace that the trigger may read, and fails if there is none. Before it returns, it
// calls changed for each StatefulSet. From then on, changed is called whenever a StatefulSet or one of its pods has
// changed. byRollFn says that roll-fn itself made the change. The timeout counts for each namespace.
func (c *Cache) Sync(ctx context.Context, timeout time.Duration, changed func(key string, byRollFn bool)) error {
	for _, name := range c.scope.namespaces() {
		n := c.namespaces[name]
		err := c.fill(ctx, n, timeout)
		if err == nil {
			err = c.serve(ctx, n, changed)
		}
		if err != nil && !isRefusal(err) {
			return err
		}
		n.refusal = err
	}
	if c.servesNone() {
		return c.namespaces[c.scope.namespaces()[0]].refusal
	}
	return nil
}

// startInformers starts to read a namespace.
func (c *Cache) startInformers(namespace string) *informers {
	i := &informers{doubts: make(chan error, 1)}
	i.sets = dynamicinformer.NewFilteredDynamicInformer(c.clients.dynamic, setsResource, namespace, 0, nil,
		func(o *metav1.ListOptions) { o.LabelSelector = keys.ManagedSelector }).Informer()
	i.pods = metadatainformer.NewFilteredMetadataInformer(c.clients.metadata, podsResource, namespace, 0, nil,
		func(o *metav1.ListOptions) { o.LabelSelector = c.scope.PodSelector }).Informer()
	watching, stop := context.WithCancel(wait.ContextForChannel(c.ended))
	i.stop = stop
	go i.run(watching, i.sets, slimSet)
	go i.run(watching, i.pods, slimPod)
	return i
}

func (i *informers) run(ctx context.Context, informer cache.SharedIndexInformer, slim cache.TransformFunc) {
	// Both fail only for an informer that has started already.
	_ = informer.SetTransform(slim)
	_ = informer.SetWatchErrorHandlerWithContext(i.watchFailed)
	informer.RunWithContext(ctx)
}

// watchFailed is called when a list or a watch fails. It reports a refusal. The informer tries again in any case.
func (i *informers) watchFailed(ctx context.Context, r *cache.Reflector, err error) {
	cache.DefaultWatchErrorHandler(ctx, r, err)
	if refusal := permissionError(err); refusal != nil {
		i.doubt(refusal)
	}
}

// doubt drops the sign if an earlier one has not been handled yet.
func (i *informers) doubt(refusal error) {
	select {
	case i.doubts <- refusal:
	default:
	}
}

// fill starts informers for the namespace, waits until they have all objects, and only then lets Observe see them. It
// gives up at once if the API server refuses a request.
func (c *Cache) fill(ctx context.Context, n *watchedNamespace, timeout time.Duration) error {
	if err := c.preflight(ctx, n.name); err != nil {
		return err
	}
	i := c.startInformers(n.name)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("the caches were not filled within %s; if there is a proxy "+
		"in front of the API server, try the environment variable KUBE_FEATURE_WatchListClient=false", timeout))
	defer cancel()
	for _, informer := range []cache.SharedIndexInformer{i.sets, i.pods} {
		select {
		case <-informer.HasSyncedChecker().Done():
		case refusal := <-i.doubts:
			i.stop()
			return refusal
		case <-ctx.Done():
			i.stop()
			return context.Cause(ctx)
		}
	}
	n.informers.Store(i)
	return nil
}

// serve calls changed for each StatefulSet of a filled namespace, and from then on for each change.
func (c *Cache) serve(ctx context.Context, n *watchedNamespace, changed func(key string, byRollFn bool)) error {
	i := n.informers.Load()
	if _, err := i.pods.AddEventHandler(podHandler(changed, c.standsStill)); err != nil {
		return err
	}
	registration, err := i.sets.AddEventHandler(setHandler(changed))
	if err != nil {
		return err
	}
	select {
	case <-registration.HasSyncedChecker().Done():
		n.served.Store(true)
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// unserved returns the namespaces of the scope about which the trigger knows nothing, or not yet everything.
func (c *Cache) unserved() (names []string) {
	for name, n := range c.namespaces {
		if !n.served.Load() {
			names = append(names, name)
		}
	}
	return names
}

func (c *Cache) servesNone() bool { return len(c.unserved()) == len(c.namespaces) }

// informersOf returns nil if the cache does not have the namespace.
func (c *Cache) informersOf(namespace string) *informers {
	if n := cmp.Or(c.namespaces[namespace], c.namespaces[metav1.NamespaceAll]); n != nil {
		return n.informers.Load()
	}
	return nil
}

// findSet returns the StatefulSet with this key, "namespace/name", and the informers that have it; or nil.
func (c *Cache) findSet(key string) (*appsv1.StatefulSet, *informers) {
	namespace, _, _ := strings.Cut(key, "/")
	i := c.informersOf(namespace)
	if i == nil {
		return nil, nil
	}
	set, _ := find(i.sets, key).(*appsv1.StatefulSet)
	return set, i
}

// byOthers is the argument byRollFn for a change that roll-fn has not made.
const byOthers = false

// annotationsOfRollFn has those annotations of which at least one changes with each write of roll-fn.
var annotationsOfRollFn = []string{keys.AnnotationRollout, keys.AnnotationEvictionRefused}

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
	set, _ := c.findSet(key)
	if set == nil {
		return false
	}
	observed := roll.Observed{Status: stored.Status(set.Annotations), Paused: keys.IsPaused(set.Annotations)}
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
	maps.DeleteFunc(set.Labels, func(name, _ string) bool { return name != keys.LabelManaged })
	maps.DeleteFunc(set.Annotations, func(name, _ string) bool {
		return !strings.HasPrefix(name, keys.Prefix) || name == keys.AnnotationHistory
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
		slim.CreationTimestamp = pod.CreationTimestamp // the ready timeout counts from it
		slim.revision = pod.Labels[keys.PodRevisionLabel]
	}
	return slim, nil
}

// Observe returns the StatefulSet, and what the cache knows about it. This is enough to decide whether roll-fn needs an event.
// Only roll-fn itself reads whether the pods are Ready, and the state of the members.
func (c *Cache) Observe(key string, now time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	set, i := c.findSet(key)
	if set == nil {
		return nil, roll.Observed{}, false
	}
	return set, observe.Read(set, func(name string) *corev1.Pod {
		cached, exists := find(i.pods, set.Namespace+"/"+name).(*cachedPod)
		if !exists {
			return nil
		}
		pod := &corev1.Pod{ObjectMeta: cached.ObjectMeta}
		pod.Labels = map[string]string{keys.PodRevisionLabel: cached.revision}
		return pod
	}, now), true
}

// find returns the object with this key, "namespace/name", or nil.
func find(informer cache.SharedIndexInformer, key string) any {
	object, _, _ := informer.GetStore().GetByKey(key) // the store of an informer never fails
	return object
}
