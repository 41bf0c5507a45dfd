// Package testbed has an etcd StatefulSet in its own namespace, with its own etcdroll, and
// proxies that can disturb the connections between them.
package testbed

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/test/chaos/apiproxy"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/relay"
)

// Shared is what all testbeds use together.
type Shared struct {
	Cluster          *cluster.Cluster
	ControlPlaneEtcd *observer.ControlPlaneEtcd
	Programs         product.Programs
}

// Testbed is one StatefulSet with its own trigger and function.
type Testbed struct {
	*Shared
	Namespace string
	Shape     plan.Shape
	Trouble   plan.Fault // empty if the round has none
	Features  plan.Features
	Set       *etcdset.Set
	Observer  *observer.Observer

	Installation *product.Installation
	Function     *product.Part
	Trigger      *product.Part
	Relay        *relay.Relay
	EventFaults  EventFaults
	Proxy        *apiproxy.Proxy

	authority *access.Authority
	remove    func()
	closers   []func()
}

// These times are long enough for a busy machine.
const (
	startTimeout    = 2 * time.Minute
	convergeTimeout = time.Minute
)

// starting has a place for each testbed that is being set up. That needs much more of the processors than a rollout,
// and many at once would starve the members of the running rounds.
var starting = make(chan struct{}, 3)

// New creates the StatefulSet of the round, and waits until etcdroll has marked it as
// converged.
func New(ctx context.Context, g *Shared, p plan.Round) (*Testbed, error) {
	starting <- struct{}{}
	defer func() { <-starting }()
	s := &Testbed{Shared: g, Shape: p.Shape, Trouble: p.Trouble(), Features: p.Features}
	var err error
	if s.Namespace, s.remove, err = g.Cluster.Namespace(ctx, "chaos"); err != nil {
		return nil, err
	}
	for _, start := range []func(context.Context) error{s.create, s.createHooks, s.observe, s.allowRepairs, s.install, s.startEtcdroll, s.waitConverged} {
		if err := start(ctx); err != nil {
			s.Close()
			return nil, fmt.Errorf("set up %s: %w", p.Shape, err)
		}
	}
	return s, nil
}

// Close stops everything and deletes the namespace.
func (s *Testbed) Close() {
	for i := len(s.closers) - 1; i >= 0; i-- {
		s.closers[i]()
	}
	s.remove()
}

func (s *Testbed) onClose(f func()) { s.closers = append(s.closers, f) }

func (s *Testbed) observe(ctx context.Context) (err error) {
	if s.Observer, err = s.ControlPlaneEtcd.StartObserver(ctx, s.Namespace, s.Set.Name, s.Set.Access); err == nil {
		s.onClose(s.Observer.Stop)
	}
	return err
}

func (s *Testbed) create(ctx context.Context) error {
	o := etcdset.Options{Namespace: s.Namespace, Name: s.Namespace, Replicas: s.Shape.Members, Config: shortTimeouts(s.Shape), Modify: s.modify, ClusterIP: true,
		// Several rounds share the processors, so a member may not run for a second. With etcd's default of 1 s, the
		// others would then elect a new leader. The heartbeat interval stays a tenth of the election timeout.
		MoreArgs: []string{etcdset.LongElectionTimeout, "--heartbeat-interval=300"}}
	s.prepareForTrouble(&o)
	s.addFeatures(o.Config)
	if s.Shape.TLS {
		if err := s.createCertificates(ctx, &o); err != nil {
			return err
		}
	}
	if s.Shape.Members > 1 {
		if err := s.createBudget(ctx); err != nil {
			return err
		}
	}
	var err error
	s.Set, err = etcdset.Create(ctx, s.Cluster.Client, o)
	return err
}

// shortTimeouts shortens the timeouts of etcdroll, because a rollout mostly waits. The time that etcdroll gives
// clients to reconnect stays as in production.
func shortTimeouts(shape plan.Shape) map[string]any {
	c := etcdset.ShortTimeouts()
	c["readyTimeoutSeconds"], c["healthTimeoutSeconds"] = 120, 90 // longer than the crash of a node
	c["allowDowntime"] = shape.Members < 3
	c["gates"] = map[string]any{"noRecentElection": map[string]any{"quietSeconds": 3}}
	c["steps"] = map[string]any{"candidateUpSeconds": 1, "revisionsPerHour": 40}
	return c
}

func (s *Testbed) modify(set *appsv1.StatefulSet) {
	etcdset.OnePodPerNode(set)
	etcdset.WithEnv("GOMAXPROCS", "1")(&set.Spec.Template) // many members share few processors, and more threads only cost time
	if s.Shape.Parallel {
		set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
	}
	if s.Trouble.Variant == plan.ProbeIgnoresAlarm {
		ignoreAlarm(&set.Spec.Template)
	}
	if s.Shape.OnDelete {
		set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	}
}

func (s *Testbed) createBudget(ctx context.Context) error {
	one := intstr.FromInt32(1)
	_, err := s.Cluster.Client.PolicyV1().PodDisruptionBudgets(s.Namespace).Create(ctx, &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Name: s.Namespace},
		Spec:       policyv1.PodDisruptionBudgetSpec{MaxUnavailable: &one, Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": s.Namespace}}},
	}, metav1.CreateOptions{})
	return err
}

const secretName = "etcd-tls"

func (s *Testbed) createCertificates(ctx context.Context, o *etcdset.Options) error {
	var err error
	if s.authority, err = access.NewAuthority("chaos CA"); err != nil {
		return err
	}
	clientPair, err := s.authority.Issue("tester")
	if err != nil {
		return err
	}
	o.TLSSecret = secretName
	if o.Access.TLS, err = s.authority.ClientConfig(clientPair, o.HostNames()[0]); err != nil {
		return err
	}
	data, err := s.newTLSSecretData(*o)
	if err != nil {
		return err
	}
	_, err = s.Cluster.Client.CoreV1().Secrets(s.Namespace).Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: secretName}, Data: data}, metav1.CreateOptions{})
	return err
}

func (s *Testbed) newTLSSecretData(o etcdset.Options) (map[string][]byte, error) {
	pair, err := s.authority.Issue("etcd", o.HostNames()...)
	return map[string][]byte{"ca.crt": s.authority.PEM, "tls.crt": pair.Cert, "tls.key": pair.Key}, err
}

// ReplaceCertificate replaces the certificate of the members and the function.
func (s *Testbed) ReplaceCertificate(ctx context.Context) error {
	data, err := s.newTLSSecretData(s.Set.Options)
	if err != nil {
		return err
	}
	_, err = s.Cluster.Client.CoreV1().Secrets(s.Namespace).Update(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: secretName}, Data: data}, metav1.UpdateOptions{})
	return err
}
