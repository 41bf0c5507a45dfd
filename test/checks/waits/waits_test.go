// Package waits tests the wait expressions of the documents with the libraries of kubectl and Pulumi.
package waits

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/theory/jsonpath"
	kubectl "k8s.io/client-go/util/jsonpath"
)

// documented returns what the pattern captures in this page of docs.
func documented(t *testing.T, page, pattern string) string {
	text, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if found == nil {
		t.Fatalf("docs/%s does not contain %s", page, pattern)
	}
	return string(found[1])
}

// set returns a StatefulSet as JSON.
func set(updateRevision string, annotations map[string]any) map[string]any {
	metadata := map[string]any{"name": "etcd"}
	if annotations != nil {
		metadata["annotations"] = annotations
	}
	status := map[string]any{}
	if updateRevision != "" {
		status["updateRevision"] = updateRevision
	}
	return map[string]any{"metadata": metadata, "status": status}
}

const convergedRevision = "etcdroll.dev/converged-revision"

// Cases PU-02, PU-03 and PU-04 in test/checks/cases.
func TestPulumiWaitsForTheRevision(t *testing.T) {
	raw := documented(t, "reference/pulumi.md", `pulumi.com/waitFor: "jsonpath=\{(.*)\}"`)
	path, err := jsonpath.Parse("$" + raw)
	if err != nil {
		t.Fatalf("%s: %v", raw, err)
	}
	for name, c := range map[string]struct {
		object map[string]any
		done   bool
	}{
		"converged at the revision":     {set("b", map[string]any{convergedRevision: "b"}), true},
		"converged at another revision": {set("b", map[string]any{convergedRevision: "a"}), false},
		"never converged":               {set("b", map[string]any{"other": "b"}), false},
		"no annotations at all":         {set("b", nil), false},
		"no revision on either side":    {set("", map[string]any{"other": "x"}), false},
		"no status yet":                 {set("", map[string]any{convergedRevision: "a"}), false},
		"empty on both sides":           {map[string]any{"metadata": map[string]any{"annotations": map[string]any{}}, "status": map[string]any{}}, false},
	} {
		selected := path.Select(c.object)
		if got := len(selected) > 0; got != c.done {
			t.Errorf("%s: done %t, selected %v", name, got, selected)
		}
	}
}

// Cases PU-03 and PU-04 in test/checks/cases.
func TestKubectlWaitsForTheToken(t *testing.T) {
	raw := documented(t, "gitops.md", `--for=jsonpath='(\{.*\})'=v42`)
	if !strings.Contains(raw, `etcdroll\.dev/converged`) {
		t.Fatalf("dots in the key must be escaped: %s", raw)
	}
	path := kubectl.New("wait").AllowMissingKeys(true)
	if err := path.Parse(raw); err != nil {
		t.Fatalf("%s: %v", raw, err)
	}
	for name, c := range map[string]struct {
		annotations map[string]any
		want        string
	}{
		"the token":      {map[string]any{"etcdroll.dev/converged": "v42"}, "v42"},
		"the last token": {map[string]any{"etcdroll.dev/converged": "v41"}, "v41"},
		"none":           {map[string]any{convergedRevision: "b"}, ""},
	} {
		results, err := path.FindResults(set("b", c.annotations))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := ""
		if len(results) > 0 && len(results[0]) > 0 {
			got, _ = results[0][0].Interface().(string)
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// Case GO-04 in test/checks/cases.
func TestTheDocumentsWarnOfBuiltInWaits(t *testing.T) {
	documented(t, "gitops.md", "(Do not rely on the tools' own checks)")
}
