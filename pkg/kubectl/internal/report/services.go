package report

import (
	"context"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// clientServices is what the Services of etcd's clients show. The members are asked at the addresses of their pods, so
// they can all be healthy while no client reaches them.
type clientServices struct {
	dead       []string // names of those that lead to no member
	unreadable bool
}

// addServices qualifies the claim that writes work.
func (s *Status) addServices(services clientServices) {
	switch {
	case !slices.Contains([]string{allUp, someDown, noneToSpare}, s.Health.State):
	case services.unreadable:
		s.Health.Detail += " (Services not checked)"
	case len(services.dead) > 0:
		s.Health.Detail += ", but not through Service " + strings.Join(services.dead, " or ")
		for _, name := range services.dead {
			note := advice.Say("Service "+name+" has no endpoint at which etcd serves clients.").
				Run("To compare its selector and its targetPort with the pods", s.Flags.Kubectl(s.Namespace, "describe service %s", name))
			s.addNote(note)
			s.deadServices = append(s.deadServices, note.String())
		}
	}
}

// endpoint is a pod as a Service sees it.
type endpoint struct {
	podspec.Exposure
	ready, onlyEtcd bool
}

func (e endpoint) answersThrough(s *corev1.Service) bool {
	switch {
	case !e.IsServedBy(s), !e.ready && !s.Spec.PublishNotReadyAddresses:
		return false
	case podspec.IsHeadless(s), !e.PortsKnown, !e.onlyEtcd:
		return true
	}
	return slices.ContainsFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return e.Listens(e.Target(p)) })
}

// readServices works the endpoints out from the pods. EndpointSlices would also list a port on which nothing listens.
func (e *Evidence) readServices(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) (found clientServices) {
	list, err := c.Client.CoreV1().Services(set.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return clientServices{unreadable: true}
	}
	var endpoints []endpoint
	for _, pod := range pods {
		if state := observe.Pod(pod, set.UID); state.Owned {
			m := memberOf(set, corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec})
			endpoints = append(endpoints, endpoint{m.Exposure(), state.Usable(), m.Etcd.Container != nil && m.RunsOnlyEtcd()})
		}
	}
	for _, s := range list.Items {
		if !podspec.HasSelector(&s) || slices.ContainsFunc(endpoints, func(p endpoint) bool { return p.answersThrough(&s) }) {
			continue
		}
		// A Service that selects nothing no longer shows whom it is for. Its port or an earlier template does.
		isForEtcd := slices.ContainsFunc(endpoints, func(p endpoint) bool { return slices.ContainsFunc(s.Spec.Ports, p.IsForClients) }) ||
			e.servedEarlierPods(set, &s)
		selectsAMember := slices.ContainsFunc(endpoints, func(p endpoint) bool { return podspec.Selects(&s, p.Labels) })
		if isForEtcd && (selectsAMember || !belongsToOthers(ctx, c, set, &s)) {
			found.dead = append(found.dead, s.Name)
		}
	}
	return found
}

func memberOf(set *appsv1.StatefulSet, template corev1.PodTemplateSpec) podspec.Member {
	return podspec.MemberOf(withTemplate(set, template), 0, podspec.NoConfigMaps)
}

// servedEarlierPods is false without the permission to list ControllerRevisions.
func (e *Evidence) servedEarlierPods(set *appsv1.StatefulSet, s *corev1.Service) bool {
	templates, _ := e.allTemplates()
	isServed := func(r *revisions.Revision) bool { return memberOf(set, r.Template).Exposure().IsServedBy(s) }
	return slices.ContainsFunc(slices.Collect(maps.Values(templates)), isServed)
}

// belongsToOthers recognises the Service of another etcd in the namespace, even of one that is scaled to zero.
func belongsToOthers(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, s *corev1.Service) bool {
	selected := metav1.ListOptions{LabelSelector: labels.Set(s.Spec.Selector).String(), Limit: 1}
	if pods, err := c.Client.CoreV1().Pods(set.Namespace).List(ctx, selected); err == nil && len(pods.Items) > 0 {
		return true
	}
	sets, err := c.Client.AppsV1().StatefulSets(set.Namespace).List(ctx, metav1.ListOptions{})
	return err == nil && slices.ContainsFunc(sets.Items, func(other appsv1.StatefulSet) bool {
		return other.Name != set.Name && podspec.Selects(s, other.Spec.Template.Labels)
	})
}
