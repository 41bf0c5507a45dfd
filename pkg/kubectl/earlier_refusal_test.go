package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func TestWaitDoesNotAccuseTheFixOfARefusedTemplate(t *testing.T) {
	for phase, paused := range map[string]string{"Blocked": "false", "Paused": "true"} {
		cluster := newTestCluster(newStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
			s.Annotations = map[string]string{
				keys.AnnotationPhase: phase, keys.AnnotationPaused: paused, keys.AnnotationReason: "GatesFailed",
				keys.AnnotationMessage: "it has no flag --snapshot-cuont",
				keys.AnnotationRollout: `{"uid":"` + string(s.UID) + `","seq":3,"target":"an-earlier-one","blockedBy":["ChangeSafe"]}`,
			}
		}))
		_, text := runWait(t, cluster, "--timeout=0")
		if shown := text + cluster.errOut.String(); strings.Contains(shown, "cuont") || !strings.Contains(shown, "has changed") {
			t.Errorf("%s: %s", phase, shown)
		}
	}
}
