package successor

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// requiredObjects checks that Kubernetes can create and start the new pod. An evicted pod may get an old revision,
// and deployment tools prune what only that revision uses.
func (c *comparison) requiredObjects() {
	before, inTemplate := podspec.RequiredObjects(c.old.Spec()), podspec.RequiredObjects(&c.Template.Spec.Template.Spec)
	for _, ref := range podspec.RequiredObjects(c.next.Spec()) {
		whole, what := podspec.KeyRef{Kind: ref.Kind, Name: ref.Name}, ref.Kind+" "+ref.Name
		mayBePruned := !slices.Contains(inTemplate, whole)
		if ref.Kind == "PriorityClass" && c.Template.Spec.Template.Spec.PriorityClassName == "" {
			mayBePruned = false // the pod has the default class of the cluster
		}
		isRoutine := slices.Contains(before, ref) && !mayBePruned && !c.Evicts
		if isRoutine && ref.Kind != "ConfigMap" && ref.Kind != "ServiceAccount" {
			continue // etcdroll reads no Secret without a reason
		}
		object := c.Future.Get(ref.Kind, ref.Name)
		_, hasKey := object.Data[ref.Key]
		switch {
		case object.Exists == snapshot.No:
			c.conflict(snapshot.CodeObjectMissing, ref.Name, "the new %s would need %s, which does not exist", c.pod(), what)
		case object.Exists == snapshot.Yes && ref.Key != "" && !hasKey:
			c.conflict(snapshot.CodeObjectMissing, ref.Name, "the new %s would need %s, which does not exist", c.pod(), ref)
			c.latest().SafeWay = "add that key, or correct its name in the pod template"
		case object.Exists == snapshot.Unknown:
			c.notChecked("whether " + what + " exists")
		}
	}
}
