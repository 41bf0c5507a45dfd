package guard_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/etcdroll/etcdroll/"

// computing are our packages that only compute. They use no network, files or clock.
var computing = []string{
	module + "pkg/guard", module + "pkg/roll",
	module + "internal/snapshot", module + "internal/snapshot/quorum", module + "internal/rollout", module + "internal/rollout/repeat",
	module + "internal/advice", module + "internal/deletion", module + "internal/release", module + "internal/lookup",
}

// allowedImports are those, and what else they may use.
var allowedImports = append([]string{
	module + "internal/release/etcdflags", module + "internal/advice/runbook", module + "internal/safetext",
	"k8s.io/apimachinery/pkg/util/sets", "k8s.io/apimachinery/pkg/util/version",
	"cmp", "crypto/sha256", "encoding/json", "errors", "fmt", "maps", "math", "path", "reflect", "regexp",
	"slices", "sort", "strconv", "strings", "time", "unicode", "unicode/utf8",
}, computing...)

// The packages guard and roll decide whether a pod is replaced. Their decisions must depend only on their input,
// so that a test can repeat each of them.
func TestGuardAndRollImportOnlyPackagesThatCompute(t *testing.T) {
	args := append([]string{"list", "-f", `{{.ImportPath}} {{join .Imports " "}}`}, computing...)
	out, err := exec.Command("go", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		for _, imported := range fields[1:] {
			if !slices.Contains(allowedImports, imported) {
				t.Errorf("%s imports %s", fields[0], imported)
			}
		}
	}
}

// Both packages get the time from their caller, so that tests can choose it.
func TestGuardAndRollReadNoClock(t *testing.T) {
	forbidden := []string{"time.Now", "time.Since", "time.Until", "time.After", "time.Sleep", "time.Tick", "time.NewTimer"}
	for _, dir := range []string{".", "../roll", "../../internal/snapshot", "../../internal/rollout"} {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatalf("find the sources in %s: %v, %d files", dir, err, len(files))
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(file, func(n ast.Node) bool {
				if selector, ok := n.(*ast.SelectorExpr); ok && slices.Contains(forbidden, types.ExprString(selector)) {
					t.Errorf("%s calls %s", name, types.ExprString(selector))
				}
				return true
			})
		}
	}
}
