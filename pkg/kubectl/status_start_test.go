package kubectl

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// clusterThatLogs has a fault in its first pods, whose members answer nobody. All pods have the same log.
func clusterThatLogs(log []string, down int, fault func(*corev1.Pod)) *testCluster {
	objects := []runtime.Object{newStatefulSet(markConverged)}
	for i := range 3 {
		pod := newPod(i, oldRevision)
		etcd := &pod.Spec.Containers[0]
		etcd.Args = append(etcd.Args, "--initial-advertise-peer-urls="+peerURL(i))
		if i < down {
			fault(pod)
		}
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "data-" + pod.Name}}
		objects = append(objects, pod, claim)
	}
	c := newTestCluster(objects...)
	for i := range down {
		c.members[i] = snapshot.Member{Problem: snapshot.TimedOut}
	}
	c.client.PrependReactor("get", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
		return a.GetSubresource() == "log", &runtime.Unknown{Raw: []byte(strings.Join(log, "\n") + "\n")}, nil
	})
	return c
}

func TestStatusSaysWhyMembersDoNotComeUp(t *testing.T) {
	const (
		locked   = `{"level":"info","msg":"db file is flocked by another process, or taking too long"}`
		rejected = `{"level":"warn","msg":"rejected connection on peer endpoint",` +
			`"error":"tls: \"10.0.0.2\" does not match any of DNSNames [\"etcd\"]"}`
		noHost  = "dial tcp: lookup etcd-1.old: no such host"
		waysOut = "#a-member-is-down"
	)
	missesPeers := func(why string, before ...string) []string {
		return slices.Concat(before, []string{
			`{"level":"warn","msg":"prober detected unhealthy status","error":"` + why + `"}`,
			`{"level":"warn","msg":"failed to publish local member to cluster through raft"}`,
		})
	}
	unready := func(p *corev1.Pod) {
		p.Status.Conditions[0].Status, p.Status.ContainerStatuses[0].Ready = corev1.ConditionFalse, false
	}
	pending := func(p *corev1.Pod) {
		unscheduled := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse}
		p.Spec.NodeName, p.Status = "", corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{unscheduled}}
	}
	scriptFails := crashing(1, "Error: bad member ID arg")
	for name, test := range map[string]struct {
		log              []string
		down             int
		fault            func(*corev1.Pod)
		wanted, unwanted string
	}{
		"a locked database":        {[]string{locked}, 1, unready, "flocked by another process", "describe pod"},
		"a script that waits":      {[]string{"waiting for DNS", "+ PASSWORD=secret"}, 1, unready, "waiting for DNS", "PASSWORD"},
		"one script fails":         {nil, 1, scriptFails, waysOut, "replace-member"},
		"all scripts fail":         {nil, 3, scriptFails, "bad member ID", "replace-member"},
		"peers reject each other":  {missesPeers("EOF", rejected), 3, unready, "does not match any of DNSNames", "delete pod"},
		"former addresses":         {missesPeers(noHost), 3, unready, "lookup etcd-1.old", "restore"},
		"no claim gets a volume":   {nil, 3, pending, "is not bound", "delete"},
		"one claim gets no volume": {nil, 1, pending, "Keep the claim", "delete"},
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterThatLogs(test.log, test.down, test.fault)
			c.run(t, "status", "etcd")
			text := c.out.String()
			t.Log(text)
			if !strings.Contains(text, test.wanted) || strings.Contains(text, test.unwanted) {
				t.Errorf("want %q, and not %q", test.wanted, test.unwanted)
			}
		})
	}
}

func TestACorrectedTemplateIsOfferedOnlyIfTheLogsShowNoQuorum(t *testing.T) {
	const joining = `{"level":"warn","msg":"failed to publish local member to cluster through raft"}`
	for name, test := range map[string]struct {
		log                    string
		down                   int
		isCorrected, isOffered bool
	}{
		"none has joined":           {joining, 3, true, true},
		"no template waits":         {joining, 3, false, false},
		"the others serve":          {joining, 1, true, false},
		"only we cannot reach them": {`{"msg":"ready to serve client requests"}`, 3, true, false},
	} {
		c := clusterThatLogs([]string{test.log}, test.down, func(*corev1.Pod) {})
		if test.isCorrected {
			c.updateStatefulSet(t, newStatefulSet(markConverged, changeTemplate))
		}
		c.run(t, "status", "etcd")
		t.Log(c.out.String())
		if strings.Contains(c.out.String(), "delete pod") != test.isOffered {
			t.Errorf("%s: want an offer: %t", name, test.isOffered)
		}
	}
}

func TestStatusSaysWhyMembersWithoutAQuorumGetNoNewTemplate(t *testing.T) {
	const joining = `{"level":"warn","msg":"failed to publish local member to cluster through raft"}`
	c := clusterThatLogs([]string{joining}, 3, func(*corev1.Pod) {})
	set := newStatefulSet(markConverged, changeTemplate)
	set.Spec.Template.Spec.TerminationGracePeriodSeconds = new(int64(2))
	c.updateStatefulSet(t, set)
	c.run(t, "status", "etcd")
	if out := c.out.String(); strings.Contains(out, "delete pod") || !strings.Contains(out, "does not get the new template: ") {
		t.Errorf("want the cause, and no offer:\n%s", out)
	}
}
