package compat

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// storedRecord is what the tests need of a record. It does not use rollout.Record, which is under test.
type storedRecord struct {
	Started time.Time
	Cluster snapshot.ID
	Members map[int]snapshot.ID
	Term    uint64
	Step    *struct {
		Index   int32
		PodUID  types.UID
		Started time.Time
	}
}

// readState observes a stored StatefulSet a second after its rollout or its step began.
func readState(t *testing.T, version, name string) (*appsv1.StatefulSet, roll.Observed) {
	t.Helper()
	set := readYAML[*appsv1.StatefulSet](t, filepath.Join("testdata", version, "states", name+".yaml"))
	record := decode[storedRecord](t, set.Annotations[keys.AnnotationRollout])
	began := record.Started
	if record.Step != nil {
		began = record.Step.Started
	}
	pods := podsOf(t, set)
	observed := observe.Read(set.DeepCopy(), func(name string) *corev1.Pod { return pods[name] }, began.Add(time.Second))
	addMembers(&observed, record)
	return set, observed
}

// addMembers lets the members of the record answer, if their pods are Ready. The first one leads.
func addMembers(o *roll.Observed, record storedRecord) {
	healthy := observetest.New(len(o.Pods))
	peers := make([]snapshot.Peer, len(o.Pods))
	for i, pod := range o.Pods {
		peers[i] = snapshot.Peer{ID: record.Members[i], Name: o.Set.PodName(i)}
		member := *healthy.Members[i]
		member.ID, member.Cluster, member.Leader, member.Term, member.Peers = record.Members[i], record.Cluster, record.Members[0], record.Term, peers
		if !pod.Ready {
			member = fixture.Unreachable()
		}
		o.Members = append(o.Members, member)
	}
	o.Probed, o.Commit, o.AlarmsRead = true, healthy.Commit, snapshot.Yes
}

// podsOf makes the pods that the status of the StatefulSet counts, by name. They have no address, so nothing can
// connect to them.
func podsOf(t *testing.T, set *appsv1.StatefulSet) map[string]*corev1.Pod {
	t.Helper()
	record := decode[storedRecord](t, set.Annotations[keys.AnnotationRollout])
	step, up := record.Step, metav1.NewTime(record.Started.Add(-time.Hour))
	firstUpdated := set.Status.Replicas - set.Status.UpdatedReplicas
	pods := map[string]*corev1.Pod{}
	for i := range set.Status.Replicas {
		revision := set.Status.CurrentRevision
		if i >= firstUpdated {
			revision = set.Status.UpdateRevision
		}
		pod := fixture.Pod(fmt.Sprintf("%s-%d", set.Name, i), revision)
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))}
		pod.Spec, pod.Status.PodIP, pod.Status.PodIPs = set.Spec.Template.Spec, "", nil
		pod.CreationTimestamp, pod.Status.Conditions[0].LastTransitionTime, pod.Status.ContainerStatuses[0].State.Running.StartedAt = up, up, up
		if step != nil && step.Index == i && i < firstUpdated {
			pod.UID = step.PodUID
		}
		if i == firstUpdated && set.Status.ReadyReplicas < set.Status.Replicas {
			pod.Status.Conditions, pod.Status.ContainerStatuses = nil, nil
		}
		pods[pod.Name] = pod
	}
	return pods
}
