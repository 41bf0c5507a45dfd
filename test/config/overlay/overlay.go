// Package overlay renders and applies the folders of config/ as users do: with their own
// kustomization and kubectl.
package overlay

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// Overlay is a kustomization that uses folders of config/.
type Overlay struct {
	Namespace  string
	Resources  []string // folders of config/, such as "rbac"
	Components []string // folders of config/components, such as "pod-delete"
	Patches    []Patch
	// Literals are the entries of ConfigMaps that kustomize generates, by the name of the
	// ConfigMap.
	Literals map[string][]string
}

// Patch changes rendered objects. The patch itself is a JSON patch in YAML.
type Patch struct {
	Target Target `json:"target"`
	Patch  string `json:"patch"`
}

// Target selects the objects for a patch.
type Target struct {
	Kind string `json:"kind,omitempty"`
	Name string `json:"name,omitempty"`
}

// These are for the argument mayDelete of Rights.
const (
	WithPodDelete    = true
	WithoutPodDelete = false
)

// Rights is config/rbac: the ServiceAccounts of etcdroll's trigger and function, and their Roles. The
// function can read these Secrets. If mayDelete is true, it can also delete pods and set the current
// revision, as with the chart value deletePods=true. It does so if a pod is broken.
func Rights(namespace string, mayDelete bool, secrets ...string) Overlay {
	o := Overlay{Namespace: namespace, Resources: []string{"rbac"}}
	if mayDelete {
		o.Components = append(o.Components, "pod-delete", "set-current-revision")
	}
	if len(secrets) > 0 {
		o.Components = append(o.Components, "secrets")
		onlyThese := "- {op: replace, path: /rules/0/resourceNames, value: [" + strings.Join(secrets, ", ") + "]}"
		o.Patches = append(o.Patches, Patch{Target{"Role", "etcdroll-secrets"}, onlyThese})
	}
	return o
}

// Render returns the objects of the overlay.
func Render(ctx context.Context, c *cluster.Cluster, o Overlay) (Objects, error) {
	dir, err := writeKustomization(ctx, c, o)
	if err != nil {
		return nil, err
	}
	out, err := c.Kubectl(ctx, nil, "kustomize", dir)
	if err != nil {
		return nil, err
	}
	return Parse(out)
}

const fieldManager = "--field-manager=etcdroll-installer"

// ApplyObjects applies the objects server-side. Unknown fields are an error.
func ApplyObjects(ctx context.Context, c *cluster.Cluster, objects Objects) error {
	var text []byte // no List, because kubectl would download and parse the schema of the whole API for it
	for _, object := range objects {
		document, err := object.MarshalJSON()
		if err != nil {
			return fmt.Errorf("apply objects: %w", err)
		}
		text = append(text, document...)
	}
	_, err := c.Kubectl(ctx, text, "apply", "--server-side", "--validate=strict", fieldManager, "-f", "-")
	return err
}

// Apply applies the overlay server-side. Unknown fields are an error.
func Apply(ctx context.Context, c *cluster.Cluster, o Overlay) error {
	dir, err := writeKustomization(ctx, c, o)
	if err != nil {
		return err
	}
	_, err = c.Kubectl(ctx, nil, "apply", "--server-side", "--validate=strict", fieldManager, "-k", dir)
	return err
}

// writeKustomization writes the overlay into a new directory, and returns the directory.
func writeKustomization(ctx context.Context, c *cluster.Cluster, o Overlay) (string, error) {
	root, err := cluster.RepoRoot(ctx)
	if err != nil {
		return "", err
	}
	parent := filepath.Join(c.Dir, "overlays")
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(parent, o.Namespace+"-")
	if err != nil {
		return "", err
	}
	text, err := o.kustomization(dir, filepath.Join(root, "config"))
	if err != nil {
		return "", fmt.Errorf("write overlay: %w", err)
	}
	return dir, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), text, 0o644)
}

// kustomization returns the content of kustomization.yaml. kustomize requires relative
// paths.
func (o Overlay) kustomization(dir, config string) ([]byte, error) {
	fromDir, err := filepath.Rel(dir, config)
	if err != nil {
		return nil, err
	}
	file := map[string]any{"apiVersion": "kustomize.config.k8s.io/v1beta1", "kind": "Kustomization"}
	if len(o.Resources) > 0 {
		file["resources"] = joinAll(fromDir, o.Resources)
	}
	if len(o.Components) > 0 {
		file["components"] = joinAll(filepath.Join(fromDir, "components"), o.Components)
	}
	if o.Namespace != "" {
		file["namespace"] = o.Namespace
	}
	if len(o.Patches) > 0 {
		file["patches"] = o.Patches
	}
	var generated []map[string]any
	for name, literals := range o.Literals {
		generated = append(generated, map[string]any{"name": name, "literals": literals})
	}
	if len(generated) > 0 {
		file["configMapGenerator"] = generated
	}
	return yaml.Marshal(file)
}

// joinAll returns the paths of these folders.
func joinAll(parent string, folders []string) (paths []string) {
	for _, folder := range folders {
		paths = append(paths, filepath.Join(parent, folder))
	}
	return paths
}
