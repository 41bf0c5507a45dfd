package chart

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

var (
	modes        = []string{"direct", "knative", "broker"}
	knativeModes = modes[1:]
)

const (
	triggerKey         = "Deployment etcdroll/etcdroll-trigger"
	functionKey        = "Deployment etcdroll/etcdroll-roll-fn"
	knativeFunctionKey = "Service.serving.knative.dev etcdroll/etcdroll-roll-fn"
)

// installation has rendered objects of the namespace etcdroll, by the keys of parse.
type installation struct {
	*testing.T
	objects map[string]runtime.Object
}

// install renders the chart in one mode.
func install(t *testing.T, mode, values string) installation {
	t.Helper()
	all := map[string]any{}
	must(t, yaml.Unmarshal([]byte(values), &all))
	withMode := map[string]any{"mode": mode}
	maps.Copy(withMode, all)
	text, err := yaml.Marshal(withMode)
	must(t, err)
	manifest, _, err := render(load(t, chartDir), string(text))
	must(t, err)
	return installation{t, parse(t, manifest)}
}

func (in installation) get(key string) runtime.Object {
	in.Helper()
	if in.objects[key] == nil {
		in.Fatalf("%s is not among %q", key, slices.Sorted(maps.Keys(in.objects)))
	}
	return in.objects[key]
}

// as returns one object as its Go type.
func as[T runtime.Object](in installation, key string) T {
	in.Helper()
	object, ok := in.get(key).(T)
	if !ok {
		in.Fatalf("%s is a %T", key, in.get(key))
	}
	return object
}

func (in installation) trigger() *corev1.PodTemplateSpec { return podOf(in.T, in.get(triggerKey)) }

func (in installation) function() *corev1.PodTemplateSpec {
	if service := in.objects[knativeFunctionKey]; service != nil {
		return podOf(in.T, service)
	}
	return podOf(in.T, in.get(functionKey))
}

// env returns each value that the pod has for a variable.
func (in installation) env(pod *corev1.PodTemplateSpec, name string) (values []string) {
	normalize(in.T, &pod.Spec.Containers[0], "etcdroll", in.objects)
	for _, variable := range pod.Spec.Containers[0].Env {
		if variable.Name == name {
			values = append(values, variable.Value)
		}
	}
	return values
}

// keys returns the keys that begin with the prefix.
func (in installation) keys(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(in.objects)), func(key string) bool { return !strings.HasPrefix(key, prefix) })
}

func (in installation) want(what string, got, want any) {
	in.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		in.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestEachModeInstallsTheSameAsItsFolderOfConfig(t *testing.T) {
	for _, mode := range knativeModes {
		for _, c := range cases {
			if first := c.kustomizations[0]; !strings.Contains(first, "config/direct") || strings.Contains(first, "patches:") {
				continue // the patches are for Deployments
			}
			t.Run(mode+"/"+c.name, func(t *testing.T) {
				kustomizations := slices.Clone(c.kustomizations)
				kustomizations[0] = strings.Replace(kustomizations[0], "config/direct", "config/"+mode, 1)
				wantSameParts(t, mode, c.values, kustomizations)
			})
		}
	}
}

func TestEachModeHasTheLockPolicy(t *testing.T) {
	for _, mode := range modes {
		install(t, mode, ``).get("ValidatingAdmissionPolicyBinding /etcdroll-lock-etcdroll")
	}
}

// PodSpecMask of Knative Serving allows these fields without a feature flag. It refuses others even if
// they are empty.
func TestTheKnativeServiceNeedsNoFeatureFlag(t *testing.T) {
	for _, mode := range knativeModes {
		in := install(t, mode, `{namespaces: [a, b], evictions: true, tokenReview: true, fixedUser: false, imagePullSecrets: [{name: r}],
			podLabels: {a: b}, webhook: {hostNetwork: true, port: 10271}}`)
		spec, _, err := unstructured.NestedMap(as[*unstructured.Unstructured](in, knativeFunctionKey).Object, "spec", "template", "spec")
		must(t, err)
		in.want("the fields", slices.Sorted(maps.Keys(spec)),
			[]string{"containerConcurrency", "containers", "imagePullSecrets", "serviceAccountName", "timeoutSeconds"})
		for _, variable := range in.function().Spec.Containers[0].Env {
			if variable.ValueFrom != nil {
				t.Errorf("%s has no plain value", variable.Name)
			}
		}
	}
}

func TestTheKnativeFunctionHasItsValuesAndStillScalesToZero(t *testing.T) {
	for _, mode := range knativeModes {
		in := install(t, mode, `{logLevel: debug, function: {replicas: 3, env: {A: b}, resources: {limits: {memory: 1Gi}}}}`)
		pod := in.function()
		in.want("min-scale", pod.Annotations["autoscaling.knative.dev/min-scale"], "0")
		in.want("max-scale", pod.Annotations["autoscaling.knative.dev/max-scale"], "3")
		in.want("the memory limit", pod.Spec.Containers[0].Resources.Limits.Memory().String(), "1Gi")
		in.want("A", in.env(pod, "A"), []string{"b"})
		in.want("the log level", in.env(pod, "ETCDROLL_LOG_LEVEL"), []string{"debug"})

		warm := install(t, mode, `podAnnotations: {autoscaling.knative.dev/min-scale: "1"}`).function()
		in.want("the user's min-scale", warm.Annotations["autoscaling.knative.dev/min-scale"], "1")
	}
}

func TestTheSinkIsInTheDomainOfTheCluster(t *testing.T) {
	for mode, sink := range map[string]string{
		"direct":  "http://etcdroll-roll-fn",
		"knative": "http://etcdroll-roll-fn.etcdroll.svc.corp.example",
		"broker":  "http://broker-ingress.knative-eventing.svc.corp.example/etcdroll/etcdroll",
	} {
		in := install(t, mode, `clusterDomain: corp.example`)
		in.want(mode, in.env(in.trigger(), "ETCDROLL_SINK"), []string{sink})
	}
}
