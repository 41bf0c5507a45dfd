package netpolicy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

const (
	usualPeerPort = 2380
	dnsPort       = 53
)

// Member is the pod of one member of etcd.
type Member struct {
	Name string // in messages

	pod       corev1.Pod
	peerPort  int32 // 0 if the pod does not show it
	usesNames bool  // its peer URL has a DNS name
}

// MemberIn describes a pod that exists.
func MemberIn(pod *corev1.Pod) Member {
	m := Member{Name: pod.Name, pod: *pod}
	etcd := podspec.OfPod(pod, podspec.NoConfigMaps).Etcd()
	if etcd.Container == nil {
		return m
	}
	urls := func(flag string) []podspec.ClientURL {
		text, _ := etcd.Setting(flag)
		return podspec.ParseClientURLs(text)
	}
	if slices.ContainsFunc(etcd.Container.Ports, func(p corev1.ContainerPort) bool { return p.ContainerPort == usualPeerPort }) {
		m.peerPort = usualPeerPort
	}
	advertised := urls("initial-advertise-peer-urls")
	m.usesNames = slices.ContainsFunc(advertised, func(u podspec.ClientURL) bool { return strings.HasPrefix(u.Host, pod.Name+".") })
	// Of several listeners, the peers dial the one that is advertised.
	for _, listener := range urls("listen-peer-urls") {
		isAdvertised := slices.ContainsFunc(advertised, func(u podspec.ClientURL) bool { return u.Port == listener.Port })
		if listener.Port != 0 && (isAdvertised || m.peerPort == 0) {
			m.peerPort = int32(listener.Port)
		}
	}
	return m
}

// SuccessorOf describes the pod that the newer template would put in the place of this one.
func SuccessorOf(pod *corev1.Pod, older, newer corev1.PodTemplateSpec) Member {
	next := corev1.Pod{Namespace: pod.Namespace, Name: pod.Name, Labels: NextLabels(pod, older, newer), Spec: newer.Spec}
	next.Spec.Hostname, next.Spec.Subdomain = pod.Spec.Hostname, pod.Spec.Subdomain
	m := MemberIn(&next)
	m.Name = "the new " + pod.Name
	return m
}

// NextLabels are those of the successor. It keeps the labels that the older template lacks, because Kubernetes or a
// webhook has added them, and will do so again.
func NextLabels(pod *corev1.Pod, older, newer corev1.PodTemplateSpec) labels.Set {
	added := maps.Clone(pod.Labels)
	maps.DeleteFunc(added, func(key, _ string) bool { return labels.Set(older.Labels).Has(key) })
	return labels.Merge(added, newer.Labels)
}

// Gap is a connection that members need, and that the policies forbid.
type Gap struct {
	Policies []string

	from, to string // to is "" for the cluster's DNS
	port     int32
}

func (g Gap) String() string {
	subject, target := "the NetworkPolicies "+strings.Join(g.Policies, ", ")+" do", fmt.Sprintf("port %d of %s", g.port, g.to)
	if len(g.Policies) == 1 {
		subject = "NetworkPolicy " + g.Policies[0] + " does"
	}
	if g.to == "" {
		target = "the cluster's DNS"
	}
	return subject + " not let " + g.from + " reach " + target
}

// Remedy recommends the labels of the StatefulSet's selector, because no template can change them.
func (g Gap) Remedy(set *appsv1.StatefulSet) string {
	pods := "the pods " + metav1.FormatLabelSelector(set.Spec.Selector)
	if g.to == "" {
		return fmt.Sprintf("Allow egress to port %d of the DNS for %s.", dnsPort, pods)
	}
	return fmt.Sprintf("Allow port %d between all of %s, whichever template they have.", g.port, pods)
}

// Gap returns what the policies of the namespace keep from two members, or nil. Each of them dials the other.
func (p Party) Gap(a, b Member) *Gap {
	for _, way := range [][2]Member{{a, b}, {b, a}} {
		from, to := way[0], way[1]
		c := Connection{From: p, To: p, Port: to.peerPort}
		c.From.Pod, c.To.Pod = from.pod, to.pod
		closed := slices.Concat(c.ClosedBy(networkingv1.PolicyTypeEgress), c.ClosedBy(networkingv1.PolicyTypeIngress))
		if slices.Sort(closed); len(closed) > 0 && to.peerPort != 0 {
			return &Gap{slices.Compact(closed), from.Name, to.Name, to.peerPort}
		}
		closed = c.From.isolatedBy(networkingv1.PolicyTypeEgress, mayAllowDNS)
		if slices.Sort(closed); len(closed) > 0 && to.usesNames {
			return &Gap{Policies: closed, from: from.Name}
		}
	}
	return nil
}

// FirstGap tries each of the members with each of the others, except with one in the same place.
func (p Party) FirstGap(members, others []Member) *Gap {
	for _, a := range members {
		for _, b := range others {
			if gap := p.Gap(a, b); gap != nil && a.pod.Name != b.pod.Name {
				return gap
			}
		}
	}
	return nil
}

// mayAllowDNS does not know where the DNS runs, or at which port: OpenShift's has 5353. So it takes any rule that is
// neither confined to this namespace nor to TCP ports other than 53.
func mayAllowDNS(policy networkingv1.NetworkPolicy) bool {
	mayBeOfDNS := func(p networkingv1.NetworkPolicyPort) bool {
		isUDP := p.Protocol != nil && *p.Protocol == corev1.ProtocolUDP
		return isUDP || p.Port == nil || p.Port.Type == intstr.String || p.Port.IntVal == dnsPort
	}
	mayHaveDNS := func(peer networkingv1.NetworkPolicyPeer) bool {
		return peer.IPBlock != nil || peer.NamespaceSelector != nil || policy.Namespace == metav1.NamespaceSystem
	}
	return slices.ContainsFunc(policy.Spec.Egress, func(rule networkingv1.NetworkPolicyEgressRule) bool {
		fitsPort := len(rule.Ports) == 0 || slices.ContainsFunc(rule.Ports, mayBeOfDNS)
		return fitsPort && (len(rule.To) == 0 || slices.ContainsFunc(rule.To, mayHaveDNS))
	})
}
