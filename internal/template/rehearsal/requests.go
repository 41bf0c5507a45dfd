package rehearsal

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	resources "k8s.io/component-helpers/resource"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// requestsOf returns what the scheduler reserves for a pod or a template, without the overhead of its runtime.
func requestsOf(spec *corev1.PodSpec) corev1.ResourceList {
	pod := &corev1.Pod{Spec: *spec.DeepCopy()}
	for _, c := range podspec.ContainersOf(&pod.Spec) {
		c.Resources.Requests = withDefaults(c.Resources)
	}
	return resources.PodRequests(pod, resources.PodResourcesOptions{ExcludeOverhead: true})
}

// limitsOf adds up the limits like requests, as a LimitRange does. resources.PodLimits has the kubelet's view instead, in
// which one container without a limit leaves the whole pod without.
func limitsOf(spec *corev1.PodSpec) corev1.ResourceList {
	spec = spec.DeepCopy()
	for _, c := range podspec.ContainersOf(spec) {
		c.Resources.Requests = c.Resources.Limits
	}
	if whole := spec.Resources; whole != nil {
		whole.Requests = whole.Limits
	}
	return requestsOf(spec)
}

// withDefaults returns the requests as a pod gets them: a limit is also the request, unless there is one.
func withDefaults(r corev1.ResourceRequirements) corev1.ResourceList {
	return merged(r.Limits, r.Requests)
}

// beyond returns the amounts by which a exceeds b.
func beyond(a, b corev1.ResourceList) corev1.ResourceList {
	more := corev1.ResourceList{}
	for name, amount := range a.DeepCopy() {
		if amount.Sub(b[name]); amount.Sign() > 0 {
			more[name] = amount
		}
	}
	return more
}

// limitRequests lowers the requests until their sum is at most total.
func limitRequests(pod, template *corev1.PodSpec, total corev1.ResourceList) {
	if template.Resources != nil {
		pod.Resources = new(takeFrom(total.DeepCopy(), *template.Resources))
	}
	left := total.DeepCopy()
	for i := range pod.Containers {
		pod.Containers[i].Resources = takeFrom(left, pod.Containers[i].Resources)
	}
}

// divisible are the resources whose request may be lower than their limit.
var divisible = []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage}

// takeFrom serves the requests from what is left. The limits stay, and a request becomes 0 and is not removed, because
// a ResourceQuota refuses a container without them.
func takeFrom(left corev1.ResourceList, wanted corev1.ResourceRequirements) corev1.ResourceRequirements {
	got := corev1.ResourceRequirements{Limits: wanted.Limits.DeepCopy(), Requests: withDefaults(wanted)}
	for name, amount := range got.Requests {
		rest := left[name]
		switch {
		case amount.Cmp(rest) <= 0:
			rest.Sub(amount)
		case slices.Contains(divisible, name):
			got.Requests[name], rest = rest, resource.Quantity{}
		default:
			delete(got.Requests, name)
			delete(got.Limits, name)
		}
		if _, has := left[name]; has {
			left[name] = rest
		}
	}
	return got
}

// merged has the amounts of both lists. Where they differ, the second counts.
func merged(a, b corev1.ResourceList) corev1.ResourceList {
	both := corev1.ResourceList{}
	maps.Copy(both, a)
	maps.Copy(both, b)
	return both
}

func put(list *corev1.ResourceList, name corev1.ResourceName, amount resource.Quantity) {
	*list = merged(*list, corev1.ResourceList{name: amount})
}
