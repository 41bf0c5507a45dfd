package kubectl

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

func revision(name string, number int64, changes ...func(*appsv1.StatefulSet)) *appsv1.ControllerRevision {
	set := newStatefulSet(changes...)
	data, _ := json.Marshal(set)
	return &appsv1.ControllerRevision{Revision: number, Data: runtime.RawExtension{Raw: data}, ObjectMeta: metav1.ObjectMeta{
		Namespace: "db", Name: name, Labels: set.Spec.Template.Labels, OwnerReferences: []metav1.OwnerReference{{UID: uid, Controller: new(true)}},
	}}
}

func TestTheHealthAndTheFirstCommandFitTheState(t *testing.T) {
	up := testPods(oldRevision, oldRevision, oldRevision)
	bad, held := newPod(2, newRevision, imageMissing), newPod(2, oldRevision, func(p *corev1.Pod) {
		p.DeletionTimestamp, p.DeletionGracePeriodSeconds, p.Finalizers = &metav1.Time{}, new(int64(0)), []string{"example.com/held"}
	})
	onDeadNode := held.DeepCopy()
	onDeadNode.DeletionGracePeriodSeconds = new(int64(30))
	converged, halted := newStatefulSet(markConverged), newStatefulSet(markHalted)
	ofHelm := newStatefulSet(markHalted, func(s *appsv1.StatefulSet) { s.Annotations["meta.helm.sh/release-name"] = "db" })
	lastIsSilent := func(m []snapshot.Member) { m[2] = snapshot.Member{} }
	for name, test := range map[string]struct {
		set            *appsv1.StatefulSet
		pods           []*corev1.Pod
		members        func([]snapshot.Member)
		health, advice string
	}{
		"a bad template":                       {halted, []*corev1.Pod{up[0], up[1], bad}, lastIsSilent, "none to spare", "rollout undo statefulset etcd -n db --to-revision=1"},
		"the same under Helm":                  {ofHelm, []*corev1.Pod{up[0], up[1], bad}, lastIsSilent, "none to spare", "Helm release db"},
		"a template that works in another pod": {halted, []*corev1.Pod{up[0], newPod(1, newRevision), bad}, lastIsSilent, "none to spare", "Check the registry"},
		"a finalizer":                          {halted, []*corev1.Pod{up[0], up[1], held}, lastIsSilent, "none to spare", "finalizer"},
		"a finalizer on a dead node":           {halted, []*corev1.Pod{up[0], up[1], onDeadNode}, lastIsSilent, "none to spare", "#a-node-is-gone"},
		"two pods are gone":                    {converged, up[:1], func(m []snapshot.Member) { clear(m) }, "no quorum", "Do not restart"},
		"two members hang":                     {converged, up, func(m []snapshot.Member) { clear(m[1:]); m[0].Leader, m[0].Read = 0, snapshot.No }, "no quorum", "not known"},
		"two members run and have no leader": {converged, up[:2], func(m []snapshot.Member) {
			m[0], m[1], m[2] = snapshot.Member{Reached: true}, snapshot.Member{Reached: true}, snapshot.Member{}
		}, "no quorum", "network"},
		"no member is in reach":           {converged, up, func(m []snapshot.Member) { clear(m) }, "health unknown", ""},
		"the first member has other data": {converged, up, func(m []snapshot.Member) { m[0].First.Revision, m[0].Last.Revision = 1, 1 }, "members differ", "Save each copy"},
	} {
		s := exampleStatefulSet{set: test.set, pods: test.pods, changeMembers: test.members}.status()
		if s.Health.State != test.health || !strings.Contains(s.JSON().Advice, test.advice) || test.advice == "" && s.JSON().Advice != "" {
			t.Errorf("%s: %s; %s; %s", name, s.Health, s.JSON().Cause, s.JSON().Advice)
		}
	}
}

func TestDoctorAndTheListReportMistakesInTheSettings(t *testing.T) {
	unnamed := configMap("")
	unnamed.Name = "etcd-etcdroll"
	misspelt := func(s *appsv1.StatefulSet) { s.Annotations["etcdroll.dev/pasued"] = "true" }
	for want, objects := range map[string][]runtime.Object{
		"cooldownSeconds":             {newStatefulSet(markConverged, withConfigMap), configMap("cooldownSecond: 1")},
		"there is no ConfigMap":       {newStatefulSet(markConverged, withConfigMap)},
		"CronJob backup":              {newStatefulSet(markConverged, withConfigMap), configMap("hooks: {before: backup}")},
		"etcd-etcdroll has no effect": {newStatefulSet(markConverged), unnamed},
		"etcdroll.dev/paused":         {newStatefulSet(markConverged, misspelt)},
	} {
		for _, command := range []string{"doctor", "status"} {
			c := newTestCluster(objects...)
			if c.run(t, command); !strings.Contains(c.out.String(), want) {
				t.Errorf("%s lacks %q:\n%s", command, want, c.out.String())
			}
		}
	}
}

func TestAMemberWithoutALeaderIsNotShownAsAFollower(t *testing.T) {
	cutOff := func(m []snapshot.Member) { m[1].Leader, m[1].Read = 0, snapshot.No }
	s := exampleStatefulSet{set: newStatefulSet(markConverged), pods: testPods(oldRevision, oldRevision, oldRevision), changeMembers: cutOff}.status()
	if screen := strings.Join(s.Lines(terminal.Style{}, false), "\n"); strings.Count(screen, "leaderless") != 1 || s.JSON().Members[1].Role != "follower" {
		t.Errorf("role in JSON: %s\n%s", s.JSON().Members[1].Role, screen)
	}
}

func TestStatusSaysThatNobodyWillReactToAChange(t *testing.T) {
	changed := newStatefulSet(markConverged, func(s *appsv1.StatefulSet) { s.Status.UpdateRevision = newRevision })
	c := newTestCluster(withPods(changed, oldRevision)...)
	if c.run(t, "status", "etcd"); !strings.Contains(c.out.String(), "cause: etcdroll is not running") {
		t.Error(c.out.String())
	}
}

func TestTheLogOfAWatchNamesALeaderlessMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clusterWithEtcdroll(newStatefulSet(markConverged))
		c.members[1].Leader, c.members[1].Read = 0, snapshot.No
		if log := watchForAMinute(t, c); !regexp.MustCompile(`etcd-1: .*leaderless`).MatchString(log) {
			t.Error(log)
		}
		if slices.ContainsFunc(c.client.Actions(), func(a clienttesting.Action) bool { return a.Matches("get", "deployments") }) {
			t.Error("the watch of a converged StatefulSet has looked for the installation")
		}
	})
}

func TestTheWatchOfAListNamesTheCauseAndSaysWhenItIsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clusterWithEtcdroll(newStatefulSet(markConverged))
		become := func(set *appsv1.StatefulSet, pod *corev1.Pod) {
			if err := c.client.Tracker().Update(podsResource, pod, "db"); err != nil {
				t.Error(err)
			}
			c.updateStatefulSet(t, set)
		}
		time.AfterFunc(10*time.Second, func() { become(newStatefulSet(markHalted), newPod(2, newRevision, imageMissing)) })
		time.AfterFunc(40*time.Second, func() { become(newStatefulSet(markConverged), newPod(2, oldRevision)) })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		runCLI(ctx, c.cli(), "status", "--watch")
		if log := c.out.String(); !regexp.MustCompile(`(?s)Converged.*ErrImagePull.*Converged`).MatchString(log) {
			t.Error(log)
		}
	})
}

func TestAWatchSaysForHowLongEtcdrollIsNotRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		changed := newStatefulSet(markConverged, func(s *appsv1.StatefulSet) { s.Status.UpdateRevision = newRevision })
		c := newTestCluster(withPods(changed, oldRevision)...)
		time.AfterFunc(32*time.Second, func() {
			for _, object := range installationIn("db") {
				if err := c.client.Tracker().Add(object); err != nil {
					t.Error(err)
				}
			}
		})
		var hints []bool
		for line := range strings.Lines(watchForAMinute(t, c)) {
			if strings.Contains(line, "db/etcd: ") {
				hints = append(hints, strings.Contains(line, "etcdroll is not running"))
			}
		}
		if !slices.Equal(slices.Compact(hints), []bool{true, false}) {
			t.Error(c.out.String())
		}
	})
}

// watchForAMinute needs the clock of synctest.
func watchForAMinute(t *testing.T, c *testCluster) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, text := runCLI(ctx, c.cli(), "status", "etcd", "--watch"); text != "" {
		t.Error(text)
	}
	return c.out.String()
}

func TestInvalidSettingsDoNotHideTheHealth(t *testing.T) {
	c := newTestCluster(append(withPods(newStatefulSet(markConverged, withConfigMap), oldRevision), configMap("cooldownSecond: 1"))...)
	if c.run(t, "status", "etcd"); !strings.HasPrefix(c.out.String(), "all members up") || !strings.Contains(c.out.String(), "ConfigInvalid") {
		t.Error(c.out.String())
	}
}

func TestOnlyCommandsThatReadFindTheOneStatefulSet(t *testing.T) {
	for line, works := range map[string]bool{"wait": true, "plan": true, "history": true, "pause sts/etcd": true, "status statefulset.apps/etcd": true, "pause": false, "wait sts/": false} {
		c := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
		if code, text := c.run(t, strings.Fields(line)...); (code == 0) != works {
			t.Errorf("%s: exit code %d: %s", line, code, text)
		}
	}
}

func TestEachCodePhaseAndAlertIsExplained(t *testing.T) {
	c := newTestCluster()
	c.run(t, "explain")
	listed := "\n" + c.out.String()
	files := []string{"../../internal/snapshot/codes.go", "../../internal/rollout/status.go", "../../config/monitoring/alerts.yaml"}
	for _, pattern := range []string{"internal/*/*.go", "internal/command/*/*.go", "../guard/*.go"} {
		found, _ := filepath.Glob(pattern)
		if len(found) == 0 {
			t.Fatalf("no file matches %s", pattern)
		}
		files = append(files, found...)
	}
	word := regexp.MustCompile(`(?:Code(?::|(?:, [\w.]+)? +=) "|Phase = "|\b(?:find|warn)\("|alert: )([A-Z]\w+)`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range word.FindAllStringSubmatch(string(text), -1) {
			if !strings.Contains(listed, "\n  "+found[1]+": ") {
				t.Errorf("%s: %s", file, found[1])
			}
		}
	}
}
