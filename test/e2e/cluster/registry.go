package cluster

import (
	"context"
	"errors"
	"net"
	"net/url"
)

// Registry is the host in the names of the images that the nodes pull from ListenAsRegistry.
const Registry = "registry.test"

// ListenAsRegistry opens the address that test/nodes/files/hosts.toml names. The nodes speak plain HTTP to it.
func (c *Cluster) ListenAsRegistry(ctx context.Context) (net.Listener, error) {
	if !c.OnNodes() {
		return nil, errors.New("only the nodes of test/nodes pull from " + Registry)
	}
	controlPlane, err := url.Parse(c.Config.Host)
	if err != nil {
		return nil, err
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(controlPlane.Hostname(), "5000"))
}
