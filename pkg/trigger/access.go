package trigger

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// permissionError returns an error that names the missing permission if the API server has refused a request. It returns
// nil for all other errors. A missing permission needs a person, while other errors pass by themselves.
func permissionError(err error) error {
	switch {
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("the API server does not accept our credentials: %w", err)
	case !apierrors.IsForbidden(err):
		return nil
	}
	match := forbiddenMessage.FindStringSubmatch(err.Error())
	if match == nil {
		return fmt.Errorf("the API server forbids what we need: %w", err)
	}
	return fmt.Errorf("missing permission: verb %q on resource %q (%w)", match[1], match[2], err)
}

func isRefusal(err error) bool { return permissionError(err) != nil }

// forbiddenMessage finds the verb and the resource in a message of the API server.
var forbiddenMessage = regexp.MustCompile(`cannot ([a-z]+) resource "([^"]+)"`)

// Preflight checks that the API server answers and that the trigger may list and watch. Otherwise the process would only
// report that its caches were not filled in time.
func Preflight(ctx context.Context, meta metadata.Interface, scope Scope, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	selectors := map[schema.GroupVersionResource]string{setsResource: keys.ManagedSelector, podsResource: scope.PodSelector}
	for _, namespace := range scope.namespaces() {
		for _, resource := range []schema.GroupVersionResource{setsResource, podsResource} {
			err := listAndWatch(ctx, meta.Resource(resource).Namespace(namespace), selectors[resource])
			if err != nil {
				return explainListError(err, resource.Resource, namespace)
			}
		}
	}
	return nil
}

// listAndWatch lists one object and starts a watch, only to find out whether the API server allows both.
func listAndWatch(ctx context.Context, api metadata.ResourceInterface, selector string) error {
	options := metav1.ListOptions{Limit: 1, LabelSelector: selector}
	if _, err := api.List(ctx, options); err != nil {
		return err
	}
	options.TimeoutSeconds = new(int64(preflightTimeout.Seconds())) // in case a proxy does not pass on its end
	watch, err := api.Watch(ctx, options)
	if err != nil {
		return err
	}
	watch.Stop()
	return nil
}

// explainListError says why the trigger cannot list or watch a resource.
func explainListError(err error, resource, namespace string) error {
	if refused := permissionError(err); refused != nil {
		return refused
	}
	if unreachable, ok := errors.AsType[*url.Error](err); ok {
		host := unreachable.URL
		if u, parseErr := url.Parse(unreachable.URL); parseErr == nil {
			host = u.Host
		}
		return fmt.Errorf("cannot reach the API server at %s: %w", host, unreachable.Err)
	}
	where := "all namespaces"
	if namespace != "" {
		where = "namespace " + namespace
	}
	return fmt.Errorf("list %s in %s: %w", resource, where, err)
}

// preflight checks one namespace of the scope.
func (c *Cache) preflight(ctx context.Context, namespace string) error {
	only := Scope{Namespaces: []string{namespace}, PodSelector: c.scope.PodSelector}
	return Preflight(ctx, c.clients.metadata, only, preflightTimeout)
}

// doubt has the permissions in a namespace checked. The API server authorizes a watch only when it begins, so the
// informers alone would notice a loss up to ten minutes later.
func (c *Cache) doubt(namespace string) {
	if i := c.informersOf(namespace); i != nil {
		i.doubt(nil)
	}
}

// awaitLostPermission returns when a permission in a served namespace was removed, and names it. It returns nil when
// ctx ends.
func (c *Cache) awaitLostPermission(ctx context.Context, n *watchedNamespace) error {
	for {
		select {
		case <-n.informers.Load().doubts:
		case <-ctx.Done():
			return nil
		}
		refused := isRefusal(c.preflight(ctx, n.name))
		if !sleep(ctx, refusalGrace) { // also after a false alarm, or each failed event would cost four requests
			return nil
		}
		if !refused {
			continue
		}
		if err := c.preflight(ctx, n.name); isRefusal(err) {
			return err
		}
	}
}

// sleep returns false if ctx has ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
