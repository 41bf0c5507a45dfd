package podspec

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// references lists each object that the pod names. The digests of scripts depend on this order.
func references(spec *corev1.PodSpec) (list []usedObject) {
	if spec.ServiceAccountName != "default" { // Kubernetes creates this one again
		list = append(list, usedObject{kind: "ServiceAccount", name: spec.ServiceAccountName})
	}
	list = append(list, usedObject{kind: "PriorityClass", name: spec.PriorityClassName},
		usedObject{kind: "RuntimeClass", name: ptr.Deref(spec.RuntimeClassName, "")})
	containers := slices.Concat(spec.InitContainers, spec.Containers)
	for _, v := range spec.Volumes {
		objects := projections(&v)
		if v.PersistentVolumeClaim != nil {
			objects = append(objects, usedObject{kind: "PersistentVolumeClaim", name: v.PersistentVolumeClaim.ClaimName})
		}
		isMounted := slices.ContainsFunc(containers, func(c corev1.Container) bool { return Mounts(c, v.Name) })
		for _, object := range objects {
			if !isMounted { // the kubelet ignores such a volume
				object.optional = new(true)
			}
			list = append(list, object)
		}
	}
	for _, c := range containers {
		list = append(list, variableSources(c)...)
	}
	return slices.DeleteFunc(list, func(object usedObject) bool { return object.name == "" })
}

// UsedObjects returns the names of the Secrets or ConfigMaps in the pod's volumes and variables. etcdroll reads these
// ConfigMaps, and may use these Secrets.
func UsedObjects(kind string, spec *corev1.PodSpec) (names []string) {
	for _, object := range references(spec) {
		if object.kind == kind && !slices.Contains(names, object.name) {
			names = append(names, object.name)
		}
	}
	return names
}

// RequiredObjects lists the objects without which Kubernetes does not create or start the pod. Each comes first with an
// empty Key, and then with each key that the pod needs.
func RequiredObjects(spec *corev1.PodSpec) (list []KeyRef) {
	for _, object := range references(spec) {
		if ptr.Deref(object.optional, false) {
			continue
		}
		list = append(list, KeyRef{Kind: object.kind, Name: object.name})
		for _, item := range object.items {
			list = append(list, KeyRef{object.kind, object.name, item.Key})
		}
	}
	return list
}
