package rehearsal

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// volumes returns the volumes that show objects of the API, or an image. Any other kind may hold data.
func (b *builder) volumes() (kept []corev1.Volume) {
	containers := slices.Concat(b.template.Containers, b.template.InitContainers)
	for _, v := range b.template.Volumes {
		mounted := slices.ContainsFunc(containers, func(c corev1.Container) bool { return podspec.Mounts(c, v.Name) })
		switch {
		case v.EmptyDir != nil, v.VolumeSource == corev1.VolumeSource{}, b.usesClaimAlready(v):
		case !showsObjects(v):
			b.skip("volume " + v.Name)
		case mounted: // the kubelet ignores the others
			if v.Projected != nil {
				v.Projected.Sources = slices.DeleteFunc(v.Projected.Sources, isIssuedForPod)
			}
			kept = append(kept, v)
		}
	}
	return kept
}

func showsObjects(v corev1.Volume) bool {
	return v.Secret != nil || v.ConfigMap != nil || v.DownwardAPI != nil || v.Projected != nil || v.Image != nil
}

// Claims names the claims that the successor needs, and that Kubernetes does not create.
func (f Facts) Claims() (names []string) {
	for _, v := range podspec.WithoutClaimTemplates(f.Set, f.Set.Spec.Template.Spec.Volumes) {
		if v.PersistentVolumeClaim != nil {
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}

func (b *builder) usesClaimAlready(v corev1.Volume) bool {
	return v.PersistentVolumeClaim != nil && slices.ContainsFunc(b.Pod.Spec.Volumes, func(old corev1.Volume) bool {
		return old.PersistentVolumeClaim != nil && old.PersistentVolumeClaim.ClaimName == v.PersistentVolumeClaim.ClaimName
	})
}

// isIssuedForPod is true for a token, certificates, and any source that Kubernetes adds later.
func isIssuedForPod(s corev1.VolumeProjection) bool {
	return s.ServiceAccountToken != nil || s.Secret == nil && s.ConfigMap == nil && s.DownwardAPI == nil
}
