package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// onSaturdays is a cluster whose next window ends on 2026-12-05 at 04:30.
func onSaturdays(set *appsv1.StatefulSet) *testCluster {
	withConfigMap(set)
	return newTestCluster(append(withPods(set, oldRevision), configMap(`windows: [{days: [Sat], from: "01:00", to: "04:30"}]`))...)
}

func TestResumeNowWaivesTheWindowOnlyForARevisionThatIsRolledOut(t *testing.T) {
	waiting := func(changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
		return waitingFor(rollout.PhasePending, rollout.ReasonWaitingForWindow, changes...)
	}
	for name, test := range map[string]struct {
		set  *appsv1.StatefulSet
		want string
	}{
		"a window":           {waiting(), newRevision},
		"a pause too":        {newStatefulSet(changeTemplateAndPause), newRevision},
		"an unseen template": {waiting(func(s *appsv1.StatefulSet) { s.Generation++ }), ""},
		"no rollout":         {newStatefulSet(markConverged), ""},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := onSaturdays(test.set)
			code, text := cluster.run(t, "resume", "etcd", "--now")
			got := cluster.getStatefulSet(t).Annotations
			if got[keys.AnnotationWindowWaived] != test.want || keys.IsPaused(got) || (code == plugin.ExitDone) != (test.want != "") {
				t.Errorf("exit code %d, annotations %v", code, got)
			}
			if !golden.Matches(t, "", text+cluster.out.String()) {
				t.Error(text + cluster.out.String())
			}
		})
	}
}

func TestAPlainResumeWaivesNoWindow(t *testing.T) {
	cluster := onSaturdays(waitingFor(rollout.PhasePending, rollout.ReasonWaitingForWindow))
	code, text := cluster.run(t, "resume", "etcd")
	if code != plugin.ExitDone || cluster.getStatefulSet(t).Annotations[keys.AnnotationWindowWaived] != "" || !strings.Contains(cluster.out.String(), "--now") {
		t.Errorf("exit code %d: %s%s", code, text, cluster.out.String())
	}
}

func TestAPrintedOverrideOutlastsTheNextWindow(t *testing.T) {
	for _, command := range []string{"status", "plan"} {
		cluster := onSaturdays(waitingFor(rollout.PhaseBlocked, rollout.ReasonGatesFailed, withArguments("--unsafe-no-fsync")))
		if cluster.run(t, command, "etcd", "-o", "wide"); !strings.Contains(cluster.out.String(), "until=2026-12-05T05:00:00Z") {
			t.Errorf("%s shows:\n%s", command, cluster.out.String())
		}
	}
}
