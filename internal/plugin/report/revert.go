package report

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/plugin/install"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// revertTo takes nil for a revision that could not be read.
func revertTo(set *appsv1.StatefulSet, earlier *revisions.Revision) guard.Advice {
	switch {
	case earlier == nil:
		return install.Revert(set, 0)
	case !fitsImmutableFields(earlier.Template, set.Spec):
		return guard.Say("The earlier template does not fit the claim templates or the selector, so to go back, see " +
			runbook.Address + "recreate-the-statefulset")
	}
	return install.Revert(set, earlier.Number)
}

// fitsImmutableFields is what the API server demands of a template beside its own validity. A StatefulSet that was created
// again adopts the revisions of its predecessor, which may have had other claim templates or another selector.
func fitsImmutableFields(template corev1.PodTemplateSpec, spec appsv1.StatefulSetSpec) bool {
	lacked := sets.New[string]()
	for _, c := range slices.Concat(template.Spec.InitContainers, template.Spec.Containers) {
		for _, mount := range c.VolumeMounts {
			lacked.Insert(mount.Name)
		}
	}
	for _, volume := range template.Spec.Volumes {
		lacked.Delete(volume.Name)
	}
	for _, claim := range spec.VolumeClaimTemplates {
		lacked.Delete(claim.Name)
	}
	selector, err := metav1.LabelSelectorAsSelector(spec.Selector)
	return len(lacked) == 0 && err == nil && selector.Matches(labels.Set(template.Labels))
}
