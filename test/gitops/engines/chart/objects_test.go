package chart

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"
)

// parse decodes the objects of a manifest. An unknown or repeated field fails the test.
func parse(t *testing.T, manifest string) map[string]runtime.Object {
	t.Helper()
	objects := map[string]runtime.Object{}
	for document := range strings.SplitSeq("\n"+manifest, "\n---\n") {
		var head metav1.PartialObjectMetadata
		must(t, yaml.Unmarshal([]byte(document), &head))
		if head.Kind == "" {
			continue // only comments
		}
		if strings.HasPrefix(head.Kind, "ValidatingAdmissionPolicy") { // kustomize adds a namespace, which has no effect
			head.Namespace = ""
		}
		name := head.Kind + " " + head.Namespace + "/" + head.Name
		object, err := scheme.Scheme.New(head.GroupVersionKind())
		if group := head.GroupVersionKind().Group; strings.HasSuffix(group, ".knative.dev") || group == "monitoring.coreos.com" {
			name, object, err = head.Kind+"."+group+" "+head.Namespace+"/"+head.Name, &unstructured.Unstructured{}, nil
		}
		must(t, err)
		if err := yaml.UnmarshalStrict([]byte(document), object); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, document)
		}
		object.(metav1.Object).SetNamespace(head.Namespace)
		if objects[name] != nil {
			t.Fatalf("%s is there twice", name)
		}
		objects[name] = object
	}
	return objects
}

// normalized returns the objects as text, without differences that have no effect.
func normalized(t *testing.T, objects map[string]runtime.Object) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for name, object := range objects {
		switch object := object.(type) {
		case *corev1.Namespace: // helm install --create-namespace creates it
			continue
		case *corev1.ConfigMap:
			if strings.HasPrefix(object.Name, "etcdroll-namespaces") { // the chart has this list in the containers
				continue
			}
		case *appsv1.Deployment:
			normalize(t, &object.Spec.Template.Spec.Containers[0], object.Namespace, objects)
		case *unstructured.Unstructured:
			if object.GetKind() == "Service" {
				c := &podOf(t, object).Spec.Containers[0]
				normalize(t, c, object.GetNamespace(), objects)
				fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c)
				must(t, err)
				must(t, unstructured.SetNestedSlice(object.Object, []any{fields}, "spec", "template", "spec", "containers"))
			}
		}
		text, err := yaml.Marshal(object)
		must(t, err)
		texts[name] = string(text)
	}
	return texts
}

// normalize gives the variables of a container the values that they have at run time.
func normalize(t *testing.T, c *corev1.Container, namespace string, objects map[string]runtime.Object) {
	t.Helper()
	c.Image = strings.TrimSuffix(c.Image, ":latest")
	var env []corev1.EnvVar
	expand := strings.NewReplacer()
	for _, variable := range c.Env {
		if variable.Name == "POD_NAMESPACE" { // Kubernetes expands it only in later variables
			expand = strings.NewReplacer("$(POD_NAMESPACE)", namespace)
			continue
		}
		if from := variable.ValueFrom; from != nil && from.ConfigMapKeyRef != nil {
			list, found := objects["ConfigMap "+namespace+"/"+from.ConfigMapKeyRef.Name].(*corev1.ConfigMap)
			if !found || variable.Value != "" {
				t.Fatalf("the pod cannot start with this variable: %+v", variable)
			}
			variable = corev1.EnvVar{Name: variable.Name, Value: list.Data[from.ConfigMapKeyRef.Key]}
		}
		variable.Value = expand.Replace(variable.Value)
		env = append(env, variable)
	}
	slices.SortFunc(env, func(a, b corev1.EnvVar) int { return cmp.Compare(a.Name, b.Name) })
	c.Env = env
}

// podOf returns a copy of the pod template of a Deployment or a Knative Service. An unknown field fails the test.
func podOf(t *testing.T, object runtime.Object) *corev1.PodTemplateSpec {
	t.Helper()
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	must(t, err)
	template, _, err := unstructured.NestedMap(fields, "spec", "template")
	must(t, err)
	unstructured.RemoveNestedField(template, "spec", "containerConcurrency")
	unstructured.RemoveNestedField(template, "spec", "timeoutSeconds")
	pod := &corev1.PodTemplateSpec{}
	must(t, runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(template, pod, true))
	return pod
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
