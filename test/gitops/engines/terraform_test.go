package engines

import (
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclparse"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// This test does not run Terraform. It only parses the file with the parser of Terraform. test/gitops runs
// it with OpenTofu.
func TestTheTerraformFileParsesAndWaitsForTheRelease(t *testing.T) {
	file, diagnostics := hclparse.NewParser().ParseHCLFile(recipes + "terraform/main.tf")
	if diagnostics.HasErrors() {
		t.Fatal(diagnostics)
	}
	for _, resource := range file.Body.(*hclsyntax.Body).Blocks {
		if resource.Type != "resource" || resource.Labels[0] != "terraform_data" {
			continue
		}
		value, diagnostics := resource.Body.Blocks[0].Body.Attributes["command"].Expr.Value(&hcl.EvalContext{})
		if diagnostics.HasErrors() || value.Type() != cty.String {
			t.Fatal(diagnostics)
		}
		want := `kubectl -n "$NAMESPACE" wait "statefulset/$NAME" --timeout=30m --for=jsonpath='{.metadata.annotations.etcdroll\.dev/converged}'="$RELEASE"`
		if got := strings.TrimSpace(value.AsString()); !strings.Contains(got, want) {
			t.Errorf("the command is\n%s\nand lacks\n%s", got, want)
		}
		return
	}
	t.Error("the recipe has no command")
}
