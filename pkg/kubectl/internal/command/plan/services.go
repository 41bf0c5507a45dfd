package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/netpolicy"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// This file judges a change of a Service itself. That takes effect at once, so no gate could hold it back.

// endpoint is a pod as a Service sees it.
type endpoint struct {
	podspec.Exposure
	name string
	runs bool
	// nextLabels are those of the pod that replaces it.
	nextLabels map[string]string
	member     podspec.Member
}

// endpoints has the first pod of the template if none runs.
func (c change) endpoints(pods []*corev1.Pod) (list []endpoint) {
	for i, pod := range pods {
		if pod == nil {
			continue
		}
		next := netpolicy.NextLabels(pod, c.live.Spec.Template, c.proposed.Spec.Template)
		member := podspec.MemberOf(podspec.AsTemplate(c.live, pod), i, podspec.NoConfigMaps)
		list = append(list, endpoint{member.Exposure(), pod.Name, true, next, member})
	}
	if len(list) == 0 {
		first := podspec.MemberOf(c.live, 0, podspec.NoConfigMaps).Exposure()
		return []endpoint{{Exposure: first, nextLabels: podspec.MemberOf(c.proposed, 0, podspec.NoConfigMaps).Exposure().Labels}}
	}
	return list
}

func (p *proposal) judgeServices(ctx context.Context, c change, running []*corev1.Pod) {
	proposed, _ := c.files.Services(c.live.Namespace)
	pods := c.endpoints(running)
	if len(proposed) == 0 {
		return
	}
	present := plugin.ServicesIn(ctx, c.present, c.live.Namespace)
	if present == nil {
		p.warn("not checked: what the files change in the Services, because this command cannot list those of the cluster")
	}
	for _, after := range proposed {
		before, namesThePods := present[after.Name], after.Name == c.proposed.Spec.ServiceName
		after = withKeptFieldsOf(before, after)
		isFatal := namesThePods && losesQuorumOfPods(before, after, pods)
		switch {
		case isFatal && pods[0].runs:
			p.refuseService(after.Name)
		case isFatal:
			p.warn(fmt.Sprintf("Service %s would not select the new pods. Check its selector", after.Name))
		case before != nil:
			p.warnOfLostPods(before, after, pods)
			p.warnOfLostAddresses(before, after, pods)
		}
		if namesThePods && before != nil {
			p.warnOfLostNames(before, after)
		}
	}
}

// withKeptFieldsOf adds what the cluster shows that another tool has set, so that an apply leaves it. before may be nil.
func withKeptFieldsOf(before, written *corev1.Service) *corev1.Service {
	if before == nil {
		return written
	}
	after, h := written.DeepCopy(), historyOf(before)
	if after.Spec.Type == "" && h.fateOf("spec", "type") == kept {
		after.Spec.Type = before.Spec.Type
	}
	if !after.Spec.PublishNotReadyAddresses && h.fateOf("spec", "publishNotReadyAddresses") == kept {
		after.Spec.PublishNotReadyAddresses = before.Spec.PublishNotReadyAddresses
	}
	return after
}

// losesQuorumOfPods is false if the members have done without the Service so far. before is nil for a new one.
func losesQuorumOfPods(before, after *corev1.Service, pods []endpoint) bool {
	isQuorum := func(isSelected func(endpoint) bool) bool {
		return len(lookup.Where(pods, isSelected)) >= quorum.OfPods(len(pods))
	}
	switch {
	case isQuorum(func(e endpoint) bool { return podspec.Selects(after, e.Labels) || podspec.Selects(after, e.nextLabels) }):
		return false
	case before == nil:
		return podspec.HasSelector(after)
	}
	return isQuorum(func(e endpoint) bool { return podspec.Selects(before, e.Labels) })
}

func keyOfService(name string) string { return string(snapshot.CodeServiceLosesPod) + "/" + name }

// refuseService replaces the finding of the gate, which speaks only of the new pods.
func (p *proposal) refuseService(name string) {
	p.Findings = slices.DeleteFunc(p.Findings, func(f finding) bool { return f.Key == keyOfService(name) })
	p.Findings = append(p.Findings, finding{
		Code: snapshot.CodeServiceLosesPod, Key: keyOfService(name),
		What:   "Service " + name + " would select too few of the running pods and of the new ones, so a majority of the members would lose their DNS names at once",
		Remedy: "give its selector only labels that the running pods and the new ones have",
	})
}

func (p *proposal) warnOfLostPods(before, after *corev1.Service, pods []endpoint) {
	var lostAtOnce, lostLater []string
	for _, pod := range pods {
		switch {
		case !pod.runs, !podspec.Selects(before, pod.Labels):
		case !podspec.Selects(after, pod.Labels), pod.IsServedBy(before) && !pod.IsServedBy(after):
			lostAtOnce = append(lostAtOnce, pod.name)
		case !podspec.Selects(after, pod.nextLabels):
			lostLater = append(lostLater, pod.name)
		}
	}
	isRefused := slices.ContainsFunc(p.Findings, func(f finding) bool { return f.Key == keyOfService(after.Name) })
	switch {
	case len(lostAtOnce) > 0:
		p.warn(fmt.Sprintf("Service %s would lose the running %s as soon as it is applied. "+
			"Give it a selector and ports that fit both the running pods and the new ones", after.Name, strings.Join(lostAtOnce, ", ")))
	case len(lostLater) > 0 && !isRefused:
		p.warn(fmt.Sprintf("Service %s would not select the new %s. Check its selector", after.Name, strings.Join(lostLater, ", ")))
	}
}

// warnOfLostAddresses is for a Service that keeps its pods, and no longer answers where clients or peers dial it.
func (p *proposal) warnOfLostAddresses(before, after *corev1.Service, pods []endpoint) {
	for _, pod := range pods {
		keepsPod := podspec.Selects(before, pod.Labels) && podspec.Selects(after, pod.Labels)
		isTold := pod.IsServedBy(before) && !pod.IsServedBy(after)
		if !pod.runs || !keepsPod || isTold || podspec.IsHeadless(before) {
			continue
		}
		for _, port := range before.Spec.Ports {
			if why := pod.whyPortIsLost(before, after, port); why != "" {
				p.warn(fmt.Sprintf("Service %s would cut off whoever reaches etcd at its port %d, as soon as it is applied: %s", after.Name, port.Port, why))
				return
			}
		}
	}
}

// whyPortIsLost is "" if the port still leads to the running pod, or has never led to its etcd.
func (e endpoint) whyPortIsLost(before, after *corev1.Service, old corev1.ServicePort) string {
	peerURLs := podspec.ParseClientURLs(e.member.Value("listen-peer-urls").Text)
	listens := func(port int) bool {
		return slices.ContainsFunc(peerURLs, func(u podspec.ClientURL) bool { return u.Port == port })
	}
	if e.IsForClients(old) {
		listens = e.Listens
	} else if !listens(e.Target(old)) {
		return ""
	}
	protocolOf := func(port corev1.ServicePort) corev1.Protocol { return cmp.Or(port.Protocol, corev1.ProtocolTCP) }
	next := lookup.Find(after.Spec.Ports, func(port corev1.ServicePort) bool {
		return port.Port == old.Port && protocolOf(port) == protocolOf(old)
	})
	// Each type has the addresses of the one before it.
	types := []corev1.ServiceType{corev1.ServiceTypeClusterIP, corev1.ServiceTypeNodePort, corev1.ServiceTypeLoadBalancer}
	oldType, newType := cmp.Or(before.Spec.Type, types[0]), cmp.Or(after.Spec.Type, types[0])
	switch {
	case next == nil:
		return "it would no longer have that port"
	case podspec.IsHeadless(after):
		return "it would lose its IP address, which the API server allows only for a new Service"
	case slices.Index(types, newType) < slices.Index(types, oldType):
		return fmt.Sprintf("its type would change from %s to %s", oldType, safetext.OneLine(string(newType), 63))
	case old.NodePort != 0 && next.NodePort != 0 && next.NodePort != old.NodePort:
		return fmt.Sprintf("its nodePort would change from %d to %d", old.NodePort, next.NodePort)
	}
	target := e.Target(*next)
	if target == e.Target(old) || listens(target) || target != 0 && e.member.SidecarMayServe(target) {
		return ""
	}
	return "etcd does not listen for them on the targetPort " + safetext.OneLine(cmp.Or(next.TargetPort.StrVal, fmt.Sprint(target)), 63)
}

func (p *proposal) warnOfLostNames(before, after *corev1.Service) {
	switch {
	case !podspec.IsHeadless(before):
	case !podspec.IsHeadless(after):
		p.warn(fmt.Sprintf("Service %s gives the pods their DNS names only with clusterIP: None. Keep that field", after.Name))
	case before.Spec.PublishNotReadyAddresses && !after.Spec.PublishNotReadyAddresses:
		p.warn(fmt.Sprintf("Service %s would give a pod its DNS name only once it is Ready, but a member may need that name to become Ready. "+
			"Keep publishNotReadyAddresses: true", after.Name))
	}
}

// judgeDroppedServices is for those that lead to the members, and that only the older files have in a usable form. The
// error is for one that can no longer be applied.
func (s sides) judgeDroppedServices(p *proposal, one pair) error {
	pod := podspec.MemberOf(one.older, 0, podspec.NoConfigMaps).Exposure()
	older, _ := s.older.Services(p.Namespace)
	_, faults := s.newer.Services(p.Namespace)
	leadsToMembers := func(service *corev1.Service) bool {
		return pod.IsServedBy(service) || service.Name == one.newer.Spec.ServiceName && podspec.IsHeadless(service)
	}
	for _, service := range lookup.Where(older, leadsToMembers) {
		if fault := faults[service.Name]; fault != nil {
			return manifest.Refusal(fault)
		}
		if !s.newer.Creates("Service", p.Namespace, service.Name) {
			p.warn(cmp.Or(s.newer.WhySkipped("Service", p.Namespace, service.Name), "Service "+service.Name+
				" leads to the members, and only --against has it. Make sure that your tool does not prune it while it is in use"))
		}
	}
	return nil
}
