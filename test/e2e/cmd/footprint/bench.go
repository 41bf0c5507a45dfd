package main

import (
	"context"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const (
	startTimeout   = 3 * time.Minute
	rolloutTimeout = 5 * time.Minute
	nextVersion    = "3.7.3" // the StatefulSets start with the minor version before this one
)

// measurement has one installation of etcdroll, and the StatefulSet that it rolls out.
type measurement struct {
	cluster  *cluster.Cluster
	programs product.Programs
	cleanups []func()

	installation      *product.Installation
	function, trigger *product.Part
	timingProxy       *timingProxy
	etcd              *etcdset.Set
	observer          *observer.Observer
}

func (b *measurement) close() {
	for i := len(b.cleanups) - 1; i >= 0; i-- {
		b.cleanups[i]()
	}
}

// install starts the trigger and the function, with the timing proxy between them.
func (b *measurement) install(ctx context.Context, namespace string, secrets ...string) error {
	var err error
	if b.installation, err = product.Install(ctx, b.cluster, b.programs, namespace, false, secrets...); err != nil {
		return err
	}
	if b.function, err = b.installation.StartFunction(); err != nil {
		return err
	}
	b.cleanups = append(b.cleanups, b.function.Stop)
	if b.timingProxy, err = startTimingProxy(b.function.URL); err != nil {
		return err
	}
	b.cleanups = append(b.cleanups, b.timingProxy.Close)
	if b.trigger, err = b.installation.StartTrigger(b.timingProxy.URL); err != nil {
		return err
	}
	b.cleanups = append(b.cleanups, b.trigger.Stop)
	return nil
}

// createSet creates a StatefulSet and waits until etcdroll has marked it as converged.
func (b *measurement) createSet(ctx context.Context, namespace, name string) (*etcdset.Set, *observer.Observer, error) {
	s, err := etcdset.Create(ctx, b.cluster.Client, etcdset.Options{Namespace: namespace, Name: name, Config: etcdset.ShortTimeouts()})
	if err != nil {
		return nil, nil, err
	}
	o, err := observer.StartCheap(ctx, b.cluster.Client, namespace, name)
	if err != nil {
		return nil, nil, err
	}
	b.cleanups = append(b.cleanups, o.Stop)
	return s, o, o.Until(ctx, startTimeout, "etcdroll has not marked the new StatefulSet as converged", observer.View.Converged)
}

// convergedSince says whether the StatefulSet has converged on another revision than this
// one.
func convergedSince(oldRevision string) func(observer.View) bool {
	return func(v observer.View) bool {
		return v.Converged() && v.Set.ObservedGeneration >= v.Set.Generation && v.Set.UpdateRevision != oldRevision
	}
}
