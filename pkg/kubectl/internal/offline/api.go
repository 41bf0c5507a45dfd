package offline

import (
	"context"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// API replaces the API server for one StatefulSet. It has the objects of the files.
type API struct {
	Set     *appsv1.StatefulSet
	Objects manifest.Objects

	// Pods are those that Running has made.
	Pods []*corev1.Pod
	// Faults are those of the objects that were asked for. Read them only after an observation.
	Faults []error

	// Several objects are read at once.
	mu sync.Mutex
}

// Cluster returns a cluster that has only this API, and in which no member answers.
func (a *API) Cluster() *plugin.Cluster {
	members := func(snapshot.Limits) members.API { return noMembers{} }
	return &plugin.Cluster{Namespace: a.Set.Namespace, API: a, Clock: time.Now, Members: members}
}

// asMissing records the fault of an object, and lets the object count as missing. Only later is it known whether
// the StatefulSet runs etcd, and so whether the fault matters.
func (a *API) asMissing(err error) error {
	if err == nil || apierrors.IsNotFound(err) {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Contains(a.Faults, err) {
		a.Faults = append(a.Faults, err)
	}
	return apierrors.NewNotFound(corev1.Resource("objects"), "")
}

func (a *API) GetStatefulSet(context.Context, string, string) (*appsv1.StatefulSet, time.Time, error) {
	return a.Set, time.Now(), nil
}

func (a *API) Pod(_ context.Context, _, name string) (*corev1.Pod, error) {
	for _, pod := range a.Pods {
		if pod.Name == name {
			return pod, nil
		}
	}
	return nil, apierrors.NewNotFound(corev1.Resource("pods"), name)
}

func (*API) Node(_ context.Context, name string) (*corev1.Node, error) {
	return nil, apierrors.NewNotFound(corev1.Resource("nodes"), name)
}

func (a *API) ConfigMap(_ context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	configMap, err := a.Objects.ConfigMap(namespace, name)
	return configMap, a.asMissing(err)
}

func (a *API) Secret(_ context.Context, namespace, name string) (*corev1.Secret, error) {
	secret, err := a.Objects.Secret(namespace, name)
	return secret, a.asMissing(err)
}

func (a *API) ServiceAccount(_ context.Context, namespace, name string) (*corev1.ServiceAccount, error) {
	if a.Objects.Creates("ServiceAccount", namespace, name) {
		return &corev1.ServiceAccount{}, nil
	}
	return nil, apierrors.NewNotFound(corev1.Resource("serviceaccounts"), name)
}

// EachService leaves out the faulty ones, because no cluster would have accepted them.
func (a *API) EachService(_ context.Context, namespace string, visit func(*corev1.Service)) error {
	services, _ := a.Objects.Services(namespace)
	for _, service := range services {
		visit(service)
	}
	return nil
}

func (a *API) Budgets(_ context.Context, namespace string) ([]policyv1.PodDisruptionBudget, error) {
	return a.Objects.Budgets(namespace), nil
}

func (*API) Events(context.Context, string, string) ([]corev1.Event, error) { return nil, nil }

// MayDeletePods returns false, because manifests do not show it.
func (*API) MayDeletePods(context.Context, string) (bool, error) { return false, nil }

// noMembers replaces the connection to etcd.
type noMembers struct{ members.API }

func (noMembers) Probe(context.Context, []etcd.Endpoint, etcd.Credentials) etcd.Reading {
	return etcd.Reading{}
}
