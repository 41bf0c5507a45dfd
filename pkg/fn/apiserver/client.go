// Package apiserver is roll-fn's client of the Kubernetes API server. It has no cache
// and never repeats a request that changes something.
package apiserver

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/server/apiclock"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/fn"
)

// readTimeout limits one read.
const readTimeout = 5 * time.Second

// Client implements fn.API. It has one REST client for each API group that it uses.
type Client struct {
	apps, batch, core, policy, authentication, authorization rest.Interface
}

var _ fn.API = (*Client)(nil)

// New makes a client. It does not connect yet.
func New(config *rest.Config) (*Client, error) {
	config = rest.CopyConfig(config)
	config.QPS = -1 // no limit here, because the API server limits its clients
	config.WarningHandler = rest.NoWarnings{}
	config.UserAgent = "etcdroll-roll-fn"
	config.AcceptContentTypes = runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON // Protobuf halves the work of both sides
	config.Wrap(apiclock.Wrap)
	connection, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("API server client: %w", err)
	}
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, schema.GroupVersion{Version: "v1"})
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion() // also knows the types that are added later
	c := &Client{}
	for _, g := range []struct {
		version  schema.GroupVersion
		addTypes func(*runtime.Scheme) error
		to       *rest.Interface
	}{
		{appsv1.SchemeGroupVersion, appsv1.AddToScheme, &c.apps},
		{batchv1.SchemeGroupVersion, batchv1.AddToScheme, &c.batch},
		{corev1.SchemeGroupVersion, corev1.AddToScheme, &c.core},
		{policyv1.SchemeGroupVersion, policyv1.AddToScheme, &c.policy},
		{authenticationv1.SchemeGroupVersion, authenticationv1.AddToScheme, &c.authentication},
		{authorizationv1.SchemeGroupVersion, authorizationv1.AddToScheme, &c.authorization},
	} {
		if err := g.addTypes(scheme); err != nil {
			return nil, fmt.Errorf("register API types: %w", err)
		}
		if *g.to, err = clientFor(config, g.version, connection); err != nil {
			return nil, fmt.Errorf("API server client for %s: %w", g.version, err)
		}
	}
	return c, nil
}

// clientFor makes the client of one API group. All groups share the connection.
func clientFor(config *rest.Config, version schema.GroupVersion, connection *http.Client) (rest.Interface, error) {
	config = rest.CopyConfig(config)
	config.GroupVersion = &version
	config.APIPath = "/apis"
	if version.Group == "" {
		config.APIPath = "/api"
	}
	return rest.RESTClientForConfigAndClient(config, connection)
}

// GetStatefulSet reads a StatefulSet. It also returns the API server's time, because the clocks of
// the machines may differ.
func (c *Client) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	var date time.Time
	set, err := get[appsv1.StatefulSet](apiclock.WithDate(ctx, &date), c.apps, "statefulsets", namespace, name)
	return set, date, err
}

// Pod reads a pod.
func (c *Client) Pod(ctx context.Context, namespace, name string) (*corev1.Pod, error) {
	return get[corev1.Pod](ctx, c.core, "pods", namespace, name)
}

// Node reads a node.
func (c *Client) Node(ctx context.Context, name string) (*corev1.Node, error) {
	return get[corev1.Node](ctx, c.core, "nodes", "", name)
}

// ConfigMap reads a ConfigMap.
func (c *Client) ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	return get[corev1.ConfigMap](ctx, c.core, "configmaps", namespace, name)
}

// Secret reads a Secret.
func (c *Client) Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	return get[corev1.Secret](ctx, c.core, "secrets", namespace, name)
}

// ServiceAccount reads a ServiceAccount.
func (c *Client) ServiceAccount(ctx context.Context, namespace, name string) (*corev1.ServiceAccount, error) {
	return get[corev1.ServiceAccount](ctx, c.core, "serviceaccounts", namespace, name)
}

// read sends a request that changes nothing, and waits at most readTimeout for the whole response.
func read(ctx context.Context, request *rest.Request) rest.Result {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return request.Do(ctx)
}

// get reads one object by name. The request has no resourceVersion, so the API server reads
// the object from etcd and not from its cache. T is the type of the object, and P is *T.
func get[T any, P interface {
	*T
	runtime.Object
}](ctx context.Context, client rest.Interface, resource, namespace, name string) (P, error) {
	object := P(new(T))
	if err := read(ctx, client.Get().NamespaceIfScoped(namespace, namespace != "").Resource(resource).Name(name)).Into(object); err != nil {
		return nil, addMissingPermission(err, "get", resource)
	}
	return object, nil
}

// Budgets lists the PodDisruptionBudgets of a namespace.
func (c *Client) Budgets(ctx context.Context, namespace string) ([]policyv1.PodDisruptionBudget, error) {
	var list policyv1.PodDisruptionBudgetList
	err := read(ctx, c.policy.Get().Namespace(namespace).Resource("poddisruptionbudgets")).Into(&list)
	return list.Items, addMissingPermission(err, "list", "poddisruptionbudgets")
}

// Events lists the Kubernetes Events of a namespace that match the selector.
func (c *Client) Events(ctx context.Context, namespace, fieldSelector string) ([]corev1.Event, error) {
	var list corev1.EventList
	err := c.core.Get().Namespace(namespace).Resource("events").Param("fieldSelector", fieldSelector).Do(ctx).Into(&list)
	return list.Items, addMissingPermission(err, "list", "events")
}

// MayDeletePods reports whether roll-fn has the optional permission to delete pods. It needs this to replace
// a broken pod, and with the update strategy OnDelete.
func (c *Client) MayDeletePods(ctx context.Context, namespace string) (bool, error) {
	return c.may(ctx, &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "delete", Resource: "pods"})
}

// MayPatchStatus reports whether roll-fn has the optional permission to set the current revision of the StatefulSet.
func (c *Client) MayPatchStatus(ctx context.Context, namespace, name string) (bool, error) {
	return c.may(ctx, &authorizationv1.ResourceAttributes{
		Namespace: namespace, Verb: "patch", Group: appsv1.GroupName, Resource: "statefulsets", Subresource: "status", Name: name,
	})
}

// TryDeletePod deletes the pod as a dry run.
func (c *Client) TryDeletePod(ctx context.Context, namespace, name string) error {
	options := &metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}}
	// The API server reads only the body. The parameter shows the dry run in the audit log.
	return read(ctx, c.core.Delete().Namespace(namespace).Resource("pods").Name(name).Param("dryRun", metav1.DryRunAll).Body(options)).Error()
}

func (c *Client) may(ctx context.Context, request *authorizationv1.ResourceAttributes) (bool, error) {
	review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: request}}
	err := read(ctx, c.authorization.Post().Resource("selfsubjectaccessreviews").Body(review)).Into(review)
	return review.Status.Allowed, err
}

// PatchSet changes a StatefulSet. It never tries again, because the first request may have
// been accepted although its answer was lost.
func (c *Client) PatchSet(ctx context.Context, namespace, name string, patch patch.Patch) error {
	err := c.apps.Patch(patch.Type).Namespace(namespace).Resource("statefulsets").Name(name).SubResource(strings.Fields(patch.Subresource)...).
		Param("fieldManager", keys.FieldManager).MaxRetries(0).Body(patch.Body).Do(ctx).Error()
	return addMissingPermission(err, "patch", path.Join("statefulsets", patch.Subresource))
}

// DeletePod deletes a pod if it has not changed. The pod keeps its own grace period.
func (c *Client) DeletePod(ctx context.Context, namespace, name string, expected fn.PodIdentity) error {
	uid := types.UID(expected.UID)
	options := &metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uid, ResourceVersion: &expected.ResourceVersion}}
	err := c.core.Delete().Namespace(namespace).Resource("pods").Name(name).MaxRetries(0).Body(options).Do(ctx).Error()
	return addMissingPermission(err, "delete", "pods")
}

// RecordEvent writes a Kubernetes Event in the core group. It stores the same objects as events.k8s.io, which the owner of
// a namespace cannot grant before Kubernetes 1.35.
func (c *Client) RecordEvent(ctx context.Context, e *eventsv1.Event) error {
	err := c.core.Post().Namespace(e.Namespace).Resource("events").MaxRetries(0).Body(&corev1.Event{
		ObjectMeta: e.ObjectMeta, EventTime: e.EventTime, ReportingController: e.ReportingController, ReportingInstance: e.ReportingInstance,
		Type: e.Type, Action: e.Action, Reason: e.Reason, Message: e.Note, InvolvedObject: e.Regarding, Related: e.Related,
	}).Do(ctx).Error()
	return addMissingPermission(err, "create", "events")
}

// Ping checks that the API server answers. It reads /version, which needs no permission.
// If a cluster forbids this request, the refusal counts as an answer. Only status 401 and
// server errors make Ping fail.
func (c *Client) Ping(ctx context.Context) error {
	var code int
	err := c.core.Get().AbsPath("/version").MaxRetries(0).Do(ctx).StatusCode(&code).Error()
	if code >= 200 && code < 500 && code != http.StatusUnauthorized {
		return nil
	}
	return err
}
