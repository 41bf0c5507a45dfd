package etcdset

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"
)

// Owner is the field manager of the person who applies the manifests.
const Owner = "owner"

// Set is an etcd cluster that runs as a StatefulSet.
type Set struct {
	Options
	Client kubernetes.Interface
	// EditedGeneration is the generation of the StatefulSet after the last Edit, or 0.
	EditedGeneration int64
	desired          *appsv1.StatefulSet // the owner's manifest
}

// Create applies the manifests. It does not wait until the pods run.
func Create(ctx context.Context, client kubernetes.Interface, o Options) (*Set, error) {
	o = o.withDefaults()
	s := &Set{Options: o, Client: client, desired: o.statefulSet()}
	if o.Config != nil && !o.Native {
		if err := s.createConfig(ctx); err != nil {
			return nil, err
		}
	}
	if _, err := client.CoreV1().Services(o.Namespace).Create(ctx, o.service(), metav1.CreateOptions{}); err != nil {
		return nil, fmt.Errorf("create service: %w", err)
	}
	if o.ClusterIP {
		if _, err := client.CoreV1().Services(o.Namespace).Create(ctx, o.clusterIPService(), metav1.CreateOptions{}); err != nil {
			return nil, fmt.Errorf("create service: %w", err)
		}
	}
	return s, s.Apply(ctx, Unchanged)
}

// Unchanged makes Apply apply the same manifest again.
func Unchanged(*appsv1.StatefulSet) {}

func (s *Set) createConfig(ctx context.Context) error {
	text, err := yaml.Marshal(s.Config)
	if err != nil {
		return err
	}
	_, err = s.Client.CoreV1().ConfigMaps(s.Namespace).Create(ctx, &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace, Name: s.configName()},
		Data:       map[string]string{"config.yaml": string(text)},
	}, metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("create configuration: %w", err)
	}
	return nil
}

// Apply changes the owner's manifest and applies it server-side, without force.
func (s *Set) Apply(ctx context.Context, change func(*appsv1.StatefulSet)) error {
	next := s.desired.DeepCopy()
	change(next)
	body, err := json.Marshal(next)
	if err != nil {
		return err
	}
	_, err = s.Client.AppsV1().StatefulSets(s.Namespace).Patch(ctx, s.Name, types.ApplyPatchType, body, metav1.PatchOptions{FieldManager: Owner})
	if err != nil {
		return fmt.Errorf("apply %s/%s: %w", s.Namespace, s.Name, err)
	}
	s.desired = next
	return nil
}

// Manifest changes the owner's manifest and returns it, for kubectl. It applies nothing.
func (s *Set) Manifest(change func(*appsv1.StatefulSet)) ([]byte, error) {
	change(s.desired)
	return json.Marshal(s.desired)
}

// Edit changes only the template, as `kubectl edit` does. Unlike Apply, it also works while
// etcdroll replaces a pod. Apply would fail then, because the manifest contains the partition,
// and etcdroll has changed that field.
func (s *Set) Edit(ctx context.Context, change func(*corev1.PodTemplateSpec)) error {
	next := s.desired.DeepCopy()
	change(&next.Spec.Template)
	body, err := json.Marshal(map[string]any{"spec": map[string]any{"template": next.Spec.Template}})
	if err != nil {
		return err
	}
	edited, err := s.Client.AppsV1().StatefulSets(s.Namespace).Patch(ctx, s.Name, types.StrategicMergePatchType, body, metav1.PatchOptions{FieldManager: "editor"})
	if err != nil {
		return fmt.Errorf("edit %s/%s: %w", s.Namespace, s.Name, err)
	}
	s.desired, s.EditedGeneration = next, edited.Generation
	return nil
}

// ToVersion changes the version of etcd.
func ToVersion(version string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) { t.Spec.Containers[0].Image = Image(version) }
}

// ToImage changes the image.
func ToImage(image string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) { t.Spec.Containers[0].Image = image }
}

// ToPool changes the node selector.
func ToPool(pool string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) { t.Spec.NodeSelector = map[string]string{"pool": pool} }
}

// WithEnv sets an environment variable. With a name that etcd ignores, it starts a rollout that changes
// nothing else.
func WithEnv(name, value string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) {
		env := &t.Spec.Containers[0].Env
		for i := range *env {
			if (*env)[i].Name == name {
				(*env)[i].Value = value
				return
			}
		}
		*env = append(*env, corev1.EnvVar{Name: name, Value: value})
	}
}

// WithFlag adds a flag of etcd. It wins over an earlier one of the same name.
func WithFlag(flag string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) { t.Spec.Containers[0].Args = append(t.Spec.Containers[0].Args, flag) }
}

// WithPreStopSleep lets etcd serve for this time after its pod was deleted.
func WithPreStopSleep(d time.Duration) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) {
		t.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: int64(d.Seconds())}}}
	}
}

// Template makes Apply change only the pod template.
func Template(change func(*corev1.PodTemplateSpec)) func(*appsv1.StatefulSet) {
	return func(s *appsv1.StatefulSet) { change(&s.Spec.Template) }
}

func (s *Set) PodName(index int) string { return fmt.Sprintf("%s-%d", s.Name, index) }
