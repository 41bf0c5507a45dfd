package adopt

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// readServices returns none if it cannot read all. They only make the advice more exact.
func readServices(ctx context.Context, api observe.API, namespace string) (list []corev1.Service) {
	reader, canRead := api.(observe.ServiceReader)
	if !canRead || reader.EachService(ctx, namespace, func(s *corev1.Service) { list = append(list, *s) }) != nil {
		return nil
	}
	return list
}

// governingService gives the pods their DNS names. It is nil if it was not found.
func (f adoptFacts) governingService() *corev1.Service {
	return lookup.Find(f.services, func(s corev1.Service) bool { return s.Name == f.set.Spec.ServiceName })
}

// mayHaveClusterIP takes the Services for incomplete if they lack the governing one.
func (f adoptFacts) mayHaveClusterIP() bool {
	pod := f.member.Exposure()
	leadsToEtcd := func(s corev1.Service) bool { return !podspec.IsHeadless(&s) && pod.IsServedBy(&s) }
	return f.governingService() == nil || slices.ContainsFunc(f.services, leadsToEtcd)
}
