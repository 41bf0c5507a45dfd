package kubectl

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestDoctorNamesARevisionThatKubernetesKeepsResetting(t *testing.T) {
	cluster := doctorCluster(func(installed *installedObjects) {
		set := installed.set
		set.Status.CurrentRevision, set.Status.UpdateRevision = "etcd-new", "etcd-new"
		set.Annotations[keys.AnnotationRollout] = `{"uid":"` + string(set.UID) + `","seq":5,"repeats":` +
			`[{"kind":"currentRevision","value":"etcd-gone","times":5,"at":"2026-01-01T00:00:00Z"}]}`
	})
	exit, _ := cluster.run(t, "doctor")
	if out := cluster.out.String(); exit != 0 || !strings.Contains(out, "etcd-gone") || !strings.Contains(out, "selector") {
		t.Errorf("exit code %d:\n%s", exit, out)
	}
}
