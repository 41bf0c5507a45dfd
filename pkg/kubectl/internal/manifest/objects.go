package manifest

import (
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Objects are the objects in the files, as far as etcdroll needs their kinds.
type Objects struct {
	entries     []*entry // in the order of the files
	byID        map[id]*entry
	filledLater map[id]bool // objects that will exist, but whose content the files lack
	lookalikes  map[id]string
	notes       []string
	aliased     int // bytes that the YAML aliases of all documents stand for

	// newer is the other side, if these are the older manifests of a change.
	newer map[id]*entry
}

// Of lets ConfigMaps and Secrets of a cluster stand in for manifests.
func Of(configMaps []*corev1.ConfigMap, secrets []*corev1.Secret) Objects {
	o := Objects{byID: map[id]*entry{}}
	for _, m := range configMaps {
		o.add(&entry{id: id{kindConfigMap, m.Namespace, m.Name}, object: m})
	}
	for _, s := range secrets {
		o.add(&entry{id: id{kindSecret, s.Namespace, s.Name}, object: s})
	}
	return o
}

// Notes says what was skipped although the user may expect it to count. A command prints them.
func (o Objects) Notes() []string { return o.notes }

// Creates reports whether the object will exist once the files are applied.
func (o Objects) Creates(kind, namespace, name string) bool {
	return o.byID[id{kind, namespace, name}] != nil || o.filledLater[id{kind, namespace, name}]
}

// WhySkipped is the note on a document that seems to be meant as this object; "" if there is none.
func (o Objects) WhySkipped(kind, namespace, name string) string {
	return o.lookalikes[id{kind, namespace, name}]
}

// StatefulSets returns the StatefulSets in the order of the files.
func (o Objects) StatefulSets() []*appsv1.StatefulSet {
	var sets []*appsv1.StatefulSet
	for _, e := range o.entries {
		if set := e.statefulSet(); set != nil {
			sets = append(sets, set)
		}
	}
	return sets
}

// IsNull says that the manifest of the StatefulSet has null for the field, or for what encloses it. A chart renders that
// for a value that is missing.
func (o Objects) IsNull(set *appsv1.StatefulSet, path []string) bool {
	e := o.byID[id{kindStatefulSet, set.Namespace, set.Name}]
	if e == nil {
		return false
	}
	for length := range path {
		if value, isWritten, _ := unstructured.NestedFieldNoCopy(e.written, path[:length+1]...); isWritten && value == nil {
			return true
		}
	}
	return false
}

func (e *entry) statefulSet() *appsv1.StatefulSet {
	if set, ok := e.object.(*appsv1.StatefulSet); ok && e.fault == nil {
		return set
	}
	return nil
}

// ConfigMap returns a ConfigMap of the files. The error is NotFound, or says why it cannot be used.
func (o Objects) ConfigMap(namespace, name string) (*corev1.ConfigMap, error) {
	e := o.byID[id{kindConfigMap, namespace, name}]
	switch {
	case e == nil:
		return nil, apierrors.NewNotFound(corev1.Resource("configmaps"), name)
	case e.fault != nil:
		return nil, e.fault
	}
	return e.object.(*corev1.ConfigMap), nil
}

// Services returns those of the namespace, and by name the faults of those that cannot be used.
func (o Objects) Services(namespace string) (list []*corev1.Service, faults map[string]error) {
	faults = map[string]error{}
	for _, e := range o.entries {
		switch {
		case e.kind != kindService || e.namespace != namespace:
		case e.fault != nil:
			faults[e.name] = e.fault
		default:
			list = append(list, e.object.(*corev1.Service))
		}
	}
	return list, faults
}

// NetworkPolicies returns those of the namespace. It fails if one is faulty, which may be the one that allows a
// connection.
func (o Objects) NetworkPolicies(namespace string) (list []networkingv1.NetworkPolicy, fault error) {
	for _, e := range o.entries {
		switch {
		case e.kind != kindNetworkPolicy || e.namespace != namespace:
		case e.fault != nil:
			return nil, e.fault
		default:
			list = append(list, *e.object.(*networkingv1.NetworkPolicy))
		}
	}
	return list, nil
}

// Budgets returns the PodDisruptionBudgets of the namespace.
func (o Objects) Budgets(namespace string) []policyv1.PodDisruptionBudget {
	var list []policyv1.PodDisruptionBudget
	for _, e := range o.entries {
		if budget, ok := e.object.(*policyv1.PodDisruptionBudget); ok && e.fault == nil && budget.Namespace == namespace {
			list = append(list, *budget)
		}
	}
	return list
}
