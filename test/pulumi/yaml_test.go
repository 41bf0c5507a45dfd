package pulumi

import (
	"bytes"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"
)

// A program in YAML cannot use the npm package. Pulumi waits for the annotation that the README shows.
// Cases PU-02 and PU-03 in test/checks/cases.
func TestAProgramInYAMLWaitsForTheRollout(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.writeYAMLProgram("one")
		p.create()
		p.checkConverged("one")
		p.checkPreviewIsClean()

		p.writeYAMLProgram("two")
		p.up().mustSucceed(rolloutTimeout)
		p.checkConverged("two")
		p.checkReport()
		p.checkPreviewIsClean()
	})
}

// writeYAMLProgram writes a Pulumi program with a resource for each object of the manifest. The StatefulSet gets the wait
// expression of docs/reference/pulumi.md.
func (p *project) writeYAMLProgram(note string) {
	p.Helper()
	page, err := os.ReadFile("../../docs/reference/pulumi.md")
	must(p.T, err)
	waitFor := regexp.MustCompile(`pulumi.com/waitFor: "(.*)"`).FindSubmatch(page)
	resources := map[string]any{}
	for documents := utilyaml.NewYAMLOrJSONDecoder(strings.NewReader(p.manifest(note)), 4096); ; {
		var object map[string]any
		if err := documents.Decode(&object); errors.Is(err, io.EOF) {
			break
		} else {
			must(p.T, err)
		}
		kind := object["kind"].(string)
		group := "core/v1"
		if kind == "StatefulSet" {
			group = "apps/v1"
			annotations := object["metadata"].(map[string]any)["annotations"].(map[string]any)
			delete(annotations, "pulumi.com/skipAwait")
			annotations["pulumi.com/waitFor"], annotations["pulumi.com/timeoutSeconds"] = string(waitFor[1]), "180"
		}
		delete(object, "kind")
		delete(object, "apiVersion")
		resources[strings.ToLower(kind)] = map[string]any{"type": "kubernetes:" + group + ":" + kind, "properties": object}
	}
	program, err := yaml.Marshal(map[string]any{"name": "etcd", "runtime": "yaml", "resources": resources})
	must(p.T, err)
	p.write("Pulumi.yaml", string(bytes.TrimSpace(program)))
}
