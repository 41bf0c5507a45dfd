package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestStatusShowsARefusedDrain(t *testing.T) {
	cluster := clusterWithEtcdroll(newStatefulSet(markConverged, withARefusedDrain))
	if code, text := cluster.run(t, "status", "etcd"); !golden.Matches(t, "", cluster.out.String()+text) {
		t.Errorf("exit code %d", code)
	}
}

// Pasted without the flag, the command goes to whichever cluster is current.
func TestTheCommandOfARefusedDrainKeepsTheContext(t *testing.T) {
	for _, why := range []string{
		"the function can connect to no member (timeout); to find the cause, run: kubectl etcdroll doctor -n db",
		"etcd-1 was behind; if you know that this is over, run: kubectl etcdroll resume etcd -n db --halt-id=d-1; the function can connect to no member",
		"the function can ask no member: Secret tls does not belong to StatefulSet etcd; to allow it, run: kubectl -n db annotate secret tls --overwrite etcdroll.dev/statefulset=etcd",
	} {
		refuse := func(s *appsv1.StatefulSet) {
			withARefusedDrain(s)
			old := s.Annotations[keys.AnnotationEvictionRefused]
			s.Annotations[keys.AnnotationEvictionRefused] = old[:strings.Index(old, ": ")+2] + why + old[strings.LastIndex(old, " ("):]
		}
		for _, run := range []string{"status etcd --context=prod", "status -o wide --context=prod", "doctor --context=prod"} {
			cluster := clusterWithEtcdroll(newStatefulSet(markConverged, refuse))
			_, text := cluster.run(t, strings.Fields(run)...)
			if strings.HasPrefix(run, "status etcd") && !strings.Contains(cluster.out.String(), why[strings.LastIndex(why, " "):]) {
				t.Errorf("%s drops the way out:\n%s", run, cluster.out.String())
			}
			for line := range strings.Lines(cluster.out.String() + text) {
				if strings.Count(line, "run: kubectl") > strings.Count(line, "--context") {
					t.Errorf("%s prints: %s", run, line)
				}
			}
		}
	}
}
