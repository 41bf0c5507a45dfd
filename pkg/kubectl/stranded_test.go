package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// poolIsGone has etcd-1 without a node, and a new template for another pool. The rollout waits for its window.
func poolIsGone(t *testing.T, changes ...func(*appsv1.StatefulSet)) *testCluster {
	newPool := func(set *appsv1.StatefulSet) { set.Spec.Template.Spec.NodeSelector = map[string]string{"pool": "new"} }
	noNode := func(p *corev1.Pod) {
		p.CreationTimestamp, p.Spec.NodeName = metav1.NewTime(noon), ""
		p.Status = corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", Message: "0/3 nodes are available"}}}
	}
	set := newStatefulSet(markConverged, changeTemplate, newPool, withConfigMap)
	for _, change := range changes {
		change(set)
	}
	c := newTestCluster(set, configMap(`windows: [{days: [Sat], from: "01:00", to: "04:00"}]`),
		newPod(0, oldRevision), newPod(1, oldRevision, noNode), newPod(2, oldRevision))
	c.members[1] = snapshot.Member{Problem: snapshot.Unreachable}
	functionChecks(t, c, 1)
	return c
}

func statusAndWait(t *testing.T, c *testCluster) string {
	return outputOf(t, c, "status", "etcd") + "\n" + outputOf(t, c, "wait", "etcd", "--timeout=0", "-q") + "\n"
}

func TestAPodWithoutANodeGetsTheCommandAndItsRiskAtOnce(t *testing.T) {
	wantOutput(t, "status-stranded", statusAndWait(t, poolIsGone(t)))
}

func TestAPodWithoutANodeHidesNothingThatKeepsTheNewTemplateFromIt(t *testing.T) {
	functionHasWritten := func(change func(*rollout.Write)) *testCluster {
		c := poolIsGone(t)
		set := c.getStatefulSet(t)
		write := &rollout.Write{Status: stored.Status(set.Annotations), Record: observe.Read(set, nil, noon).Record}
		change(write)
		all, _ := patch.AnnotationsFor(write)
		for key, value := range all {
			if delete(set.Annotations, key); value != nil {
				set.Annotations[key] = value.(string)
			}
		}
		c.updateStatefulSet(t, set)
		return c
	}
	var shown string
	for _, story := range []struct {
		cluster *testCluster
		words   string
	}{
		{poolIsGone(t, withEtcd(func(c *corev1.Container) { c.Args = append(c.Args, "--snapshot-cuont=5") })), "snapshot-cuont"},
		{poolIsGone(t, func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" }), "etcdroll resume"},
		{functionHasWritten(func(w *rollout.Write) { w.Record.RehearsalSays = "etcd does not start: malformed GOMEMLIMIT" }), "GOMEMLIMIT"},
		{functionHasWritten(func(w *rollout.Write) {
			w.Status.Phase, w.Status.Reason, w.Status.HaltID, w.Record.Command = rollout.PhaseHalted, rollout.ReasonHookFailed, "halt-1", ""
			w.Status.HaltedRevision = newRevision
			w.Status.Message = "hooks.before (CronJob snap) has failed: exit code 2; to see its log, run: kubectl -n db logs job/etcd-before-1"
		}), "logs job/etcd-before-1"},
	} {
		out := statusAndWait(t, story.cluster)
		status, wait, _ := strings.Cut(out, "MEMBER")
		if !strings.Contains(status, story.words) || !strings.Contains(wait, story.words) || strings.Contains(out, "node that fits") {
			t.Errorf("%q is not the answer:\n%s", story.words, out)
		}
		shown += out + "\n"
	}
	wantOutput(t, "status-stranded-obstacles", shown)
}

func TestAHookThatFailsAgainBesideAPodWithoutANodeShowsBothWaysOut(t *testing.T) {
	c := poolIsGone(t)
	set := c.getStatefulSet(t)
	_, offer, _ := strings.Cut(set.Annotations[keys.AnnotationMessage], "; etcd-1 finds no node")
	set.Annotations[keys.AnnotationReason] = "HookFailed"
	set.Annotations[keys.AnnotationMessage] = "hooks.before (CronJob snap) has failed: exit code 2; it cannot use etcd-1, which has no node; " +
		"to see its log, run: kubectl -n db logs job/etcd-before-1; etcd-1 finds no node" + offer
	c.updateStatefulSet(t, set)
	out := outputOf(t, c, "status", "etcd")
	for _, want := range []string{"exit code 2", "kubectl etcdroll resume etcd", "delete pod etcd-1"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing:\n%s", want, out)
		}
	}
	if code, why := c.run(t, "resume", "etcd"); code != 0 || c.getStatefulSet(t).Annotations[keys.AnnotationResume] == "" {
		t.Errorf("resume: exit code %d: %s", code, why)
	}
}
