package trigger

import (
	"cmp"
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// While a rollout stands still, the function gets no events, so it does not see that its settings have changed. Asking
// it every minute would keep a Knative Service from scaling to zero. So the trigger reads the version of that one
// ConfigMap instead, if it may, and sends an event when the version is new.

const (
	// findWaitingEvery is short, so that the event after the first reading finds the function still running.
	findWaitingEvery  = 5 * time.Second
	readSettingsEvery = time.Minute
	// askForRightEvery is for an installation that does not let the trigger read ConfigMaps.
	askForRightEvery = 15 * time.Minute
)

var (
	configMapsResource    = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}
	accessReviewsResource = schema.GroupVersionResource{Group: "authorization.k8s.io", Version: "v1", Resource: "selfsubjectaccessreviews"}
)

// settingsReader is a Store that can also tell whether a ConfigMap has changed.
type settingsReader interface {
	mayReadConfigMap(ctx context.Context, namespace, name string) (bool, error)
	configMapVersion(ctx context.Context, namespace, name string) (string, error)
}

// mayReadConfigMap asks first, because each refused request would show in the cluster's audit log.
func (c *Cache) mayReadConfigMap(ctx context.Context, namespace, name string) (bool, error) {
	attributes := map[string]any{"verb": "get", "resource": configMapsResource.Resource, "namespace": namespace, "name": name}
	review, err := c.clients.dynamic.Resource(accessReviewsResource).Create(ctx, &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": accessReviewsResource.GroupVersion().String(), "kind": "SelfSubjectAccessReview",
		"spec": map[string]any{"resourceAttributes": attributes},
	}}, metav1.CreateOptions{})
	if err != nil {
		return false, err
	}
	allowed, _, err := unstructured.NestedBool(review.Object, "status", "allowed")
	return allowed, err
}

// configMapVersion reads only metadata. A ConfigMap that does not exist has a version too.
func (c *Cache) configMapVersion(ctx context.Context, namespace, name string) (string, error) {
	object, err := c.clients.metadata.Resource(configMapsResource).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return "missing", nil
	}
	if err != nil {
		return "", err
	}
	return object.ResourceVersion, nil
}

// followedSettings is what the trigger knows about the ConfigMap of one StatefulSet.
type followedSettings struct {
	mayRead bool
	version string // "" before the first reading, which counts as a change: it may have come after the function's
	dueAt   time.Time
}

// followSettings runs until ctx ends. It is no job of the workers, so that many waiting rollouts delay no lock.
func (t *Trigger) followSettings(ctx context.Context) {
	reader, canRead := t.Store.(settingsReader)
	var followed map[string]*followedSettings
	for canRead && sleep(ctx, findWaitingEvery) {
		before := followed
		followed = map[string]*followedSettings{}
		for _, key := range t.unfinishedRollouts() {
			settings := cmp.Or(before[key], &followedSettings{})
			followed[key] = settings
			if !time.Now().Before(settings.dueAt) {
				t.rereadSettings(ctx, reader, key, settings)
			}
		}
	}
}

func (t *Trigger) unfinishedRollouts() (keys []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for key, state := range t.states {
		if state.unfinished {
			keys = append(keys, key)
		}
	}
	return keys
}

// rereadSettings leaves out a rollout that runs or is blocked, because that one gets an event every minute anyway.
func (t *Trigger) rereadSettings(ctx context.Context, reader settingsReader, key string, settings *followedSettings) {
	set, observed, found := t.Store.Observe(key, time.Now())
	if !found || !observed.StandsStill() || set.Annotations[keys.AnnotationConfig] == "" {
		return
	}
	isNew, err := settings.reread(ctx, reader, set.Namespace, set.Annotations[keys.AnnotationConfig])
	if err != nil {
		t.Log.Debug("the settings were not read", "set", key, "error", err)
	}
	t.mu.Lock()
	if state := t.states[key]; state != nil {
		state.hasNewSettings = isNew || state.hasNewSettings && state.unseen // which lasts until an event is delivered
	}
	t.mu.Unlock()
	if isNew {
		t.Changed(key, byOthers)
	}
}

func (s *followedSettings) reread(ctx context.Context, reader settingsReader, namespace, name string) (isNew bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, preflightTimeout)
	defer cancel()
	s.dueAt = time.Now().Add(readSettingsEvery)
	if !s.mayRead {
		if s.mayRead, err = reader.mayReadConfigMap(ctx, namespace, name); err != nil && !isRefusal(err) {
			return false, err
		}
	}
	if !s.mayRead {
		s.dueAt = time.Now().Add(askForRightEvery)
		return false, err
	}
	version, err := reader.configMapVersion(ctx, namespace, name)
	if err != nil {
		s.mayRead = !isRefusal(err)
		return false, err
	}
	isNew, s.version = version != s.version, version
	return isNew, nil
}
