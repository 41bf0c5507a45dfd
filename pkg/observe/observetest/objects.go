// Package observetest has a fake API server, a fake etcd cluster and their objects for tests.
package observetest

import (
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

const (
	OldRevision = "etcd-a"
	NewRevision = "etcd-b"
	SetUID      = types.UID("uid-set")
)

var Noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

func MemberID(i int) guard.ID { return guard.ID(0xa0 + i) }

func Peers(n int) []guard.Peer {
	var list []guard.Peer
	for i := range n {
		list = append(list, guard.Peer{ID: MemberID(i), Name: fmt.Sprintf("etcd-%d", i)})
	}
	return list
}

// StatefulSet returns a locked StatefulSet that etcdroll manages.
func StatefulSet(replicas int) *appsv1.StatefulSet {
	return &appsv1.StatefulSet{
		ObjectMeta: metav1.ObjectMeta{
			Name: "etcd", Namespace: "db", UID: SetUID, ResourceVersion: "10", Generation: 3,
			Labels: map[string]string{events.LabelManaged: "true"}, Annotations: map[string]string{},
		},
		Spec: appsv1.StatefulSetSpec{
			Replicas: new(int32(replicas)), ServiceName: "etcd", PodManagementPolicy: appsv1.OrderedReadyPodManagement,
			UpdateStrategy: appsv1.StatefulSetUpdateStrategy{
				Type: appsv1.RollingUpdateStatefulSetStrategyType, RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(replicas))},
			},
			Template:             corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "etcd"}}, Spec: podSpec()},
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{ObjectMeta: metav1.ObjectMeta{Name: "data"}}},
		},
		Status: appsv1.StatefulSetStatus{ObservedGeneration: 3, Replicas: int32(replicas), CurrentRevision: OldRevision, UpdateRevision: OldRevision},
	}
}

// StatefulSetWithTLS returns a StatefulSet of three members whose etcd serves TLS from a Secret.
func StatefulSetWithTLS() *appsv1.StatefulSet {
	set := StatefulSet(3)
	spec := &set.Spec.Template.Spec
	c := &spec.Containers[0]
	c.Args = []string{"--data-dir=/var/lib/etcd/data", "--listen-client-urls=http://127.0.0.1:2379,https://$(POD_IP):3379",
		"--cert-file=/etc/etcd/tls/tls.crt", "--key-file=/etc/etcd/tls/tls.key"}
	c.Env = []corev1.EnvVar{{Name: "ETCD_TRUSTED_CA_FILE", Value: "/etc/etcd/tls/ca.crt"}}
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "tls", MountPath: "/etc/etcd/tls"})
	spec.Volumes = []corev1.Volume{{Name: "tls", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "etcd-tls"}}}}
	return set
}

func podSpec() corev1.PodSpec {
	return corev1.PodSpec{
		TerminationGracePeriodSeconds: new(int64(30)),
		Containers: []corev1.Container{{
			Name: "etcd", Image: "registry.example/etcd:v3.6.16",
			Command:      []string{"etcd"},
			Args:         []string{"--data-dir=/var/lib/etcd/data", "--listen-client-urls=http://$(POD_IP):2379"},
			Ports:        []corev1.ContainerPort{{Name: "client", ContainerPort: 2379}},
			VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/var/lib/etcd"}},
		}},
	}
}

// Pod returns a pod of the StatefulSet that has been Ready for an hour.
func Pod(name, revision string) *corev1.Pod {
	up := metav1.NewTime(Noon.Add(-time.Hour))
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Namespace: "db", UID: types.UID("uid-" + name), ResourceVersion: "7", CreationTimestamp: up,
			Labels:          map[string]string{"app": "etcd", events.PodRevisionLabel: revision},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "etcd", UID: SetUID, Controller: new(true)}},
		},
		Spec: podSpec(),
		Status: corev1.PodStatus{
			Phase: corev1.PodRunning, PodIP: "10.0.0.6", // of all pods, because no test connects to it
			Conditions:        []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: up}},
			ContainerStatuses: []corev1.ContainerStatus{{Name: "etcd", Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: up}}}},
		},
	}
}

// OwnSecret returns a Secret that the StatefulSet may use, because its annotation says so.
func OwnSecret(data map[string][]byte) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{events.AnnotationStatefulSet: "etcd"}}, Data: data}
}

func NotFound(resource, name string) error {
	return apierrors.NewNotFound(schema.GroupResource{Resource: resource}, name)
}

func Forbidden(resource string) error {
	return apierrors.NewForbidden(schema.GroupResource{Resource: resource}, "x", fmt.Errorf("no right"))
}

func Unreachable() guard.Member {
	return guard.Member{Problem: guard.Unreachable, Detail: "Status: no connection"}
}

// PartitionSetBy returns the entry of managedFields that shows that this field manager owns
// the partition of the StatefulSet.
func PartitionSetBy(manager string) metav1.ManagedFieldsEntry {
	return metav1.ManagedFieldsEntry{Manager: manager, Operation: metav1.ManagedFieldsOperationUpdate, FieldsType: "FieldsV1",
		FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:updateStrategy":{"f:rollingUpdate":{"f:partition":{}}}}}`)}
}
