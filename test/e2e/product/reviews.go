package product

import (
	"bytes"
	"context"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// InstallReviews installs the webhook that reviews evictions. It returns
// the address at which the trigger must listen. The trigger runs in no pod, so the Service
// needs this address.
func (p *Installation) InstallReviews(ctx context.Context, onClose func(func())) (address string, err error) {
	root, err := cluster.RepoRoot(ctx)
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile(filepath.Join(root, "config/components/evictions/webhook.yaml"))
	if err != nil {
		return "", err
	}
	manifest := bytes.ReplaceAll(text, []byte("$(ETCDROLL_NAMESPACE)"), []byte(p.Namespace))
	if _, err := p.Cluster.Kubectl(ctx, manifest, "apply", "-f", "-"); err != nil {
		return "", err
	}
	onClose(func() { // most of these objects have no namespace
		_, _ = p.Cluster.Kubectl(context.WithoutCancel(ctx), manifest, "delete", "--wait=false", "-f", "-")
	})
	server, err := url.Parse(p.Cluster.Config.Host)
	if err != nil {
		return "", err
	}
	free, err := FreeAddress()
	if err != nil {
		return "", err
	}
	_, digits, _ := net.SplitHostPort(free)
	number, err := strconv.Atoi(digits)
	if err != nil {
		return "", err
	}
	port, name := int32(number), "evictions"
	_, err = p.Cluster.Client.DiscoveryV1().EndpointSlices(p.Namespace).Create(ctx, &discoveryv1.EndpointSlice{
		ObjectMeta:  metav1.ObjectMeta{Name: "trigger", Labels: map[string]string{discoveryv1.LabelServiceName: "etcdroll-trigger"}},
		AddressType: discoveryv1.AddressTypeIPv4, Endpoints: []discoveryv1.Endpoint{{Addresses: []string{server.Hostname()}}},
		Ports: []discoveryv1.EndpointPort{{Name: &name, Port: &port, Protocol: new(corev1.ProtocolTCP)}},
	}, metav1.CreateOptions{})
	return net.JoinHostPort(server.Hostname(), digits), err
}
