package podspec

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// RequiredObjects lists the objects without which Kubernetes does not create or start the pod. Key is empty if the pod
// needs no particular key.
func RequiredObjects(spec *corev1.PodSpec) (list []KeyRef) {
	add := func(objects ...usedObject) {
		for _, p := range objects {
			if p.name != "" && !ptr.Deref(p.optional, false) {
				list = append(list, KeyRef{Kind: p.kind, Name: p.name})
				for _, item := range p.items {
					list = append(list, KeyRef{p.kind, p.name, item.Key})
				}
			}
		}
	}
	if spec.ServiceAccountName != "default" { // Kubernetes creates this one again
		add(usedObject{kind: "ServiceAccount", name: spec.ServiceAccountName})
	}
	add(usedObject{kind: "PriorityClass", name: spec.PriorityClassName})
	add(usedObject{kind: "RuntimeClass", name: ptr.Deref(spec.RuntimeClassName, "")})
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		add(variableSources(c)...)
		for _, mount := range c.VolumeMounts { // the kubelet ignores a volume that nothing mounts
			v := volumeNamed(spec, mount.Name)
			add(projections(v)...)
			if v != nil && v.PersistentVolumeClaim != nil {
				add(usedObject{kind: "PersistentVolumeClaim", name: v.PersistentVolumeClaim.ClaimName})
			}
		}
	}
	return list
}
