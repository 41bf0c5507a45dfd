package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/successor"
)

// readServices keeps only the Services that select a running pod.
func (o *Observer) readServices(ctx context.Context, s *Observation, present, future *objectCache) (list []successor.Service, isComplete bool) {
	if o.MayListServices != nil && !o.MayListServices(ctx) {
		return nil, false
	}
	selectsAPod := func(service *corev1.Service) bool {
		return slices.ContainsFunc(s.PodObjects, func(p *corev1.Pod) bool { return p != nil && podspec.Selects(service, p.Labels) })
	}
	live := map[string]*corev1.Service{}
	if present != future {
		present.eachService(ctx, s.Target.Namespace, func(service *corev1.Service) {
			if selectsAPod(service) {
				live[service.Name] = service
			}
		})
	}
	isComplete = future.eachService(ctx, s.Target.Namespace, func(service *corev1.Service) {
		if selectsAPod(service) || live[service.Name] != nil {
			list = append(list, successor.Service{Present: live[service.Name], Future: service})
		}
	})
	slices.SortFunc(list, func(a, b successor.Service) int { return cmp.Compare(a.Future.Name, b.Future.Name) })
	return list, isComplete
}

func (c *objectCache) eachService(ctx context.Context, namespace string, visit func(*corev1.Service)) (isComplete bool) {
	err := c.api.EachService(ctx, namespace, visit)
	if err != nil && !apierrors.IsForbidden(err) {
		c.err = cmp.Or(c.err, fmt.Errorf("list services in %s: %w", namespace, err))
	}
	return err == nil
}
