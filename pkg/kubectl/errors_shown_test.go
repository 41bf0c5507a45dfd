package kubectl

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func TestStatusShowsTheErrorAndBlamesOnlyAChangeThatCouldCauseIt(t *testing.T) {
	event := func(reason, message string) runtime.Object {
		return &corev1.Event{
			ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: reason}, Reason: reason, Message: message,
			InvolvedObject: corev1.ObjectReference{FieldPath: "spec.containers{etcd}"}, LastTimestamp: metav1.NewTime(noon),
		}
	}
	killed := []runtime.Object{
		event("Killing", "Container etcd failed liveness probe, will be restarted"), event("Unhealthy", "Liveness probe failed: refused"),
	}
	unready := func(p *corev1.Pod) {
		p.Status.Conditions[0].Status, p.Status.ContainerStatuses[0].Ready = corev1.ConditionFalse, false
	}
	request := func(c *corev1.Container) {
		c.Resources.Requests = corev1.ResourceList{"memory": resource.MustParse("64Mi")}
	}
	flag := func(c *corev1.Container) { c.Args = append(c.Args, "--snapshot-count=5") }
	image := func(c *corev1.Container) { c.Image = "registry.example/etcd:v3.7.3" }
	probe := func(c *corev1.Container) { c.ReadinessProbe.HTTPGet.Path = "/redy" }
	const inStorage = "panic: odd page\n\ngoroutine 1 [running]:\ngo.etcd.io/bbolt.Open()"
	for name, test := range map[string]struct {
		change         func(*corev1.Container)
		pod            func(*corev1.Pod)
		events         []runtime.Object
		error, command string
	}{
		"a slow start":              {request, crashing(137, ""), killed, "Liveness probe failed: refused", "startupProbe"},
		"a wrong probe":             {probe, unready, []runtime.Object{event("Unhealthy", "Readiness probe failed: 404")}, "404", "rollout undo"},
		"a script that gives up":    {flag, crashing(0, "no peers, giving up"), nil, "giving up", "rollout undo"},
		"a start error":             {image, crashing(128, `exec: "etcd": executable file not found`), nil, "not found", "rollout undo"},
		"a registry that is down":   {flag, imageMissing, nil, "ErrImagePull", "Check the registry"},
		"a damaged file":            {flag, crashing(2, inStorage), nil, "odd page", "#set-the-flags-for-a-new-member"},
		"the same under a new etcd": {image, crashing(2, inStorage), nil, "odd page", "rollout undo"},
		"a full disk":               {request, crashing(2, strings.Replace(inStorage, "odd page", "no space left", 1)), nil, "no space", "room on that volume"},
	} {
		c := newTestCluster(append(test.events, newStatefulSet(markHalted, withEtcd(test.change)),
			revision(oldRevision, 1), revision(newRevision, 2, withEtcd(test.change)),
			newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, newRevision, test.pod))...)
		c.members[0].Leader, c.members[1].Leader, c.members[2] = memberID(0), memberID(0), snapshot.Member{}
		c.run(t, "status", "etcd")
		if cause, advice, _ := strings.Cut(c.out.String(), "what to do"); !strings.Contains(cause, test.error) || !strings.Contains(advice, test.command) {
			t.Errorf("%s:\n%s", name, c.out.String())
		}
	}
}

func TestANewClusterThatWantsToJoinIsLedToItsRunbook(t *testing.T) {
	const log = `{"level":"fatal","msg":"discovery failed","error":"cannot fetch cluster info from peer urls: could not retrieve"}`
	c := newTestCluster(newStatefulSet(), newPod(0, oldRevision, crashing(1, log)))
	clear(c.members)
	if c.run(t, "status", "etcd"); !strings.Contains(c.out.String(), "#found-a-new-cluster") {
		t.Error(c.out.String())
	}
}
