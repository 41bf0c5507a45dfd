package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/successor"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// readServices keeps only the Services that select a running pod.
func (o *Observer) readServices(ctx context.Context, s *Observation, present, future *objectCache) (list []successor.Service, isComplete bool) {
	if o.MayListServices != nil && !o.MayListServices(ctx) {
		return nil, false
	}
	live := map[string]*corev1.Service{}
	if present != future {
		present.eachService(ctx, s.Target.Namespace, func(service *corev1.Service) {
			if s.hasPodIn(service) {
				live[service.Name] = service
			}
		})
	}
	isComplete = future.eachService(ctx, s.Target.Namespace, func(service *corev1.Service) {
		if s.hasPodIn(service) || live[service.Name] != nil {
			list = append(list, successor.Service{Present: live[service.Name], Future: service})
		}
	})
	slices.SortFunc(list, func(a, b successor.Service) int { return cmp.Compare(a.Future.Name, b.Future.Name) })
	return list, isComplete
}

// servicesTimeout keeps a slow list from using up the time of an eviction.
const servicesTimeout = time.Second

// namesMayBeOlder says that the Services could end a wait for DNS caches, so that they are worth a read.
func (s *Observation) namesMayBeOlder() bool {
	hoped := s.Snapshot
	hoped.Baseline = s.Record.Baseline()
	waiting := len(guard.AwaitingDNS(hoped))
	hoped.DNS.PublishesUnready = true
	return len(guard.AwaitingDNS(hoped)) < waiting
}

// publishesUnready asks each headless Service of the pods, because clients may use any. If they cannot be read, the wait
// for DNS caches is only longer.
func (o *Observer) publishesUnready(ctx context.Context, s *Observation) bool {
	ctx, cancel := context.WithTimeout(ctx, servicesTimeout)
	defer cancel()
	namesThePods, all := false, true
	err := cmp.Or(o.Optional, o.API).EachService(ctx, s.Target.Namespace, func(service *corev1.Service) {
		if service.Spec.ClusterIP == corev1.ClusterIPNone && s.hasPodIn(service) {
			namesThePods = namesThePods || service.Name == s.Object.Spec.ServiceName
			all = all && service.Spec.PublishNotReadyAddresses
		}
	})
	return err == nil && namesThePods && all
}

func (s *Observation) hasPodIn(service *corev1.Service) bool {
	return slices.ContainsFunc(s.PodObjects, func(p *corev1.Pod) bool { return p != nil && podspec.Selects(service, p.Labels) })
}

func (c *objectCache) eachService(ctx context.Context, namespace string, visit func(*corev1.Service)) (isComplete bool) {
	err := c.api.EachService(ctx, namespace, visit)
	if err != nil && !apierrors.IsForbidden(err) {
		c.err = cmp.Or(c.err, fmt.Errorf("list services in %s: %w", namespace, err))
	}
	return err == nil
}
