package kubectl

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var moreManifests = flag.String("manifests", "", "also follow the advice of adopt for the files of this pattern")

func TestTheAdviceOfAdoptFitsTheTemplateAndPassesPlan(t *testing.T) {
	const probe = "        readinessProbe:\n          httpGet: {path: \"/health?serializable=true\", port: 2381}\n"
	const clients = "{apiVersion: v1, kind: Service, metadata: {name: clients, namespace: db}, " +
		"spec: {selector: {app: etcd}, ports: [{port: 2379}]}}\n---\n"
	type edits = [][]string
	inContainer := func(field string) []string { return []string{"        env:", "        " + field + "\n        env:"} }
	inPod := func(field string) []string {
		return []string{"      containers:", "      " + field + "\n      containers:"}
	}
	script := func(text string) []string { return []string{"[etcd]", `[sh, -c, '` + text + `; exec etcd "$@"', sh]`} }
	var (
		noProbe   = []string{probe, ""}
		noMetrics = []string{"        - --listen-metrics-urls=http://0.0.0.0:2381\n", ""}
		ordered   = []string{"Parallel", "OrderedReady"}
		readyz    = []string{"/health?serializable=true", "/readyz"}
		clusterIP = []string{"apiVersion: apps/v1", clients + "apiVersion: apps/v1"}
		single    = []string{"replicas: 3", "replicas: 1"}
		waits     = script("until nslookup etcd-2.etcd; do sleep 1; done")
		hook      = inContainer("lifecycle: {preStop: {exec: {command: [etcdctl, member, remove, a1]}}}")
		label     = `{app: etcd, etcdroll.dev/managed: "true"}`
	)
	for name, c := range map[string]struct {
		edits                 edits
		followed, says, omits string
	}{
		"no ClusterIP":    {nil, "NoBudget", "", "preStop"},
		"a ClusterIP":     {edits{clusterIP}, "NoPreStopSleep", "after the adoption", ""},
		"no metrics port": {edits{noProbe, noMetrics, ordered}, "NoReadinessProbe", "METRICS_URLS", "podManagementPolicy"},
		"a metrics port":  {edits{noProbe, {":2381", ":8080"}}, "NoReadinessProbe", "port: 8080", "METRICS_URLS"},
		"local metrics":   {edits{noProbe, {"0.0.0.0:2381", "127.0.0.1:2381"}}, "NoReadinessProbe", "tcpSocket", ""},
		"the node's net":  {edits{noProbe, noMetrics, inPod("hostNetwork: true")}, "NoReadinessProbe", "tcpSocket", ""},
		"etcd 3.4":        {edits{noProbe, {"3.6.16", "3.4.30"}}, "NoReadinessProbe", "tcpSocket", ""},
		"published names": {edits{noProbe}, "NoReadinessProbe", "", "publishNotReady"},
		"unpublished names": {edits{noProbe, {"  publishNotReadyAddresses: true\n", ""}},
			"NoReadinessProbe", "first give Service etcd", ""},
		"a wait in order":    {edits{noProbe, waits, ordered}, "NoBudget", "nothing:", "readinessProbe:"},
		"a wait in parallel": {edits{noProbe, waits}, "NoReadinessProbe", "", "nothing:"},
		"readyz":             {edits{readyz, ordered}, "ReadinessNeedsQuorum", "", "Parallel"},
		"readyz and a wait":  {edits{readyz, ordered, waits}, "ReadinessNeedsQuorum", "#recreate-the-statefulset", "--cascade"},
		"liveness": {edits{inContainer("livenessProbe: {exec: {command: [etcdctl, endpoint, health]}}")},
			"LivenessNeedsQuorum", "exclude=NOSPACE", ""},
		"a short grace": {edits{clusterIP, inPod("terminationGracePeriodSeconds: 1")}, "GraceTooShort", "partition: 3", ""},
		"a long sleep":  {edits{inContainer("lifecycle: {preStop: {sleep: {seconds: 29}}}")}, "PreStopUsesGrace", "", ""},
		"a forced cluster": {edits{{"--quota-backend-bytes=4294967296", "--force-new-cluster"}},
			"RestartRisk", "partition: 3", ""},
		"a hook": {edits{hook, clusterIP}, "RestartRisk", "#remove-a-harmful-hook", "take at least"},
		"a hook and a script that joins": {edits{hook, script("[ -d /var/lib/etcd/data ] || etcdctl member add me")},
			"RestartRisk", "#remove-a-harmful-hook", "Delete"},
		"a hook in a single member": {edits{hook, single}, "TooFewMembers", "#restore-a-snapshot", "replace-member"},
		"a single member":           {edits{single}, "TooFewMembers", "", "PodDisruptionBudget"},
		"our label":                 {edits{{"labels: {app: etcd}", "labels: " + label}}, "LabelInTemplate", "", ""},
		"our label in the selector": {edits{{"abels: {app: etcd}", "abels: " + strings.ReplaceAll(label, `"true"`, "x")}},
			"NoBudget", "immutable", "remove it from"},
		"a removed image": {edits{{"quay.io/coreos/etcd:v", "bitnami/etcd:"}}, "ImageRemoved", "", ""},
		"no version":      {edits{{"v3.6.16", "latest"}}, "VersionNotInTag", "", ""},
		"etcd 3.2":        {edits{noProbe, noMetrics, {"3.6.16", "3.2.9"}}, "NoLeaderMove", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			files := exampleWith(t, slices.Concat(c.edits...)...)
			out := withoutCluster(t, files, "adopt", "-f", "-").out
			if !strings.Contains(out, c.says) || c.omits != "" && strings.Contains(out, c.omits) {
				t.Errorf("want %q, and not %q:\n%s", c.says, c.omits, out)
			}
			if followed := newManifestOwner(t, files).followsAll(); !slices.Contains(followed, c.followed) {
				t.Errorf("followed %q", followed)
			}
		})
	}
	files, err := filepath.Glob(*moreManifests)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) { newManifestOwner(t, contentOf(t, file)).followsAll() })
	}
}

func TestPlanPassesTheRemovalOfAHookOnlyUnderOnDelete(t *testing.T) {
	hook := []string{"        env:", "        lifecycle: {preStop: {exec: {command: [etcdctl, member, remove, a]}}}\n        env:"}
	onDelete := []string{"replicas: 3", "replicas: 3\n  updateStrategy: {type: OnDelete}"}
	for name, c := range map[string]struct {
		edits     []string
		isRefused bool
	}{
		"a rolling update": {nil, true},
		"OnDelete":         {onDelete, false},
		"the hook stays":   {slices.Concat(onDelete, hook, []string{"3.6.16", "3.6.17"}), true},
	} {
		got := against(t, exampleWith(t, c.edits...), exampleWith(t, hook...))
		if len(got.keys()) > 0 != c.isRefused || !strings.Contains(got.out, "#remove-a-harmful-hook") {
			t.Errorf("%s: %s", name, got.out)
		}
	}
}
