package kubectl

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/wait"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// forbid takes a right away from the user.
func (c *testCluster) forbid(verb, resource string) {
	c.client.PrependReactor(verb, resource, func(a clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewForbidden(a.GetResource().GroupResource(), "", errors.New("no right"))
	})
}

func (c *testCluster) updatePod(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	if _, err := c.client.CoreV1().Pods("db").Update(t.Context(), pod, metav1.UpdateOptions{}); err != nil {
		t.Error(err)
	}
}

func TestAConvergedStatefulSetWithADeadMemberIsNotHealthy(t *testing.T) {
	silent := snapshot.Member{Problem: snapshot.TimedOut, Detail: "Status: no answer"}
	for name, c := range map[string]struct {
		change func(*testCluster)
		code   int
	}{
		"healthy":                  {func(*testCluster) {}, plugin.ExitDone},
		"a pod is not Ready":       {func(c *testCluster) { c.updatePod(t, newPod(1, oldRevision, imageMissing)) }, plugin.ExitError},
		"a member does not answer": {func(c *testCluster) { c.members[1] = silent }, plugin.ExitError},
		"a member has no leader":   {func(c *testCluster) { c.members[1].Leader = 0 }, plugin.ExitError},
		"etcd has an alarm":        {func(c *testCluster) { c.alarms = []snapshot.Alarm{noSpace(memberID(0))} }, plugin.ExitDone},
		"no member can be reached": {func(c *testCluster) { c.members = slices.Repeat([]snapshot.Member{silent}, 3) }, plugin.ExitDone},
		"no right to list pods":    {func(c *testCluster) { c.forbid("list", "pods") }, plugin.ExitDone},
		"no right to list pods, and one is not Ready": {func(c *testCluster) {
			c.forbid("list", "pods")
			c.updateStatefulSet(t, newStatefulSet(markConverged, func(s *appsv1.StatefulSet) { s.Status.ReadyReplicas = 2 }))
		}, plugin.ExitError},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
			c.change(cluster)
			code, says := runWait(t, cluster, "--timeout=0")
			if says += cluster.out.String(); code != c.code || !golden.Matches(t, "wait", says) {
				t.Errorf("exit code %d, want %d: %s", code, c.code, says)
			}
			cluster.out.Reset()
			cluster.run(t, "status", "etcd")
			cluster.run(t, "status")
			if !golden.Matches(t, "status", cluster.out.String()) {
				t.Error(cluster.out.String())
			}
		})
	}
}

// A change of a pod is no event of the watch.
func TestWaitEndsWhenTheDeadMemberIsBack(t *testing.T) {
	defer func(old time.Duration) { wait.RereadEvery = old }(wait.RereadEvery)
	wait.RereadEvery = 10 * time.Millisecond
	cluster := newTestCluster(newStatefulSet(markConverged), newPod(0, oldRevision), newPod(2, oldRevision))
	lists := 0
	cluster.client.PrependReactor("list", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
		if lists++; lists == 6 {
			return false, nil, cluster.client.Tracker().Add(newPod(1, oldRevision))
		}
		return false, nil, nil
	})
	if code, says := runWait(t, cluster, "--timeout=20s"); code != plugin.ExitDone || strings.Count(cluster.errOut.String(), "etcd-1 does not exist") != 1 {
		t.Errorf("exit code %d: %s\n%s", code, says, cluster.errOut.String())
	}
}

func TestWaitSaysWhyThePodDoesNotStart(t *testing.T) {
	const words = "0/3 nodes are available: 3 Insufficient memory."
	pending := newPod(2, newRevision, justCreated, func(pod *corev1.Pod) {
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: words},
		}}
	})
	cluster := newTestCluster(newStatefulSet(rolling(replaceStep)), newPod(0, oldRevision), newPod(1, oldRevision), pending)
	code, says := runWait(t, cluster, "--timeout=0")
	if code != plugin.ExitError || !strings.Contains(says, words) || !golden.Matches(t, "", says) {
		t.Errorf("exit code %d: %s\n%s", code, says, cluster.errOut.String())
	}
}
