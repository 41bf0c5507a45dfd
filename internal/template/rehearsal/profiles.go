package rehearsal

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// A container that runs code must not switch off seccomp, AppArmor or SELinux, or the admission policy refuses the Job.
// The containers that cannot start keep these settings, so that Pod Security still judges them.

//lint:ignore SA1019 Templates still have this annotation.
const appArmorPrefix = corev1.DeprecatedAppArmorBetaContainerAnnotationKeyPrefix

// unconfinedTypes are those of SELinux that may act on the node. The last two are Bottlerocket's. The list is also in
// the admission policy.
var unconfinedTypes = []string{"spc_t", "unconfined_t", "super_t", "control_t"}

// takeUnconfined removes the profiles that confine nothing from s, and returns them.
func takeUnconfined(s *corev1.SecurityContext) (taken corev1.SecurityContext) {
	if p := s.SeccompProfile; p != nil && p.Type == corev1.SeccompProfileTypeUnconfined {
		taken.SeccompProfile, s.SeccompProfile = p, nil
	}
	// RuntimeDefault in its place would make a node without AppArmor turn the pod away.
	if p := s.AppArmorProfile; p != nil && p.Type == corev1.AppArmorProfileTypeUnconfined {
		taken.AppArmorProfile, s.AppArmorProfile = p, nil
	}
	if o := s.SELinuxOptions; o != nil && slices.Contains(unconfinedTypes, o.Type) {
		taken.SELinuxOptions, s.SELinuxOptions = o, nil
	}
	return taken
}

// handDownProfiles moves such settings from the pod to the containers that it has so far, none of which can start.
func handDownProfiles(pod *corev1.PodTemplateSpec) {
	whole := pod.Spec.SecurityContext.DeepCopy()
	if whole == nil {
		return
	}
	rest := corev1.SecurityContext{
		SeccompProfile: whole.SeccompProfile, AppArmorProfile: whole.AppArmorProfile, SELinuxOptions: whole.SELinuxOptions,
	}
	taken := takeUnconfined(&rest)
	if taken == (corev1.SecurityContext{}) {
		return
	}
	whole.SeccompProfile, whole.AppArmorProfile, whole.SELinuxOptions = rest.SeccompProfile, rest.AppArmorProfile, rest.SELinuxOptions
	pod.Spec.SecurityContext = whole
	for i := range pod.Spec.Containers {
		c := &pod.Spec.Containers[i]
		s := cmp.Or(c.SecurityContext.DeepCopy(), &corev1.SecurityContext{})
		s.SeccompProfile = cmp.Or(s.SeccompProfile, taken.SeccompProfile)
		s.SELinuxOptions = cmp.Or(s.SELinuxOptions, taken.SELinuxOptions)
		// The annotation overrides the pod's profile, and must not contradict the container's.
		if pod.Annotations[appArmorPrefix+c.Name] == "" {
			s.AppArmorProfile = cmp.Or(s.AppArmorProfile, taken.AppArmorProfile)
		}
		c.SecurityContext = s
	}
}
