package podspec

import (
	"encoding/json"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// owned is a part of a pod's managedFields, as each of its managers has it.
type owned []map[string]any

func ownedOf(pod metav1.ObjectMeta) (all owned) {
	for _, e := range pod.ManagedFields {
		var fields map[string]any
		if e.FieldsV1 != nil && json.Unmarshal(e.FieldsV1.GetRawBytes(), &fields) == nil {
			all = append(all, fields)
		}
	}
	return all
}

func (o owned) below(key string) (parts owned) {
	for _, fields := range o {
		if part, has := fields[key].(map[string]any); has {
			parts = append(parts, part)
		}
	}
	return parts
}

func (o owned) has(field string) bool { return len(o.below("f:"+field)) > 0 }

func (o owned) item(key, value string) owned {
	return o.below("k:" + asJSON(map[string]string{key: value}))
}

// showsCreator is for the spec of a pod. Only the creator of a pod has its dnsPolicy.
func (o owned) showsCreator() bool { return o.has("dnsPolicy") && o.has("containers") }

// ownedItems keeps the items of a list that a manager has written.
func ownedItems[T any](list []T, o owned, key string, value func(T) string) []T {
	return slices.DeleteFunc(slices.Clone(list), func(one T) bool { return len(o.item(key, value(one))) == 0 })
}

// WithoutInjected returns the pod without the containers, volumes, variables and hooks that admission has added. The
// API server records the managedFields before admission, so no manager has these. Without managedFields, all stays.
func WithoutInjected(pod *corev1.Pod) *corev1.Pod {
	spec := ownedOf(pod.ObjectMeta).below("f:spec")
	if !spec.showsCreator() {
		return pod
	}
	plain := *pod
	plain.Spec.Containers = ownedContainers(pod.Spec.Containers, spec.below("f:containers"))
	plain.Spec.InitContainers = ownedContainers(pod.Spec.InitContainers, spec.below("f:initContainers"))
	plain.Spec.Volumes = ownedItems(pod.Spec.Volumes, spec.below("f:volumes"), "name", func(v corev1.Volume) string { return v.Name })
	return &plain
}

func ownedContainers(list []corev1.Container, o owned) []corev1.Container {
	list = ownedItems(list, o, "name", func(c corev1.Container) string { return c.Name })
	for i := range list {
		c := &list[i]
		fields := o.item("name", c.Name)
		c.Env = ownedItems(c.Env, fields.below("f:env"), "name", func(e corev1.EnvVar) string { return e.Name })
		c.VolumeMounts = ownedItems(c.VolumeMounts, fields.below("f:volumeMounts"), "mountPath", func(m corev1.VolumeMount) string { return m.MountPath })
		if !fields.has("envFrom") {
			c.EnvFrom = nil
		}
		if c.Lifecycle != nil && !fields.below("f:lifecycle").has("preStop") {
			c.Lifecycle = &corev1.Lifecycle{PostStart: c.Lifecycle.PostStart}
		}
	}
	return list
}

// controllerLabels are those that the StatefulSet controller adds to each pod.
var controllerLabels = []string{appsv1.StatefulSetPodNameLabel, appsv1.PodIndexLabel, appsv1.StatefulSetRevisionLabel}

// LabelsBesideTemplate returns the labels that a pod has from Kubernetes, from admission or from another program, such
// as one that marks the leader. No template gives them or takes them away.
func LabelsBesideTemplate(pod metav1.ObjectMeta) map[string]string {
	creator := slices.DeleteFunc(ownedOf(pod), func(fields map[string]any) bool { return !owned{fields}.below("f:spec").has("dnsPolicy") })
	created, beside := creator.below("f:metadata").below("f:labels"), map[string]string{}
	for key, value := range pod.Labels {
		if slices.Contains(controllerLabels, key) || len(creator) > 0 && !created.has(key) {
			beside[key] = value
		}
	}
	return beside
}
