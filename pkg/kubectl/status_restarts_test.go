package kubectl

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

func TestStatusShowsRecentRestartsOfMembersThatAreUp(t *testing.T) {
	event := func(reason, message string) runtime.Object {
		return &corev1.Event{
			ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: reason}, Reason: reason, Message: message,
			InvolvedObject: corev1.ObjectReference{FieldPath: "spec.containers{etcd}"}, LastTimestamp: metav1.NewTime(noon),
		}
	}
	killed := []runtime.Object{
		event("Killing", "Container etcd failed liveness probe, will be restarted"),
		event("Unhealthy", "Liveness probe failed: open /tls/ca.crt: no such file"),
	}
	const fatal = `{"level":"fatal","msg":"failed to purge wal file"}`
	for name, test := range map[string]struct {
		ago    time.Duration
		end    corev1.ContainerStateTerminated
		events []runtime.Object
		want   string
	}{
		"a probe":  {time.Minute, corev1.ContainerStateTerminated{}, killed, "etcd-1, 4 times, last 60s ago: Liveness probe failed: open /tls/ca.crt"},
		"memory":   {time.Minute, corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}, nil, "out of memory"},
		"a crash":  {time.Minute, corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error", Message: fatal}, nil, "failed to purge wal file"},
		"a reboot": {time.Minute, corev1.ContainerStateTerminated{ExitCode: 255, Reason: "Unknown"}, nil, "exit code 255 (Unknown)"},
		"long ago": {2 * time.Hour, corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}, nil, ""},
	} {
		restarted := func(p *corev1.Pod) {
			test.end.FinishedAt = metav1.NewTime(noon.Add(-test.ago))
			p.Status.ContainerStatuses[0].RestartCount, p.Status.ContainerStatuses[0].LastTerminationState.Terminated = 4, &test.end
		}
		for _, command := range [][]string{{"status", "etcd"}, {"status"}} {
			c := newTestCluster(append(test.events, newStatefulSet(), newPod(0, oldRevision), newPod(1, oldRevision, restarted), newPod(2, oldRevision))...)
			c.run(t, command...)
			out := strings.Join(strings.Fields(c.out.String()), " ")
			if !strings.Contains(out, test.want) || strings.Contains(out, "restarted") != (test.want != "") {
				t.Errorf("%s, %s:\n%s", name, command, c.out.String())
			}
		}
	}
}
