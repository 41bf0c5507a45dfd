package kubectl

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/golden"
	"github.com/etcdroll/etcdroll/internal/plugin"
)

func TestPlanWarnsOnceOfAnUnknownField(t *testing.T) {
	misplaced := exampleWith(t, "  replicas: 3\n", "  replicas: 3\n  nodeSelector: {pool: new}\n")
	for name, test := range map[string]struct{ files, field string }{
		"misspelled":       {exampleWith(t, "readinessProbe", "readynessProbe"), "containers[0].readynessProbe"},
		"misplaced":        {misplaced, "spec.nodeSelector"},
		"in a second copy": {exampleWith(t) + "---\n" + misplaced, "spec.nodeSelector"},
	} {
		got := against(t, test.files, exampleWith(t))
		warnings := strings.Join(got.proposals[0].Warnings, "\n")
		if got.code != plugin.ExitDone || strings.Count(warnings, test.field) != 1 || got.errOut != "" {
			t.Errorf("%s: exit code %d: %s %s", name, got.code, got.errOut, got.out)
		}
	}
	if got := withoutCluster(t, misplaced, "plan", "-f", "-", "--against", oldExample); !golden.Matches(t, "text", got.out) {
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

func TestCorrectingAnUnknownFieldGetsNoWarning(t *testing.T) {
	got := against(t, exampleWith(t), exampleWith(t, "readinessProbe", "readynessProbe"))
	if got.code != plugin.ExitDone || len(got.proposals[0].Warnings) > 0 {
		t.Errorf("exit code %d: %s", got.code, got.out)
	}
}

func TestAnUnknownFieldIsNamedWithoutAVerdictToo(t *testing.T) {
	got := against(t, exampleWith(t, "containers:", "container:"), "")
	if got.code != plugin.ExitError || !strings.Contains(got.errOut, `"spec.template.spec.container"`) {
		t.Errorf("exit code %d: %s %s", got.code, got.errOut, got.out)
	}
}
