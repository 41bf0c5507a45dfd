package podspec

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	kubelabels "k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// Exposure is all that decides whether a Service leads to the etcd of one pod.
type Exposure struct {
	Labels     map[string]string
	NamedPorts map[string]int // the TCP ports of all containers that keep running

	// ClientPorts are those on which etcd serves clients at the pod's address. They are a guess unless PortsKnown.
	ClientPorts []int
	PortsKnown  bool

	governing string // the Service that gives the pod its DNS name
}

// Exposure describes the pod of the member.
func (m Member) Exposure() Exposure {
	e := Exposure{Labels: m.Pod.Meta.Labels, NamedPorts: map[string]int{}, governing: m.Pod.service}
	for _, c := range m.Pod.longRunningContainers() {
		for _, port := range c.Ports {
			if port.Name != "" && isTCP(port.Protocol) {
				e.NamedPorts[port.Name] = cmp.Or(e.NamedPorts[port.Name], int(port.ContainerPort))
			}
		}
	}
	listen := m.Value("listen-client-urls").Text
	e.PortsKnown = len(ParseClientURLs(listen)) > strings.Count(listen, ",")-strings.Count(listen, "unix")
	usual := cmp.Or(e.NamedPorts["client"], DefaultClientPort)
	urls := slices.Concat(m.Etcd.ClientURLs(), m.Etcd.URLsOfOtherCommands, ParseClientURLs(m.Value("listen-client-http-urls").Text))
	for _, u := range urls {
		if !u.Loopback {
			e.ClientPorts, e.PortsKnown = append(e.ClientPorts, cmp.Or(u.Port, usual)), e.PortsKnown && u.Port != 0
		}
	}
	if !e.PortsKnown {
		e.ClientPorts = append(e.ClientPorts, usual)
	}
	return e
}

// isTCP also takes the protocol of a manifest, which the API server has not filled in yet.
func isTCP(protocol corev1.Protocol) bool { return protocol == "" || protocol == corev1.ProtocolTCP }

// HasSelector is false for a Service whose endpoints Kubernetes does not take from pods.
func HasSelector(s *corev1.Service) bool {
	return len(s.Spec.Selector) > 0 && s.Spec.Type != corev1.ServiceTypeExternalName
}

// Selects reports whether a pod with these labels belongs to the Service.
func Selects(s *corev1.Service, podLabels map[string]string) bool {
	return HasSelector(s) && kubelabels.ValidatedSetSelector(s.Spec.Selector).Matches(kubelabels.Set(podLabels))
}

// IsHeadless says that clients get the addresses of the pods from DNS, and choose the port themselves.
func IsHeadless(s *corev1.Service) bool { return s.Spec.ClusterIP == corev1.ClusterIPNone }

// Target returns the port of the pod to which a port of a Service leads; 0 if the pod lacks its name.
func (e Exposure) Target(port corev1.ServicePort) int {
	if port.TargetPort.Type == intstr.String && port.TargetPort.StrVal != "" {
		return e.NamedPorts[port.TargetPort.StrVal]
	}
	return int(cmp.Or(port.TargetPort.IntVal, port.Port))
}

// Listens reports whether etcd serves clients on this port of the pod.
func (e Exposure) Listens(port int) bool { return slices.Contains(e.ClientPorts, port) }

// IsForClients reports whether a port of a Service is meant for the clients of this etcd. One that has etcd's number
// counts wherever it leads, because a sidecar may be a proxy.
func (e Exposure) IsForClients(port corev1.ServicePort) bool {
	hasEtcdsNumber := e.Listens(int(port.Port)) || port.Port == DefaultClientPort
	return isTCP(port.Protocol) && (hasEtcdsNumber || e.Listens(e.Target(port)))
}

// IsServedBy reports whether clients or peers find this pod through the Service.
func (e Exposure) IsServedBy(s *corev1.Service) bool {
	switch {
	case !Selects(s, e.Labels):
		return false
	case IsHeadless(s):
		return s.Name == e.governing || len(s.Spec.Ports) == 0 || slices.ContainsFunc(s.Spec.Ports, e.IsForClients)
	}
	return slices.ContainsFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return e.IsForClients(p) && e.Target(p) != 0 })
}

// SidecarMayServe reports whether another container than etcd's declares the port, or names it in its command line.
func (m Member) SidecarMayServe(port int) bool {
	return slices.ContainsFunc(m.Pod.longRunningContainers(), func(c *corev1.Container) bool {
		declares := slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return int(p.ContainerPort) == port })
		return c != m.Etcd.Container && (declares || strings.Contains(strings.Join(commandLine(c), " "), strconv.Itoa(port)))
	})
}

// UndeclaredPort is the number of a port whose name the container does not have.
const UndeclaredPort = -1

// AddressOf returns where the kubelet sends a probe. The host is "" for the address of the pod, and the number is 0 for
// a command.
func AddressOf(c *corev1.Container, p *corev1.Probe) (host string, number int) {
	var port intstr.IntOrString
	switch {
	case p.HTTPGet != nil:
		host, port = p.HTTPGet.Host, p.HTTPGet.Port
	case p.TCPSocket != nil:
		host, port = p.TCPSocket.Host, p.TCPSocket.Port
	case p.GRPC != nil:
		port = intstr.FromInt32(p.GRPC.Port)
	}
	if named := lookup.Find(c.Ports, func(p corev1.ContainerPort) bool { return p.Name != "" && p.Name == port.StrVal }); named != nil {
		return host, int(named.ContainerPort)
	}
	if port.StrVal != "" && port.IntValue() == 0 {
		return host, UndeclaredPort
	}
	return host, port.IntValue()
}
