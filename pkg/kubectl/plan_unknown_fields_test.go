package kubectl

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestPlanWarnsOnceOfAnUnknownField(t *testing.T) {
	misplaced := exampleWith(t, "  replicas: 3\n", "  replicas: 3\n  nodeSelector: {pool: new}\n")
	for name, test := range map[string]struct{ files, field string }{
		"misspelled":       {exampleWith(t, "readinessProbe", "readynessProbe"), "containers[0].readynessProbe"},
		"misplaced":        {misplaced, "spec.nodeSelector"},
		"in the Service":   {exampleWith(t, "ReadyAddresses", "ReadyAdresses"), "spec.publishNotReadyAdresses"},
		"in a second copy": {exampleWith(t) + "---\n" + misplaced, "spec.nodeSelector"},
	} {
		got := against(t, test.files, exampleWith(t))
		warnings := strings.Join(got.proposals[0].Warnings, "\n")
		if got.code != plugin.ExitDone || strings.Count(warnings, test.field) != 1 || got.errOut != "" {
			t.Errorf("%s: exit code %d: %s %s", name, got.code, got.errOut, got.out)
		}
	}
}

func TestAnUnknownFieldComesBeforeTheFindingsThatItCauses(t *testing.T) {
	files := exampleWith(t, "volumeMounts", "volumeMount")
	if got := withoutCluster(t, files, "plan", "-f", "-", "--against", oldExample); !golden.Matches(t, "text", got.out) {
		t.Error(got.out)
	}
}

func TestPlanWarnsOfAnUnknownFieldInAClusterToo(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	p, _ := propose(t, cluster, strings.Replace(asManifest(), `"containers"`, `"nodeSelecter": {"pool": "new"}, "containers"`, 1))
	if p.Blocked || !strings.Contains(strings.Join(p.Warnings, "\n"), "nodeSelecter") || cluster.errOut.Len() > 0 {
		t.Error(cluster.errOut.String(), cluster.out.String())
	}
}

func TestAnUnknownFieldThatDoesNotMatterGetsNoWarning(t *testing.T) {
	plain := exampleWith(t)
	with := func(object string) string { return plain + "---\napiVersion: v1\n" + object }
	for name, test := range map[string]struct{ newer, older string }{
		"corrected":          {plain, exampleWith(t, "readinessProbe", "readynessProbe")},
		"in the status":      {plain + "status: {newReplicas: 3}\n", plain},
		"of another program": {with("kind: Service\nmetadata: {name: web}\nspec: {selecter: {}}"), plain},
		"of SOPS":            {with("kind: ConfigMap\nmetadata: {name: etcd}\nsops: {}"), plain},
		"in a Secret":        {with("kind: Secret\nmetadata: {name: etcd}\npass: word"), plain},
	} {
		got := against(t, test.newer, test.older)
		if got.code != plugin.ExitDone || len(got.proposals[0].Warnings) > 0 || got.errOut != "" {
			t.Errorf("%s: exit code %d: %s %s", name, got.code, got.errOut, got.out)
		}
	}
}

func TestARefusalNamesAnUnknownFieldOfTheOlderFiles(t *testing.T) {
	got := against(t, exampleWith(t), exampleWith(t, "volumeClaimTemplates", "volumeClaimTemplate"))
	if got.code != plugin.ExitStop || !strings.Contains(strings.Join(got.proposals[0].Warnings, "\n"), `"spec.volumeClaimTemplate"`) {
		t.Errorf("exit code %d: %s", got.code, got.out)
	}
}

func TestAnUnknownFieldIsNamedWithoutAVerdictToo(t *testing.T) {
	got := against(t, exampleWith(t, "containers:", "container:"), "")
	if got.code != plugin.ExitError || !strings.Contains(got.errOut, `"spec.template.spec.container"`) {
		t.Errorf("exit code %d: %s %s", got.code, got.errOut, got.out)
	}
}
