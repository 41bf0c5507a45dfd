package plan

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin"
)

// deployers are the field managers that apply whole manifests with an ordinary update. They remove what their last
// manifest had, also if another tool has created the StatefulSet.
var deployers = []string{"kubectl-client-side-apply", "helm", "argocd-controller", "argocd-application-controller"}

// withFieldsOfOthers adds to the manifest the annotations, labels and variables that other tools, such as Reloader or
// kubectl set env, have added to the pod template. An apply leaves them alone.
func withFieldsOfOthers(live, written *appsv1.StatefulSet) *appsv1.StatefulSet {
	set, applied := written.DeepCopy(), lastApplied(live).Spec.Template
	template := &set.Spec.Template
	for _, fields := range fieldsOfOthers(live) {
		has := func(path ...string) bool {
			_, found, _ := unstructured.NestedFieldNoCopy(fields, append([]string{"f:spec", "f:template"}, path...)...)
			return found
		}
		keep := func(field string, present, last, next map[string]string) map[string]string {
			kept := map[string]string{}
			for key, value := range present {
				if _, wasApplied := last[key]; !wasApplied && has("f:metadata", field, "f:"+key) {
					kept[key] = value
				}
			}
			maps.Copy(kept, next)
			return kept
		}
		template.Annotations = keep("f:annotations", live.Spec.Template.Annotations, applied.Annotations, template.Annotations)
		template.Labels = keep("f:labels", live.Spec.Template.Labels, applied.Labels, template.Labels)
		for i := range template.Spec.Containers {
			c := &template.Spec.Containers[i]
			for _, variable := range variablesOf(live.Spec.Template, c.Name) {
				isSame := func(other corev1.EnvVar) bool { return other.Name == variable.Name }
				isOurs := slices.ContainsFunc(slices.Concat(c.Env, variablesOf(applied, c.Name)), isSame)
				if !isOurs && has("f:spec", "f:containers", itemNamed(c.Name), "f:env", itemNamed(variable.Name), "f:name") {
					c.Env = append(c.Env, variable)
				}
			}
		}
	}
	return set
}

// fieldsOfOthers returns the managedFields of each manager that certainly does not deploy the StatefulSet.
func fieldsOfOthers(live *appsv1.StatefulSet) (all []map[string]any) {
	for _, entry := range live.ManagedFields {
		var fields map[string]any
		if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		_, hasCreatedIt, _ := unstructured.NestedFieldNoCopy(fields, "f:spec", "f:selector")
		mayDeploy := hasCreatedIt || entry.Operation == metav1.ManagedFieldsOperationApply || slices.Contains(deployers, entry.Manager)
		isUndoneByFlux := plugin.IsAppliedByFlux(live) && strings.HasPrefix(entry.Manager, "kubectl")
		if !mayDeploy && !isUndoneByFlux {
			all = append(all, fields)
		}
	}
	return all
}

func variablesOf(template corev1.PodTemplateSpec, container string) []corev1.EnvVar {
	if c := lookup.Find(template.Spec.Containers, func(c corev1.Container) bool { return c.Name == container }); c != nil {
		return c.Env
	}
	return nil
}

// itemNamed is the key of an item of a list in managedFields.
func itemNamed(name string) string {
	key, _ := json.Marshal(map[string]string{"name": name}) // strings always encode
	return "k:" + string(key)
}
