package podspec

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// NeededObject is a Secret or a ConfigMap without which the kubelet does not create a container.
type NeededObject struct {
	Kind, Name string
	Keys       []string
}

// NeededObjects lists those of the container's variables, and of the volumes that it mounts.
func NeededObjects(c corev1.Container, volumes []corev1.Volume) (needed []NeededObject) {
	used := variableSources(c)
	for i, v := range volumes {
		if Mounts(c, v.Name) {
			used = append(used, projections(&volumes[i])...)
		}
	}
	for _, object := range used {
		if ptr.Deref(object.optional, false) {
			continue
		}
		one := NeededObject{Kind: object.kind, Name: object.name}
		for _, item := range object.items {
			one.Keys = append(one.Keys, item.Key)
		}
		needed = append(needed, one)
	}
	return needed
}
