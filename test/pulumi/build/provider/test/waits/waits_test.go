// Package waits tests the wait expression for Pulumi programs in YAML, with the library of Pulumi's Kubernetes provider.
package waits

import (
	"os"
	"regexp"
	"testing"

	"github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/jsonpath"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	revisionKey = "etcdroll.dev/converged-revision"
	tokenKey    = "etcdroll.dev/converged"
)

// documented returns the wait expression that docs/reference/pulumi.md shows.
func documented(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../../../../../docs/reference/pulumi.md")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`pulumi.com/waitFor: "([^"]+)"`).FindSubmatch(text)
	if found == nil {
		t.Fatal("docs/reference/pulumi.md has no wait expression")
	}
	return string(found[1])
}

// set is a StatefulSet as the API server shows it.
func set(updateRevision string, annotations map[string]any) *unstructured.Unstructured {
	object := map[string]any{"metadata": map[string]any{"name": "etcd"}, "status": map[string]any{}}
	if annotations != nil {
		object["metadata"].(map[string]any)["annotations"] = annotations
	}
	if updateRevision != "" {
		object["status"].(map[string]any)["updateRevision"] = updateRevision
	}
	return &unstructured.Unstructured{Object: object}
}

// situation is a state of the StatefulSet, and whether Pulumi must stop waiting in it.
type situation struct {
	name           string
	updateRevision string
	annotations    map[string]any
	done           bool
}

// check evaluates a wait expression in each situation.
func check(t *testing.T, expression string, situations []situation) {
	t.Helper()
	parsed, err := jsonpath.Parse(expression)
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}
	for _, s := range situations {
		result, err := parsed.Matches(set(s.updateRevision, s.annotations))
		if err != nil {
			t.Errorf("%s: %v", s.name, err)
		}
		if result.Matched != s.done {
			t.Errorf("%s: done %t, want %t", s.name, result.Matched, s.done)
		}
	}
}

// Cases PU-02, PU-03 and PU-04 in test/checks/cases.
func TestThePackageWaitsForTheRevision(t *testing.T) {
	check(t, documented(t), []situation{
		{"converged at the revision", "b", map[string]any{revisionKey: "b"}, true},
		{"converged at another revision", "b", map[string]any{revisionKey: "a"}, false},
		{"never converged", "b", map[string]any{"other": "b"}, false},
		{"no annotations at all", "b", nil, false},
		{"neither: missing equals missing is not enough", "", map[string]any{"other": "x"}, false},
		{"no status yet", "", map[string]any{revisionKey: "a"}, false},
		{"empty on both sides", "", map[string]any{}, false},
	})
}

// This is why etcdroll refuses a release token with "=".
func TestATokenWithAnEqualSignCannotBeAwaited(t *testing.T) {
	if _, err := jsonpath.Parse("jsonpath={.metadata.annotations['" + tokenKey + "']}=aGFzaA=x"); err == nil {
		t.Error("the provider parses it after all")
	}
}
