package successor

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// probation is how long a new pod must be Ready until its changed liveness probes would have killed it. Being Ready
// proves its startup and readiness probes, and so each liveness probe that asks the same.
func probation(old, next *corev1.PodSpec) (longest time.Duration) {
	for _, c := range slices.Concat(next.Containers, next.InitContainers) {
		p := c.LivenessProbe
		before := lookup.Find(slices.Concat(old.Containers, old.InitContainers), func(o corev1.Container) bool { return o.Name == c.Name })
		proves := func(other *corev1.Probe) bool {
			return other != nil && equality.Semantic.DeepEqual(other.ProbeHandler, p.ProbeHandler) && max(1, other.TimeoutSeconds) <= max(1, p.TimeoutSeconds)
		}
		if p == nil || proves(c.ReadinessProbe) || proves(c.StartupProbe) || proves(ptr.Deref(before, corev1.Container{}).LivenessProbe) {
			continue
		}
		each := time.Duration(max(cmp.Or(p.PeriodSeconds, 10), p.TimeoutSeconds))
		longest = max(longest, (time.Duration(p.InitialDelaySeconds)+each*time.Duration(cmp.Or(p.FailureThreshold, 3)+1))*time.Second)
	}
	return longest
}
