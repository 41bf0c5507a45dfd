package observe

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// ToSet returns the fields of the StatefulSet that decisions need. It ignores the counters of
// ready and updated pods in the status, because they are often outdated and count terminating
// pods.
func ToSet(set *appsv1.StatefulSet) snapshot.Set {
	rolling := ptr.Deref(set.Spec.UpdateStrategy.RollingUpdate, appsv1.RollingUpdateStatefulSetStrategy{})
	return snapshot.Set{
		Namespace: set.Namespace, Name: set.Name, UID: string(set.UID),
		Managed:            keys.IsManaged(set.Labels),
		Deleting:           set.DeletionTimestamp != nil,
		Generation:         set.Generation,
		ObservedGeneration: set.Status.ObservedGeneration,
		Strategy:           strategies[set.Spec.UpdateStrategy.Type],
		Management:         managements[set.Spec.PodManagementPolicy],
		MaxUnavailable:     maxUnavailable(rolling, podspec.Replicas(set)),
		Replicas:           podspec.Replicas(set),
		StatusReplicas:     int(set.Status.Replicas),
		Partition:          int(ptr.Deref(rolling.Partition, 0)),
		FirstOrdinal:       int(ptr.Deref(set.Spec.Ordinals, appsv1.StatefulSetOrdinals{}).Start),
		MinReady:           time.Duration(set.Spec.MinReadySeconds) * time.Second,
		CurrentRevision:    set.Status.CurrentRevision,
		UpdateRevision:     set.Status.UpdateRevision,
	}
}

// strategies says how Kubernetes updates the pods. Any other value gives StrategyUnknown.
var strategies = map[appsv1.StatefulSetUpdateStrategyType]snapshot.Strategy{
	"": snapshot.RollingUpdate,
	appsv1.RollingUpdateStatefulSetStrategyType: snapshot.RollingUpdate,
	appsv1.OnDeleteStatefulSetStrategyType:      snapshot.OnDelete,
}

// managements says whether Kubernetes starts and stops the pods one by one. Any other value gives ManagementUnknown.
var managements = map[appsv1.PodManagementPolicyType]snapshot.Management{
	"":                               snapshot.OrderedReady,
	appsv1.OrderedReadyPodManagement: snapshot.OrderedReady,
	appsv1.ParallelPodManagement:     snapshot.Parallel,
}

// maxUnavailable returns rollingUpdate.maxUnavailable as a number of pods, as the StatefulSet
// controller does. The default is 1. A percentage is rounded down, but to at least 1. An
// invalid value gives 0, which no gate accepts.
func maxUnavailable(rolling appsv1.RollingUpdateStatefulSetStrategy, replicas int) int {
	const roundUp = false
	value := intstr.ValueOrDefault(rolling.MaxUnavailable, intstr.FromInt32(1))
	n, err := intstr.GetScaledValueFromIntOrPercent(value, replicas, roundUp)
	if err != nil || n < 0 {
		return 0
	}
	return max(n, 1)
}
