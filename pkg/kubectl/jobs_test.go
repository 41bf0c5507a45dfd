package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestPlanShowsTheJobsAndCreatesNone(t *testing.T) {
	p, code := runPlan(t, clusterWithConfig(changeTemplate, "rehearse: true\nhooks: {before: backup, afterEach: check}"))
	if code != plugin.ExitDone || !strings.HasPrefix(p.Next.Call, "create Job etcd-rehearsal-") || len(p.Jobs) != 3 {
		t.Errorf("exit code %d, next %+v, Jobs %q", code, p.Next, p.Jobs)
	}
}

func TestTheCommandsShowTheJobAndWhatWasNotRehearsed(t *testing.T) {
	backingUp := func(set *appsv1.StatefulSet) {
		changeTemplate(set)
		set.Annotations[keys.AnnotationPhase] = "Rolling"
		set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","started":"2026-11-30T11:54:00Z",` +
			`"jobs":{"rehearsals":1,"notChecked":["hostPath"],"current":{"kind":"before","name":"etcd-before-1","target":"` + newRevision +
			`","index":-1,"cronJob":"backup","seen":true}}}`
	}
	for command, want := range map[string]string{
		"status":  "Job: etcd-before-1, for hooks.before (CronJob backup)",
		"plan":    "Jobs: CronJob backup before the first member",
		"history": "not rehearsed",
	} {
		cluster := clusterWithConfig(backingUp, "hooks.before: backup")
		code, text := cluster.run(t, command, "etcd")
		if out := cluster.out.String(); code != plugin.ExitDone || !strings.Contains(out, want) || !strings.Contains(out, "not rehearsed: hostPath") {
			t.Errorf("%s: exit code %d %s:\n%s", command, code, text, out)
		}
	}
}

func TestStatusQuotesTheOutputOfAFailedHookWithTheRightsOfItsUser(t *testing.T) {
	const failure = "container snapshot ended with exit code 1: Error"
	set := newStatefulSet(markHalted, reportedAs(rollout.PhaseHalted, rollout.ReasonHookFailed,
		"hooks.before (CronJob backup) has failed: "+failure+"; to see its log, run: kubectl -n db logs job/etcd-before-1"),
		recording(`"jobs":{"current":{"kind":"before","name":"etcd-before-1","target":"`+newRevision+`","index":-1,"cronJob":"backup",`+
			`"failure":"`+failure+`"}}`))
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "db", Name: "etcd-before-1-x7k2p", Labels: map[string]string{batchv1.JobNameLabel: "etcd-before-1"},
	}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{
		{Name: "snapshot", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}},
		{Name: "upload", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}},
	}
	c := newTestCluster(append(withPods(set, oldRevision), pod)...)
	for _, command := range []string{"status", "wait"} {
		out := outputOf(t, c, command, "etcd")
		if !strings.Contains(out, "log of snapshot: fake logs") || strings.Contains(out, "upload") { // the words of client-go's fake
			t.Errorf("%s:\n%s", command, out)
		}
	}
	wantOutput(t, "status-hook-failed", outputOf(t, c, "status", "etcd"))
}

func TestWaitEndsAtOnceIfOnlyAPersonCanLetAHookRun(t *testing.T) {
	for denied, want := range map[string]int{"true": plugin.ExitStop, "false": plugin.ExitError} {
		cluster := clusterWithConfig(func(set *appsv1.StatefulSet) {
			changeTemplate(set)
			set.Annotations[keys.AnnotationPhase], set.Annotations[keys.AnnotationReason] = "Blocked", "JobRefused"
			set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","jobs":{"denied":` + denied + `}}`
		}, "hooks.before: backup")
		if code, text := cluster.run(t, "wait", "etcd", "--timeout=0"); code != want {
			t.Errorf("denied %s: exit code %d: %s", denied, code, text)
		}
	}
}
