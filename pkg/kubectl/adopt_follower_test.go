package kubectl

import (
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// manifestOwner edits manifests as the words of adopt say.
type manifestOwner struct {
	*testing.T
	set       appsv1.StatefulSet
	others    string
	container string
}

func newManifestOwner(t *testing.T, files string) *manifestOwner {
	o := &manifestOwner{T: t}
	for _, text := range regexp.MustCompile(`(?m)^---.*$`).Split(files, -1) {
		var set appsv1.StatefulSet
		if yaml.Unmarshal([]byte(text), &set) == nil && set.Kind == "StatefulSet" {
			o.set = set
		} else {
			o.others += "\n---\n" + text
		}
	}
	// Before apps/v1, the API server filled in the selector.
	if o.set.Spec.Selector == nil {
		o.set.Spec.Selector = &metav1.LabelSelector{MatchLabels: o.set.Spec.Template.Labels}
	}
	return o
}

func (o *manifestOwner) must(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

func (o *manifestOwner) files() string { return o.others + document(o.set) }

func (o *manifestOwner) findings() []check.Finding {
	got := withoutCluster(o, o.files(), "adopt", "-f", "-", "-o", "json")
	var reports []struct {
		Findings []check.Finding
		Derived  struct{ Container string }
	}
	if json.Unmarshal([]byte(got.out), &reports) != nil {
		o.Fatal(got.err)
	}
	o.container = reports[0].Derived.Container
	return reports[0].Findings
}

// noProse matches the YAML, the links and the command of a remedy.
var noProse = regexp.MustCompile("`[^`]*`|\\{.*\\}|\\S*https://\\S+|kubectl .*")

// followsAll takes one remedy after the other. Each must end its finding, and plan must find nothing that it has not
// found before. It returns the codes of those that it has followed.
func (o *manifestOwner) followsAll() (followed []string) {
	seen := map[string]bool{}
	for {
		findings := o.findings()
		i := slices.IndexFunc(findings, func(f check.Finding) bool { return !seen[f.What] })
		if i < 0 {
			return followed
		}
		f, before := findings[i], o.files()
		seen[f.What] = true
		if words := strings.Fields(noProse.ReplaceAllString(f.Remedy, "")); len(words) > 40 {
			o.Errorf("the remedy of %s has %d words: %s", f.Code, len(words), f.Remedy)
		}
		if o.follows(f); o.files() == before {
			o.Logf("%s changes no manifest: %s", f.Code, f.Remedy)
			continue
		}
		o.Logf("%s: %s", f.Code, f.Remedy)
		followed = append(followed, string(f.Code))
		if slices.ContainsFunc(o.findings(), func(again check.Finding) bool { return again.What == f.What }) {
			o.Errorf("%s stays", f.Code)
		}
		o.checkPlan(before, findings[:i])
	}
}

// checkPlan lets plan repeat only a problem that is still to be solved.
func (o *manifestOwner) checkPlan(before string, unsolved []check.Finding) {
	got := against(o.T, o.files(), before)
	if got.code == plugin.ExitError {
		o.Fatal(got.err)
	}
	for _, key := range got.keys() {
		code, _, _ := strings.Cut(key, "/")
		if !slices.ContainsFunc(unsolved, func(f check.Finding) bool { return string(f.Code) == code }) {
			o.Errorf("plan finds %s: %s", key, got.out)
		}
	}
	for _, warning := range got.proposals[0].Warnings {
		o.Log("plan warns: ", warning)
	}
}

// changeNoManifest are the findings whose remedy is a look, another input, a permission, or a new cluster.
var changeNoManifest = []snapshot.Code{
	"ObjectsNotInFiles", "SettingsNotInFiles", "RightNeeded", "ConditionalRestartRisk", "CredentialsInvalid",
	"ConfigInvalid", "NoPeers", "VersionTooOld", snapshot.CodeDataNotPersistent,
}

func (o *manifestOwner) follows(f check.Finding) {
	says := func(words string) bool { return strings.Contains(f.Remedy, words) }
	named := func(pattern string) string {
		return append(regexp.MustCompile(pattern).FindStringSubmatch(f.Remedy), "", "")[1]
	}
	needsNothing := f.Remedy == "" || strings.HasPrefix(f.Remedy, "nothing")
	if needsNothing || says("#restore-a-snapshot") || slices.Contains(changeNoManifest, f.Code) {
		return
	}
	before, spec := o.files(), &o.set.Spec.Template.Spec
	etcd := &spec.Containers[slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return c.Name == o.container })]
	repository, _, _ := strings.Cut(etcd.Image, ":")
	switch {
	case says("replace its check: `readinessProbe"):
		etcd.ReadinessProbe.ProbeHandler = corev1.ProbeHandler{}
	case says("replace its check: `livenessProbe"):
		etcd.LivenessProbe.ProbeHandler = corev1.ProbeHandler{}
	case says("only as the guide says"): // its second step
		etcd.Lifecycle = nil
		o.set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	case says("let its preStop hook take"):
		etcd.Lifecycle.PreStop.Exec.Command[2] += "\nsleep " + named(`at least (\d+)`)
	case says("remove this setting"):
		etcd.Args = slices.DeleteFunc(etcd.Args, func(flag string) bool { return strings.Contains(f.What, flag) })
	case says("remove it from the pod template"):
		delete(o.set.Spec.Template.Labels, keys.LabelManaged)
	case says("bitnamilegacy"):
		etcd.Image = named(`([\w./]*bitnamilegacy/[\w.:-]*\w)`)
	case says("upgrade to etcd 3.3"):
		etcd.Image = repository + ":v3.3.27"
	case says("name the version that runs"):
		etcd.Image = repository + ":v3.5.21"
	case says("create poddisruptionbudget"):
		asYAML := strings.NewReplacer("=", ": '", ",", "', ")
		o.adds("policy/v1", "PodDisruptionBudget", o.set.Name, "spec: {maxUnavailable: "+named(`unavailable=(\d+)`)+
			", selector: {matchLabels: {"+asYAML.Replace(named(`--selector='(.*?)'`))+"'}}}")
	case says("write allowDowntime: true"):
		name := named(`of ConfigMap ([\w-]+)`)
		o.adds("v1", "ConfigMap", name, "data: {config.yaml: 'allowDowntime: true'}")
		o.merges("metadata: {annotations: {" + keys.AnnotationConfig + ": " + name + "}}")
	case says("set maxUnavailable: 1 in the PodDisruptionBudget"):
		o.others = regexp.MustCompile(`minAvailable: [\d%"]+`).ReplaceAllString(o.others, "maxUnavailable: 1")
	}
	if seconds, err := strconv.ParseInt(named(`terminationGracePeriodSeconds to (\d+)`), 10, 64); err == nil {
		spec.TerminationGracePeriodSeconds = &seconds
	}
	for _, match := range regexp.MustCompile("`((\\w+): [^`]+)`").FindAllStringSubmatch(f.Remedy, -1) {
		switch snippet, key := match[1], match[2]; key {
		case "publishNotReadyAddresses":
			o.others = strings.Replace(o.others, "\n  clusterIP: None", "\n  clusterIP: None\n  "+snippet, 1)
		case "updateStrategy":
			o.merges("spec: {" + snippet + "}")
		default:
			o.merges("spec: {template: {spec: {containers: [{name: " + o.container + ", " + snippet + "}]}}}")
		}
	}
	if o.files() == before {
		o.Errorf("%s: nobody can follow %q", f.Code, f.Remedy)
	}
}

func (o *manifestOwner) adds(apiVersion, kind, name, content string) {
	o.others += "\n---\napiVersion: " + apiVersion + "\nkind: " + kind + "\nmetadata: {name: " + name +
		", namespace: '" + o.set.Namespace + "'}\n" + content
}

func (o *manifestOwner) merges(snippet string) {
	patch, err := yaml.YAMLToJSON([]byte(snippet))
	o.must(err)
	text, err := json.Marshal(o.set)
	o.must(err)
	text, err = strategicpatch.StrategicMergePatch(text, patch, o.set)
	o.must(err)
	o.set = appsv1.StatefulSet{}
	o.must(yaml.UnmarshalStrict(text, &o.set))
}
