package kubectl

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// adoptedEarlier gives the StatefulSet the field managers that an earlier plugin, a person and a manifest leave.
// test/gitops shows what Flux does with them.
func adoptedEarlier(paused string) func(*appsv1.StatefulSet) {
	entry := func(manager, fields string) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{Manager: manager, Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "apps/v1",
			FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:metadata":` + fields + `}`)}
	}
	return func(set *appsv1.StatefulSet) {
		markConverged(set)
		set.Labels["kustomize.toolkit.fluxcd.io/name"] = "etcd"
		set.Annotations[keys.AnnotationPaused], set.Annotations["other"] = paused, "x"
		set.Annotations[keys.AnnotationWave], set.Annotations[keys.AnnotationPriority] = "1", "1"
		set.ManagedFields = []metav1.ManagedFieldsEntry{
			entry("kubectl-etcdroll", `{"f:labels":{"f:etcdroll.dev/managed":{}}}`),
			entry("kubectl-annotate", `{"f:annotations":{"f:etcdroll.dev/paused":{},"f:other":{}}}`),
			entry("kubectl-client-side-apply", `{"f:annotations":{"f:etcdroll.dev/wave":{}}}`),
			entry("etcdroll-plugin", `{"f:annotations":{"f:etcdroll.dev/priority":{}}}`),
		}
	}
}

func ownersOf(set *appsv1.StatefulSet, key string) (owners []string) {
	for _, e := range set.ManagedFields {
		if strings.Contains(string(e.FieldsV1.GetRawBytes()), `"f:`+key+`"`) {
			owners = append(owners, e.Manager)
		}
	}
	return owners
}

func TestWritingCommandsMoveTheFieldsThatFluxWouldRemove(t *testing.T) {
	for _, c := range []struct{ command, paused string }{{"pause", "true"}, {"pause", "false"}, {"resume", "true"}, {"adopt", "false"}, {"adopt", "true"}} {
		cluster := clusterWithEtcdroll(newStatefulSet(adoptedEarlier(c.paused)))
		cluster.run(t, c.command, "etcd")
		set := cluster.getStatefulSet(t)
		if keys := plugin.KeysThatFluxRemoves(set); len(keys) > 0 {
			t.Errorf("%v: Flux would remove %v", c, keys)
		}
		for key, want := range map[string]string{
			keys.LabelManaged: "etcdroll-plugin", keys.AnnotationPriority: "etcdroll-plugin",
			"other": "kubectl-annotate", keys.AnnotationWave: "kubectl-client-side-apply",
		} {
			if got := ownersOf(set, key); !slices.Equal(got, []string{want}) {
				t.Errorf("%v: %s belongs to %v, want %s", c, key, got, want)
			}
		}
	}
}

func TestADryRunOfAdoptMovesNoField(t *testing.T) {
	cluster := clusterWithEtcdroll(newStatefulSet(adoptedEarlier("false")))
	if code, says := cluster.run(t, "adopt", "etcd", "--dry-run=server"); code != plugin.ExitDone || writes(cluster) != 0 {
		t.Errorf("exit code %d, %d writes: %s", code, writes(cluster), says)
	}
}

func TestDoctorNamesTheFieldsThatFluxWouldRemove(t *testing.T) {
	withoutFlux := func(set *appsv1.StatefulSet) { delete(set.Labels, "kustomize.toolkit.fluxcd.io/name") }
	for name, c := range map[string]struct {
		set  *appsv1.StatefulSet
		code int
	}{
		"adopted":      {newStatefulSet(adoptedEarlier("false")), plugin.ExitStop},
		"paused":       {newStatefulSet(adoptedEarlier("true")), plugin.ExitStop},
		"without Flux": {newStatefulSet(adoptedEarlier("true"), withoutFlux), plugin.ExitDone},
	} {
		cluster := doctorCluster(func(installed *installedObjects) { installed.set = c.set })
		cluster.add(t, mutatingLock("db")...)
		code, _ := cluster.run(t, "doctor")
		_, problem, _ := strings.Cut(cluster.out.String(), "problem")
		if code != c.code || !golden.Matches(t, name, problem) {
			t.Errorf("%s: exit code %d: %s", name, code, cluster.out.String())
		}
	}
}
