package plan

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
)

func (p *proposal) judgeImmutableFields(live, proposed *appsv1.StatefulSet) {
	remedy := "keep the old value. A tool that replaces the StatefulSet for it, as Pulumi does, stops all members. " +
		wayToRecreate(live, proposed)
	for _, c := range revisions.Differences("spec", immutableFields(live), immutableFields(proposed)) {
		p.Changes = append(p.Changes, c)
		p.find("ImmutableField", remedy, "the API server refuses a change of %s", c.Field)
	}
}

// wayToRecreate offers the recipe only if a new StatefulSet can take over the running pods.
func wayToRecreate(live, proposed *appsv1.StatefulSet) string {
	const restore = ", so see " + diagnosis.Runbooks + "restore-a-snapshot"
	haveSameName := func(a, b corev1.PersistentVolumeClaim) bool { return a.Name == b.Name }
	switch {
	case live.Spec.ServiceName != proposed.Spec.ServiceName:
		return "The members would get other DNS names" + restore
	case !slices.EqualFunc(live.Spec.VolumeClaimTemplates, proposed.Spec.VolumeClaimTemplates, haveSameName):
		return "The running pods have other claims" + restore
	}
	return "To change it while the pods keep running, follow " + diagnosis.Runbooks + "recreate-the-statefulset"
}

func immutableFields(set *appsv1.StatefulSet) map[string]any {
	var claims []map[string]any
	for _, claim := range set.Spec.VolumeClaimTemplates {
		claims = append(claims, map[string]any{"name": claim.Name, "metadata": map[string]string{"name": claim.Name}, "spec": claim.Spec})
	}
	return map[string]any{
		"selector": set.Spec.Selector, "serviceName": set.Spec.ServiceName, "volumeClaimTemplates": claims,
		"podManagementPolicy": cmp.Or(set.Spec.PodManagementPolicy, appsv1.OrderedReadyPodManagement),
	}
}
