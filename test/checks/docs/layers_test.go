package docs

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// commands stands for each folder in pkg/kubectl/internal/plugin that has no layer of its own, so no command imports another.
const commands = "pkg/kubectl/internal/plugin/"

// layers has all packages of the product, from the lowest layer up.
var layers = [][]string{
	{
		"pkg/events", "internal/template/script", "internal/server", "internal/server/commandline", "internal/oldnames",
		"internal/safetext", "internal/lookup", "internal/release/etcdflags", "internal/release",
		"internal/settings/window", "internal/rollout/repeat", "internal/advice/runbook", "internal/snapshot/quorum",
	},
	{"pkg/guard", "internal/deletion"},
	{
		"pkg/roll", "pkg/etcd", "pkg/events/otlp", "internal/template/podspec", "pkg/observe/clusterdns",
		"internal/stored/ownership",
	},
	{
		"pkg/etcd/probe", "pkg/observe/observetest", "pkg/etcd/members",
		"pkg/observe/claims", "pkg/kubectl/internal/netpolicy", "internal/settings",
		"internal/template/rehearsal", "pkg/fn/lastcheck", "internal/template/differences",
	},
	{"pkg/observe/credentials", "internal/stored"},
	{"internal/template/successor", "internal/diagnosis"},
	{"pkg/observe", "internal/stored/patch", "pkg/trigger/webhook"},
	{"pkg/fn", "pkg/trigger"},
	{"pkg/fn/apiserver", "pkg/kubectl/internal/terminal", "pkg/kubectl/internal/reach"},
	{"pkg/fn/serve", "pkg/kubectl/internal/plugin"},
	{
		"pkg/kubectl/internal/check", "pkg/kubectl/internal/findings", "pkg/kubectl/internal/manifest", "pkg/kubectl/internal/revisions",
		"pkg/kubectl/internal/volumes",
	},
	{"pkg/kubectl/internal/install", "pkg/kubectl/internal/offline"},
	{"pkg/kubectl/internal/report"},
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
