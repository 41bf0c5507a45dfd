package docs

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const (
	module = "github.com/etcdroll/etcdroll/"
	plugin = "pkg/kubectl/internal/"
	// commands stands for each folder in it, so no command imports another.
	commands = plugin + "command/"
)

// layers has all packages of the product, from the lowest layer up.
var layers = [][]string{
	{
		"internal/keys", "internal/lookup", "internal/oldnames", "internal/safetext", "internal/advice/runbook",
		"internal/release", "internal/release/etcdflags", "internal/snapshot/quorum", "internal/rollout/repeat",
		"internal/settings/window", "internal/template/certificates", "internal/template/script",
		"internal/server", "internal/server/apiclock", "internal/server/commandline",
	},
	{"internal/snapshot", "internal/deletion", "internal/stored/ownership"},
	{"internal/rollout", "internal/advice", "internal/template/podspec", "internal/fixture"},
	{"internal/settings", "internal/template/differences", "internal/template/rehearsal", "internal/template/successor"},
	{"internal/stored"},
	{"internal/stored/patch", "internal/diagnosis"},

	{"pkg/guard", "pkg/etcd", "pkg/events"},
	{
		"pkg/roll", "pkg/etcd/members", "pkg/etcd/probe", "pkg/events/otlp",
		"pkg/observe/claims", "pkg/observe/clusterdns", "pkg/observe/credentials", "pkg/observe/observetest",
	},
	{"pkg/observe", "pkg/fn/lastcheck", "pkg/trigger/webhook"},
	{"pkg/fn", "pkg/trigger"},
	{"pkg/fn/apiserver"},
	{"pkg/fn/serve"},

	{plugin + "terminal", plugin + "reach", plugin + "netpolicy"},
	{plugin + "plugin"},
	{plugin + "check", plugin + "manifest", plugin + "revisions", plugin + "volumes"},
	{plugin + "install", plugin + "offline"},
	{plugin + "situation"},
	{plugin + "evidence", plugin + "render"},
	{plugin + "past"},
	{commands},
	{"pkg/kubectl"},
}

// layerOf returns -1 for a package that has none.
func layerOf(name string) int {
	layer := slices.IndexFunc(layers, func(names []string) bool { return slices.Contains(names, name) })
	if layer < 0 && strings.HasPrefix(name, commands) {
		return layerOf(commands)
	}
	return layer
}

func TestEachPackageHasAJobAndImportsOnlyLowerLayers(t *testing.T) {
	const format = `{{.ImportPath}} {{len .Doc}} {{join .Imports " "}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-f", format, module+"pkg/...", module+"internal/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	packages := []string{commands}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		name, lengthOfComment, imports := strings.TrimPrefix(fields[0], module), fields[1], fields[2:]
		packages = append(packages, name)
		if layerOf(name) < 0 {
			t.Errorf("give %s a layer in test/checks/docs/layers_test.go", name)
		}
		if lengthOfComment == "0" {
			t.Errorf("%s needs a package comment that says its job", name)
		}
		for _, path := range imports {
			imported, isOurs := strings.CutPrefix(path, module)
			if isOurs && (layerOf(imported) < 0 || layerOf(imported) >= layerOf(name)) {
				t.Errorf("%s imports %s, which is not in a lower layer", name, imported)
			}
		}
	}
	for _, name := range slices.Concat(layers...) {
		if !slices.Contains(packages, name) {
			t.Errorf("%s has a layer, but does not exist", name)
		}
	}
}

func TestNothingInInternalImportsPkg(t *testing.T) {
	const format = `{{.ImportPath}} {{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-f", format, module+"internal/...").Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("no packages: %v", err)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		for _, path := range fields[1:] {
			if strings.HasPrefix(path, module+"pkg/") {
				t.Errorf("%s or one of its tests imports %s", fields[0], path)
			}
		}
	}
}
