package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestAdoptSaysWhenOldPodsAreReplaced(t *testing.T) {
	for name, partition := range map[string]int32{"locked": 3, "partly unlocked": 2} {
		for _, flag := range []string{"--paused=false", "--paused"} {
			t.Run(name+" "+flag, func(t *testing.T) {
				cluster := clusterWithEtcdroll(unmanagedStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
					*s.Spec.UpdateStrategy.RollingUpdate.Partition = partition
				}))
				code, text := cluster.run(t, "adopt", "etcd", flag)
				_, warnings, _ := strings.Cut(cluster.out.String(), "warning: ")
				first, _, _ := strings.Cut(warnings, "\n  warning: ")
				if code != plugin.ExitDone || !golden.Matches(t, "", first) {
					t.Errorf("exit code %d: %s", code, text)
				}
			})
		}
	}
}

func TestAdoptAsksForNoPartitionUnderOnDelete(t *testing.T) {
	cluster := clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) {
		s.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	}))
	setRollFnRights(cluster, true)
	code, text := cluster.run(t, "adopt", "etcd")
	if out := cluster.out.String(); code != plugin.ExitDone || strings.Contains(out, "partition") {
		t.Errorf("exit code %d: %s%s", code, out, text)
	}
}

func TestAPausedStatefulSetThatEtcdrollManagesIsAdoptedAlready(t *testing.T) {
	set := newStatefulSet(changeTemplateAndPause)
	cluster := clusterWithEtcdroll(set)
	code, text := cluster.run(t, "adopt", "etcd")
	if out := words(cluster); code != plugin.ExitDone || !strings.Contains(out, "manages it already") || !strings.Contains(out, "etcdroll resume etcd") {
		t.Errorf("exit code %d: %s%s", code, cluster.out.String(), text)
	}
}
