package kubectl

import (
	"encoding/json"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
)

func TestTheCommandsNameTheStatefulSetThatIsWaitedFor(t *testing.T) {
	const other = "staging/first"
	held := newStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationPhase], s.Annotations[keys.AnnotationReason] = string(rollout.PhasePending), string(rollout.ReasonWaitingForWave)
		s.Annotations[keys.AnnotationMessage] = other
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + newRevision + `","hold":{"waitsFor":"` + other + `"}}`
	})
	for _, command := range []string{"status", "plan"} {
		c := newTestCluster(withPods(held, oldRevision)...)
		code, text := c.run(t, command, "etcd", "-o", "json")
		var got struct{ Phase, WaitsFor string }
		err := json.Unmarshal(c.out.Bytes(), &got)
		if err != nil || code != 0 || got.Phase != "Pending" || got.WaitsFor != other || !strings.Contains(c.out.String(), "kubectl etcdroll status first -n staging") {
			t.Errorf("%s: exit code %d, %s, %v\n%s", command, code, text, err, c.out.String())
		}
	}
	if code, text := newTestCluster(held).run(t, "wait", "etcd", "--timeout=0"); code != 1 || !strings.Contains(text, other) {
		t.Errorf("wait: exit code %d: %s", code, text)
	}
}
