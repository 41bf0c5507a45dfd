// Package install installs Knative on the nodes of a test: the programs and the manifests of its
// release.
package install

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// Part is Knative Serving or Knative Eventing.
type Part struct {
	name      string            // of the module, and of its folder in test/nodes/binaries, whose go.mod has the version
	manifests []string          // folders and files in the modules of Knative
	commands  []string          // folders of the programs in the module's folder cmd
	settings  map[string]string // by ConfigMap, in JSON
}

var Serving = Part{
	name:      "serving",
	manifests: []string{"serving/config/core", "networking/config", "caching/config"},
	commands:  []string{"activator", "autoscaler", "controller", "queue", "webhook"},
	settings: map[string]string{
		// Knative asks the registries of all other images for digests.
		"config-deployment": `{"registries-skipping-tag-resolving": "ko.local,dev.local,ghcr.io"}`,
		// These are the shortest values that Knative accepts, so that the tests need not wait long for zero pods.
		"config-autoscaler": `{"stable-window": "6s", "scale-to-zero-grace-period": "6s"}`,
	},
}

var Eventing = Part{
	name: "eventing",
	manifests: []string{"eventing/config/core", "eventing/config/channels/in-memory-channel", "eventing/config/brokers/mt-channel-broker",
		"eventing/third_party/eventing-integrations-latest"},
	commands: []string{"broker/filter", "broker/ingress", "controller", "in_memory/channel_controller", "in_memory/channel_dispatcher",
		"mtchannel_broker", "webhook"},
}

// registry is the beginning of the names of all images. Knative does not ask ko.local for digests.
const registry = "ko.local/knative.dev/"

// notNeeded are manifests of programs and settings that etcdroll does not use.
var notNeeded = []string{"job-sink.yaml", "pingsource-mt-adapter.yaml", "request-reply.yaml", "300-knativecertificate.yaml", "999-cache.yaml"}

// Programs are the names of the programs in test/nodes/binaries.
func (p Part) Programs() (names []string) {
	for _, command := range p.commands {
		names = append(names, p.name+"-"+strings.ReplaceAll(command, "/", "-"))
	}
	return names
}

// image is the name of the image in the manifests.
func (p Part) image(command string) string { return registry + p.name + "/cmd/" + command }

// Install installs a part of Knative and waits until it is ready. The nodes must use loaded images:
// see product.UseLoadedImages.
func (p Part) Install(ctx context.Context, c *cluster.Cluster) error {
	load := []string{"load", "--user=65532"} // the manifests refuse programs that run as root
	for i, name := range p.Programs() {
		program, err := cluster.BuildProgram(ctx, name)
		if err != nil {
			return err
		}
		load = append(load, p.image(p.commands[i])+":latest="+program)
	}
	if err := c.NodesCommand(ctx, load...); err != nil {
		return err
	}
	manifests, err := p.readManifests(ctx)
	if err != nil {
		return err
	}
	if _, err := c.Kubectl(ctx, manifests, "apply", "--server-side", "-f", "-"); err != nil {
		return err
	}
	namespace := "--namespace=knative-" + p.name
	if _, err := c.Kubectl(ctx, nil, "wait", namespace, "deployment", "--all", "--for=condition=Available", "--timeout=3m"); err != nil {
		return err
	}
	// The API server can call a webhook after the webhook has registered its certificate.
	if _, err := c.Kubectl(ctx, nil, "wait", "mutatingwebhookconfiguration,validatingwebhookconfiguration", "--all", "--timeout=1m",
		"--for=jsonpath={.webhooks[0].clientConfig.caBundle}"); err != nil {
		return err
	}
	for name, data := range p.settings {
		if _, err := c.Kubectl(ctx, nil, "patch", namespace, "configmap", name, "--type=merge", `--patch={"data": `+data+`}`); err != nil {
			return err
		}
	}
	return nil
}

// readManifests returns the manifests with the names of the loaded images.
func (p Part) readManifests(ctx context.Context) ([]byte, error) {
	root, err := cluster.RepoRoot(ctx)
	if err != nil {
		return nil, err
	}
	var all bytes.Buffer
	for _, path := range p.manifests {
		module, folder, _ := strings.Cut(path, "/")
		list := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "knative.dev/"+module)
		list.Dir, list.Stderr = filepath.Join(root, "test/nodes/binaries", p.name), os.Stderr
		source, err := list.Output()
		if err != nil {
			return nil, fmt.Errorf("find the manifests of Knative: %w", err)
		}
		if err := filepath.WalkDir(filepath.Join(strings.TrimSpace(string(source)), folder), func(file string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(file) != ".yaml" || slices.Contains(notNeeded, filepath.Base(file)) {
				return err
			}
			text, err := os.ReadFile(file)
			all.WriteString("\n---\n")
			all.Write(text)
			return err
		}); err != nil {
			return nil, err
		}
	}
	return bytes.ReplaceAll(all.Bytes(), []byte("ko://knative.dev/"), []byte(registry)), nil
}
