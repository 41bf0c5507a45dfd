package dependencies

import (
	"os/exec"
	"strings"
	"testing"
)

// Go compiles client-go again for each set of module versions. With an empty cache, that
// takes minutes each time.
func TestModulesShareTheCompiledClientGo(t *testing.T) {
	versions := func(folder string) string {
		list := exec.CommandContext(t.Context(), "go", "list", "-C", folder, "-deps", "-f",
			"{{with .Module}}{{.Path}} {{with .Replace}}{{.Version}}{{else}}{{.Version}}{{end}}{{end}}", "k8s.io/client-go/kubernetes")
		out, err := list.Output()
		if err != nil {
			t.Fatalf("%v: %v", list, err)
		}
		return string(out)
	}
	want := versions(root)
	for _, folder := range []string{"test/nodes/binaries/coredns", "test/nodes"} {
		for line := range strings.Lines(versions(root + "/" + folder)) {
			if !strings.Contains(want, line) {
				t.Errorf("%s/go.mod has %s but etcdroll's go.mod has another version. Use the same one.", folder, strings.TrimSpace(line))
			}
		}
	}
}
