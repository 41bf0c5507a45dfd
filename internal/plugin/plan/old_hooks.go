package plan

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// excuseOldHooks passes the apply with which the remedy for a harmful hook begins. Under OnDelete, Kubernetes stops no
// pod, and neither does etcdroll while one has the hook.
func (p *proposal) excuseOldHooks(ctx context.Context, c change) {
	isOnDelete := func(set *appsv1.StatefulSet) bool {
		return set.Spec.UpdateStrategy.Type == appsv1.OnDeleteStatefulSetStrategyType
	}
	// The owner of such a StatefulSet expects etcdroll to replace the pods, and must learn that it will not.
	expectsRollout := isOnDelete(c.live) && !p.Unguarded
	if !isOnDelete(c.proposed) || expectsRollout {
		return
	}
	cluster, maps := c.after(nil), podspec.ConfigMaps{}
	for _, name := range podspec.UsedObjects("ConfigMap", &c.proposed.Spec.Template.Spec) {
		if m, err := cluster.ConfigMap(ctx, p.Namespace, name); err == nil {
			maps[name] = m.Data
		}
	}
	if len(podspec.Template(c.proposed, maps).Risks) > 0 {
		return
	}
	before := len(p.Findings)
	p.excuse("this apply restarts no pod. Go on with "+podspec.StopHookGuide+" because of ",
		func(f finding) bool { return f.Code == guard.CodeRestartRisk })
	if len(p.Findings) < before {
		p.doubt = "you must replace the members yourself"
	}
}
