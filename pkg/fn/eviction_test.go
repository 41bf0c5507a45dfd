package fn

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// evictEvent is what the trigger sends when a tool wants to evict this pod.
func evictEvent(pod string) event.Event {
	return events.NewDiverged(events.Target{Namespace: "db", Name: "etcd"}, events.Diverged{Eviction: &events.Eviction{PodUID: "uid-" + pod, Request: "review-1"}}, noon)
}

// etcdroll notes on the StatefulSet that this request may evict this pod. It deletes no pod itself,
// because the tool that drains the node does that.
func TestADrainOfAFollowerGetsAPermission(t *testing.T) {
	cluster := newFakeCluster(3)
	sendEvent(t, newHandler(cluster), evictEvent("etcd-2"), preferReply)
	e := observe.Read(cluster.StatefulSet, nil, noon).Record.Eviction
	if len(cluster.patches) != 1 || e == nil || e.PodUID != "uid-etcd-2" || e.AllowedRequest != "review-1" {
		t.Errorf("%d writes, permission %+v", len(cluster.patches), e)
	}
	if len(cluster.deletes) > 0 || len(cluster.Moves) > 0 || partition(cluster.StatefulSet) != mayReplaceNone {
		t.Errorf("deleted %v, moved the leader %d times, partition %d", cluster.deletes, len(cluster.Moves), partition(cluster.StatefulSet))
	}
}

// The node of etcd-2 will be drained next.
func TestADrainOfTheLeaderMovesItToAMemberThatStays(t *testing.T) {
	for tool, node := range map[string]corev1.NodeSpec{
		"kubectl drain":      {Unschedulable: true},
		"Karpenter":          {Taints: []corev1.Taint{{Key: "karpenter.sh/disrupted", Effect: corev1.TaintEffectNoSchedule}}},
		"Cluster Autoscaler": {Taints: []corev1.Taint{{Key: "ToBeDeletedByClusterAutoscaler", Value: "1766217600", Effect: corev1.TaintEffectNoSchedule}}},
	} {
		cluster := newFakeCluster(3)
		cluster.Pods["etcd-1"].Spec.NodeName, cluster.Pods["etcd-2"].Spec.NodeName = "node-1", "node-2"
		cluster.Nodes = map[string]corev1.NodeSpec{"node-2": node}
		sendEvent(t, newHandler(cluster), evictEvent("etcd-0"), preferReply)
		if len(cluster.Moves) != 1 || cluster.Moves[0] != fixture.MemberID(1) {
			t.Errorf("%s: moves to %v", tool, cluster.Moves)
		}
	}
}

// etcdroll reads the nodes only to find a new leader whose node is not drained next. It can do without.
func TestADrainOfTheLeaderNeedsNoPermissionToReadNodes(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.Pods["etcd-1"].Spec.NodeName = "node-1"
	cluster.Fails["get node node-1"] = []error{forbidden("nodes")}
	sendEvent(t, newHandler(cluster), evictEvent("etcd-0"), preferReply)
	if len(cluster.Moves) != 1 {
		t.Errorf("%d leader moves, want 1", len(cluster.Moves))
	}
}

// notesSickMember lets a first refusal write down that etcd-1 does not answer, so that later ones have no news for the record.
func notesSickMember(t *testing.T, cluster *fakeCluster) {
	t.Helper()
	*cluster.Members[1] = unreachable()
	sendEvent(t, newHandler(cluster), evictEvent("etcd-2"), preferReply)
	cluster.patches = nil
}

// The response has the reason, which kubectl drain then shows. The StatefulSet has it for the users of other tools.
func TestARefusedEvictionHasAReasonAndTakesNoStep(t *testing.T) {
	cluster := newFakeCluster(3)
	notesSickMember(t, cluster)
	handler, record := newHandler(cluster), cluster.StatefulSet.Annotations[keys.AnnotationRollout]
	got := sendEvent(t, handler, evictEvent("etcd-2"), preferReply)
	if got.eventType() != events.TypeBlocked || !golden.Matches(t, "", string(got.event.Data())) {
		t.Errorf("event %q", got.eventType())
	}
	for i, want := range []int{1, 1, 2} {
		cluster.Now = noon.Add(time.Duration(i) * refusalEvery / 2)
		e := events.Eviction{PodUID: "uid-etcd-2", Request: fmt.Sprint("again-", i)}
		sendEvent(t, handler, events.NewDiverged(events.Target{Namespace: "db", Name: "etcd"}, events.Diverged{Eviction: &e}, noon), preferReply)
		annotations := cluster.StatefulSet.Annotations
		refusal := stored.RefusalWithin(time.Minute, annotations, cluster.Now)
		if len(cluster.patches) != want || refusal == nil || !strings.Contains(refusal.Why, "etcd-1") || annotations[keys.AnnotationRollout] != record {
			t.Errorf("request %d: %d writes, and %v", i, len(cluster.patches), annotations)
		}
	}
}

// Behind a broker, the trigger receives no response. It repeats its event until it finds an answer on the StatefulSet.
func TestBehindABrokerTheStatefulSetHasTheReasonOfARefusal(t *testing.T) {
	cluster := newFakeCluster(3)
	healthy := *cluster.Members[1]
	notesSickMember(t, cluster)
	handler, e := newHandler(cluster), events.Eviction{PodUID: "uid-etcd-2", Request: "review-1", NoResponse: true}
	send := func() (refusal string) {
		sendEvent(t, handler, events.NewDiverged(events.Target{Namespace: "db", Name: "etcd"}, events.Diverged{Eviction: &e}, noon), preferReply)
		return cluster.StatefulSet.Annotations[keys.AnnotationEvictionRefused]
	}
	send()
	if got := send(); !golden.Matches(t, "", got) || len(cluster.patches) != 1 {
		t.Errorf("%q after %d writes, want 1 write for each request", got, len(cluster.patches))
	}
	e.Request = "review-2"
	if got := send(); !strings.HasPrefix(got, "review-2 ") {
		t.Errorf("the next request finds %q", got)
	}
	*cluster.Members[1] = healthy
	if got := send(); got != "" {
		t.Errorf("the StatefulSet has a permission and the refusal %q", got)
	}
}

// Another tool evicts etcd-0 after etcdroll has read the pods, but before it writes.
func TestNoEvictionIsAllowedIfAnotherPodWasJustEvicted(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.Leader = 1
	cluster.changeBefore("list budgets", func() { // this call follows the reading of the pods
		cluster.Pods["etcd-0"].DeletionTimestamp = new(metav1.NewTime(noon))
	})
	sendEvent(t, newHandler(cluster), evictEvent("etcd-2"), preferReply)
	if len(cluster.patches) != 0 {
		t.Errorf("%d writes", len(cluster.patches))
	}
}

// kubectl drain evicts etcd-0 after etcdroll has read the pods, but before it writes.
// The member still answers during its grace period, so only a new read of the pod shows the
// eviction.
// Case SS-27 in test/checks/cases.
func TestNoPodIsReplacedIfAnotherWasJustEvicted(t *testing.T) {
	for name, configure := range map[string]func(*fakeCluster){
		"OrderedReady": func(*fakeCluster) {},
		"Parallel": func(cluster *fakeCluster) {
			cluster.StatefulSet.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
		},
		"OnDelete": func(cluster *fakeCluster) { withOnDelete(cluster) },
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		cluster.Leader = 1
		configure(cluster)
		before := partition(cluster.StatefulSet)
		cluster.changeBefore("list budgets", func() { // this call follows the reading of the pods
			cluster.Pods["etcd-0"].DeletionTimestamp = new(metav1.NewTime(noon))
			cluster.Pods["etcd-0"].ResourceVersion = "8"
		})
		sendEvent(t, newHandler(cluster), divergedEvent(), preferReply)
		if len(cluster.deletes) != 0 || partition(cluster.StatefulSet) < before {
			t.Errorf("%s: although etcd-0 is terminating, deleted %v, partition %d -> %d", name, cluster.deletes, before, partition(cluster.StatefulSet))
		}
	}
}

// interruptedBody is the body of a request whose connection breaks.
type interruptedBody struct{}

func (interruptedBody) Read([]byte) (int, error) { return 0, errors.New("i/o timeout") }

// After a broken connection, the broker must send the event again. After status 400, it would
// drop the event.
// Case KN-10 in test/checks/cases.
func TestInterruptedRequestBodyIsNotABadRequest(t *testing.T) {
	r := newRequest(t, divergedEvent())
	r.Body = io.NopCloser(interruptedBody{})
	if got := sendRequest(t, newHandler(newFakeCluster(3)), r); got.status != http.StatusServiceUnavailable {
		t.Errorf("status %d, %q", got.status, got.text)
	}
}

func TestARefusalOutlivesTheStepsOfARollout(t *testing.T) {
	cluster := newFakeCluster(3)
	cluster.Outdated()
	notesSickMember(t, cluster)
	handler := newHandler(cluster)
	sendEvent(t, handler, evictEvent("etcd-2"), preferReply)
	sendEvent(t, handler, events.NewDiverged(events.Target{Namespace: "db", Name: "etcd"}, events.Diverged{}, noon), preferReply)
	if annotations := cluster.StatefulSet.Annotations; len(cluster.patches) != 2 || annotations[keys.AnnotationEvictionRefused] == "" {
		t.Errorf("%d writes, and %v", len(cluster.patches), annotations)
	}
}
