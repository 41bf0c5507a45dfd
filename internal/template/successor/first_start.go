package successor

import (
	"cmp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// CheckFirstStart adds to the results of CompareNewMembers why a member would not start, or not become Ready. It runs
// the usual checks against an etcd without any setting, so that each setting of the template counts as changed.
func (c *Cluster) CheckFirstStart(results []snapshot.Successor) {
	// No running pod shows whether admission adds a container, which may serve the port of a probe.
	c.HasInjected = true
	for i := range results {
		next := c.running(i)
		if next.Etcd.Container == nil {
			continue
		}
		plain := podspec.MemberOf(withoutSettings(c.Template, next.Etcd.Container), i, podspec.NoConfigMaps)
		found, result := c.runChecks(i, plain, next, rollout.Start{}), &results[i]
		for _, conflict := range found.Conflicts {
			if preventsStart(conflict, next) {
				result.Conflicts = append(result.Conflicts, conflict)
			}
		}
		doubts := comparison{Cluster: c, index: i, old: plain, next: next, isNewMember: true}
		doubts.rootUser()
		doubts.tools(nil, next.Etcd.Container)
		for _, f := range newFlaws(probeFlaws(next, false), probeFlaws(next, c.HasInjected)) {
			doubts.warn("the %s can pass only if the image or admission adds a listener: %s", f.kind, f.what)
		}
		if why := bootstrapFlaw(next); why != "" {
			doubts.warn("%s may not start, unless it has data already: %s", doubts.pod(), why)
		}
		if isCutOffFromPeers(next) {
			doubts.warn("etcd listens for its peers only on loopback, so the members may not reach each other, unless a proxy helps. "+
				"Give --%s an address such as 0.0.0.0", listenFlag)
		}
		result.Warnings = append(result.Warnings, doubts.result.Warnings...)
		result.NotChecked = append(result.NotChecked, found.NotChecked...)
	}
}

func isCutOffFromPeers(m podspec.Member) bool {
	hasPeers := strings.Contains(m.Value("initial-cluster").Text, ",")
	return hasPeers && m.IsExact() && m.IsCertain(listenFlag) && isOnlyLocal(cmp.Or(m.Value(listenFlag).Text, defaultPeers))
}

func withoutSettings(set *appsv1.StatefulSet, etcd *corev1.Container) *appsv1.StatefulSet {
	plain := *set
	plain.Spec.Template.Spec = corev1.PodSpec{Containers: []corev1.Container{{Name: etcd.Name, Image: etcd.Image, Command: []string{"etcd"}}}}
	return &plain
}

// preventsStart is false for the conflicts with a stored state, which a new member lacks.
func preventsStart(conflict snapshot.Conflict, m podspec.Member) bool {
	switch conflict.Code {
	case snapshot.CodeFlagsInvalid:
		// Before 3.4, etcd may only log that a flag shadows a variable.
		toleratesShadows := release.Lacks(m.Image().Version, release.RejectsShadowedVariables)
		return !toleratesShadows || !slices.Contains(m.Etcd.Shadowed, conflict.Kind)
	case snapshot.CodeDataNotWritable:
		return conflict.Kind == "readOnly"
	case snapshot.CodeCommandCannotRun:
		return conflict.Kind == "runAsNonRoot"
	case snapshot.CodeQuotaTooSmall, snapshot.CodeProbeCannotPass, snapshot.CodeObjectMissing, snapshot.CodeMemoryTooLow:
		return true
	}
	return false
}
