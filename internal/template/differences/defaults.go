package differences

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// AddDerivedDefaults fills in what the API server derives from other fields; Find knows the constant defaults. An apply
// keeps the pull policy that a container has in the cluster, unless the earlier manifest has set it. So only those
// containers get the default.
func AddDerivedDefaults(spec *corev1.PodSpec, earlier corev1.PodSpec) {
	//lint:ignore SA1019 The API server still accepts the older field.
	spec.ServiceAccountName, spec.DeprecatedServiceAccount = cmp.Or(spec.ServiceAccountName, spec.DeprecatedServiceAccount), ""
	for i, volume := range spec.Volumes {
		if volume.VolumeSource == (corev1.VolumeSource{}) {
			spec.Volumes[i].EmptyDir = &corev1.EmptyDirVolumeSource{}
		}
	}
	for _, c := range podspec.ContainersOf(spec) {
		if old := podspec.ContainerNamed(&earlier, c.Name); old != nil && old.ImagePullPolicy != "" {
			c.ImagePullPolicy = podspec.PullPolicyOf(c)
		}
	}
}
