package kubectl

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/restart"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// Values for runRestart.
const withWebhook, withoutWebhook = true, false

// runRestart runs the command, and returns which pods it evicted, and its error. The webhook
// refuses the first request for each pod. After each eviction, the API server fails once, and then the
// image of the new pod is missing for a moment.
func runRestart(t *testing.T, webhook bool, args ...string) (evicted []string, c *testCluster, failure string) {
	t.Helper()
	normal := restart.RestartRetry
	restart.RestartRetry = time.Millisecond
	t.Cleanup(func() { restart.RestartRetry = normal })
	c = newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	cli := c.cli()
	connect := cli.Connect
	refused := map[string]bool{} // by name of the pod
	reads := 0                   // of pods, since the last eviction
	c.client.PrependReactor("get", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
		reads++
		switch {
		case len(evicted) > 0 && reads == 1:
			return true, nil, apierrors.NewInternalError(errors.New("etcdserver: request timed out"))
		case len(evicted) > 0 && reads == 2:
			return true, newPod(0, oldRevision, func(pod *corev1.Pod) {
				pod.UID, pod.Status.Conditions = "new", nil
				pod.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}
			}), nil
		}
		return false, nil, nil // the stored pod
	})
	cli.Connect = func() (*plugin.Cluster, error) {
		cluster, err := connect()
		cluster.Evict = func(ctx context.Context, pod *corev1.Pod, dryRun bool) ([]string, error) {
			switch {
			case dryRun && webhook:
				return []string{keys.EvictionReviewed}, nil
			case dryRun:
				return nil, nil // without the warning
			case webhook && !refused[pod.Name]:
				refused[pod.Name] = true
				return nil, apierrors.NewTooManyRequestsError(`admission webhook "evictions.etcdroll.dev" denied the request: the leadership moves first`)
			}
			evicted, reads = append(evicted, pod.Name), 0
			successor := pod.DeepCopy()
			successor.UID += "-again"
			return nil, c.client.Tracker().Update(podsResource, successor, pod.Namespace)
		}
		return cluster, err
	}
	_, failure = runCLI(t.Context(), cli, append([]string{"restart", "etcd"}, args...)...)
	return evicted, c, failure
}

func TestRestartEvictsOnePodAfterTheOther(t *testing.T) {
	for want, args := range map[string][]string{
		"etcd-0 etcd-1 etcd-2": nil,
		"etcd-2 etcd-0":        {"etcd-2", "etcd-0"},
	} {
		evicted, c, failure := runRestart(t, withWebhook, args...)
		if failure != "" || strings.Join(evicted, " ") != want {
			t.Errorf("%v: evicted %v, error %q", args, evicted, failure)
		}
		if !golden.Matches(t, want, c.out.String()) {
			t.Errorf("the output does not say what happens:\n%s", c.out.String())
		}
	}
}

// Without the webhook, the API server would evict the leader at once.
func TestRestartDoesNothingWithoutTheWebhook(t *testing.T) {
	evicted, _, failure := runRestart(t, withoutWebhook)
	if len(evicted) > 0 || !golden.Matches(t, "", failure) {
		t.Errorf("evicted %v, error %q", evicted, failure)
	}
}

func TestRestartRefusesAPodOfAnotherStatefulSet(t *testing.T) {
	evicted, _, failure := runRestart(t, withWebhook, "etcd-0", "web-0")
	if len(evicted) > 0 || !golden.Matches(t, "", failure) {
		t.Errorf("evicted %v, error %q", evicted, failure)
	}
}

// An eviction is no rollout, so status must not ask the user to check the installation.
func TestStatusExplainsAnEviction(t *testing.T) {
	set := newStatefulSet(markConverged)
	set.Annotations[keys.AnnotationRollout] = strings.Replace(set.Annotations[keys.AnnotationRollout], `"done":true`, `"eviction":{"index":2,"podUID":"uid-2"}`, 1)
	cluster := clusterWithEtcdroll(set)
	if cluster.run(t, "status", "etcd"); !golden.Matches(t, "", cluster.out.String()) {
		t.Error(cluster.out.String())
	}
}

func TestRestartSaysThatAPauseDoesNotHoldIt(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(changeTemplateAndPause), oldRevision)...)
	cluster.evict = func(context.Context, *corev1.Pod, bool) ([]string, error) { return nil, nil }
	if cluster.run(t, "restart", "etcd"); !strings.Contains(cluster.out.String(), "db/etcd is paused") {
		t.Error(cluster.out.String())
	}
}
