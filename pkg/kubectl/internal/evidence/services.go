package evidence

import (
	"context"
	"maps"
	"slices"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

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
func (e *reader) readServices(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) {
	list, err := plugin.Shared(c, "Services", func() (*corev1.ServiceList, error) {
		return c.Client.CoreV1().Services(set.Namespace).List(ctx, metav1.ListOptions{})
	})
	if err != nil {
		e.ServicesUnread = true
		return
	}
	var endpoints []endpoint
	for _, pod := range pods {
		if state := observe.Pod(pod, set.UID); state.Owned {
			m := memberOf(set, corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec})
			endpoints = append(endpoints, endpoint{m.Exposure(), state.Usable(), m.Etcd.Container != nil && m.RunsOnlyEtcd()})
		}
	}
	others := sync.OnceValue(func() []labels.Set { return labelsOfOtherSets(ctx, c, set) })
	for _, s := range list.Items {
		if !podspec.HasSelector(&s) || slices.ContainsFunc(endpoints, func(p endpoint) bool { return p.answersThrough(&s) }) {
			continue
		}
		// A Service that selects nothing no longer shows whom it is for. Its port or an earlier template does.
		isForEtcd := slices.ContainsFunc(endpoints, func(p endpoint) bool { return slices.ContainsFunc(s.Spec.Ports, p.IsForClients) }) ||
			e.servedEarlierPods(set, &s)
		selectsAMember := slices.ContainsFunc(endpoints, func(p endpoint) bool { return podspec.Selects(&s, p.Labels) })
		if isForEtcd && (selectsAMember || !belongsToOthers(ctx, c, &s, others())) {
			e.DeadServices = append(e.DeadServices, s.Name)
		}
	}
}

func memberOf(set *appsv1.StatefulSet, template corev1.PodTemplateSpec) podspec.Member {
	return podspec.MemberOf(situation.WithTemplate(set, template), 0, podspec.NoConfigMaps)
}

// servedEarlierPods is false without the permission to list ControllerRevisions.
func (e *reader) servedEarlierPods(set *appsv1.StatefulSet, s *corev1.Service) bool {
	templates, _ := e.AllTemplates()
	isServed := func(r *revisions.Revision) bool { return memberOf(set, r.Template).Exposure().IsServedBy(s) }
	return slices.ContainsFunc(slices.Collect(maps.Values(templates)), isServed)
}

// labelsOfOtherSets returns those of their pods, or none if the user may not list StatefulSets.
func labelsOfOtherSets(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (list []labels.Set) {
	all, err := plugin.Shared(c, "StatefulSets", func() (*appsv1.StatefulSetList, error) {
		return c.Client.AppsV1().StatefulSets(set.Namespace).List(ctx, metav1.ListOptions{})
	})
	if err != nil {
		return nil
	}
	for _, other := range all.Items {
		if other.Name != set.Name {
			list = append(list, other.Spec.Template.Labels)
		}
	}
	return list
}

// belongsToOthers recognises the Service of another etcd in the namespace, even of one that is scaled to zero. Only a
// Service that no StatefulSet explains costs a request.
func belongsToOthers(ctx context.Context, c *plugin.Cluster, s *corev1.Service, others []labels.Set) bool {
	if slices.ContainsFunc(others, func(pod labels.Set) bool { return podspec.Selects(s, pod) }) {
		return true
	}
	selected := metav1.ListOptions{LabelSelector: labels.Set(s.Spec.Selector).String(), Limit: 1}
	pods, err := plugin.Shared(c, "a pod of Service "+s.Name, func() (*corev1.PodList, error) {
		return c.Client.CoreV1().Pods(s.Namespace).List(ctx, selected)
	})
	return err == nil && len(pods.Items) > 0
}
