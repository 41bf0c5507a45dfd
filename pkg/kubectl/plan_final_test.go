package kubectl

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

func TestPlanSaysWhichFindingsNoOtherObjectCanClear(t *testing.T) {
	for key, test := range map[string]struct {
		change func(*appsv1.StatefulSet)
		final  bool
	}{
		"DataMoves":        {withArguments("--wal-dir=/var/lib/etcd/w"), true},
		"UpgradeSupported": {withEtcd(func(c *corev1.Container) { c.Image = "x/etcd:v3.8.0" }), true},
		"ImmutableField":   {func(s *appsv1.StatefulSet) { s.Spec.ServiceName = "other" }, true},
		"ObjectMissing/later": {withEtcd(func(c *corev1.Container) {
			later := corev1.LocalObjectReference{Name: "later"}
			c.EnvFrom = []corev1.EnvFromSource{{Prefix: "X_", ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: later}}}
		}), false},
	} {
		cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
		_, findings := propose(t, cluster, asManifest(test.change))
		if out := cluster.out.String(); findings != key || !strings.Contains(out, fmt.Sprintf(`"final": %t`, test.final)) {
			t.Errorf("want %s with final=%t: %s", key, test.final, out)
		}
		if isHard := key == "UpgradeSupported" || key == "ImmutableField"; strings.Contains(cluster.out.String(), "overridable") == isHard {
			t.Errorf("whether %s can be overridden is wrong: %s", key, cluster.out.String())
		}
	}
}

func TestPlanRefusesOnlyTheReplicasThatCostTheQuorum(t *testing.T) {
	for _, test := range []struct {
		voters   int
		replicas int32
		refused  bool
	}{{3, 0, false}, {3, 1, true}, {3, 2, false}, {3, 5, false}, {2, 1, true}, {1, 1, false}} {
		cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
		for i := range cluster.members {
			cluster.members[i].Peers = cluster.members[i].Peers[:test.voters]
		}
		_, findings := propose(t, cluster, asManifest(func(s *appsv1.StatefulSet) { s.Spec.Replicas = &test.replicas }))
		if strings.Contains(findings, "TooFewReplicas") != test.refused {
			t.Errorf("%+v: %s", test, cluster.out.String())
		}
	}
}
