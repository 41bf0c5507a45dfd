package plan

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// judgeServices is for a change of the Service itself. That takes effect at once, so no gate could hold it back. The
// error is for a Service of the members that can no longer be applied.
func (s sides) judgeServices(p *proposal, one pair) error {
	exposure := func(set *appsv1.StatefulSet) podspec.Exposure {
		return podspec.MemberOf(set, 0, podspec.NoConfigMaps).Exposure()
	}
	oldPod, newPod := exposure(one.older), exposure(one.newer)
	older, _ := s.older.Services(one.older.Namespace)
	newer, faults := s.newer.Services(one.newer.Namespace)
	for _, before := range older {
		after := lookup.Find(newer, func(other *corev1.Service) bool { return other.Name == before.Name })
		namesThePods := before.Name == one.newer.Spec.ServiceName && before.Spec.ClusterIP == corev1.ClusterIPNone
		switch {
		case !namesThePods && !oldPod.IsServedBy(before):
		case !s.newer.Creates("Service", before.Namespace, before.Name):
			p.warn(fmt.Sprintf("Service %s leads to the members, and only --against has it. Make sure that your tool does not prune it while it is in use", before.Name))
		case after == nil:
			return manifest.Refusal(faults[before.Name])
		case namesThePods && (*after).Spec.ClusterIP != corev1.ClusterIPNone:
			p.warn(fmt.Sprintf("Service %s gives the pods their DNS names only with clusterIP: None. Keep that field", before.Name))
		case oldPod.IsServedBy(before) && !oldPod.IsServedBy(*after) && !newPod.IsServedBy(*after):
			p.warn(fmt.Sprintf("Service %s would lead to no member as soon as it is applied. Check its selector and its ports", before.Name))
		case namesThePods && before.Spec.PublishNotReadyAddresses && !(*after).Spec.PublishNotReadyAddresses:
			p.warn(fmt.Sprintf("Service %s would give a pod its DNS name only once it is Ready, but a member may need that name to become Ready. "+
				"Keep publishNotReadyAddresses: true", before.Name))
		}
	}
	return nil
}
