package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/etcdroll/etcdroll/test/e2e/child"
)

// Registry is the host in the names of the images that the nodes pull from ListenAsRegistry.
const Registry = "registry.test"

// ListenAsRegistry opens the address that test/nodes/files/hosts.toml names. The nodes speak plain HTTP to it.
func (c *Cluster) ListenAsRegistry(ctx context.Context) (net.Listener, error) {
	address, err := c.registryAddress()
	if err != nil {
		return nil, err
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

// StartRegistry serves a registry to which a test can push. Its images are named by the returned address and not by
// Registry, because only the nodes know that name, and Knative and the pusher must find the registry too.
func (c *Cluster) StartRegistry(ctx context.Context) (address string, stop func(), err error) {
	if address, err = c.registryAddress(); err != nil {
		return "", nil, err
	}
	root, err := RepoRoot(ctx)
	if err != nil {
		return "", nil, err
	}
	program, log := filepath.Join(c.Dir, "bin", "testregistry"), filepath.Join(c.Dir, "testregistry.log")
	build := child.Command{Name: "go build", Path: "go", Args: []string{"build", "-o", program, "./testregistry"},
		Dir: filepath.Join(root, "tools", "release"), Log: log}
	if err := child.Run(ctx, build); err != nil {
		return "", nil, err
	}
	registry, err := child.Start(child.Command{Name: "testregistry", Path: program, Args: []string{"-listen", address}, Log: log})
	if err != nil {
		return "", nil, err
	}
	listens := func(ctx context.Context) (bool, error) {
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return err == nil && connection.Close() == nil, nil
	}
	if err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, 30*time.Second, true, listens); err != nil {
		registry.Kill()
		return "", nil, fmt.Errorf("the registry does not listen on %s: %w\n%s", address, err, registry.Tail(5))
	}
	return address, registry.Kill, nil
}

func (c *Cluster) registryAddress() (string, error) {
	if !c.OnNodes() {
		return "", errors.New("only the nodes of test/nodes pull from " + Registry)
	}
	controlPlane, err := url.Parse(c.Config.Host)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(controlPlane.Hostname(), "5000"), nil
}
