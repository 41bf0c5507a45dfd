package install

import (
	"context"
	_ "embed"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

const (
	// TraefikProgram is the name in test/nodes/packages.json, which has Traefik only for amd64.
	TraefikProgram = "traefik"
	// TraefikClass is the ingress class that Traefik serves.
	TraefikClass = "traefik.ingress.networking.knative.dev"
)

//go:embed traefik.yaml
var traefikManifests []byte

// Traefik starts Traefik, and waits until it is ready. Knative Serving must be installed.
func Traefik(ctx context.Context, c *cluster.Cluster) error {
	program, err := cluster.BuildProgram(ctx, TraefikProgram)
	if err != nil {
		return err
	}
	// The build of conda-forge needs the dynamic loader, but no library.
	const loader = "/lib64/ld-linux-x86-64.so.2"
	if err := c.NodesCommand(ctx, "load", "ko.local/traefik:test="+program+","+loader+":"+loader); err != nil {
		return err
	}
	if _, err := c.Kubectl(ctx, traefikManifests, "apply", "-f", "-"); err != nil {
		return err
	}
	_, err = c.Kubectl(ctx, nil, "wait", "--namespace=default", "pod/traefik", "--for=condition=Ready", "--timeout=2m")
	return err
}
