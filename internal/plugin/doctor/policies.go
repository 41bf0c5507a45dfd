package doctor

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
)

// This file computes whether NetworkPolicies forbid a connection. What is unknown counts as allowed, so the result can
// name a cause, but cannot show that a connection works.

// party is one end of a connection.
type party struct {
	pod corev1.Pod
	// podIsUnknown says that only the pod's namespace and some of its labels are known.
	podIsUnknown bool
	// namespaceLabels is nil if the user may not read the namespace.
	namespaceLabels map[string]string
	// policies are those of its namespace.
	policies []networkingv1.NetworkPolicy
}

// connection is one over TCP.
type connection struct {
	from, to party
	port     int32
}

// closedBy returns the names of the policies that isolate one end in this direction, unless one of them may allow the
// connection.
func (c connection) closedBy(direction networkingv1.PolicyType) (names []string) {
	subject := c.to
	if direction == networkingv1.PolicyTypeEgress {
		subject = c.from
	}
	if subject.podIsUnknown || subject.pod.Spec.HostNetwork {
		return nil
	}
	for _, policy := range subject.policies {
		if !slices.Contains(policy.Spec.PolicyTypes, direction) || !subject.podMayMatch(&policy.Spec.PodSelector) {
			continue
		}
		if c.mayPass(policy, direction) {
			return nil
		}
		names = append(names, policy.Name)
	}
	return names
}

func (c connection) mayPass(policy networkingv1.NetworkPolicy, direction networkingv1.PolicyType) bool {
	if direction == networkingv1.PolicyTypeEgress {
		return slices.ContainsFunc(policy.Spec.Egress, func(rule networkingv1.NetworkPolicyEgressRule) bool {
			return c.mayUseOneOf(rule.Ports) && c.to.mayBeOneOf(rule.To, policy.Namespace)
		})
	}
	return slices.ContainsFunc(policy.Spec.Ingress, func(rule networkingv1.NetworkPolicyIngressRule) bool {
		return c.mayUseOneOf(rule.Ports) && c.from.mayBeOneOf(rule.From, policy.Namespace)
	})
}

func (c connection) mayUseOneOf(ports []networkingv1.NetworkPolicyPort) bool {
	return len(ports) == 0 || slices.ContainsFunc(ports, func(p networkingv1.NetworkPolicyPort) bool {
		switch {
		case ptr.Deref(p.Protocol, corev1.ProtocolTCP) != corev1.ProtocolTCP:
			return false
		case p.Port == nil:
			return true
		case p.Port.Type == intstr.String:
			return c.to.podIsUnknown || c.to.hasPort(p.Port.StrVal, c.port)
		}
		return p.Port.IntVal <= c.port && c.port <= ptr.Deref(p.EndPort, p.Port.IntVal)
	})
}

func (p party) hasPort(name string, number int32) bool {
	for _, container := range slices.Concat(p.pod.Spec.InitContainers, p.pod.Spec.Containers) {
		for _, port := range container.Ports {
			if port.Name == name && port.ContainerPort == number {
				return true
			}
		}
	}
	return false
}

func (p party) mayBeOneOf(peers []networkingv1.NetworkPolicyPeer, policyNamespace string) bool {
	if len(peers) == 0 || p.pod.Spec.HostNetwork { // each network plugin treats such a pod in its own way
		return true
	}
	return slices.ContainsFunc(peers, func(peer networkingv1.NetworkPolicyPeer) bool {
		switch {
		case peer.IPBlock != nil:
			return p.mayBeIn(peer.IPBlock)
		case peer.NamespaceSelector == nil:
			return p.pod.Namespace == policyNamespace && p.podMayMatch(peer.PodSelector)
		}
		return p.namespaceMayMatch(peer.NamespaceSelector) && p.podMayMatch(peer.PodSelector)
	})
}

func (p party) mayBeIn(block *networkingv1.IPBlock) bool {
	address, err := netip.ParseAddr(p.pod.Status.PodIP)
	if err != nil { // a function that Knative has scaled to zero
		return true
	}
	contains := func(cidr string) bool {
		prefix, err := netip.ParsePrefix(cidr)
		return err == nil && prefix.Contains(address)
	}
	return contains(block.CIDR) && !slices.ContainsFunc(block.Except, contains)
}

func (p party) podMayMatch(selector *metav1.LabelSelector) bool {
	return mayMatch(selector, p.pod.Labels, p.podIsUnknown)
}

func (p party) namespaceMayMatch(selector *metav1.LabelSelector) bool {
	known := labels.Merge(p.namespaceLabels, labels.Set{corev1.LabelMetadataName: p.pod.Namespace})
	return mayMatch(selector, known, p.namespaceLabels == nil)
}

// mayMatch takes a missing selector for one that selects everything.
func mayMatch(selector *metav1.LabelSelector, known labels.Set, mayHaveMore bool) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	if selector == nil || err != nil {
		return true
	}
	requirements, _ := parsed.Requirements()
	for _, requirement := range requirements {
		isUnknown := mayHaveMore && !known.Has(requirement.Key())
		if !isUnknown && !requirement.Matches(known) {
			return false
		}
	}
	return true
}
