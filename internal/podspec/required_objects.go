package podspec

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// RequiredObjects lists the objects without which Kubernetes does not create or start the pod. Key is empty if the pod
// needs no particular key.
func RequiredObjects(spec *corev1.PodSpec) []KeyRef {
	var list []KeyRef
	add := func(kind, name string, optional *bool, items ...corev1.KeyToPath) {
		if name == "" || ptr.Deref(optional, false) {
			return
		}
		list = append(list, KeyRef{Kind: kind, Name: name})
		for _, item := range items {
			list = append(list, KeyRef{kind, name, item.Key})
		}
	}
	if spec.ServiceAccountName != "default" { // Kubernetes creates this one again
		add("ServiceAccount", spec.ServiceAccountName, nil)
	}
	add("PriorityClass", spec.PriorityClassName, nil)
	add("RuntimeClass", ptr.Deref(spec.RuntimeClassName, ""), nil)
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, p := range variableSources(c) {
			add(p.kind, p.name, p.optional, p.items...)
		}
		for _, mount := range c.VolumeMounts { // the kubelet ignores a volume that nothing mounts
			v := ptr.Deref(volumeNamed(spec, mount.Name), corev1.Volume{})
			for _, p := range projections(&v) {
				add(p.kind, p.name, p.optional, p.items...)
			}
			if v.PersistentVolumeClaim != nil {
				add("PersistentVolumeClaim", v.PersistentVolumeClaim.ClaimName, nil)
			}
		}
	}
	return list
}
