package config

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// The validations of the admission policy that protect a pause and a halt.
const (
	refusesDroppedPause = "variables.dropsPause"
	refusesDroppedHalt  = "variables.dropsHalt"
)

func checkReplacesOfAStoppedRollout(t *testing.T, ns string, refused func(m manifest, command, refusal string)) {
	const dryReplace = "replace --dry-run=server"
	kubectl := func(args string) {
		t.Helper()
		_, err := shared.Kubectl(t.Context(), nil, strings.Fields(args+" --dry-run=server --namespace "+ns)...)
		must(t, err)
	}
	onDelete := newManifest(t, ns, "stopped-on-delete")
	onDelete.Spec.UpdateStrategy.Type = appsv1.OnDeleteStatefulSetStrategyType
	for _, m := range []manifest{newManifest(t, ns, "stopped-rolling").withPartition(3), onDelete} {
		must(t, m.try("create"))
		m.waitForPods(3)

		m.patch(shared.Client, someAnnotations)
		refused(m, dryReplace, refusesDroppedPause)
		refused(m.withoutLabel(), dryReplace, refusesDroppedPause)
		refused(m.withTemplate("2"), dryReplace, refusesDroppedPause)
		_, err := shared.Client.AppsV1().StatefulSets(ns).Update(t.Context(), m.StatefulSet, metav1.UpdateOptions{DryRun: []string{metav1.DryRunAll}})
		checkAnswer(t, err, refusesDroppedPause)
		for _, value := range []string{"true", "false"} {
			deciding := manifest{t, m.DeepCopy()}
			deciding.Annotations = map[string]string{keys.AnnotationPaused: value}
			must(t, deciding.try(dryReplace))
		}
		must(t, m.try("apply --dry-run=server"))
		kubectl("annotate statefulset " + m.Name + " etcdroll.dev/paused- etcdroll.dev/phase- etcdroll.dev/rollout-")
		must(t, dryRun(t, shared.Client, ns, m.Name, `{"metadata":{"annotations":null,"labels":null}}`)) // as remove does

		m.patch(shared.Client, `{"metadata":{"annotations":{"etcdroll.dev/paused":null}}}`) // as resume does
		must(t, m.try(dryReplace))

		haltOf := func(revision string) string {
			return `{"metadata":{"annotations":{"etcdroll.dev/halted-revision":"` + revision + `"}}}`
		}
		m.patch(shared.Client, haltOf("an-earlier-one"))
		must(t, m.try(dryReplace))
		m.patch(shared.Client, haltOf(m.live().Status.UpdateRevision))
		refused(m, dryReplace, refusesDroppedHalt)
		must(t, m.withTemplate("2").try(dryReplace))
	}
}
