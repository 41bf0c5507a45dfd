package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/successor"
)

// objectCache reads each object of one observation once, however many pods use it.
type objectCache struct {
	api        API
	mayRead    func(ctx context.Context, secret string) bool
	secrets    map[string]answer[corev1.Secret]
	configMaps map[string]answer[corev1.ConfigMap]
	accounts   map[string]answer[corev1.ServiceAccount]
	err        error // the first that says nothing about the object, such as a timeout
}

type answer[T any] struct {
	object *T
	err    error
}

func (o *Observer) newObjectCache(api API) *objectCache {
	return &objectCache{
		api: api, mayRead: o.MayReadSecret, secrets: map[string]answer[corev1.Secret]{}, configMaps: map[string]answer[corev1.ConfigMap]{},
		accounts: map[string]answer[corev1.ServiceAccount]{},
	}
}

func once[T any](answers map[string]answer[T], name string, read func() (*T, error)) (*T, error) {
	a, isRead := answers[name]
	if !isRead {
		a.object, a.err = read()
		answers[name] = a
	}
	return a.object, a.err
}

func (c *objectCache) Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	return once(c.secrets, name, func() (*corev1.Secret, error) {
		if c.mayRead != nil && !c.mayRead(ctx, name) {
			return nil, apierrors.NewForbidden(corev1.Resource("secrets"), name, errors.New("etcdroll lacks the permission"))
		}
		return c.api.Secret(ctx, namespace, name)
	})
}

func (c *objectCache) ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	return once(c.configMaps, name, func() (*corev1.ConfigMap, error) { return c.api.ConfigMap(ctx, namespace, name) })
}

// finder is for objects that a pod of the StatefulSet names. etcdroll works without the permission to read them.
func (c *objectCache) finder(ctx context.Context, namespace string) func(kind, name string) successor.Object {
	return func(kind, name string) successor.Object {
		data := map[string][]byte{}
		var err error
		switch kind {
		case "Secret":
			var secret *corev1.Secret
			if secret, err = c.Secret(ctx, namespace, name); err == nil {
				data = secret.Data
			}
		case "ConfigMap":
			var m *corev1.ConfigMap
			if m, err = c.ConfigMap(ctx, namespace, name); err == nil {
				maps.Copy(data, m.BinaryData)
				for key, text := range m.Data {
					data[key] = []byte(text)
				}
			}
		case "ServiceAccount":
			_, err = once(c.accounts, name, func() (*corev1.ServiceAccount, error) { return c.api.ServiceAccount(ctx, namespace, name) })
		default:
			return successor.Object{}
		}
		switch {
		case err == nil:
			return successor.Object{Exists: snapshot.Yes, Data: data}
		case apierrors.IsNotFound(err):
			return successor.Object{Exists: snapshot.No}
		case !apierrors.IsForbidden(err):
			c.err = cmp.Or(c.err, fmt.Errorf("get %s %s/%s: %w", kind, namespace, name, err))
		}
		return successor.Object{}
	}
}

// volumeReader is the part of JobReader that finds the volume of a claim.
type volumeReader interface {
	Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error)
	Volume(ctx context.Context, name string) (*corev1.PersistentVolume, error)
}

// volumeFinder gives an empty spec for a claim whose volume is missing or may not be read.
func (c *objectCache) volumeFinder(ctx context.Context, namespace string) func(claim string) corev1.PersistentVolumeSpec {
	volumes := map[string]answer[corev1.PersistentVolume]{}
	return func(name string) (unknown corev1.PersistentVolumeSpec) {
		api, readsVolumes := c.api.(volumeReader)
		if !readsVolumes {
			return unknown
		}
		volume, err := ifReadable(once(volumes, name, func() (*corev1.PersistentVolume, error) {
			claim, err := api.Claim(ctx, namespace, name)
			if err != nil || claim.Spec.VolumeName == "" {
				return nil, err
			}
			return api.Volume(ctx, claim.Spec.VolumeName)
		}))
		if err != nil {
			c.err = cmp.Or(c.err, fmt.Errorf("get the volume of claim %s/%s: %w", namespace, name, err))
		}
		if volume == nil {
			return unknown
		}
		return volume.Spec
	}
}
