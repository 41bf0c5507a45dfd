package engines

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/fluxcd/pkg/apis/kustomize"
	"github.com/fluxcd/pkg/runtime/cel"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

const recipes = "../../../config/gitops/"

func load(t *testing.T, file string, into any) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, into); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
}

// recordedSets returns the StatefulSets that test/gitops has recorded, by file name.
func recordedSets(t *testing.T) map[string]*unstructured.Unstructured {
	t.Helper()
	files, err := filepath.Glob("../testdata/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no recorded StatefulSets: %v", err)
	}
	sets := map[string]*unstructured.Unstructured{}
	for _, file := range files {
		set := &unstructured.Unstructured{}
		load(t, file, &set.Object)
		// The engines expect integers, but the YAML library returns floats.
		set.Object = withIntegers(set.Object).(map[string]any)
		sets[strings.TrimSuffix(filepath.Base(file), ".yaml")] = set
	}
	return sets
}

func withIntegers(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for key := range v {
			v[key] = withIntegers(v[key])
		}
	case []any:
		for i := range v {
			v[i] = withIntegers(v[i])
		}
	case float64:
		if v == float64(int64(v)) {
			return int64(v)
		}
	}
	return v
}

// fluxCheck returns the health check of the recipe for Flux.
func fluxCheck(t *testing.T) *cel.StatusEvaluator {
	t.Helper()
	var k struct {
		Spec struct {
			HealthCheckExprs []kustomize.CustomHealthCheck `json:"healthCheckExprs"`
		} `json:"spec"`
	}
	load(t, recipes+"flux/etcd.yaml", &k)
	if len(k.Spec.HealthCheckExprs) != 1 {
		t.Fatalf("%d checks", len(k.Spec.HealthCheckExprs))
	}
	e, err := cel.NewStatusEvaluator(&k.Spec.HealthCheckExprs[0].HealthCheckExpressions)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func fluxStatus(t *testing.T, e *cel.StatusEvaluator, set *unstructured.Unstructured) status.Status {
	t.Helper()
	result, err := e.Evaluate(t.Context(), set)
	if err != nil {
		t.Fatalf("after this error, Flux would wait until its timeout: %v", err)
	}
	return result.Status
}

func TestFluxUnderstandsOtherStates(t *testing.T) {
	e := fluxCheck(t)
	for _, v := range otherStates(t) {
		if got := fluxStatus(t, e, v.set); got != v.flux {
			t.Errorf("%s: %s, want %s", v.name, got, v.flux)
		}
	}
}

// The recipe must not change the result for StatefulSets that etcdroll does not manage.
func TestFluxTreatsUnmanagedSetsAsWithoutTheRecipe(t *testing.T) {
	e := fluxCheck(t)
	for name, set := range unmanagedSets(t) {
		want, err := status.Compute(set)
		if err != nil {
			t.Fatal(err)
		}
		if got := fluxStatus(t, e, set); got != want.Status {
			t.Errorf("%s: %s, want %s (%s)", name, got, want.Status, want.Message)
		}
	}
}
