package kubectl

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// runWait returns the exit code and the error of the command.
func runWait(t *testing.T, c *testCluster, args ...string) (int, string) {
	t.Helper()
	return c.run(t, append([]string{"wait", "etcd"}, args...)...)
}

func TestTheExitCodeOfWait(t *testing.T) {
	unmanaged := func(s *appsv1.StatefulSet) { delete(s.Labels, keys.LabelManaged) }
	resumed := func(s *appsv1.StatefulSet) {
		markHalted(s)
		s.Annotations[keys.AnnotationResume] = s.Annotations[keys.AnnotationHaltID]
	}
	outdatedHalt := func(s *appsv1.StatefulSet) { markHalted(s); s.Status.UpdateRevision = "etcd-c" }
	refused := func(s *appsv1.StatefulSet) {
		changeTemplate(s)
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Blocked", "GatesFailed"
		s.Annotations[keys.AnnotationMessage] = "ChangeSafe: the data directory of etcd-2 would move"
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","refused":"00000000"}`
	}
	paused := func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationPaused] = "true"
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = "Paused", "Paused"
	}
	overridden := func(s *appsv1.StatefulSet) { s.Annotations[keys.AnnotationOverride] = "[]" }
	newSpec := func(s *appsv1.StatefulSet) { markConverged(s); s.Generation++ }
	for name, c := range map[string]struct {
		set  *appsv1.StatefulSet
		code int
	}{
		"converged":                   {newStatefulSet(markConverged), 0},
		"halted":                      {newStatefulSet(markHalted), 2},
		"halted and being resumed":    {newStatefulSet(resumed), 1},
		"halted at another template":  {newStatefulSet(outdatedHalt), 1},
		"a spec not yet seen":         {newStatefulSet(newSpec), 1},
		"refused":                     {newStatefulSet(refused), 2},
		"refused under a pause":       {newStatefulSet(refused, paused), 2},
		"refused before an override":  {newStatefulSet(refused, overridden), 1},
		"refused before a new spec":   {newStatefulSet(refused, func(s *appsv1.StatefulSet) { s.Generation++ }), 1},
		"refused at another template": {newStatefulSet(refused, func(s *appsv1.StatefulSet) { s.Status.UpdateRevision = "etcd-c" }), 1},
		"not managed":                 {newStatefulSet(unmanaged), 3},
	} {
		t.Run(name, func(t *testing.T) {
			code, says := runWait(t, newTestCluster(c.set), "--timeout=300ms")
			if code != c.code || !golden.Matches(t, "", says) {
				t.Errorf("exit code %d, want %d: %s", code, c.code, says)
			}
		})
	}
	if code, says := runWait(t, newTestCluster(newStatefulSet()), "--timeout=-1s"); code != 3 || !golden.Matches(t, "a negative timeout", says) {
		t.Errorf("a negative timeout: exit code %d: %s", code, says)
	}
	if code, says := runWait(t, newTestCluster()); code != 3 || !golden.Matches(t, "no such set", says) {
		t.Errorf("no such set: exit code %d: %s", code, says)
	}
}

func TestWaitEndsWhenTheRolloutHasConverged(t *testing.T) {
	cluster := newTestCluster(newStatefulSet(changeTemplate))
	cluster.whenWatched(func() { cluster.updateStatefulSet(t, newStatefulSet(changeTemplate, markConverged)) })
	if code, text := runWait(t, cluster, "--timeout=20s"); code != plugin.ExitDone || !golden.Matches(t, "", cluster.out.String()) {
		t.Errorf("exit code %d: %s\n%s", code, text, cluster.out.String())
	}
}

func TestWaitEndsWhenTheRolloutIsHalted(t *testing.T) {
	cluster := newTestCluster(newStatefulSet(changeTemplate))
	cluster.whenWatched(func() { cluster.updateStatefulSet(t, newStatefulSet(markHalted)) })
	if code, text := runWait(t, cluster, "--timeout=20s"); code != plugin.ExitStop || !strings.Contains(text, "PodBroken") {
		t.Errorf("exit code %d: %s", code, text)
	}
}

// The watch can show the StatefulSet as it was before the change, when it was converged.
func TestWaitDoesNotTrustTheWatch(t *testing.T) {
	cluster := newTestCluster(newStatefulSet(changeTemplate))
	cluster.client.PrependReactor("list", "statefulsets", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, &appsv1.StatefulSetList{ListMeta: metav1.ListMeta{ResourceVersion: "1"}, Items: []appsv1.StatefulSet{*newStatefulSet(markConverged)}}, nil
	})
	cluster.client.PrependWatchReactor("statefulsets", func(clienttesting.Action) (bool, watch.Interface, error) {
		return true, watch.NewFake(), nil // without events, the old state stays
	})
	if code, text := runWait(t, cluster, "--timeout=1s"); code != plugin.ExitError {
		t.Errorf("exit code %d: %s", code, text)
	}
	verbs := ""
	for _, a := range cluster.client.Actions() {
		verbs += a.GetVerb() + " "
	}
	if _, afterList, _ := strings.Cut(verbs, "list "); !strings.Contains(afterList, "get ") {
		t.Errorf("the watch did not show the old state, so this test proves nothing: %s", verbs)
	}
}

func TestWaitRestartsAWatchThatEnds(t *testing.T) {
	cluster := newTestCluster(newStatefulSet(changeTemplate))
	cluster.whenWatched(func() { cluster.updateStatefulSet(t, newStatefulSet(markConverged)) })
	ended := false
	cluster.client.PrependWatchReactor("statefulsets", func(clienttesting.Action) (bool, watch.Interface, error) {
		if ended {
			return false, nil, nil
		}
		ended = true
		w := watch.NewFake()
		w.Stop()
		return true, w, nil
	})
	if code, text := runWait(t, cluster, "--timeout=25s"); code != plugin.ExitDone {
		t.Errorf("exit code %d: %s", code, text)
	}
}

func TestWaitEndsWhenTheStatefulSetIsDeleted(t *testing.T) {
	cluster := newTestCluster(newStatefulSet(changeTemplate))
	cluster.whenWatched(func() {
		_ = cluster.client.AppsV1().StatefulSets("db").Delete(t.Context(), "etcd", metav1.DeleteOptions{})
	})
	if code, text := runWait(t, cluster, "--timeout=20s"); code != plugin.ExitCannotWait {
		t.Errorf("exit code %d: %s", code, text)
	}
}

func TestWaitSucceedsWithAWarningBesideAFault(t *testing.T) {
	with := func(objects ...runtime.Object) *testCluster {
		return newTestCluster(append(withPods(newStatefulSet(markConverged, withConfigMap), oldRevision), objects...)...)
	}
	full := with(configMap(""))
	full.alarms = []snapshot.Alarm{noSpace(memberID(0))}
	for word, c := range map[string]*testCluster{
		"NOSPACE":         full,
		"Service clients": with(configMap(""), clientService(t, "tier: store", "port: 2379")),
		"cooldownSecond":  with(configMap("cooldownSecond: 1")),
	} {
		code, text := runWait(t, c, "--quiet")
		warning := c.errOut.String()
		if code != plugin.ExitDone || !strings.Contains(warning, word) || !golden.Matches(t, word, warning) {
			t.Errorf("%s: exit code %d: %s%s", word, code, text, warning)
		}
	}
}

// A member has no leader for a moment while the leadership moves.
func TestDuringARolloutWaitTellsOnlyAFaultThatLasts(t *testing.T) {
	for lasts, isTold := range map[time.Duration]bool{time.Second: false, time.Minute: true} {
		synctest.Test(t, func(t *testing.T) {
			c := newTestCluster(withPods(newStatefulSet(rolling(replaceStep)), oldRevision)...)
			began, cli := time.Now(), c.cli()
			c.client.PrependReactor("list", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
				if c.members[0].Leader = memberID(2); time.Since(began) < lasts {
					c.members[0].Leader = 0
				}
				return false, nil, nil
			})
			cluster, err := cli.Connect()
			cluster.Clock = func() time.Time { return noon.Add(time.Since(began)) }
			cluster.API = runningClock{testAPI{testCluster: c}, cluster.Clock}
			cli.Connect = func() (*plugin.Cluster, error) { return cluster, err }
			runCLI(t.Context(), cli, "wait", "etcd", "--timeout=12s")
			if log := c.errOut.String(); strings.Contains(log, "etcd-0 has no leader") != isTold {
				t.Errorf("for %s:\n%s", lasts, log)
			}
		})
	}
}

// runningClock is an API server whose time passes.
type runningClock struct {
	testAPI
	now func() time.Time
}

func (a runningClock) GetStatefulSet(ctx context.Context, namespace, name string) (*appsv1.StatefulSet, time.Time, error) {
	set, _, err := a.testAPI.GetStatefulSet(ctx, namespace, name)
	return set, a.now(), err
}
