// Package upgrade rolls out a change to an etcd cluster while three kinds of client use it, and measures what
// they notice. The benchmark uses it.
package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// Options describe an etcd cluster.
type Options struct {
	Client    kubernetes.Interface
	DNSCache  time.Duration // of the Kubernetes cluster
	Namespace string        // etcdroll must be installed there
	Name      string        // of the StatefulSet

	Method    Method
	Version   string // of etcd, at first
	Megabytes int    // of data
	// Modify changes the StatefulSet before it is created. It can be nil.
	Modify func(*appsv1.StatefulSet)
}

// Members is how many members each cluster has.
const Members = 3

// Cluster is a running etcd cluster. It can be measured several times, one rollout after the other.
type Cluster struct {
	Options
	Observer *observer.Observer
	set      *etcdset.Set
}

// Rollout says what to measure.
type Rollout struct {
	Change          func(*corev1.PodTemplateSpec)
	Leader          int // index of the leader at the start; pod 2 is replaced first
	WritesPerSecond int // of each client

	// Drain takes the place of Change. It gets the nodes of the members.
	Drain func(ctx context.Context, nodes []string) error

	// Disturb begins a fault before the clients connect. It can be nil. The context ends with the measurement.
	Disturb func(context.Context, *observer.Observer) error
	// For is how long to measure a rollout that need not finish. With 0, the measurement ends with the rollout.
	For time.Duration
	// Recover ends the harm of the change after For, while the measurement goes on. It can be nil.
	Recover func(context.Context) error
	// Serial adds the two serial clients.
	Serial bool
	// Timeout is for a rollout that must finish, but needs longer than most.
	Timeout time.Duration
}

// Result is what happened during a rollout.
type Result struct {
	Began time.Time
	// Took is the time until all pods are updated and Ready, and etcdroll has marked the StatefulSet as converged. It
	// is 0 if the rollout did not finish.
	Took time.Duration
	// LastEviction is the time until a drain has evicted all members.
	LastEviction time.Duration
	// Rounds is how often a drain with pauses has asked for the last pod.
	Rounds int

	Writes writer.Stats
	Worst  string // the kind of client with the longest pause
	Lost   writer.Losses
	Report observer.Report

	WithoutWrites  time.Duration // the sum of the noticeable pauses of the worst client, also of a serial one
	Serial, Recipe Felt
}

const (
	startTimeout   = 4 * time.Minute
	rolloutTimeout = 6 * time.Minute
	// recoveryTimeout is how long after the rollout a pause is still measured.
	recoveryTimeout = time.Minute
	// warmUp is how long the clients write before the rollout.
	warmUp = 2 * time.Second
)

// Create creates a cluster and fills it.
func Create(ctx context.Context, o Options) (c *Cluster, err error) {
	c = &Cluster{Options: o}
	c.set, err = etcdset.Create(ctx, o.Client, etcdset.Options{
		Namespace: o.Namespace, Name: o.Name, Replicas: Members, Version: o.Version, ClusterIP: true,
		Native: !o.Method.Etcdroll, Config: o.Method.config(), Modify: func(s *appsv1.StatefulSet) {
			o.Method.configure(s)
			if o.Modify != nil {
				o.Modify(s)
			}
		}})
	if err != nil {
		return nil, err
	}
	if o.Method.Budget {
		if err := c.createBudget(ctx); err != nil {
			return nil, err
		}
	}
	if c.Observer, err = observer.StartCheap(ctx, o.Client, o.Namespace, o.Name); err != nil {
		return nil, err
	}
	if err := c.fill(ctx); err != nil {
		c.Remove(ctx)
		return nil, err
	}
	return c, nil
}

func (c *Cluster) fill(ctx context.Context) error {
	if err := c.Observer.Until(ctx, startTimeout, "the members do not start", observer.View.AllUp); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	// Members can be Ready before they have a leader, and their names can be missing in the DNS cache.
	if err := poll(ctx, startTimeout, func() bool { return c.set.MoveLeader(ctx, 0) == nil }); err != nil {
		return fmt.Errorf("the members elect no leader: %w", err)
	}
	return c.Fill(ctx, c.Megabytes)
}

// Fill writes this much data.
func (c *Cluster) Fill(ctx context.Context, megabytes int) error {
	return writer.Fill(ctx, c.endpoints(), megabytes, 30<<10)
}

// endpoints has the names of the pods.
func (c *Cluster) endpoints() (urls []string) {
	for _, host := range c.set.HostNames() {
		urls = append(urls, fmt.Sprintf("http://%s.cluster.local:%d", host, etcdset.ClientPort))
	}
	return urls
}

// Measure makes one rollout. It fails if etcd loses an acknowledged write.
func (c *Cluster) Measure(ctx context.Context, rollout Rollout) (Result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := c.WaitUntilAtRest(ctx); err != nil {
		return Result{}, err
	}
	if err := c.set.MoveLeader(ctx, rollout.Leader); err != nil {
		return Result{}, err
	}
	if rollout.Disturb != nil {
		if err := rollout.Disturb(ctx, c.Observer); err != nil {
			return Result{}, err
		}
	}
	clients, err := writer.StartClients(ctx, c.set, rollout.WritesPerSecond)
	if err != nil {
		return Result{}, err
	}
	roll := func() (Result, error) {
		time.Sleep(warmUp)
		return c.roll(ctx, rollout, clients)
	}
	var r Result
	if rollout.Serial {
		r, err = c.withSerialClients(ctx, rollout.WritesPerSecond, roll)
	} else {
		r, err = roll()
	}
	return r, errors.Join(err, clients.Stop(ctx))
}

// WaitUntilAtRest waits until Measure can begin at once.
func (c *Cluster) WaitUntilAtRest(ctx context.Context) error {
	if err := poll(ctx, startTimeout, c.atRest); err != nil {
		return fmt.Errorf("the cluster is not ready for a rollout: %w; %s", err, c.Observer.View())
	}
	return nil
}

// atRest says whether the pods are so old that no method would wait for them before its first step. Otherwise the
// duration would include a wait for the cluster's creation, or for the last rollout.
func (c *Cluster) atRest() bool {
	ages := c.Observer.ReadyFor()
	waits := max(c.DNSCache, time.Duration(max(c.Method.Cooldown, c.Method.MinReady))*time.Second)
	return c.Finished(c.Observer.View()) && ages[0] > waits && ages[1] > dnscache.Reconnected(c.DNSCache)
}

// Finished says that all pods are updated and Ready, and that etcdroll agrees.
func (c *Cluster) Finished(v observer.View) bool {
	return v.AllUpdated() && v.AllUp() && (!c.Method.Etcdroll || v.Converged())
}

func (c *Cluster) roll(ctx context.Context, rollout Rollout, clients writer.Clients) (r Result, err error) {
	mark, oldRevision := c.Observer.Mark(), c.Observer.Set().UpdateRevision
	r.Began = time.Now()
	finished := func(v observer.View) bool { return v.Set.UpdateRevision != oldRevision && c.Finished(v) }
	if rollout.Drain != nil {
		finished = c.Finished
		r.LastEviction, err = c.drain(ctx, rollout.Drain)
	} else {
		err = c.set.Edit(ctx, rollout.Change)
	}
	if err != nil {
		return r, err
	}
	timeout := cmp.Or(rollout.For, rollout.Timeout, rolloutTimeout)
	if err := c.Observer.Until(ctx, timeout, "the rollout does not finish", finished); err == nil {
		r.Took = time.Since(r.Began)
	} else if rollout.For == 0 || ctx.Err() != nil {
		return r, err
	}
	time.Sleep(max(writer.WriteTimeout, rollout.For-time.Since(r.Began))) // a write of the last moment can still fail
	if rollout.Recover != nil {
		if err := rollout.Recover(ctx); err != nil {
			return r, fmt.Errorf("recover: %w; %s", err, c.Observer.View())
		}
	}
	end := time.Now()
	// After a timeout, the pause counts as far as it has come.
	_ = poll(ctx, recoveryTimeout, func() bool { return clients.Writing(end) })
	if r.Report, err = c.Observer.Report(mark); err != nil {
		return r, err
	}
	r.Writes = clients.Stats(r.Began)
	r.Worst = slices.MaxFunc(clients, func(a, b *writer.Client) int {
		return cmp.Compare(a.Stats(r.Began).LongestPause.Took, b.Stats(r.Began).LongestPause.Took)
	}).Kind
	for _, client := range clients {
		r.WithoutWrites = max(r.WithoutWrites, withoutWrites(client.Stats(r.Began)))
	}
	r.Lost = clients.Losses(ctx)
	return r, nil
}

func poll(ctx context.Context, timeout time.Duration, done func() bool) error {
	return wait.PollUntilContextTimeout(ctx, 250*time.Millisecond, timeout, true, func(context.Context) (bool, error) { return done(), nil })
}

// Remove deletes the cluster with its data, so that it does not slow down the next one.
func (c *Cluster) Remove(ctx context.Context) {
	c.Observer.Stop()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	now := int64(0)
	selector := metav1.ListOptions{LabelSelector: "app=" + c.Name}
	_ = c.Client.AppsV1().StatefulSets(c.Namespace).Delete(ctx, c.Name, metav1.DeleteOptions{})
	_ = c.Client.CoreV1().Pods(c.Namespace).DeleteCollection(ctx, metav1.DeleteOptions{GracePeriodSeconds: &now}, selector)
	_ = c.Client.CoreV1().PersistentVolumeClaims(c.Namespace).DeleteCollection(ctx, metav1.DeleteOptions{}, selector)
}
