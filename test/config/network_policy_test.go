package config

import (
	"net/netip"
	"slices"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/config/overlay"
)

// egress is the answer of an egress policy for one destination outside the pods. It is computed: nothing connects.
type egress struct {
	allowed  bool // by a rule, as Kubernetes defines it
	excepted bool // AWS's policy agent then denies every port, whatever another rule allows
}

func egressTo(policy *networkingv1.NetworkPolicy, destination netip.AddrPort) (e egress) {
	contains := func(cidr string) bool { return netip.MustParsePrefix(cidr).Contains(destination.Addr()) }
	isPort := func(p networkingv1.NetworkPolicyPort) bool { return p.Port.IntValue() == int(destination.Port()) }
	for _, rule := range policy.Spec.Egress {
		matches := len(rule.To) == 0
		for _, peer := range rule.To {
			if block := peer.IPBlock; block != nil && contains(block.CIDR) {
				excepted := slices.ContainsFunc(block.Except, contains)
				matches, e.excepted = matches || !excepted, e.excepted || excepted
			}
		}
		e.allowed = e.allowed || matches && (len(rule.Ports) == 0 || slices.ContainsFunc(rule.Ports, isPort))
	}
	return e
}

func TestTheNetworkPolicyExceptsOnlyCredentialAddresses(t *testing.T) {
	ns := newNamespace(t)
	objects, err := overlay.Render(t.Context(), shared, overlay.Overlay{Namespace: ns, Resources: []string{"direct"}})
	must(t, err)
	policies, err := overlay.OfKind[networkingv1.NetworkPolicy](objects, "NetworkPolicy")
	must(t, err)
	i := slices.IndexFunc(policies, func(p *networkingv1.NetworkPolicy) bool { return p.Name == "etcdroll-outgoing" })
	if i < 0 {
		t.Fatal("there is no policy etcdroll-outgoing")
	}
	_, err = shared.Client.NetworkingV1().NetworkPolicies(ns).Create(t.Context(), policies[i],
		metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	must(t, err)
	open, closed := egress{allowed: true}, egress{excepted: true}
	for _, c := range []struct {
		name, destination string
		want              egress
	}{
		{"instance metadata", "169.254.169.254:80", closed},
		{"instance metadata", "[fd00:ec2::254]:80", closed},
		{"EKS Pod Identity", "169.254.170.23:80", closed},
		{"EKS Pod Identity", "[fd00:ec2::23]:80", closed},
		{"container credentials", "169.254.170.2:80", closed},
		{"GKE Workload Identity", "169.254.169.252:988", closed},
		{"Alibaba's metadata", "100.100.100.200:80", closed},
		{"NodeLocal DNS", "169.254.20.10:53", open},
		{"NodeLocal DNS of Kubespray", "169.254.25.10:53", open},
		{"the DNS of an AWS VPC", "169.254.169.253:53", open},
		{"the DNS of an AWS VPC", "[fd00:ec2::253]:53", open},
		{"Alibaba's DNS", "100.100.2.136:53", open},
		{"Cloud DNS for GKE", "169.254.169.254:53", egress{allowed: true, excepted: true}},
		{"an API server on any port", "192.0.2.1:7443", open},
		{"an API server on any port", "[2001:db8::1]:7443", open},
	} {
		if got := egressTo(policies[i], netip.MustParseAddrPort(c.destination)); got != c.want {
			t.Errorf("%s at %s: %+v, want %+v", c.name, c.destination, got, c.want)
		}
	}
}
