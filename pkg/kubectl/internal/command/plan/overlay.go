package plan

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/differences"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// unappliedRevision stands for the name that Kubernetes will give to a new template.
const unappliedRevision = "proposed"

// afterApply returns the StatefulSet as etcdroll would find it after the manifest was applied. It keeps the
// replicas and the lock, because the gates judge the members that exist. earlier has the known revisions.
func afterApply(live, proposed *appsv1.StatefulSet, earlier revisions.List) *appsv1.StatefulSet {
	set := live.DeepCopy()
	metav1.SetMetaDataLabel(&set.ObjectMeta, keys.LabelManaged, "true")
	for _, key := range []string{keys.AnnotationConfig, keys.AnnotationOverride, keys.AnnotationRelease} {
		if value, has := proposed.Annotations[key]; has {
			metav1.SetMetaDataAnnotation(&set.ObjectMeta, key, value)
		}
	}
	if dropsSettings(live, proposed) {
		delete(set.Annotations, keys.AnnotationConfig)
	}
	set.Spec.Template, set.Spec.VolumeClaimTemplates = proposed.Spec.Template, proposed.Spec.VolumeClaimTemplates
	set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: proposed.Spec.UpdateStrategy.Type}
	if set.Spec.UpdateStrategy.Type != appsv1.OnDeleteStatefulSetStrategyType {
		set.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: live.Spec.Replicas}
		if r := proposed.Spec.UpdateStrategy.RollingUpdate; r != nil {
			set.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable = r.MaxUnavailable
		}
	}
	if differences.IsNew(live.Spec.Template, proposed.Spec.Template) {
		set.Status.UpdateRevision = cmp.Or(earlierRevision(earlier, proposed), unappliedRevision)
	}
	return set
}

func dropsSettings(live, proposed *appsv1.StatefulSet) bool {
	_, has := proposed.Annotations[keys.AnnotationConfig]
	return !has && historyOf(live).fateOf("metadata", "annotations", keys.AnnotationConfig).takesDefault()
}

// earlierRevision finds the revision to which the manifest goes back, because the pods that still run it stay.
func earlierRevision(list revisions.List, proposed *appsv1.StatefulSet) string {
	hasItsTemplate := func(name string) bool { return !differences.IsNew(list[name].Template, proposed.Spec.Template) }
	return lookup.First(lookup.SortedKeys(list), hasItsTemplate)
}

// overlay shows the cluster with the objects of the files in place of its own.
type overlay struct {
	observe.API
	set   *appsv1.StatefulSet
	files manifest.Objects
}

func (o overlay) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	_, now, err := o.API.GetStatefulSet(ctx, namespace, name)
	return o.set, now, err
}

func (o overlay) ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error) {
	if m, err := o.files.ConfigMap(namespace, name); !apierrors.IsNotFound(err) {
		return m, manifest.Refusal(err)
	}
	return o.API.ConfigMap(ctx, namespace, name)
}

var errUnreadable = errors.New("it cannot be read before the manifests are applied")

func (o overlay) Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error) {
	proposed, err := o.files.Secret(namespace, name)
	if err != nil && !apierrors.IsNotFound(err) {
		return nil, manifest.Refusal(err)
	}
	live, liveErr := o.API.Secret(ctx, namespace, name)
	switch {
	case proposed != nil && liveErr == nil: // an apply keeps the annotation that allows its use
		proposed.Annotations = labels.Merge(live.Annotations, proposed.Annotations)
		return proposed, nil
	case proposed != nil:
		return proposed, nil
	case apierrors.IsNotFound(liveErr) && o.files.Creates("Secret", namespace, name):
		return nil, apierrors.NewForbidden(corev1.Resource("secrets"), name, errUnreadable)
	}
	return live, liveErr
}

func (o overlay) ServiceAccount(ctx context.Context, namespace, name string) (*corev1.ServiceAccount, error) {
	if o.files.Creates("ServiceAccount", namespace, name) {
		return &corev1.ServiceAccount{}, nil
	}
	return o.API.ServiceAccount(ctx, namespace, name)
}

func (o overlay) EachService(ctx context.Context, namespace string, visit func(*corev1.Service)) error {
	proposed, _ := o.files.Services(namespace) // a note names the faulty ones
	isReplaced := map[string]bool{}
	for _, service := range proposed {
		isReplaced[service.Name] = true
		visit(service)
	}
	return o.API.EachService(ctx, namespace, func(service *corev1.Service) {
		if !isReplaced[service.Name] {
			visit(service)
		}
	})
}

func (o overlay) Budgets(ctx context.Context, namespace string) ([]policyv1.PodDisruptionBudget, error) {
	live, err := o.API.Budgets(ctx, namespace)
	proposed := o.files.Budgets(namespace)
	for i, p := range proposed { // only the status shows that a budget also selects the pods of other workloads
		selectsTheSame := func(b policyv1.PodDisruptionBudget) bool {
			return equality.Semantic.DeepEqual(b.Spec.Selector, p.Spec.Selector)
		}
		proposed[i].Status = lookup.First(live, selectsTheSame).Status
	}
	return withApplied(live, proposed), err
}

// withApplied returns the objects of one kind after an apply.
func withApplied[T any, P interface {
	*T
	GetName() string
}](present, applied []T) []T {
	isReplaced := func(old T) bool {
		return slices.ContainsFunc(applied, func(next T) bool { return P(&next).GetName() == P(&old).GetName() })
	}
	return append(slices.DeleteFunc(slices.Clone(present), isReplaced), applied...)
}
