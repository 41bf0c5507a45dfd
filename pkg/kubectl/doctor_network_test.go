package kubectl

import (
	"errors"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestDoctorNamesTheNetworkPolicyThatCutsEtcdrollOff(t *testing.T) {
	member := map[string]string{"app": "etcd"}
	function := map[string]string{"app.kubernetes.io/name": "etcdroll-roll-fn"}
	const toMember = "(deny) do not let the function reach port 2379 of pod etcd-1"
	for name, c := range map[string]struct {
		isolated            map[string]string
		blocked, mayNotList bool
		want                string
		exit                int
	}{
		"other pods":             {isolated: map[string]string{"app": "web"}},
		"the members":            {isolated: member, want: toMember},
		"the function":           {isolated: function, want: "do not let the trigger reach port 8080 of the function"},
		"a blocked rollout":      {isolated: member, blocked: true, want: toMember, exit: plugin.ExitStop},
		"no permission":          {isolated: member, mayNotList: true},
		"no permission, blocked": {isolated: member, mayNotList: true, blocked: true, want: "no member of db/etcd answers"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := doctorCluster(func(installed *installedObjects) {
				installed.set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "etcd", Command: []string{"etcd"}}}
				if c.blocked {
					installed.set.Annotations[keys.AnnotationReason] = "NoMemberAnswers"
				}
			})
			running := corev1.PodStatus{Phase: corev1.PodRunning}
			for _, object := range []runtime.Object{
				&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "etcd-1", Labels: member}, Status: running},
				&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "fn", Labels: function}, Status: running},
				&networkingv1.NetworkPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "deny"},
					Spec: networkingv1.NetworkPolicySpec{PodSelector: metav1.LabelSelector{MatchLabels: c.isolated},
						PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}}},
			} {
				if err := cluster.client.Tracker().Add(object); err != nil {
					t.Fatal(err)
				}
			}
			cluster.client.PrependReactor("list", "networkpolicies", func(clienttesting.Action) (bool, runtime.Object, error) {
				return c.mayNotList, nil, apierrors.NewForbidden(networkingv1.Resource("networkpolicies"), "", errors.New("no"))
			})
			exit, _ := cluster.run(t, "doctor")
			out := strings.Join(strings.Fields(cluster.out.String()), " ")
			isFalseAlarm := c.want == "" && strings.Contains(out, "NetworkPolic")
			if exit != c.exit || !strings.Contains(out, c.want) || isFalseAlarm {
				t.Errorf("exit code %d, want %d and %q:\n%s", exit, c.exit, c.want, cluster.out.String())
			}
		})
	}
}

// A service mesh resets the function's connections. The plugin takes another way, and finds etcd healthy.
func TestStatusAndDoctorSayThatTheFunctionIsBlind(t *testing.T) {
	for age, exit := range map[time.Duration]int{time.Minute: plugin.ExitStop, 24 * time.Hour: plugin.ExitDone} {
		cluster := doctorCluster(func(installed *installedObjects) {
			annotations := installed.set.Annotations
			record := stored.Read(annotations).Record
			record.UID, record.Blind.Checked = string(installed.set.UID), noon.Add(-age)
			annotations[keys.AnnotationRollout], _ = stored.EncodeRecord(record)
		})
		for command, want := range map[string]int{"doctor": exit, "status etcd": plugin.ExitDone} {
			cluster.out.Reset()
			got, _ := cluster.run(t, strings.Fields(command)...)
			if got != want || !strings.Contains(words(cluster), "function cannot connect to any member of db/etcd") {
				t.Errorf("%s after %s: exit code %d: %s", command, age, got, cluster.out.String())
			}
		}
	}
}

// A member that starts without a quorum answers nobody, although its pod can be Ready.
func TestStatusDoesNotBlameTheFunctionForAnEtcdWithoutAQuorum(t *testing.T) {
	noteBlindness := func(set *appsv1.StatefulSet) {
		record := stored.Read(set.Annotations).Record
		record.UID, record.Blind.Checked = string(set.UID), noon.Add(-time.Minute)
		set.Annotations[keys.AnnotationRollout], _ = stored.EncodeRecord(record)
	}
	stopped := func(pod *corev1.Pod) {
		notReady(pod)
		pod.Status.ContainerStatuses = nil
	}
	for name, c := range map[string]struct {
		change    func(*corev1.Pod)
		wantBlame bool
	}{"all pods run": {func(*corev1.Pod) {}, true}, "two pods have stopped": {stopped, false}} {
		pods := []*corev1.Pod{newPod(0, oldRevision), newPod(1, oldRevision, c.change), newPod(2, oldRevision, c.change)}
		cluster := newTestCluster(newStatefulSet(markConverged, noteBlindness), pods[0], pods[1], pods[2])
		for i := range pods {
			cluster.members[i] = snapshot.Member{Problem: snapshot.Unreachable}
		}
		_, err := cluster.run(t, "status", "etcd")
		if blames := strings.Contains(words(cluster), "function cannot connect"); blames != c.wantBlame {
			t.Errorf("%s: status blames the function: %t: %v: %s", name, blames, err, cluster.out.String())
		}
	}
}

// The pod that was evicted last has left the mesh, so the function reaches only that member.
func TestStatusAndDoctorBlameNoMemberThatOnlyTheFunctionMisses(t *testing.T) {
	blocked := reportedAs(rollout.PhaseBlocked, rollout.ReasonMemberUnreachable, "etcd-0 did not answer: connection reset by peer")
	cluster := doctorCluster(func(installed *installedObjects) { blocked(installed.set) })
	if _, err := cluster.run(t, "doctor"); !strings.Contains(words(cluster), "warning the function reports that a member of db/etcd") {
		t.Errorf("%v: %s", err, cluster.out.String())
	}
	for _, isDown := range []bool{false, true} {
		c := newTestCluster(newStatefulSet(markConverged, blocked), newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, oldRevision))
		if isDown {
			c.members[0] = snapshot.Member{Problem: snapshot.Unreachable}
		}
		_, err := c.run(t, "status", "etcd")
		if blamesFunction := strings.Contains(words(c), "function could not reach them"); blamesFunction == isDown {
			t.Errorf("etcd-0 is down for this command too: %t: %v: %s", isDown, err, c.out.String())
		}
	}
}
