package kubectl

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// waitThrough lets the StatefulSet take these states, one every ten seconds, and returns the exit code and the warnings.
func waitThrough(t *testing.T, first *appsv1.StatefulSet, later ...*appsv1.StatefulSet) (code int, warnings string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(append(installationIn("db"), first)...)
		began, cli := time.Now(), c.cli()
		cluster, err := cli.Connect()
		cluster.Clock = func() time.Time { return noon.Add(time.Since(began)) }
		cli.Connect = func() (*plugin.Cluster, error) { return cluster, err }
		for i, set := range later {
			time.AfterFunc(time.Duration(i+1)*10*time.Second, func() { c.updateStatefulSet(t, set) })
		}
		code, _ = runCLI(t.Context(), cli, "wait", "etcd", "--quiet", "--timeout=1m")
		warnings = c.errOut.String()
	})
	return code, warnings
}

// recording adds fields to the record of a rollout.
func recording(fields string) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) {
		set.Annotations[keys.AnnotationRollout] = strings.TrimSuffix(set.Annotations[keys.AnnotationRollout], "}") + "," + fields + "}"
	}
}

func TestWaitSaysOnceThatARehearsalWasSkipped(t *testing.T) {
	skipped := func(why string) *appsv1.StatefulSet {
		return newStatefulSet(rolling("null"), recording(`"jobs":{"skipped":"`+why+`"}`))
	}
	finished := newStatefulSet(changeTemplate, markConverged, func(set *appsv1.StatefulSet) {
		set.Annotations[keys.AnnotationHistory] = `[{"target":"` + newRevision + `","started":"2026-11-30T11:55:48Z",` +
			`"finished":"2026-11-30T11:59:00Z","jobs":{"skipped":"require-probes denies pod c"}}]`
	})
	for name, states := range map[string][]*appsv1.StatefulSet{
		"during the rollout": {skipped("require-probes denies pod a"), skipped("require-probes denies pod b"), finished},
		"after its end":      {finished},
	} {
		code, warnings := waitThrough(t, states[0], states[1:]...)
		if code != plugin.ExitDone || strings.Count(warnings, "\n") != 1 || !strings.Contains(warnings, "was skipped, because require-probes") {
			t.Errorf("%s: exit code %d:\n%s", name, code, warnings)
		}
	}
}

func TestWaitSaysThatAnotherTemplateHasOvertakenItsOwn(t *testing.T) {
	another := func(set *appsv1.StatefulSet) { set.Status.UpdateRevision = "etcd-c" }
	code, warnings := waitThrough(t, newStatefulSet(rolling("null")), newStatefulSet(rolling("null"), another), newStatefulSet(another, markConverged))
	if want := "warning: another template has replaced revision " + newRevision + ", so this command now waits for etcd-c\n"; warnings != want {
		t.Errorf("got %q, want %q", warnings, want)
	}
	if code != plugin.ExitDone {
		t.Errorf("exit code %d", code)
	}
}

func TestATemplateThatKubernetesHasYetToNameOvertakesNothing(t *testing.T) {
	justApplied := newStatefulSet(markConverged, func(set *appsv1.StatefulSet) { set.Generation++ })
	code, warnings := waitThrough(t, justApplied, newStatefulSet(rolling("null")), newStatefulSet(changeTemplate, markConverged))
	if code != plugin.ExitDone || warnings != "" {
		t.Errorf("exit code %d:\n%s", code, warnings)
	}
}

func TestWaitPrintsAWarningOnceAlthoughItsAgeGrows(t *testing.T) {
	_, warnings := waitThrough(t, newStatefulSet(rolling("null"), recording(`"blind":{"checked":"2026-11-30T11:59:30Z"}`)))
	wantOnce(t, warnings, "cannot connect to any member")
}

func TestAHookThatBlocksEndsTheWaitUnlessAPersonHasAnswered(t *testing.T) {
	blocked := reportedAs(rollout.PhaseBlocked, rollout.ReasonHookFailed, "hooks.before has failed; it cannot use etcd-1, which has no node")
	const job = `"jobs":{"current":{"kind":"before","name":"etcd-before-1","target":"` + newRevision + `","index":-1,"failure":"exit code 2"`
	failed, ended := recording(job+`}}`), recording(job+`,"over":true}}`)
	resumed := func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationResume] = "hook-1" }
	another := func(set *appsv1.StatefulSet) { set.Status.UpdateRevision = "etcd-c" }
	for name, test := range map[string]struct {
		set  *appsv1.StatefulSet
		code int
	}{
		"it has failed again":   {newStatefulSet(rolling("null"), blocked, failed), plugin.ExitStop},
		"a resume is pending":   {newStatefulSet(rolling("null"), blocked, failed, resumed), plugin.ExitError},
		"it is about to rerun":  {newStatefulSet(rolling("null"), blocked, ended), plugin.ExitError},
		"the template is other": {newStatefulSet(rolling("null"), blocked, failed, another), plugin.ExitError},
	} {
		if code, _ := waitThrough(t, test.set); code != test.code {
			t.Errorf("%s: exit code %d, want %d", name, code, test.code)
		}
	}
}
