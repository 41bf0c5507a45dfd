package kubectl

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestAdoptNamesMistakesInManifests(t *testing.T) {
	change := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(etcdManifest) }
	with := func(metadata string) string { return change("{name: etcd,", "{name: etcd, "+metadata+",") }
	configMap := func(name, data string) string {
		return "\n---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + ", namespace: db}, data: {" + data + "}}"
	}
	const hook = "lifecycle: {preStop: {exec: {command: [/opt/bitnami/scripts/etcd/prestop.sh]}}}\n        env: ["
	const subChart = "# Source: shop/charts/kv/templates/set.yaml"
	const strictBudget = "\n---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: etcd, namespace: db}, spec: {selector: {}, minAvailable: 3}}"
	const usesEnv = "envFrom: [{configMapRef: {name: env}}], "
	twice := configMap("env", "A: a") + configMap("env", "A: b")
	for name, c := range map[string]struct {
		manifests string
		exit      int
		code      snapshot.Code // of a finding
	}{
		"a wave in words":         {with("annotations: {etcdroll.dev/wave: last}"), plugin.ExitStop, "AnnotationInvalid"},
		"a fraction as priority":  {with("annotations: {etcdroll.dev/priority: '1.5'}"), plugin.ExitStop, "AnnotationInvalid"},
		"a misspelt key":          {with("annotations: {etcdroll.dev/wvae: '1'}"), plugin.ExitDone, "KeyUnknown"},
		"an invented key":         {with("annotations: {etcdroll.dev/owner: us}"), plugin.ExitDone, "KeyUnknown"},
		"another case":            {with("annotations: {etcdroll.dev/Paused: 'true'}"), plugin.ExitDone, "KeyUnknown"},
		"another domain":          {with("labels: {etcd-roll.io/managed: 'true'}"), plugin.ExitDone, "KeyUnknown"},
		"a label":                 {with("labels: {etcdroll.dev/paused: 'true'}"), plugin.ExitDone, "KeyMisplaced"},
		"an annotation":           {with("annotations: {etcdroll.dev/managed: 'true'}"), plugin.ExitDone, "KeyMisplaced"},
		"yes instead of true":     {with("labels: {etcdroll.dev/managed: 'yes'}"), plugin.ExitDone, "LabelInvalid"},
		"on the pod template":     {change("{labels:", "{annotations: {etcdroll.dev/config: a}, labels:"), plugin.ExitDone, "KeyMisplaced"},
		"keys of others":          {with("annotations: {etcd.io/config: a, checksum/config: b, etcdroll.dev/wave: '-1'}"), plugin.ExitDone, "NoBudget"},
		"a space in a name":       {with("annotations: {etcdroll.dev/config: 'tuned '}"), plugin.ExitStop, "ConfigInvalid"},
		"an invalid config.yaml":  {change("replicas: 3", "replicas: 1") + configMap("etcd-etcdroll", "config.yaml: '{allowDowntime: true, a: 1}'"), plugin.ExitStop, "ConfigInvalid"},
		"a ConfigMap twice":       {change("env: [", strings.TrimSuffix(usesEnv, ", ")+"\n        env: [") + twice, plugin.ExitStop, ""},
		"one of redis twice":      {etcdManifest + "---" + strings.Replace(redisManifest, "image:", usesEnv+"image:", 1) + twice, plugin.ExitDone, "NoBudget"},
		"the hook in a sub-chart": {subChart + change("env: [", hook), plugin.ExitStop, ""},
		"the hook in a release": {change("env: [", hook, "{name: etcd,", "{name: etcd, labels: {app.kubernetes.io/managed-by: Helm, helm.sh/chart: etcd-9.1.0},"),
			plugin.ExitStop, ""},
		"the budget of bitnami": {subChart + change("env: [", "env: [{name: BITNAMI_DEBUG}, ") + strictBudget, plugin.ExitCommands, ""},
		"the budget of a chart": {subChart + etcdManifest + strictBudget, plugin.ExitCommands, ""},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster()
			cluster.in.WriteString(c.manifests)
			exit, failure := cluster.run(t, "adopt", "-R", "-f", "-", "-o", "json")
			var reports []struct{ Findings []check.Finding }
			_ = json.Unmarshal(cluster.out.Bytes(), &reports) // a refusal prints none
			var codes []snapshot.Code
			text := failure
			for _, r := range reports {
				for _, f := range r.Findings {
					codes = append(codes, f.Code)
					if f.Code != "NoReadinessProbe" && f.Code != "NoPreStopSleep" {
						text += "\n" + string(f.Code) + ": " + f.What + " -> " + f.Remedy
					}
				}
			}
			if exit != c.exit || c.code != "" && !slices.Contains(codes, c.code) || !golden.Matches(t, "", text) {
				t.Errorf("exit code %d, want %d:\n%s", exit, c.exit, text)
			}
		})
	}
}

func TestAdoptRefusesAWaveThatIsNoNumberInTheCluster(t *testing.T) {
	cluster := clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{"etcdroll.dev/wave": "1 "} }))
	if exit, failure := cluster.run(t, "adopt", "etcd"); exit != plugin.ExitStop || !strings.Contains(failure, "AnnotationInvalid") {
		t.Errorf("exit code %d: %s", exit, failure)
	}
}

func TestAConfigFileMayBeUTF16(t *testing.T) {
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte("\xff\xfe"+strings.Join(strings.Split("allowDowntime: true", ""), "\x00")+"\x00"), 0o644); err != nil {
		t.Fatal(err)
	}
	cluster := newTestCluster()
	cluster.in.WriteString(strings.Replace(etcdManifest, "replicas: 3", "replicas: 1", 1))
	if exit, failure := cluster.run(t, "adopt", "-f", "-", "--config-file", path); exit != plugin.ExitDone {
		t.Errorf("exit code %d: %s", exit, failure)
	}
}

// A line of expect.tsv has an input, its exit code, a pattern that the output must have, and one that it must not.
func TestAdoptAnswersEachAwkwardInput(t *testing.T) {
	const folder, none = "testdata/inputs/", "-"
	for line := range strings.Lines(contentOf(t, folder+"expect.tsv")) {
		row := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		name, code, wanted, unwanted := row[0], row[1], row[2], row[3]
		t.Run(name, func(t *testing.T) {
			file, stdin := folder+name, ""
			if strings.Contains(name, ".stdin.") {
				file, stdin = "-", contentOf(t, file)
			}
			got := withoutCluster(t, stdin, "adopt", "-f", file)
			text := strings.Join(strings.Fields(strings.ReplaceAll(got.errOut+got.out+got.err, folder+name, "FILE")), " ")
			lacks := wanted != none && !regexp.MustCompile(wanted).MatchString(text)
			errs := unwanted != none && regexp.MustCompile(unwanted).MatchString(text)
			if strconv.Itoa(got.code) != code || lacks || errs {
				t.Errorf("want %q, got exit code %d: %s", row[1:], got.code, text)
			}
		})
	}
}

func contentOf(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
