package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

var upgradeWithOldVariable = withEtcd(func(c *corev1.Container) {
	c.Image, c.Env = "registry.example/etcd:v3.7.3", []corev1.EnvVar{{Name: "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", Value: "1h"}}
})

func TestEachCommandShowsAWarningOnce(t *testing.T) {
	for _, args := range [][]string{{"status", "etcd"}, {"plan", "etcd"}, {"wait", "etcd", "--quiet", "--timeout=300ms"}} {
		cluster := newTestCluster(withPods(newStatefulSet(changeTemplate, upgradeWithOldVariable), oldRevision)...)
		cluster.run(t, args...)
		shown := cluster.out.String() + cluster.errOut.String()
		if strings.Count(shown, "warning: etcd 3.7 silently ignores") != 1 || strings.Count(shown, "note: etcd's guide") != 1 {
			t.Errorf("%s shows:\n%s", args[0], shown)
		}
	}
}

func TestAWarningDoesNotFailThePlanOfAManifest(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	cluster.in.WriteString(asManifest(upgradeWithOldVariable))
	if code, text := cluster.run(t, "plan", "-f", "-"); code != plugin.ExitDone || !golden.Matches(t, "", cluster.out.String()) {
		t.Errorf("exit code %d: %s\n%s", code, text, cluster.out.String())
	}
}

func TestWhoMayReadOnlyTheStatefulSetSeesTheWarningsOfItsTemplate(t *testing.T) {
	recorded := func(s *appsv1.StatefulSet) {
		markConverged(s)
		record := s.Annotations[keys.AnnotationRollout]
		s.Annotations[keys.AnnotationRollout] = `{"remarks":{"warnings":["X is ignored"],"notes":["save a snapshot"]},` + record[1:]
	}
	cluster := newTestCluster(newStatefulSet(recorded))
	if code, text := runWait(t, cluster); code != plugin.ExitDone || cluster.errOut.String() != "warning: X is ignored\n" {
		t.Errorf("exit code %d: %s\n%s", code, text, cluster.errOut.String())
	}
	cluster = newTestCluster(newStatefulSet(recorded, changeTemplate))
	if runWait(t, cluster, "--timeout=0"); strings.Contains(cluster.errOut.String(), "X is ignored") {
		t.Errorf("the warning about the last template is shown: %s", cluster.errOut.String())
	}
}

func TestWaitWarnsIfARestoreHasStartedARefusedTemplate(t *testing.T) {
	cluster := newTestCluster(newStatefulSet(markConverged, func(s *appsv1.StatefulSet) {
		record := s.Annotations[keys.AnnotationRollout]
		s.Annotations[keys.AnnotationRollout] = `{"startedRefused":{"cause":"DataMoves","base":"etcd-1"},` + record[1:]
	}))
	if code, _ := runWait(t, cluster); code != plugin.ExitDone || !strings.Contains(cluster.errOut.String(), "had refused") {
		t.Errorf("exit code %d: %s", code, cluster.errOut.String())
	}
}
