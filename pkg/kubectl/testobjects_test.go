package kubectl

import (
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Revisions of the StatefulSet.
const (
	oldRevision = "etcd-654779d464"
	newRevision = "etcd-7c8d4f5b9"
)

const uid = types.UID("uid-set") // of the StatefulSet

// newStatefulSet returns a StatefulSet that etcdroll manages and has locked. It has three pods of the old
// revision.
func newStatefulSet(changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	const replicas, locked = 3, 3 // Kubernetes replaces only pods with an index of at least the partition
	set := &appsv1.StatefulSet{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "db", Name: "etcd", UID: uid, ResourceVersion: "10", Generation: 3,
			CreationTimestamp: metav1.NewTime(noon.Add(-48 * time.Hour)),
			Labels:            map[string]string{keys.LabelManaged: "true"}, Annotations: map[string]string{},
		},
		Spec: appsv1.StatefulSetSpec{
			Replicas: new(int32(replicas)), ServiceName: "etcd", PodManagementPolicy: appsv1.OrderedReadyPodManagement,
			Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "etcd"}},
			UpdateStrategy: appsv1.StatefulSetUpdateStrategy{Type: appsv1.RollingUpdateStatefulSetStrategyType,
				RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(locked))}},
			Template:             corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "etcd"}}, Spec: podSpec()},
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{ObjectMeta: metav1.ObjectMeta{Name: "data"}}},
		},
		Status: appsv1.StatefulSetStatus{ObservedGeneration: 3, Replicas: 3, ReadyReplicas: 3, UpdatedReplicas: 3, CurrentRevision: oldRevision, UpdateRevision: oldRevision},
	}
	for _, change := range changes {
		change(set)
	}
	return set
}

func podSpec() corev1.PodSpec {
	return corev1.PodSpec{
		TerminationGracePeriodSeconds: new(int64(30)), NodeName: "node-1",
		Containers: []corev1.Container{{
			Name: "etcd", Image: "registry.example/etcd:v3.6.16", Command: []string{"etcd"},
			Args:           []string{"--data-dir=/var/lib/etcd/data", "--listen-client-urls=http://$(POD_IP):2379"},
			Ports:          []corev1.ContainerPort{{Name: "client", ContainerPort: 2379}},
			VolumeMounts:   []corev1.VolumeMount{{Name: "data", MountPath: "/var/lib/etcd"}},
			ReadinessProbe: &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/readyz"}}},
		}},
	}
}

// newPod returns a pod that has been up for an hour.
func newPod(i int, revision string, changes ...func(*corev1.Pod)) *corev1.Pod {
	up := metav1.NewTime(noon.Add(-time.Hour))
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Name: fmt.Sprintf("etcd-%d", i), Namespace: "db", UID: types.UID(fmt.Sprintf("uid-%d", i)), CreationTimestamp: up,
			Labels:          map[string]string{"app": "etcd", keys.PodRevisionLabel: revision},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "etcd", UID: uid, Controller: new(true)}},
		},
		Spec: podSpec(),
		Status: corev1.PodStatus{
			Phase: corev1.PodRunning, PodIP: fmt.Sprintf("10.0.0.%d", i+1),
			Conditions:        []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: up}},
			ContainerStatuses: []corev1.ContainerStatus{{Name: "etcd", Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: up}}}},
		},
	}
	for _, change := range changes {
		change(pod)
	}
	return pod
}

// withPods returns the StatefulSet and three pods of the revision.
func withPods(set *appsv1.StatefulSet, revision string) []runtime.Object {
	return []runtime.Object{set, newPod(0, revision), newPod(1, revision), newPod(2, revision)}
}

// markConverged marks the StatefulSet as converged at its update revision.
func markConverged(set *appsv1.StatefulSet) {
	set.Status.CurrentRevision = set.Status.UpdateRevision
	set.Annotations[keys.AnnotationPhase] = string(rollout.PhaseConverged)
	set.Annotations[keys.AnnotationConvergedRevision] = set.Status.UpdateRevision
	set.Annotations[keys.AnnotationReason] = ""
	set.Annotations[keys.AnnotationRollout] = fmt.Sprintf(`{"uid":"uid-set","seq":9,"target":%q,"done":true,"moves":2,"members":{"0":%q,"1":%q,"2":%q}}`,
		set.Status.UpdateRevision, memberID(0), memberID(1), memberID(2))
	set.Annotations[keys.AnnotationHistory] = "[]"
}

// changeTemplate gives the StatefulSet a template that no pod runs yet.
func changeTemplate(set *appsv1.StatefulSet) {
	set.Status.UpdateRevision, set.Status.UpdatedReplicas = newRevision, 0
}

// withConfigMap lets the StatefulSet use the settings in configMap.
func withConfigMap(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationConfig] = "roll" }

// configMap has the settings of etcdroll for one StatefulSet.
func configMap(settings string) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "roll"}, Data: map[string]string{"config.yaml": settings}}
}

// markHalted marks the rollout as halted, because the first new pod does not start.
func markHalted(set *appsv1.StatefulSet) {
	changeTemplate(set)
	set.Annotations[keys.AnnotationPhase] = string(rollout.PhaseHalted)
	set.Annotations[keys.AnnotationHaltedRevision] = set.Status.UpdateRevision
	set.Annotations[keys.AnnotationHaltID] = set.Status.UpdateRevision + "-7"
	set.Annotations[keys.AnnotationReason] = "PodBroken"
	set.Annotations[keys.AnnotationMessage] = "etcd-2 is not Ready 5m0s after its replacement began: container etcd waits: ErrImagePull"
	set.Annotations[keys.AnnotationRollout] = fmt.Sprintf(`{"uid":"uid-set","seq":7,"target":%q,"started":"2026-11-30T11:54:00Z"}`, set.Status.UpdateRevision)
}
