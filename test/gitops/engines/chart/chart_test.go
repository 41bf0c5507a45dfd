// Package chart tests the Helm chart and install.yaml. Both must install the same objects as
// the kustomizations in config/.
package chart

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/test/gitops/engines/helm"
)

const (
	root     = "../../../../"
	chartDir = root + "deploy/charts/etcdroll"
)

// Each case has values of the chart on top of noProtections, and the kustomizations that install the same.
var cases = []struct {
	name, values   string
	kustomizations []string
}{
	{"no protections", ``, []string{`
namespace: etcdroll
resources: [config/direct]`}},

	{"pods may be deleted", `{deletePods: true, setCurrentRevision: false}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/pod-delete]`}},

	{"pods may be deleted and repaired", `deletePods: true`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/pod-delete, config/components/set-current-revision]`}},

	{"only the current revision may be set", `setCurrentRevision: true`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/set-current-revision]`}},

	{"pods may be repaired", `{repairPods: true, evictions: true}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/repair-pods, config/components/evictions]`}},

	{"pods may be repaired in all namespaces", `{repairPods: true, functionChanges: true, namespaces: ["*"]}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/repair-pods, config/components/all-namespaces]`}},

	{"Jobs", `{jobs: true, cronJobs: [etcd-snapshot, etcd-check, etcd-check]}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/jobs]`}},

	{"Jobs in all namespaces", `{jobs: true, cronJobs: [etcd-snapshot, etcd-check], repairPods: true, functionChanges: true, namespaces: ["*"]}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/jobs, config/components/repair-pods, config/components/all-namespaces]`}},

	{"Services", `services: true`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/services]`}},

	{"Services in all namespaces", `{services: true, functionChanges: true, namespaces: ["*"]}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/services, config/components/all-namespaces]`}},

	{"Secrets", `secrets: [etcd-certs, etcd-auth]`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/secrets]`}},

	{"several namespaces", `{namespaces: [etcdroll, team-a], deletePods: true, setCurrentRevision: false}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/pod-delete, config/components/namespaces]
configMapGenerator:
- {name: etcdroll-namespaces, literals: ["list=etcdroll,team-a"]}`, `
namespace: team-a
resources: [config/rbac/sets]
components: [config/components/pod-delete, config/components/elsewhere]`}},

	{"all namespaces", `{functionChanges: true, namespaces: ["*"]}`, []string{`
resources: [config/install]`}},

	{"all namespaces and all rights", `{functionChanges: true, namespaces: ["*"], deletePods: true, setCurrentRevision: false, secrets: [etcd-certs, etcd-auth]}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/pod-delete, config/components/secrets, config/components/all-namespaces]`}},

	{"another registry", `{image: {registry: registry.example/etcdroll, tag: v0.1.0}, imagePullSecrets: [{name: registry}]}`, []string{`
namespace: etcdroll
resources: [config/direct]
images:
- {name: ghcr.io/etcdroll/trigger, newName: registry.example/etcdroll/trigger, newTag: v0.1.0}
- {name: ghcr.io/etcdroll/roll-fn, newName: registry.example/etcdroll/roll-fn, newTag: v0.1.0}
patches:
- target: {kind: Deployment}
  patch: "- {op: add, path: /spec/template/spec/imagePullSecrets, value: [{name: registry}]}"`}},

	{"where the pods run", `{nodeSelector: {pool: system}, tolerations: [{key: system, operator: Exists}], priorityClassName: high}`, []string{`
namespace: etcdroll
resources: [config/direct]
patches:
- target: {kind: Deployment}
  patch: |-
    - {op: add, path: /spec/template/spec/nodeSelector, value: {pool: system}}
    - {op: add, path: /spec/template/spec/tolerations, value: [{key: system, operator: Exists}]}
    - {op: replace, path: /spec/template/spec/priorityClassName, value: high}`}},

	{"no NetworkPolicies", `networkPolicy: false`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/no-network-policy]`}},

	{"evictions are reviewed", `{evictions: true, trigger: {replicas: 1}}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/evictions]`}},

	{"TokenReview", `tokenReview: true`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/token-review]`}},

	{"no authentication", `authentication: none`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/no-authentication]`}},

	{"monitoring", `monitoring: {enabled: true}`, []string{`
namespace: etcdroll
resources: [config/direct, config/monitoring]`}},

	{"many options in all namespaces",
		`{functionChanges: true, namespaces: ["*"], secrets: [etcd-certs, etcd-auth], repairPods: true, evictions: true, tokenReview: true, monitoring: {enabled: true}}`, []string{`
namespace: etcdroll
resources: [config/direct, config/monitoring]
components: [config/components/secrets, config/components/repair-pods, config/components/evictions, config/components/token-review,
  config/components/all-namespaces]`}},

	{"log level", `logLevel: debug`, []string{`
namespace: etcdroll
resources: [config/direct]
patches:
- target: {kind: Deployment}
  patch: "- {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ETCDROLL_LOG_LEVEL, value: debug}}"`}},

	{"two triggers for many StatefulSets", `trigger: {replicas: 2, resources: {limits: {memory: 1Gi}}, env: {GOMEMLIMIT: 768MiB, ETCDROLL_MAX_ROLLING: "3"}}`, []string{`
namespace: etcdroll
resources: [config/direct]
components: [config/components/disruption-budget]
replicas: [{name: etcdroll-trigger, count: 2}]
patches:
- patch: |-
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: etcdroll-trigger}
    spec:
      template:
        spec:
          containers:
          - name: trigger
            resources: {limits: {memory: 1Gi}}
            env:
            - {name: GOMEMLIMIT, value: 768MiB}
            - {name: ETCDROLL_MAX_ROLLING, value: "3"}`}},

	{"two functions", `function: {replicas: 2, resources: {limits: {memory: 256Mi}}, env: {GOMEMLIMIT: 192MiB}}`, []string{`
namespace: etcdroll
resources: [config/direct]
replicas: [{name: etcdroll-roll-fn, count: 2}]
patches:
- patch: |-
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: etcdroll-roll-fn}
    spec:
      template:
        spec:
          containers:
          - name: roll-fn
            resources: {limits: {memory: 256Mi}}
            env:
            - {name: GOMEMLIMIT, value: 192MiB}`}},
}

// After a change in config/, this test shows what the chart lacks.
func TestTheChartInstallsTheSameAsConfig(t *testing.T) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			wantSameParts(t, "direct", c.values, c.kustomizations)
		})
	}
}

// The chart has the lock policy that the cluster supports, under a name of its release.
func TestTheChartHasTheLockPoliciesOfConfig(t *testing.T) {
	for component, apis := range map[string][]string{"admission": nil, "lock-policy": {"admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"}} {
		c := load(t, chartDir)
		values, err := chartutil.ToRenderValues(c, map[string]any{"lockPolicy": true, "functionChanges": false, "repairPods": false, "namespaces": []any{"*"}},
			chartutil.ReleaseOptions{Namespace: "prod"}, &chartutil.Capabilities{APIVersions: apis, KubeVersion: chartutil.DefaultCapabilities.KubeVersion})
		must(t, err)
		files, err := engine.Render(c, values)
		must(t, err)
		want := strings.ReplaceAll(kustomize(t, "resources: [config/components/"+component+"]"), "etcdroll-lock", "etcdroll-lock-prod")
		if diff := cmp.Diff(normalized(t, parse(t, want)), normalized(t, parse(t, files["etcdroll/templates/policies.yaml"]))); diff != "" {
			t.Errorf("%s (-) and the chart (+) differ:\n%s", component, diff)
		}
	}
}

// A NetworkPolicy that selects no pod has no effect, and nothing reports that.
func TestNetworkPoliciesSelectThePodsOfEachTopology(t *testing.T) {
	type object struct {
		metav1.ObjectMeta `json:"metadata"`
		Spec              struct {
			Template    corev1.PodTemplateSpec // of a Deployment or a Knative Service
			PodSelector metav1.LabelSelector
			PolicyTypes []string
		}
	}
	for _, topology := range []string{"default", "cluster-wide", "owner", "direct", "knative", "broker", "install"} {
		var objects []object
		for document := range strings.SplitSeq(kustomize(t, "resources: [config/"+topology+"]"), "\n---\n") {
			var o object
			must(t, yaml.Unmarshal([]byte(document), &o))
			objects = append(objects, o)
		}
		directions := map[string]string{}
		for _, program := range objects {
			for _, policy := range objects {
				selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.PodSelector)
				must(t, err)
				if len(policy.Spec.PolicyTypes) > 0 && selector.Matches(labels.Set(program.Spec.Template.Labels)) {
					directions[program.Name] += strings.Join(policy.Spec.PolicyTypes, "")
				}
			}
		}
		if diff := cmp.Diff(map[string]string{"etcdroll-trigger": "IngressEgress", "etcdroll-roll-fn": "IngressEgress"}, directions); diff != "" {
			t.Errorf("%s: %s", topology, diff)
		}
	}
}

func TestWrongValuesAreRefused(t *testing.T) {
	for values, message := range map[string]string{
		`replicas: 2`:                            `additional properties 'replicas' not allowed`,
		`trigger: {replica: 2}`:                  `at '/trigger': additional properties 'replica' not allowed`,
		`trigger: {replicas: "2"}`:               `at '/trigger/replicas': got string, want integer`,
		`trigger: {env: {A: 3}}`:                 `at '/trigger/env/A': got number, want string`,
		`function: {resources: {memory: 128Mi}}`: `at '/function/resources': additional properties 'memory' not allowed`,
		`namespaces: prod`:                       `at '/namespaces': got string, want array`,
		`namespaces: ["prod,test"]`:              `at '/namespaces/0': 'prod,test' does not match pattern`,
		`logLevel: trace`:                        `at '/logLevel': value must be one of 'debug', 'info', 'warn', 'error'`,
		`image: ghcr.io/etcdroll`:                `at '/image': got string, want object`,
		`deletePods: "yes"`:                      `at '/deletePods': got string, want null or boolean`,
	} {
		if _, _, err := render(load(t, chartDir), values); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: %v\nwant: %s", values, err, message)
		}
	}
}

// Helm adds the value "global" to a chart that another chart depends on.
func TestAnotherChartMayDependOnTheChart(t *testing.T) {
	parent := &chart.Chart{Metadata: &chart.Metadata{APIVersion: "v2", Name: "platform", Version: "1.0.0"}}
	parent.AddDependency(load(t, chartDir))
	manifest, _, err := render(parent, `etcdroll: {deletePods: true}`)
	must(t, err)
	if !strings.Contains(manifest, "name: etcdroll-pod-delete") {
		t.Error("the values do not reach the chart")
	}
}

// After an upgrade, Helm prints the next command.
func TestTheNotesNameTheNextCommand(t *testing.T) {
	for values, command := range map[string]string{
		``:                     "\n  kubectl etcdroll doctor --namespace=etcdroll\n",
		`namespaces: [a, b]`:   "\n  kubectl etcdroll doctor --namespace=a\n",
		`mode: knative`:        "kubectl wait services.serving.knative.dev/etcdroll-roll-fn --for=condition=Ready",
		`mode: broker`:         "authentication-oidc",
		`authentication: none`: "Authentication is off",
		`namespaces: ["*"]`:    "\n  kubectl etcdroll doctor --namespace=NAMESPACE\n",
	} {
		_, notes, err := render(load(t, chartDir), values)
		must(t, err)
		if !strings.Contains(notes, command) {
			t.Errorf("%s: the notes lack %q:\n%s", values, command, notes)
		}
	}
}

// A release has the chart and install.yaml with its images in them, by digest.
func TestAReleaseNamesItsImages(t *testing.T) {
	images := []string{"registry.example/my/trigger:v1.2.3@sha256:" + strings.Repeat("a", 64), "registry.example/my/roll-fn:v1.2.3@sha256:" + strings.Repeat("b", 64)}
	list, out := filepath.Join(t.TempDir(), "images.txt"), t.TempDir()
	must(t, os.WriteFile(list, []byte(strings.Join(images, "\n")+"\n"), 0o644))
	if text, err := exec.CommandContext(t.Context(), root+"deploy/manifests.sh", "v1.2.3", list, out).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	released := load(t, filepath.Join(out, "etcdroll"))
	if released.Metadata.Version != "1.2.3" {
		t.Errorf("the chart has version %s", released.Metadata.Version)
	}
	manifest, _, err := render(released, `{namespaces: ["*"], `+exampleHooks+`}`)
	must(t, err)
	install, err := os.ReadFile(filepath.Join(out, "install.yaml"))
	must(t, err)
	if diff := cmp.Diff(normalized(t, parse(t, string(install))), normalized(t, parse(t, manifest))); diff != "" {
		t.Errorf("install.yaml (-) and the chart (+) differ:\n%s", diff)
	}
	for _, image := range images {
		if !strings.Contains(string(install), "image: "+image+"\n") {
			t.Errorf("install.yaml does not have the image %s", image)
		}
	}

	manifest, _, err = render(released, `mode: knative`)
	must(t, err)
	if !strings.Contains(manifest, "image: "+images[1]+"\n") {
		t.Errorf("the Knative Service does not have the image %s", images[1])
	}

	// A copy of the images can have other digests. Then the user names the tag.
	manifest, _, err = render(released, `image: {registry: copies.example, tag: v1.2.3}`)
	must(t, err)
	if !strings.Contains(manifest, "image: copies.example/trigger:v1.2.3\n") {
		t.Error("the chart does not use the tag that the user has set")
	}
}

func load(t *testing.T, dir string) *chart.Chart {
	t.Helper()
	c, err := loader.Load(dir)
	must(t, err)
	return c
}

// render renders the chart for a release in the namespace etcdroll.
func render(c *chart.Chart, values string) (manifest, notes string, err error) {
	parsed, err := chartutil.ReadValues([]byte(values))
	if err != nil {
		return "", "", err
	}
	return helm.Render(c, "etcdroll", "etcdroll", parsed)
}

// kustomize renders kustomizations that have the folder config next to them.
func kustomize(t *testing.T, kustomizations ...string) string {
	t.Helper()
	var all []string
	for _, text := range kustomizations {
		rendered, err := build(t, text)
		must(t, err)
		all = append(all, rendered)
	}
	return strings.Join(all, "\n---\n")
}

// build renders one kustomization, or returns the error of kustomize.
func build(t *testing.T, kustomization string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(filepath.Join(dir, "config"), os.DirFS(root+"config")))
	must(t, os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(kustomization), 0o644))
	objects, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), dir)
	if err != nil {
		return "", err
	}
	rendered, err := objects.AsYaml()
	return string(rendered), err
}
