package differences

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// AddDerivedDefaults fills in what the API server derives from other fields; Find knows the constant defaults. An apply
// keeps the pull policy that a container has in the cluster, unless the earlier manifest has set it. So only those
// containers get the default.
func AddDerivedDefaults(spec *corev1.PodSpec, earlier corev1.PodSpec) {
	spec.ServiceAccountName, spec.DeprecatedServiceAccount = cmp.Or(spec.ServiceAccountName, spec.DeprecatedServiceAccount), ""
	for i, volume := range spec.Volumes {
		if volume.VolumeSource == (corev1.VolumeSource{}) {
			spec.Volumes[i].EmptyDir = &corev1.EmptyDirVolumeSource{}
		}
	}
	for _, containers := range [][]corev1.Container{spec.InitContainers, spec.Containers} {
		for i, c := range containers {
			hadPolicy := func(old corev1.Container) bool { return old.Name == c.Name && old.ImagePullPolicy != "" }
			if slices.ContainsFunc(slices.Concat(earlier.InitContainers, earlier.Containers), hadPolicy) {
				containers[i].ImagePullPolicy = podspec.PullPolicyOf(&c)
			}
		}
	}
}
