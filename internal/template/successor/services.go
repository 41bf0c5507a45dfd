package successor

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// Service is one that selects a running pod, now or after the deployment.
type Service struct {
	Present *corev1.Service // as the cluster has it, if a manifest is judged; otherwise nil
	Future  *corev1.Service // as the new pod will find it
}

// services checks that whoever reached the old pod through a Service reaches the new one. No other check would notice,
// because etcdroll and the kubelet use the address of the pod.
func (c *comparison) services() {
	if c.Member(c.index).Read != snapshot.Yes {
		return // its clients have nothing to lose, so its repair does not wait
	}
	old, next := c.old.Exposure(), c.next.Exposure()
	next.Labels = labels.Merge(next.Labels, podspec.LabelsBesideTemplate(c.old.Pod.Meta))
	if keepsAll(old, next) {
		return // most rollouts need no list of Services
	}
	list, isComplete := c.Services()
	if !isComplete {
		c.notChecked("whether a Service loses the pod, because a label or a port changes and the permission " +
			"to list Services is missing (chart value services)")
	}
	for _, s := range list {
		why := c.whyLost(s.Future, old, next)
		if why == "" && s.Present != nil && !next.IsServedBy(s.Future) {
			if why = c.whyLost(s.Present, old, next); why != "" {
				why += "; the Service in the manifests does not fit the new pod either"
			}
		}
		if why != "" {
			c.conflict(snapshot.CodeServiceLosesPod, s.Future.Name, "Service %s would no longer lead to %s: %s", s.Future.Name, c.pod(), why)
		}
	}
}

// keepsAll says that no Service can tell the new pod from the old one, except by what the new one has in addition.
func keepsAll(old, next podspec.Exposure) bool {
	losesListener := slices.ContainsFunc(old.ClientPorts, func(port int) bool { return !next.Listens(port) })
	return !losesListener && firstLost(old.Labels, next.Labels) == "" && firstLost(old.NamedPorts, next.NamedPorts) == ""
}

// firstLost returns a key of old for which next has another value or none; "" if there is no such key.
func firstLost[V comparable](old, next map[string]V) string {
	for _, key := range lookup.SortedKeys(old) {
		if value, has := next[key]; !has || value != old[key] {
			return key
		}
	}
	return ""
}

// whyLost is "" if the Service leads to the new pod, or has never led to the old one.
func (c *comparison) whyLost(s *corev1.Service, old, next podspec.Exposure) string {
	if !old.IsServedBy(s) {
		return ""
	}
	if key := firstLost(s.Spec.Selector, next.Labels); key != "" {
		return fmt.Sprintf("it selects the label %s=%s, which the new pod lacks", key, s.Spec.Selector[key])
	}
	for _, port := range s.Spec.Ports {
		if !old.IsForClients(port) || old.Target(port) == 0 {
			continue
		}
		if why := c.whyPortLost(s, port, old, next); why != "" {
			return why
		}
	}
	return ""
}

// discoveryPort begins the names of the ports whose SRV records the clients of etcd look up.
const discoveryPort = "etcd-client"

func (c *comparison) whyPortLost(s *corev1.Service, port corev1.ServicePort, old, next podspec.Exposure) string {
	before, after := old.Target(port), next.Target(port)
	if after == 0 {
		why := fmt.Sprintf("its port %d has the targetPort %s, and the new pod has no port of that name", port.Port, port.TargetPort.StrVal)
		if !podspec.IsHeadless(s) || strings.HasPrefix(port.Name, discoveryPort) {
			return why
		}
		c.warn("the headless Service %s keeps the addresses of the pods, but loses an SRV record: %s", s.Name, why)
	}
	if podspec.IsHeadless(s) { // nothing translates the port: clients dial the one that they did, or that of the Service
		if next.Listens(int(port.Port)) {
			return ""
		}
		after = before
	}
	// A sidecar that has named the port while etcd listened there is a client.
	isOnlyAClient := old.Listens(after) && c.old.SidecarMayServe(after)
	switch {
	case next.Listens(after):
	case after == before && !old.Listens(before): // the port of a proxy, as before
	case !next.PortsKnown, c.next.SidecarMayServe(after) && !isOnlyAClient:
		c.notChecked(fmt.Sprintf("whether the new pod serves port %d, to which Service %s leads", after, s.Name))
	default:
		return fmt.Sprintf("its clients arrive at port %d of the pod, where etcd would not listen for them", after)
	}
	return ""
}
