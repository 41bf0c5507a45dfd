package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestAdoptAndDoctorSayThatASettingLacksThePermissionForJobs(t *testing.T) {
	usesConfig := func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{keys.AnnotationConfig: "roll"} }
	for name, c := range map[string]struct{ config, denied, want string }{
		"a rehearsal":    {"rehearse: true", "create jobs/", "db/etcd uses rehearse,"},
		"a first hook":   {"hooks: {before: backup}", "create jobs/", "cronJobs"},
		"a later hook":   {"hooks: {afterEach: check}", "create jobs/", "db/etcd uses hooks,"},
		"other settings": {"rehearse: false", "create jobs/", ""},
		"the permission": {"rehearse: true", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			for command, cluster := range map[string]*testCluster{
				"adopt etcd": clusterWithEtcdroll(unmanagedStatefulSet(usesConfig)),
				"doctor":     doctorCluster(func(o *installedObjects) { withConfigMap(o.set) }),
			} {
				cluster.add(t, append(mutatingLock("db"), configMap(c.config))...)
				denyRollFn(cluster, c.denied)
				codes, notes := notesAboutOptionalParts(t, cluster, strings.Fields(command)...)
				if c.want == "" && codes != "" ||
					c.want != "" && (codes != "MayNotCreateJobs" || !strings.Contains(notes[0].What+notes[0].Remedy, c.want)) {
					t.Errorf("%s: want %q: %v", command, c.want, notes)
				}
			}
		})
	}
}

func TestDoctorSaysThatTheLatestRehearsalWasSkipped(t *testing.T) {
	const skipped, passed = `{"target":"a","jobs":{"skipped":"no room"}}`, `{"target":"b","jobs":{"rehearsals":3}}`
	for history, want := range map[string]bool{passed + "," + skipped: true, skipped + "," + passed: false} {
		cluster := doctorCluster(func(o *installedObjects) {
			metav1.SetMetaDataAnnotation(&o.set.ObjectMeta, keys.AnnotationHistory, "["+history+"]")
		})
		cluster.run(t, "doctor")
		if out := cluster.out.String(); strings.Contains(out, "skipped") != want {
			t.Errorf("%s:\n%s", history, out)
		}
	}
}
