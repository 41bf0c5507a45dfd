package config

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// findPromtool may download Prometheus, which works only outside the cluster's network.
func findPromtool(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "../checks/monitoring/promtool.sh").Output()
	return strings.TrimSpace(string(out)), err
}

// hookExample is an etcd that etcdroll manages, with the permission for Jobs.
type hookExample struct {
	*testing.T
	product *product.Installation
	set     *etcdset.Set
}

func newHookExample(t *testing.T, hooks map[string]any) hookExample {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	o := overlay.Rights(newNamespace(t), overlay.WithoutPodDelete)
	o.Components = []string{"jobs"}
	p, err := product.InstallOverlay(t.Context(), shared, builtPrograms(t), o)
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(shared.Shell(context.WithoutCancel(t.Context()), "kubectl -n "+o.Namespace+" get statefulset etcd -o jsonpath='{.metadata.annotations}'; "+
				"kubectl -n "+o.Namespace+" get pods; kubectl -n "+o.Namespace+" logs --all-containers --prefix -l 'app!=etcd'"))
		}
	})
	config := etcdset.ShortTimeouts()
	config["hooks"] = hooks
	return hookExample{t, p, manage(t, p, etcdset.Options{Replicas: 3, Config: config})}
}

func (e hookExample) kubectl(stdin string, args ...string) string {
	e.Helper()
	out, err := shared.Kubectl(e.Context(), []byte(stdin), append([]string{"--namespace", e.product.Namespace}, args...)...)
	must(e.T, err)
	return string(out)
}

// apply applies an example in which each of these texts is replaced by the next.
func (e hookExample) apply(file string, pairs ...string) {
	e.Helper()
	text := read(e.T, "../../examples/hooks/"+file)
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			e.Fatalf("%s lacks %q", file, pairs[i])
		}
		text = strings.ReplaceAll(text, pairs[i], pairs[i+1])
	}
	e.kubectl(text, "apply", "-f", "-")
}

// rollOut changes the template, and returns the annotations once the rollout has finished or halted.
func (e hookExample) rollOut(value string) (written map[string]string) {
	e.Helper()
	before := annotations(e.T, e.product)[keys.AnnotationConvergedRevision]
	must(e.T, e.set.Edit(e.Context(), etcdset.WithEnv("ROLLOUT", value)))
	eventuallyWithin(e.T, 4*timeout, "the rollout has neither finished nor halted", func() bool {
		written = annotations(e.T, e.product)
		revision := written[keys.AnnotationConvergedRevision]
		return revision != "" && revision != before || written[keys.AnnotationHaltID] != ""
	})
	return written
}

// restoredEtcd runs an etcd from the only snapshot in the example's volume.
const restoredEtcd = `
apiVersion: v1
kind: Pod
metadata: {name: restored}
spec:
  terminationGracePeriodSeconds: 1
  initContainers:
  - name: restore
    image: %[1]s
    command: [/bin/sh, -ec, etcdutl snapshot restore /snapshots/*.db --data-dir=/data/etcd]
    volumeMounts: [{name: snapshots, mountPath: /snapshots}, {name: data, mountPath: /data}]
  containers:
  - name: etcd
    image: %[2]s
    command: [etcd, --data-dir=/data/etcd, "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://restored:2379"]
    readinessProbe: {httpGet: {path: /health, port: 2379}, periodSeconds: 1}
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: snapshots, persistentVolumeClaim: {claimName: etcd-snapshots}}, {name: data, emptyDir: {}}]`

func TestTheSnapshotOfTheExampleCanBeRestored(t *testing.T) {
	e := newHookExample(t, map[string]any{"before": "etcd-snapshot"})
	tools := t.TempDir()
	must(t, cluster.BuildEtcdTools(t.Context(), tools))
	const withoutShell, withShell = "registry.local/etcd-tools:dev", "registry.local/etcd-restore:dev"
	loadImage(t, withoutShell, tools+"/etcdctl", tools+"/etcdutl")
	loadImage(t, withShell, "/bin/sh:/bin/sh", tools+"/etcdutl")
	etcdctl := func(pod string, args ...string) string {
		endpoint := "--endpoints=http://" + e.kubectl("", "get", "pod", pod, "-o", "jsonpath={.status.podIP}") + ":2379"
		out, err := exec.CommandContext(t.Context(), tools+"/etcdctl", append(args, endpoint)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return strings.TrimSpace(string(out))
	}
	e.apply("snapshot.yaml", etcdset.Image("3.6.16"), withoutShell)

	etcdctl("etcd-0", "put", "key", "before the rollout")
	if written := e.rollOut("1"); written[keys.AnnotationPhase] != string(rollout.PhaseConverged) {
		t.Fatal(written)
	}
	etcdctl("etcd-0", "put", "key", "after the rollout")

	e.kubectl(fmt.Sprintf(restoredEtcd, withShell, etcdset.Image("3.6.16")), "create", "-f", "-")
	e.kubectl("", "wait", "pod/restored", "--for=condition=Ready", "--timeout=2m")
	if got := etcdctl("restored", "get", "key", "--print-value-only"); got != "before the rollout" {
		t.Errorf("the restored etcd has %q", got)
	}
}

// prometheus scrapes each second. Its targets have the labels that a PodMonitor would give them.
const prometheus = `
apiVersion: v1
kind: ConfigMap
metadata: {name: prometheus}
data:
  prometheus.yml: |
    global: {scrape_interval: 1s}
    scrape_configs:
    - job_name: etcd
      static_configs:
      - {targets: ["etcd-0.etcd.%[1]s.svc.cluster.local:2381"], labels: {namespace: %[1]s, pod: etcd-0}}
      - {targets: ["etcd-1.etcd.%[1]s.svc.cluster.local:2381"], labels: {namespace: %[1]s, pod: etcd-1}}
      - {targets: ["etcd-2.etcd.%[1]s.svc.cluster.local:2381"], labels: {namespace: %[1]s, pod: etcd-2}}
---
apiVersion: v1
kind: Service
metadata: {name: prometheus}
spec: {selector: {app: prometheus}, ports: [{port: 9090}]}
---
apiVersion: v1
kind: Pod
metadata: {name: prometheus, labels: {app: prometheus}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: prometheus
    image: %[2]s
    command: [prometheus, --config.file=/config/prometheus.yml, --storage.tsdb.path=/tmp/data]
    readinessProbe: {httpGet: {path: /-/ready, port: 9090}, periodSeconds: 1}
    volumeMounts: [{name: config, mountPath: /config}]
  volumes: [{name: config, configMap: {name: prometheus}}]`

func TestTheQueryOfTheExamplePassesOrHaltsTheRollout(t *testing.T) {
	e := newHookExample(t, map[string]any{"afterEach": "etcd-check"})
	promtool, err := findPromtool(t.Context())
	must(t, err)
	const image = "registry.local/prometheus:dev"
	loadImage(t, image, filepath.Join(filepath.Dir(promtool), "prometheus"), promtool, "/bin/sh:/bin/sh", "/bin/sleep")
	e.kubectl(fmt.Sprintf(prometheus, e.product.Namespace, image), "create", "-f", "-")
	e.kubectl("", "wait", "pod/prometheus", "--for=condition=Ready", "--timeout=2m")
	withLimit := func(seconds string) {
		e.apply("prometheus.yaml", "quay.io/prometheus/prometheus:v3.5.0", image, "prometheus-operated.monitoring", "prometheus",
			`"120"`, `"8"`, "<= 0.025", "<= "+seconds)
	}

	withLimit("10") // the disk of a busy machine can be slower than the example allows
	if written := e.rollOut("1"); written[keys.AnnotationPhase] != string(rollout.PhaseConverged) {
		t.Fatal(written)
	}

	withLimit("0") // fails only while somebody writes
	endpoints, err := e.set.Endpoints(t.Context())
	must(t, err)
	w, err := writer.Start(slices.Collect(maps.Values(endpoints)), 5)
	must(t, err)
	defer func() { must(t, w.Stop(t.Context())) }()
	written := e.rollOut("2")
	t.Log(written[keys.AnnotationMessage])
	if written[keys.AnnotationHaltID] == "" || !strings.Contains(written[keys.AnnotationMessage], "etcd-check") {
		t.Fatal(written)
	}
	if log := e.kubectl("", "logs", "-l", "etcdroll.dev/job=after-each"); !containsAll(log, "returned no series", `pod="etcd-2"`) {
		t.Errorf("the log of the hook: %s", log)
	}
	if got := e.kubectl("", "get", "pods", "-l", "app=etcd", "-o", `jsonpath={..env[?(@.name=="ROLLOUT")].value}`); got != "1 1 2" {
		t.Errorf("the members have the templates %s", got)
	}
}

func loadImage(t *testing.T, image string, programs ...string) {
	t.Helper()
	must(t, shared.LoadImage(t.Context(), image, programs...))
}
