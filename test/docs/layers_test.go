package docs

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

func TestEachPackageHasAJobAndImportsOnlyLowerLayers(t *testing.T) {
	page, err := os.ReadFile("../../CONTRIBUTING.md")
	if err != nil {
		t.Fatal(err)
	}
	const module = "github.com/etcdroll/etcdroll/"
	layers := map[string]int{}
	for _, row := range regexp.MustCompile("(?m)^\\| (\\d+) \\| `(\\S+)` \\| .+ \\|$").FindAllStringSubmatch(string(page), -1) {
		layers[module+row[2]], _ = strconv.Atoi(row[1])
	}
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, module+"pkg/...", module+"internal/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	packages := 0
	for line := range strings.Lines(string(out)) {
		packages++
		names := strings.Fields(line)
		if layers[names[0]] == 0 {
			t.Errorf("CONTRIBUTING.md lacks %s", names[0])
		}
		for _, imported := range names[1:] {
			if strings.HasPrefix(imported, module) && (layers[imported] == 0 || layers[imported] >= layers[names[0]]) {
				t.Errorf("%s imports %s, which is not in a lower layer", names[0], imported)
			}
		}
	}
	if packages != len(layers) {
		t.Errorf("CONTRIBUTING.md has %d packages, and the code %d", len(layers), packages)
	}
}
