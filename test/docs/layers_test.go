package docs

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// commands stands for each folder in internal/plugin that has no layer of its own, so no command imports another.
const commands = "internal/plugin/"

// layers has all packages of the product, from the lowest layer up.
var layers = [][]string{
	{
		"pkg/events", "pkg/observe/script", "pkg/server", "internal/server/commandline", "internal/state/oldnames",
		"internal/advice/safetext", "internal/lookup", "internal/etcd/etcdflags", "internal/etcd/release",
		"internal/state/window", "internal/state/repeat", "internal/advice/runbook", "internal/etcd/quorum",
	},
	{"pkg/guard", "internal/advice/deletion"},
	{
		"pkg/roll", "pkg/etcd", "pkg/otlp", "internal/template/podspec", "internal/cluster/clusterdns",
		"internal/state/ownership",
	},
	{
		"pkg/etcd/probe", "pkg/observe/observetest", "internal/cluster/members",
		"internal/cluster/claims", "internal/cluster/netpolicy", "internal/state/settings",
		"internal/template/rehearsal", "internal/server/lastcheck", "internal/template/differences",
	},
	{"internal/cluster/credentials", "internal/state/stored"},
	{"internal/template/successor", "internal/advice/diagnosis"},
	{"pkg/observe", "internal/state/patch", "internal/server/webhook"},
	{"pkg/fn", "pkg/trigger"},
	{"pkg/fn/apiserver", "internal/plugin/terminal", "internal/plugin/reach"},
	{"pkg/fn/serve", "internal/plugin"},
	{
		"internal/plugin/check", "internal/plugin/findings", "internal/plugin/manifest", "internal/plugin/revisions",
		"internal/plugin/volumes",
	},
	{"internal/plugin/install", "internal/plugin/offline"},
	{"internal/plugin/report"},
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
	const module = "github.com/etcdroll/etcdroll/"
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
			t.Errorf("give %s a layer in test/docs/layers_test.go", name)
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
