package config

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	resources "k8s.io/component-helpers/resource"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// The mistakes are made in a namespace as platform teams hand them out: with Pod Security, a LimitRange and a quota.

// forSidecars is what the LimitRange gives a container that names no memory.
var forSidecars = corev1.ResourceRequirements{
	Requests: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("8Mi")},
	Limits:   corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi")},
}

func (s *trialSet) restrictNamespace() {
	s.types("kubectl label namespace " + s.namespace + " pod-security.kubernetes.io/enforce=restricted")
	_, err := shared.Client.CoreV1().LimitRanges(s.namespace).Create(s.ctx, &corev1.LimitRange{
		ObjectMeta: metav1.ObjectMeta{Name: "limits"},
		Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{
			Type: corev1.LimitTypeContainer, Default: forSidecars.Limits, DefaultRequest: forSidecars.Requests,
			Min: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("5m"), corev1.ResourceMemory: resource.MustParse("4Mi")},
		}}},
	}, metav1.CreateOptions{})
	must(s.T, err)
}

// meetPodSecurity is for the containers that a change adds. Without it, Pod Security would refuse them, and hide the mistake.
func meetPodSecurity(template *corev1.PodTemplateSpec) {
	for _, containers := range [][]corev1.Container{template.Spec.Containers, template.Spec.InitContainers} {
		for i := range containers {
			if containers[i].SecurityContext == nil {
				containers[i].SecurityContext = &corev1.SecurityContext{
					AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
				}
			}
		}
	}
}

// leaveRoomForOneMember sets a quota for etcdroll's own pods and four members, each as large as the largest that runs
// or that the template makes.
func (s *trialSet) leaveRoomForOneMember(template *corev1.PodTemplateSpec) {
	core := shared.Client.CoreV1()
	pods, err := core.Pods(s.namespace).List(s.ctx, metav1.ListOptions{LabelSelector: "!" + keys.LabelJob})
	must(s.T, err)
	member, counted := quotaUsage(template.Spec), []corev1.ResourceList{}
	for _, pod := range pods.Items {
		if pod.Labels["app"] != "etcd" {
			counted = append(counted, quotaUsage(pod.Spec))
			continue
		}
		for name, amount := range quotaUsage(pod.Spec) {
			if amount.Cmp(member[name]) > 0 {
				member[name] = amount
			}
		}
	}
	hard := corev1.ResourceList{}
	for _, usage := range append(counted, slices.Repeat([]corev1.ResourceList{member}, 4)...) {
		for name, amount := range usage {
			sum := hard[name]
			sum.Add(amount)
			hard[name] = sum
		}
	}

	quotas := core.ResourceQuotas(s.namespace)
	quota := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Name: "team"}, Spec: corev1.ResourceQuotaSpec{Hard: hard}}
	if _, err = quotas.Update(s.ctx, quota, metav1.UpdateOptions{}); apierrors.IsNotFound(err) {
		_, err = quotas.Create(s.ctx, quota, metav1.CreateOptions{})
	}
	must(s.T, err)
	eventually(s.T, "the quota has no effect", func() bool {
		quota, err := quotas.Get(s.ctx, quota.Name, metav1.GetOptions{})
		return err == nil && equality.Semantic.DeepEqual(quota.Status.Hard, hard) && len(quota.Status.Used) == len(hard)
	})
}

func quotaUsage(spec corev1.PodSpec) corev1.ResourceList {
	pod := &corev1.Pod{Spec: *spec.DeepCopy()}
	for _, containers := range [][]corev1.Container{pod.Spec.Containers, pod.Spec.InitContainers} {
		for i := range containers {
			if len(containers[i].Resources.Limits) == 0 {
				containers[i].Resources = forSidecars
			}
		}
	}
	requests, limits := resources.PodRequests(pod, resources.PodResourcesOptions{}), resources.PodLimits(pod, resources.PodResourcesOptions{})
	return corev1.ResourceList{
		corev1.ResourcePods:           resource.MustParse("1"),
		corev1.ResourceRequestsMemory: *requests.Memory(),
		corev1.ResourceLimitsMemory:   *limits.Memory(),
	}
}
