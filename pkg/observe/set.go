package observe

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// toSet returns the fields of the StatefulSet that decisions need. It ignores the counters of
// ready and updated pods in the status, because they are often outdated and count terminating
// pods.
func toSet(set *appsv1.StatefulSet) guard.Set {
	s := guard.Set{
		Namespace: set.Namespace, Name: set.Name, UID: string(set.UID),
		Managed:            events.IsManaged(set.Labels),
		Deleting:           set.DeletionTimestamp != nil,
		Generation:         set.Generation,
		ObservedGeneration: set.Status.ObservedGeneration,
		Strategy:           toStrategy(set.Spec.UpdateStrategy.Type),
		Management:         toManagement(set.Spec.PodManagementPolicy),
		Replicas:           podspec.Replicas(set),
		StatusReplicas:     int(set.Status.Replicas),
		Partition:          partition(set),
		MinReady:           time.Duration(set.Spec.MinReadySeconds) * time.Second,
		CurrentRevision:    set.Status.CurrentRevision,
		UpdateRevision:     set.Status.UpdateRevision,
	}
	s.MaxUnavailable = maxUnavailable(set, s.Replicas)
	if o := set.Spec.Ordinals; o != nil {
		s.FirstOrdinal = int(o.Start)
	}
	return s
}

// toStrategy returns how Kubernetes updates the pods. RollingUpdate is the default.
func toStrategy(t appsv1.StatefulSetUpdateStrategyType) guard.Strategy {
	switch t {
	case "", appsv1.RollingUpdateStatefulSetStrategyType:
		return guard.RollingUpdate
	case appsv1.OnDeleteStatefulSetStrategyType:
		return guard.OnDelete
	}
	return guard.StrategyUnknown
}

// toManagement returns whether Kubernetes starts and stops the pods one by one. OrderedReady, which
// does so, is the default.
func toManagement(p appsv1.PodManagementPolicyType) guard.Management {
	switch p {
	case "", appsv1.OrderedReadyPodManagement:
		return guard.OrderedReady
	case appsv1.ParallelPodManagement:
		return guard.Parallel
	}
	return guard.ManagementUnknown
}

// partition returns the lowest index that Kubernetes may replace in a rolling update. By default,
// it may replace all pods.
func partition(set *appsv1.StatefulSet) int {
	if r := set.Spec.UpdateStrategy.RollingUpdate; r != nil && r.Partition != nil {
		return int(*r.Partition)
	}
	return 0
}

// maxUnavailable returns rollingUpdate.maxUnavailable as a number of pods, as the StatefulSet
// controller does. The default is 1. A percentage is rounded down, but to at least 1. An
// invalid value gives 0, which no gate accepts.
func maxUnavailable(set *appsv1.StatefulSet, replicas int) int {
	r := set.Spec.UpdateStrategy.RollingUpdate
	if r == nil || r.MaxUnavailable == nil {
		return 1
	}
	const roundUp = false
	n, err := intstr.GetScaledValueFromIntOrPercent(r.MaxUnavailable, replicas, roundUp)
	if err != nil || n < 0 {
		return 0
	}
	return max(n, 1)
}
