package podspec

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// IsAutoscaled reports whether the VerticalPodAutoscaler has set the resources of a pod with these annotations, at its
// admission or in place. It will then set those of the next pod too.
func IsAutoscaled(annotations map[string]string) bool {
	return annotations["vpaUpdates"] != "" || annotations["vpaInPlaceUpdated"] == "true"
}

// HasInjectedRequests reports whether admission has given the pod requests that its template lacks. The defaults of a
// LimitRange do not count, because each pod of the namespace gets them. A webhook that only raises a request leaves no
// trace, unless it is that of the VerticalPodAutoscaler.
func HasInjectedRequests(pod *corev1.Pod) bool {
	if IsAutoscaled(pod.Annotations) {
		return true
	}
	spec := ownedOf(pod.ObjectMeta).below("f:spec")
	if !spec.showsCreator() {
		return false
	}
	hasDefaults := pod.Annotations["kubernetes.io/limit-ranger"] != ""
	containers := slices.Concat(spec.below("f:containers"), spec.below("f:initContainers")) // no name is in both
	for _, c := range ContainersOf(&pod.Spec) {
		written := containers.item("name", c.Name)
		if len(written) > 0 && hasDefaults {
			continue
		}
		resources := written.below("f:resources")
		for name := range c.Resources.Requests { // a limit is also the request, unless there is one
			if !resources.below("f:requests").has(string(name)) && !resources.below("f:limits").has(string(name)) {
				return true
			}
		}
	}
	return false
}
