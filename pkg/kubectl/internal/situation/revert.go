package situation

import (
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
)

// revertTo takes nil for a revision that could not be read.
func revertTo(set *appsv1.StatefulSet, earlier *revisions.Revision) advice.Advice {
	switch {
	case earlier == nil:
		return install.Revert(set, 0)
	case !fitsImmutableFields(WithTemplate(set, earlier.Template)):
		return advice.Say("The earlier template does not fit the claim templates or the selector, so to go back, see " +
			runbook.Address + "recreate-the-statefulset")
	}
	return install.Revert(set, earlier.Number)
}

// fitsImmutableFields is what the API server demands of a template beside its own validity. A StatefulSet that was created
// again adopts the revisions of its predecessor, which may have had other claim templates or another selector.
func fitsImmutableFields(set *appsv1.StatefulSet) bool {
	selector, err := metav1.LabelSelectorAsSelector(set.Spec.Selector)
	return len(podspec.UndefinedVolumes(set)) == 0 && err == nil && selector.Matches(labels.Set(set.Spec.Template.Labels))
}

// WithTemplate returns a shallow copy.
func WithTemplate(set *appsv1.StatefulSet, template corev1.PodTemplateSpec) *appsv1.StatefulSet {
	other := *set
	other.Spec.Template = template
	return &other
}
