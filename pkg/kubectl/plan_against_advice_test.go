package kubectl

import (
	"os"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestFilesWarnOfWhatCannotWork(t *testing.T) {
	const mounts, variables = "        volumeMounts:", "        env:\n"
	resources := func(text string) []string { return []string{mounts, "        resources: " + text + "\n" + mounts} }
	goLimit := func(text string) []string {
		return []string{variables, variables + "        - {name: GOMEMLIMIT, value: " + text + "}\n"}
	}
	for name, c := range map[string]struct {
		edit    []string
		isNew   bool
		warning string
	}{
		"a Service with a misspelt kind":    {[]string{"kind: Service", "kind: SERVICE"}, false, `has kind "SERVICE"`},
		"a renamed Service":                 {[]string{"kind: Service\nmetadata: {name: etcd", "kind: Service\nmetadata: {name: peers"}, false, "only --against has it"},
		"a Service that gets an address":    {[]string{"  clusterIP: None\n", ""}, false, "DNS names"},
		"a Service of Ready pods only":      {[]string{"  publishNotReadyAddresses: true\n", ""}, false, "only once it is Ready"},
		"no replicas":                       {[]string{"replicas: 3", "replicas: 0"}, false, "stops all members"},
		"a mount without a volume":          {[]string{mounts, mounts + "\n        - {name: certs, mountPath: /certs}"}, false, "volume certs"},
		"the same at a first start":         {[]string{mounts, mounts + "\n        - {name: certs, mountPath: /certs}"}, true, "volume certs"},
		"a usual limit":                     {resources("{limits: {memory: 512M}, requests: {memory: 512M}}"), false, ""},
		"Kubernetes' unit for Go":           {goLimit("400Mi"), false, "GOMEMLIMIT=400Mi"},
		"Go's unit":                         {goLimit("400MiB"), false, ""},
		"a first start":                     {nil, true, ""},
		"peers only on loopback":            {[]string{"0.0.0.0:2380", "127.0.0.1:2380"}, true, "only on loopback"},
		"a name that the list lacks":        {[]string{"--name=$(POD_NAME)", "--name=etcd"}, true, "no member with its name"},
		"more replicas than the list has":   {[]string{"replicas: 3", "replicas: 5"}, true, "etcd-4 may not start"},
		"another URL than the list has":     {[]string{"$(POD_NAME).etcd.db.svc:2380", "$(POD_NAME).etcd.prod.svc:2380"}, true, "it advertises"},
		"a longer form of the list's URL":   {[]string{"$(POD_NAME).etcd.db.svc:2380", "$(POD_NAME).etcd.db.svc.cluster.local:2380"}, true, ""},
		"a name from an undefined variable": {[]string{"--name=$(POD_NAME)", "--name=$(HOSTNAME)"}, true, "does not define"},
		"a stale list beside existing data": {[]string{",etcd-2=http://etcd-2.etcd.db.svc:2380", ""}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			older := exampleWith(t)
			if c.isNew {
				older = ""
			}
			got := against(t, exampleWith(t, c.edit...), older)
			warnings := strings.Join(got.proposals[0].Warnings, "\n")
			if len(got.keys()) > 0 || (warnings == "") != (c.warning == "") || !strings.Contains(warnings, c.warning) {
				t.Errorf("findings %q, warnings %q", got.keys(), warnings)
			}
		})
	}
}

func TestAConfigurationFileThatIsNoYAMLHidesTheSettingsThatItLoses(t *testing.T) {
	set := exampleWith(t, "        - --name=$(POD_NAME)\n", "        - --config-file=/conf/etcd.yaml\n",
		"        volumeMounts:\n", "        volumeMounts:\n        - {name: conf, mountPath: /conf}\n",
		"      containers:\n", "      volumes: [{name: conf, configMap: {name: conf}}]\n      containers:\n")
	file := func(text string) string {
		return document(corev1.ConfigMap{
			TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}, ObjectMeta: metav1.ObjectMeta{Name: "conf", Namespace: "db"},
			Data: map[string]string{"etcd.yaml": "name: one\n" + text + "data-dir: /var/lib/etcd/data\nlisten-client-urls: http://0.0.0.0:2379\n"},
		})
	}
	restarted := strings.Replace(set, "v3.6.16", "v3.6.17", 1)
	keys := against(t, restarted+file(" "), set+file("")).keys()
	if !slices.Contains(keys, "FlagsInvalid/config-file") || slices.Contains(keys, "NameChanges") {
		t.Errorf("findings %q", keys)
	}
	if keys := against(t, restarted+file("a: &x 1\nb: *x\n"), set+file("")).keys(); slices.Contains(keys, "FlagsInvalid/config-file") {
		t.Errorf("etcd reads an alias, but the findings are %q", keys)
	}
}

func TestTheFirstLineGivesNoAllClearIfThereIsADoubt(t *testing.T) {
	for want, c := range map[string]struct{ newer, older string }{
		"read the warning":     {exampleWith(t, "env:\n", "env:\n        - {name: GOMEMLIMIT, value: 3Gi}\n"), oldExample},
		"nothing was compared": {exampleWith(t), os.DevNull},
	} {
		got := withoutCluster(t, c.newer, "plan", "-f", "-", "--against", c.older)
		if first, _, _ := strings.Cut(got.out, "\n"); got.code != 0 || !strings.Contains(first, want) {
			t.Errorf("exit code %d, want %q in the first line: %s %s", got.code, want, got.out, got.err)
		}
	}
}

// exampleWithVariables lets etcd take its variables from a ConfigMap with this data.
func exampleWithVariables(t *testing.T, data string, edit ...string) string {
	t.Helper()
	return exampleWith(t, append(edit, "        ports:\n", "        envFrom: [{configMapRef: {name: env}}]\n        ports:\n")...) +
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: env, namespace: db}, data: " + data + "}"
}

func TestANewStatefulSetIsCheckedWithItsOwnConfigMaps(t *testing.T) {
	got := against(t, exampleWithVariables(t, "{ETCD_SNAPSHOT_COUNT: 10k}"), "")
	if !slices.Equal(got.keys(), []string{"FlagsInvalid/snapshot-count"}) {
		t.Errorf("exit code %d: %s %s", got.code, got.out, got.err)
	}
}

func TestTheRemedyNamesWhatToCorrect(t *testing.T) {
	const fromKey = "env:\n        - {name: X, valueFrom: {configMapKeyRef: {name: env, key: nope}}}\n"
	for want, newer := range map[string]string{
		"equals sign after --log-level": exampleWith(t, "args:\n", "args:\n        - --log-level debug\n"),
		"in its ConfigMap":              exampleWithVariables(t, "{ETCD_SNAPSHOT_COUNT: 10k}"),
		"etcd in the pod template":      exampleWithVariables(t, "{}", "args:\n", "args:\n        - --snapshot-count=10k\n"),
		"add that key":                  exampleWithVariables(t, "{}", "env:\n", fromKey),
		"other pods can reach":          exampleWith(t, "0.0.0.0:2380", "127.0.0.1:2380"),
		"three steps":                   exampleWith(t, "0.0.0.0:2380", "0.0.0.0:2390"),
	} {
		if got := against(t, newer, exampleWith(t)); len(got.keys()) != 1 || !strings.Contains(got.out, want) {
			t.Errorf("want one finding with %q: %s %s", want, got.out, got.err)
		}
	}
}

func TestADowngradeThatNoMemberWouldReportGetsOneAnswer(t *testing.T) {
	got := against(t, exampleWith(t, "3.6.16", "3.4.38"), exampleWith(t, "3.6.16", "3.5.35"))
	if !strings.Contains(got.out, "#restore-a-snapshot") || strings.Contains(got.out, "downgrade enable") || strings.Contains(got.out, "without --against") {
		t.Errorf("want only the snapshot as the way back: %s %s", got.out, got.err)
	}
}
