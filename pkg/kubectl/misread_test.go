package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestAValueThatYAMLMisreadsIsRefusedBeforeItIsStored(t *testing.T) {
	for config, says := range map[string]string{
		"readyTimeoutSeconds: 0600":           "reads 0600 as the octal number 384: write 600 or 384",
		"tls:\n  serverName: {pod}.{service}": "in quotes",
		"tls:\n  serverName: {pod}":           "in quotes",
		"cooldownSeconds: 07":                 "",
		"readyTimeoutSeconds: 0x100":          "",
	} {
		for _, command := range []string{"adopt", "plan"} {
			cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
			cluster.in.WriteString(asManifest(func(set *appsv1.StatefulSet) { set.Annotations = map[string]string{keys.AnnotationConfig: "c"} }) +
				"\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata:\n  config.yaml: |\n    " + strings.ReplaceAll(config, "\n", "\n    "))
			if code, _ := cluster.run(t, command, "-f", "-", "-o", "json"); strings.Contains(words(cluster), "ConfigInvalid") != (says != "") ||
				says != "" && (code != plugin.ExitStop || !strings.Contains(words(cluster), says)) {
				t.Errorf("%s with %q: exit code %d: %s", command, config, code, cluster.out.String())
			}
		}
	}
}

func TestAStoredValueThatYAMLMisreadsIsOnlyANote(t *testing.T) {
	cluster := clusterWithConfig(changeTemplate, "readyTimeoutSeconds: 0600")
	if code, text := cluster.run(t, "plan", "etcd"); code != plugin.ExitDone || !strings.Contains(words(cluster), "octal number 384") {
		t.Errorf("exit code %d: %s %s", code, text, cluster.out.String())
	}
}
