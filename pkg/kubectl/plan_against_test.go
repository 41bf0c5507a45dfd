package kubectl

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
	"github.com/etcdroll/etcdroll/test/mistakes"
)

const oldExample, newExample = "../../examples/pull-request/old.yaml", "../../examples/pull-request/new.yaml"

func document(object any) string {
	text, _ := json.Marshal(object)
	return "\n---\n" + string(text) + "\n---\n"
}

// offlineAnswer is what a command has answered without a cluster.
type offlineAnswer struct {
	code             int
	err, out, errOut string
	proposals        []struct {
		PodsToReplace, Notes, Warnings []string
		Findings, Waived               []struct{ Finding string }
	}
}

func (a offlineAnswer) keys() (keys []string) {
	for _, p := range a.proposals {
		for _, f := range p.Findings {
			keys = append(keys, f.Finding)
		}
	}
	return keys
}

func withoutCluster(t testing.TB, stdin string, args ...string) (a offlineAnswer) {
	t.Helper()
	streams := &testCluster{}
	streams.in.WriteString(stdin)
	cli := streams.cli()
	cli.Connect = func() (*plugin.Cluster, error) { return nil, errors.New("there is no cluster") }
	a.code, a.err = runCLI(t.Context(), cli, args...)
	a.out, a.errOut = streams.out.String(), streams.errOut.String()
	return a
}

func against(t *testing.T, newer, older string, args ...string) offlineAnswer {
	t.Helper()
	file := filepath.Join(t.TempDir(), "old.yaml")
	if err := os.WriteFile(file, []byte(older), 0o600); err != nil {
		t.Fatal(err)
	}
	a := withoutCluster(t, newer, append([]string{"plan", "-f", "-", "--against", file, "-o", "json"}, args...)...)
	if a.out == "" {
		return a
	}
	if err := json.Unmarshal([]byte(a.out), &a.proposals); err != nil || len(a.keys()) > 0 != (a.code == plugin.ExitStop) {
		t.Fatalf("exit code %d, %v: %s %s", a.code, err, a.err, a.out)
	}
	return a
}

// exampleWith returns old.yaml, with each text replaced by the one after it.
func exampleWith(t *testing.T, pairs ...string) string {
	t.Helper()
	content, err := os.ReadFile(oldExample)
	if err != nil {
		t.Fatal(err)
	}
	text := string(content)
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			t.Fatalf("the example lacks %q", pairs[i])
		}
		text = strings.ReplaceAll(text, pairs[i], pairs[i+1])
	}
	return text + "---\n"
}

func TestTheExampleOfAPullRequestIsRefused(t *testing.T) {
	t.Setenv("KUBECONFIG", newExample) // no kubeconfig at all
	got := withoutCluster(t, "", "plan", "-f", newExample, "--against", oldExample)
	if got.code != plugin.ExitStop {
		t.Errorf("exit code %d: %s", got.code, got.err)
	}
	wantOutput(t, "plan-against", got.out)
}

func TestAPassWithoutAClusterSaysWhatItHasNotSeen(t *testing.T) {
	next := exampleWith(t, "v3.6.16", "v3.6.17", "      containers:", "      serviceAccountName: elsewhere\n      containers:")
	got := withoutCluster(t, next, "plan", "-f", "-", "--against", oldExample, "-o", "wide")
	if got.code != plugin.ExitDone || !golden.Matches(t, "", got.out) {
		t.Errorf("exit code %d: %s", got.code, got.out)
	}
}

func TestTheOlderManifestsCanComeFromAPipe(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no /dev/fd")
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	_, err = writer.WriteString(exampleWith(t, "/var/lib/etcd/data", "/var/lib/etcd/other"))
	if err := errors.Join(err, writer.Close()); err != nil {
		t.Fatal(err)
	}
	got := withoutCluster(t, "", "plan", "-f", oldExample, "--against", fmt.Sprint("/dev/fd/", reader.Fd()))
	if got.code != plugin.ExitStop || !strings.Contains(got.out, "DataMoves") {
		t.Errorf("exit code %d: %s %s", got.code, got.err, got.out)
	}
}

func TestEachPairOfFilesGetsItsVerdict(t *testing.T) {
	const setName = "kind: StatefulSet\nmetadata: {name: etcd, namespace: db"
	const dataDir, beforeEnv = "        - --data-dir=/var/lib/etcd/data\n", "        env:\n"
	const settings = "{apiVersion: v1, kind: ConfigMap, metadata: {name: env, namespace: db}, data: {ETCD_DATA_DIR: %s}}"
	with := func(pairs ...string) string { return exampleWith(t, pairs...) }
	plain, patched := with(), with("v3.6.16", "v3.6.17")
	both := func(pairs ...string) [2]string {
		return [2]string{with(append(pairs, "v3.6.16", "v3.6.17")...), with(pairs...)}
	}
	labelled := []string{setName, setName + `, labels: {etcdroll.dev/managed: "true"}`}
	fromConfigMap := with(dataDir, "", beforeEnv, "        envFrom: [{configMapRef: {name: env}}]\n"+beforeEnv)
	ephemeral := []string{"--data-dir=/var/lib/etcd/data", "--data-dir=/tmp/data"}
	checksData := []string{beforeEnv, beforeEnv + "        - {name: ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME, value: 1h}\n"}
	second := with(setName, "kind: StatefulSet\nmetadata: {name: second, namespace: db", "etcd-0=", "second-0=", "etcd-1=", "second-1=", "etcd-2=", "second-2=",
		"//etcd-", "//second-")
	fromServer := with(setName, setName+", uid: u, annotations: {etcdroll.dev/phase: Halted}", "command: [etcd]",
		"command: [etcd]\n        imagePullPolicy: IfNotPresent\n        terminationMessagePolicy: File",
		"accessModes:", "volumeMode: Filesystem\n      accessModes:")
	for name, test := range map[string]struct {
		files          [2]string // the newer and the older
		findings       string
		pods, warnings int
	}{
		"no change":                    {[2]string{plain, plain}, "", 0, 0},
		"another program":              {[2]string{patched + redisManifest, plain}, "", 3, 0},
		"no namespace in the newer":    {[2]string{with(", namespace: db", "", "etcd/data", "etcd/x"), plain}, "DataMoves", 3, 0},
		"no namespace in the older":    {[2]string{plain, with(", namespace: db", "")}, "", 0, 0},
		"server defaults in the older": {[2]string{plain, fromServer}, "", 0, 0},
		"server defaults in the newer": {[2]string{fromServer, plain}, "", 0, 0},
		"a skipped version":            {[2]string{with("v3.6.16", "v3.7.3"), with("v3.6.16", "v3.5.35")}, "UpgradeSupported", 3, 0},
		"a setting that 3.7 ignores":   {[2]string{with(append(checksData, "v3.6.16", "v3.7.3")...), with(checksData...)}, "", 3, 3},
		"no version in the older":      {[2]string{plain, with("v3.6.16", "latest")}, "", 3, 1},
		"authentication may be on":     {[2]string{with("v3.6.16", "v3.5.35"), with("v3.6.16", "v3.4.37")}, "", 3, 2},
		"a quota meant as gigabytes":   {[2]string{with("4294967296", "8"), plain}, "QuotaTooSmall", 3, 0},
		"another name":                 {[2]string{with("--name=$(POD_NAME)", "--name=m-$(POD_NAME)"), plain}, "NameChanges", 3, 0},
		"a larger claim":               {[2]string{with("20Gi", "30Gi"), plain}, "ImmutableField", 0, 0},
		"too few replicas":             {[2]string{with("replicas: 3", "replicas: 1"), plain}, "TooFewReplicas", 0, 0},
		"a move after a stop":          {[2]string{with("etcd/data", "etcd/x"), with("replicas: 3", "replicas: 0")}, "DataMoves", 3, 0},
		"more replicas":                {[2]string{with("replicas: 3", "replicas: 5"), plain}, "PodsJoinNoCluster", 0, 0},
		"a new mistake beside an old flaw": {
			[2]string{with(append(ephemeral, "v3.6.16", "v3.6.17", "selector: {app: etcd}", "selector: {app: x}")...), with(ephemeral...)},
			"ServiceLosesPod/etcd DataNotPersistent", 3, 0,
		},
		"a dropped label":                  {[2]string{plain, with(labelled...)}, "LabelRemoved", 0, 0},
		"a ConfigMap on neither side":      {[2]string{fromConfigMap, plain}, "", 3, 1},
		"a name in a ConfigMap on neither": {[2]string{strings.Replace(fromConfigMap, "- --name=$(POD_NAME)", "", 1), plain}, "", 3, 1},
		"a ConfigMap that moves the data":  {[2]string{fromConfigMap + fmt.Sprintf(settings, "/var/lib/etcd/x"), plain}, "DataMoves", 3, 0},
		"a ConfigMap only in the older":    {[2]string{fromConfigMap, plain + fmt.Sprintf(settings, "/var/lib/etcd/data")}, "", 3, 1},
		"a mistake beside a missing one":   {[2]string{strings.Replace(fromConfigMap, "--quota-", "--quote-", 1), plain}, "FlagsInvalid/quote-backend-bytes", 3, 1},
		"an old flaw without a restart":    {[2]string{with(ephemeral...), with(ephemeral...)}, "", 0, 1},
		"an old flaw with a restart":       {both(ephemeral...), "DataNotPersistent", 3, 0},
		"an old flaw and missing settings": {both(append(ephemeral, setName, setName+", annotations: {etcdroll.dev/config: c}")...), "", 3, 0},
		"one member that nothing guards":   {both("replicas: 3", "replicas: 1"), "", 1, 0},
		"one member that etcdroll guards":  {both(append(labelled, "replicas: 3", "replicas: 1")...), "QuorumRemains", 1, 0},
		"a first commit":                   {[2]string{plain, ""}, "", 0, 0},
		"a second etcd":                    {[2]string{patched + second, plain}, "", 3, 0},
		"one of two disappears":            {[2]string{patched, plain + second}, "", 3, 1},
		"a new name":                       {[2]string{second, plain}, "StatefulSetRenamed", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			got := against(t, test.files[0], test.files[1])
			pods, warnings := 0, 0
			for _, p := range got.proposals {
				pods, warnings = pods+len(p.PodsToReplace), warnings+len(p.Warnings)
			}
			if got.code == plugin.ExitError || strings.Join(got.keys(), " ") != test.findings || pods != test.pods || warnings != test.warnings {
				t.Errorf("exit code %d: %s %s", got.code, got.err, got.out)
			}
		})
	}
}

func TestOnlyCertificatesThatSeemGeneratedGoUnchecked(t *testing.T) {
	set, _ := mistakes.Manifests(t, "db")
	next := set.DeepCopy()
	next.Spec.Template.Labels["team"] = "platform"
	rendered := func(set *appsv1.StatefulSet, authority, comment string) string {
		secret, _ := json.Marshal(peerSecret(t, "etcd-certs", newAuthority(t, authority), "db"))
		return document(set) + comment + string(secret)
	}
	const byHelm = "# Source: etcd/templates/secret.yaml\n"
	for name, test := range map[string]struct{ newer, findings string }{
		"by a chart":       {rendered(next, "other", byHelm), ""},
		"by the same job":  {rendered(next, "own", ""), ""},
		"a CA is replaced": {rendered(next, "other", ""), "PeerNotTrusted"},
	} {
		got := against(t, test.newer, rendered(set, "own", ""), "-n", "db")
		isNoted := strings.Contains(got.out, "the certificates in Secret etcd-certs")
		if strings.Join(got.keys(), " ") != test.findings || isNoted != (test.findings == "") {
			t.Errorf("%s: %s %s", name, got.err, got.out)
		}
	}
}

func TestAWaiverSetsAsideOnlyWhatItNames(t *testing.T) {
	next := exampleWith(t, "etcd/data", "etcd/x", "--quota-", "--quote-")
	for waived, want := range map[string]string{
		"DataMoves":                        "FlagsInvalid/quote-backend-bytes",
		"DataMoves,FlagsInvalid":           "",
		"FlagsInvalid/quote-backend-bytes": "DataMoves",
		"FlagsInvalid/other":               "DataMoves FlagsInvalid/quote-backend-bytes",
	} {
		got := against(t, next, exampleWith(t), "--waive", waived)
		isUnused := len(got.keys()) == 2
		if strings.Join(got.keys(), " ") != want || len(got.keys())+len(got.proposals[0].Waived) != 2 || strings.Contains(got.errOut, waived) != isUnused {
			t.Errorf("%s: %s %s", waived, got.errOut, got.out)
		}
	}
}

// Case ET-45 in test/checks/cases.
func TestPlanAndAdoptShareTheChecksForAFirstStart(t *testing.T) {
	for key, edit := range map[string][]string{
		"QuotaTooSmall":                    {"4294967296", "8Gi"},
		"FlagsInvalid/quote-backend-bytes": {"--quota-", "--quote-"},
		"FlagsInvalid/election-timeout":    {"--quota-backend-bytes=4294967296", "--heartbeat-interval=500"},
		"FlagsInvalid/name":                {"env:\n", "env:\n        - {name: ETCD_NAME, value: x}\n"},
		"ProbeCannotPass/readinessProbe":   {"port: 2381", "port: 2381, scheme: HTTPS"},
		"DataNotWritable/readOnly":         {"mountPath: /var/lib/etcd", "mountPath: /var/lib/etcd, readOnly: true"},
		// Without older members, these have nothing to disagree with.
		"": {"--quota-backend-bytes=4294967296", "--heartbeat-interval=1000\n        - --election-timeout=5000\n        - --unsafe-no-fsync"},
	} {
		files := exampleWith(t, edit...)
		planned, adopted := against(t, files, ""), withoutCluster(t, files, "adopt", "-f", "-", "-o", "json")
		code, _, _ := strings.Cut(key, "/")
		if strings.Join(planned.keys(), " ") != key || adopted.code != planned.code || !strings.Contains(adopted.out, code) {
			t.Errorf("want %q: %s %s", key, planned.out, adopted.out)
		}
	}
}

func TestAProbeOfAPortThatASidecarMayServeIsOnlyAWarningAtAFirstStart(t *testing.T) {
	files := exampleWith(t, "port: 2381", "port: 2382")
	for _, got := range []offlineAnswer{against(t, files, ""), withoutCluster(t, files, "adopt", "-f", "-")} {
		if got.code != plugin.ExitDone || !strings.Contains(got.out, "2382") {
			t.Errorf("exit code %d: %s", got.code, got.out)
		}
	}
}

func TestPlanWithoutAClusterNamesWhyItHasNoVerdict(t *testing.T) {
	broken := exampleWith(t, "  replicas: 3", "\treplicas: 3")
	for name, test := range map[string]struct {
		stdin string
		args  []string
	}{
		"no -f":                    {"", []string{"--against", oldExample}},
		"an unset variable":        {"", []string{"-f", oldExample, "--against", ""}},
		"the standard input twice": {"", []string{"-f", "-", "--against", "-"}},
		"a waiver in a cluster":    {"", []string{"-f", oldExample, "--waive", "DataMoves"}},
		"an empty rendering":       {"", []string{"-f", "-", "--against", oldExample}},
		"another name":             {"", []string{"other", "-f", oldExample, "--against", oldExample}},
		"a broken older side":      {broken, []string{"-f", oldExample, "--against", "-"}},
		"a kustomization":          {"", []string{"-f", oldExample, "--against", "../../config/etcd"}},
	} {
		got := withoutCluster(t, test.stdin, append([]string{"plan"}, test.args...)...)
		if got.code != plugin.ExitError || !golden.Matches(t, name, got.err) {
			t.Errorf("%s: exit code %d: %s", name, got.code, got.err)
		}
	}
}

func TestAMissingSecretOfTheClientsHidesNoMistake(t *testing.T) {
	withTLS := func(set *appsv1.StatefulSet) {
		set.Annotations, set.Labels = nil, map[string]string{keys.LabelManaged: "true"}
		withEtcd(func(c *corev1.Container) {
			c.Args = []string{"--data-dir=/var/lib/etcd/data", "--listen-client-urls=https://0.0.0.0:2379", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key"}
			c.ReadinessProbe = nil
		})(set)
	}
	old, _ := mistakes.Manifests(t, "db")
	withTLS(old)
	for image, want := range map[string]string{"etcd:v3.6.17": "", "etcd:v3.5.35": "UpgradeSupported"} {
		next := old.DeepCopy()
		next.Spec.Template.Spec.Containers[0].Image = image
		if got := against(t, document(next), document(old)); strings.Join(got.keys(), " ") != want || !strings.Contains(got.out, "Secret etcd-certs") {
			t.Errorf("%s: %s %s", image, got.err, got.out)
		}
	}
}

func BenchmarkPlanWithoutACluster(b *testing.B) {
	for b.Loop() {
		if got := withoutCluster(b, "", "plan", "-f", newExample, "--against", oldExample); got.code != plugin.ExitStop {
			b.Fatal(got.err)
		}
	}
}

func TestAWaiverTakesNoFindingWithTheSameRootAlong(t *testing.T) {
	next := exampleWith(t, "command: [etcd]", "command: [etcd, --config-file=/conf/etcd.yaml]",
		"volumeMounts:\n", "volumeMounts:\n        - {name: conf, mountPath: /conf}\n",
		"      containers:\n", "      volumes: [{name: conf, configMap: {name: conf}}]\n      containers:\n") +
		"\n---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: conf, namespace: db}, data: {etcd.yaml: 'log-level: warn'}}\n"
	shown := against(t, next, exampleWith(t)).keys()
	if len(shown) != 1 {
		t.Fatalf("want one finding: %q", shown)
	}
	if got := against(t, next, exampleWith(t), "--waive", shown[0]); len(got.keys()) == 0 {
		t.Error(got.out)
	}
}

func TestAFieldThatAManifestDropsFallsBackToItsDefault(t *testing.T) {
	ofEtcd := func(field string) string { return exampleWith(t, "command: [etcd]", "command: [etcd]\n        "+field) }
	ofPod := func(field string) string {
		return exampleWith(t, "      containers:", "      "+field+"\n      containers:")
	}
	for name, test := range map[string]struct {
		newer, older string
		pods         int
	}{
		"another pull policy":      {exampleWith(t), ofEtcd("imagePullPolicy: Always"), 3},
		"the default pull policy":  {exampleWith(t), ofEtcd("imagePullPolicy: IfNotPresent"), 0},
		"an account":               {exampleWith(t), ofPod("serviceAccount: etcd"), 3},
		"the other name of it":     {ofPod("serviceAccountName: etcd"), ofPod("serviceAccount: etcd"), 0},
		"the source of a volume":   {ofPod("volumes: [{name: tmp, emptyDir: null}]"), ofPod("volumes: [{name: tmp, emptyDir: {}}]"), 0},
		"a source that is written": {ofPod("volumes: [{name: tmp, emptyDir: {}}]"), ofPod("volumes: [{name: tmp, emptyDir: null}]"), 0},
	} {
		if got := against(t, test.newer, test.older); len(got.proposals[0].PodsToReplace) != test.pods {
			t.Errorf("%s: %s", name, got.out)
		}
	}
}

func TestABackslashThatOnlyAConfigMapLosesGetsAWarning(t *testing.T) {
	set := exampleWith(t, "      containers:", "      volumes: [{name: scripts, configMap: {name: scripts}}]\n"+
		"      initContainers: [{name: prepare, image: busybox, command: [sh, /s/run.sh], volumeMounts: [{name: scripts, mountPath: /s}]}]\n"+
		"      containers:")
	files := func(script string) string {
		return set + fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: scripts, namespace: db}, data: {run.sh: %q}}\n", script)
	}
	whole, broken := files("prepare \\\n --now"), files("prepare\n --now")
	for older, isNew := range map[string]bool{whole: true, broken: false} {
		got := against(t, broken, older)
		if strings.Contains(strings.Join(got.proposals[0].Warnings, " "), "begins with --now") != isNew {
			t.Errorf("want a warning: %t: %s", isNew, got.out)
		}
	}
}

func TestAPasswordThatLooksLikeAnAliasIsNotPrinted(t *testing.T) {
	got := against(t, exampleWith(t, "command: [etcd]", "command: [etcd, *sesame]"), exampleWith(t))
	if text := got.err + got.errOut; strings.Contains(text, "sesame") || !strings.Contains(text, "put it in quotes") {
		t.Error(text)
	}
}
