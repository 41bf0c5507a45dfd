package manifest

import (
	"cmp"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// Objects are the objects in the files, as far as etcdroll needs their kinds.
type Objects struct {
	list []metav1.Object
}

// StatefulSets returns the StatefulSets in the order of the files.
func (o Objects) StatefulSets() []*appsv1.StatefulSet {
	var sets []*appsv1.StatefulSet
	for _, object := range o.list {
		if set, ok := object.(*appsv1.StatefulSet); ok {
			sets = append(sets, set)
		}
	}
	return sets
}

func get[T metav1.Object](o Objects, resource, namespace, name string) (T, error) {
	for _, object := range o.list {
		if found, ok := object.(T); ok && found.GetNamespace() == namespace && found.GetName() == name {
			return found, nil
		}
	}
	var none T
	return none, apierrors.NewNotFound(corev1.Resource(resource), name)
}

// ConfigMap returns a ConfigMap of the files, or the error NotFound.
func (o Objects) ConfigMap(namespace, name string) (*corev1.ConfigMap, error) {
	return get[*corev1.ConfigMap](o, "configmaps", namespace, name)
}

// placeholder matches what a repository has instead of a secret value: text that sops
// encrypted, and references that Argo CD, Flux, Helm or Vault replace.
var placeholder = regexp.MustCompile(`^\s*(ENC\[|<[^>]+>|\$\{|\{\{|vault:|ref\+)`)

// Secret returns a Secret of the files. One that another tool fills later counts as missing.
func (o Objects) Secret(namespace, name string) (*corev1.Secret, error) {
	secret, err := get[*corev1.Secret](o, "secrets", namespace, name)
	if err != nil {
		return nil, err
	}
	secret = secret.DeepCopy()
	if secret.Data == nil {
		secret.Data = map[string][]byte{}
	}
	for key, text := range secret.StringData { // the API server merges it into data, too
		secret.Data[key] = []byte(text)
	}
	for _, value := range secret.Data {
		if placeholder.Match(value) {
			return nil, apierrors.NewNotFound(corev1.Resource("secrets"), name)
		}
	}
	return secret, nil
}

// Budgets returns the PodDisruptionBudgets of the namespace. Manifests have no status, so
// Budgets computes it as if that many pods were healthy.
func (o Objects) Budgets(namespace string, pods int) []policyv1.PodDisruptionBudget {
	var list []policyv1.PodDisruptionBudget
	for _, object := range o.list {
		if budget, ok := object.(*policyv1.PodDisruptionBudget); ok && budget.Namespace == namespace {
			withStatus := *budget
			withStatus.Status = policyv1.PodDisruptionBudgetStatus{
				ObservedGeneration: budget.Generation,
				DisruptionsAllowed: int32(allowedDisruptions(budget.Spec, pods)),
			}
			list = append(list, withStatus)
		}
	}
	return list
}

// allowedDisruptions returns how many pods may be down if all are healthy. It rounds
// percentages up, as Kubernetes does.
func allowedDisruptions(spec policyv1.PodDisruptionBudgetSpec, pods int) int {
	limit := cmp.Or(spec.MaxUnavailable, spec.MinAvailable)
	if limit == nil {
		return 0
	}
	const roundUp = true
	allowed, err := intstr.GetScaledValueFromIntOrPercent(limit, pods, roundUp)
	if err != nil {
		return 0
	}
	if spec.MaxUnavailable == nil { // the limit says how many must stay
		allowed = pods - allowed
	}
	return max(0, allowed)
}
