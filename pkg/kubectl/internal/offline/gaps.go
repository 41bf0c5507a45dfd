package offline

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// gaps are the objects that were asked for, and whose content the files do not show.
type gaps struct {
	isGenerated func(secret string) bool

	// Several objects are read at once.
	mu sync.Mutex
	// These have entries such as "Secret tls".
	missing, generated sets.Set[string]
}

var errNotInFiles = errors.New("the files do not show it")

// add returns the error for an object that etcdroll may not read. The rules take that for neither present nor absent.
func (g *gaps) add(list sets.Set[string], kind, name string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	list.Insert(kind + " " + name)
	return apierrors.NewForbidden(corev1.Resource(kind), name, errNotInFiles)
}

func (g *gaps) has(kind string) bool {
	return slices.ContainsFunc(sets.List(g.missing.Union(g.generated)), func(object string) bool { return strings.HasPrefix(object, kind+" ") })
}

// withGaps answers that an object cannot be read if the files lack it, because the cluster may well have it.
type withGaps struct {
	observe.API
	*gaps

	// A ConfigMap of the new template that cannot be read would be a problem of its own, and hide every other one. For
	// a missing one, the settings of etcd count as incomplete.
	reportsMissingConfigMaps bool
}

func (w withGaps) ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	m, err := w.API.ConfigMap(ctx, namespace, name)
	if !apierrors.IsNotFound(err) {
		return m, err
	}
	if unreadable := w.add(w.missing, "ConfigMap", name); !w.reportsMissingConfigMaps {
		return nil, unreadable
	}
	return nil, err
}

func (w withGaps) Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	secret, err := w.API.Secret(ctx, namespace, name)
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
		return nil, w.add(w.missing, "Secret", name)
	case err == nil && w.isGenerated(name):
		return nil, w.add(w.generated, "Secret", name)
	}
	return secret, err
}

func (w withGaps) ServiceAccount(ctx context.Context, namespace, name string) (*corev1.ServiceAccount, error) {
	account, err := w.API.ServiceAccount(ctx, namespace, name)
	if apierrors.IsNotFound(err) {
		return nil, w.add(w.missing, "ServiceAccount", name)
	}
	return account, err
}

// ask records the object if it is a gap. The rules do not ask for one that the running pods use too.
func (w withGaps) ask(ctx context.Context, namespace string, object podspec.KeyRef) (err error) {
	switch object.Kind {
	case "ConfigMap":
		_, err = w.ConfigMap(ctx, namespace, object.Name)
	case "Secret":
		_, err = w.Secret(ctx, namespace, object.Name)
	case "ServiceAccount":
		_, err = w.ServiceAccount(ctx, namespace, object.Name)
	}
	return err
}
