package observe

import (
	"context"
	"crypto/tls"
	"log/slog"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/successor"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Read makes an observation without any request, from a StatefulSet and pods that the caller already has. The function
// pod returns the pod with this name, or nil if there is none. If pod itself is nil, the result has no pods. Do not act on
// the result, because the objects may be outdated.
func Read(set *appsv1.StatefulSet, pod func(name string) *corev1.Pod, now time.Time) roll.Observed {
	s := &Observation{Target: events.Target{Namespace: set.Namespace, Name: set.Name}, Object: set}
	s.Now, s.Set, s.Limits = now, ToSet(set), snapshot.DefaultLimits()
	withoutLog := Observer{Log: slog.New(slog.DiscardHandler)}
	withoutLog.copyMetadata(s)
	s.Unauthenticated = s.Status.Unauthenticated // only the function knows this, so take what it wrote last
	s.Template = podspec.Template(set, podspec.NoConfigMaps)
	for i := 0; pod != nil && i < s.Set.PodCount(); i++ {
		s.Pods = append(s.Pods, Pod(pod(s.Set.PodName(i)), set.UID))
	}
	return s.Observed
}

// ReadWhole is Read for objects that are recent and whole. It also compares the version of etcd in each pod with the
// template's, so that roll.WithoutFunction can judge an eviction.
func ReadWhole(set *appsv1.StatefulSet, pods map[string]*corev1.Pod, now time.Time) roll.Observed {
	o := Read(set, func(name string) *corev1.Pod { return pods[name] }, now)
	c := successor.Cluster{Template: set, Running: make([]*appsv1.StatefulSet, len(o.Pods))}
	o.Successors = make([]snapshot.Successor, len(o.Pods))
	for i, pod := range o.Pods {
		if pod.Owned {
			c.Running[i] = podspec.AsTemplate(set, pods[o.Set.PodName(i)])
		}
		o.Successors[i].HigherMinor, o.Successors[i].MayChangeMinor = c.CompareMinor(i)
	}
	return o
}

// Measure reads everything, even what the decision does not need, so that kubectl etcdroll can show it. Only the function may
// act on a decision, because it checks the other pods and the leader once more right before.
func (o *Observer) Measure(ctx context.Context, target events.Target) (*Observation, roll.Decision, error) {
	s, err := o.readSetAndPods(ctx, target, roll.Intent{Kind: roll.Check})
	if err != nil {
		return nil, roll.Decision{}, err
	}
	if !s.Set.Managed || s.Set.Deleting { // readSetAndPods has read neither pods nor settings
		return s, roll.Next(s.Observed), nil
	}
	s.forPerson = true
	s.Schedule.NextEnds = s.Settings.Windows.NextEnd(s.Now)
	s.Unauthenticated = s.Status.Unauthenticated // the plugin cannot know this setting of the function
	if err := o.readMembersAndBudgets(ctx, s); err != nil {
		return nil, roll.Decision{}, err
	}
	if err := o.askRights(ctx, s, -1); err != nil {
		return nil, roll.Decision{}, err
	}
	return o.readUntilDecided(ctx, s)
}

// AskMembersAgain returns a copy of the observation with new answers of the members. kubectl etcdroll status --watch
// calls it every second, so it sends no request to the API server.
func (s *Observation) AskMembersAgain(ctx context.Context) *Observation {
	again := *s
	if s.connection.API != nil { // nil if the settings or the credentials are invalid
		again.probe(ctx)
	}
	return &again
}

// TLSConfig lets kubectl etcdroll adopt check the certificates in a manifest. It returns the certificate with which
// etcdroll would connect, and the name that it would expect in the certificate of the first member. It returns nil if
// there are no members, or if they serve plain HTTP.
func (s *Observation) TLSConfig() *tls.Config {
	if len(s.connection.Endpoints) == 0 {
		return nil
	}
	return s.connection.Endpoints[0].TLS
}
