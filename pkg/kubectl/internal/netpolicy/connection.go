// Package netpolicy computes whether NetworkPolicies forbid a connection. What is unknown counts as allowed, and a
// network plugin may ignore the policies. So the result can name a cause, but proves nothing either way.
package netpolicy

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

// Party is one end of a connection.
type Party struct {
	Pod corev1.Pod
	// PodIsUnknown says that only the pod's namespace and some of its labels are known.
	PodIsUnknown bool
	// NamespaceLabels is nil if the user may not read the namespace.
	NamespaceLabels map[string]string
	// Policies are those of its namespace.
	Policies []networkingv1.NetworkPolicy
}

// Connection is one over TCP.
type Connection struct {
	From, To Party
	Port     int32
}

// ClosedBy returns the names of the policies that isolate one end in this direction, unless one of them may allow the
// connection.
func (c Connection) ClosedBy(direction networkingv1.PolicyType) []string {
	subject := c.To
	if direction == networkingv1.PolicyTypeEgress {
		subject = c.From
	}
	return subject.isolatedBy(direction, func(policy networkingv1.NetworkPolicy) bool { return c.mayPass(policy, direction) })
}

func (p Party) isolatedBy(direction networkingv1.PolicyType, mayAllow func(networkingv1.NetworkPolicy) bool) (names []string) {
	if p.PodIsUnknown || p.Pod.Spec.HostNetwork {
		return nil
	}
	for _, policy := range p.Policies {
		if !governs(policy.Spec, direction) || !p.podMayMatch(&policy.Spec.PodSelector) {
			continue
		}
		if mayAllow(policy) {
			return nil
		}
		names = append(names, policy.Name)
	}
	return names
}

// governs also takes the policy of a manifest, whose types the API server has not filled in yet.
func governs(spec networkingv1.NetworkPolicySpec, direction networkingv1.PolicyType) bool {
	if len(spec.PolicyTypes) == 0 {
		return direction == networkingv1.PolicyTypeIngress || len(spec.Egress) > 0
	}
	return slices.Contains(spec.PolicyTypes, direction)
}

func (c Connection) mayPass(policy networkingv1.NetworkPolicy, direction networkingv1.PolicyType) bool {
	if direction == networkingv1.PolicyTypeEgress {
		return slices.ContainsFunc(policy.Spec.Egress, func(rule networkingv1.NetworkPolicyEgressRule) bool {
			return c.mayUseOneOf(rule.Ports) && c.To.mayBeOneOf(rule.To, policy.Namespace)
		})
	}
	return slices.ContainsFunc(policy.Spec.Ingress, func(rule networkingv1.NetworkPolicyIngressRule) bool {
		return c.mayUseOneOf(rule.Ports) && c.From.mayBeOneOf(rule.From, policy.Namespace)
	})
}

func (c Connection) mayUseOneOf(ports []networkingv1.NetworkPolicyPort) bool {
	return len(ports) == 0 || slices.ContainsFunc(ports, func(p networkingv1.NetworkPolicyPort) bool {
		switch {
		case ptr.Deref(p.Protocol, corev1.ProtocolTCP) != corev1.ProtocolTCP:
			return false
		case p.Port == nil:
			return true
		case p.Port.Type == intstr.String:
			return c.To.PodIsUnknown || c.To.hasPort(p.Port.StrVal, c.Port)
		}
		return p.Port.IntVal <= c.Port && c.Port <= ptr.Deref(p.EndPort, p.Port.IntVal)
	})
}

func (p Party) hasPort(name string, number int32) bool {
	for _, container := range slices.Concat(p.Pod.Spec.InitContainers, p.Pod.Spec.Containers) {
		for _, port := range container.Ports {
			if port.Name == name && port.ContainerPort == number {
				return true
			}
		}
	}
	return false
}

func (p Party) mayBeOneOf(peers []networkingv1.NetworkPolicyPeer, policyNamespace string) bool {
	if len(peers) == 0 || p.Pod.Spec.HostNetwork { // each network plugin treats such a pod in its own way
		return true
	}
	return slices.ContainsFunc(peers, func(peer networkingv1.NetworkPolicyPeer) bool {
		switch {
		case peer.IPBlock != nil:
			return p.mayBeIn(peer.IPBlock)
		case peer.NamespaceSelector == nil:
			return p.Pod.Namespace == policyNamespace && p.podMayMatch(peer.PodSelector)
		}
		return p.namespaceMayMatch(peer.NamespaceSelector) && p.podMayMatch(peer.PodSelector)
	})
}

func (p Party) mayBeIn(block *networkingv1.IPBlock) bool {
	address, err := netip.ParseAddr(p.Pod.Status.PodIP)
	if err != nil { // a function that Knative has scaled to zero
		return true
	}
	contains := func(cidr string) bool {
		prefix, err := netip.ParsePrefix(cidr)
		return err == nil && prefix.Contains(address)
	}
	return contains(block.CIDR) && !slices.ContainsFunc(block.Except, contains)
}

func (p Party) podMayMatch(selector *metav1.LabelSelector) bool {
	return mayMatch(selector, p.Pod.Labels, p.PodIsUnknown)
}

func (p Party) namespaceMayMatch(selector *metav1.LabelSelector) bool {
	known := labels.Merge(p.NamespaceLabels, labels.Set{corev1.LabelMetadataName: p.Pod.Namespace})
	return mayMatch(selector, known, p.NamespaceLabels == nil)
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
