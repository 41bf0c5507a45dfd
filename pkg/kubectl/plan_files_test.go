package kubectl

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// asManifest returns the StatefulSet of the test cluster as its owner writes it, with changes.
func asManifest(changes ...func(*appsv1.StatefulSet)) string {
	set := newStatefulSet()
	set.TypeMeta = metav1.TypeMeta{APIVersion: "apps/v1", Kind: "StatefulSet"}
	set.ObjectMeta, set.Status, set.Spec.UpdateStrategy = metav1.ObjectMeta{Name: "etcd", Labels: set.Labels}, appsv1.StatefulSetStatus{}, appsv1.StatefulSetUpdateStrategy{}
	for _, change := range changes {
		change(set)
	}
	text, _ := json.Marshal(set)
	return string(text) + "\n---\n"
}

func withEtcd(change func(*corev1.Container)) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) { change(&set.Spec.Template.Spec.Containers[0]) }
}

func withArguments(arguments ...string) func(*appsv1.StatefulSet) {
	return withEtcd(func(c *corev1.Container) { c.Args = append(c.Args, arguments...) })
}

type shownProposal struct {
	Blocked       bool
	Changes       []struct{ Field, From, To string }
	PodsToReplace []string
	LeaderMoves   int
	Warnings      []string
	Findings      []struct{ Finding, What string }
}

func propose(t *testing.T, cluster *testCluster, files string) (p shownProposal, findings string) {
	t.Helper()
	cluster.in.WriteString(files)
	code, text := cluster.run(t, "plan", "-f", "-", "-o", "json")
	var list []shownProposal
	if err := json.Unmarshal(cluster.out.Bytes(), &list); err != nil || len(list) != 1 || list[0].Blocked != (code == plugin.ExitStop) {
		t.Fatalf("exit code %d, %v: %s %s", code, err, text, cluster.out.String())
	}
	for _, action := range cluster.client.Actions() {
		if verb := action.GetVerb(); verb != "get" && verb != "list" {
			t.Errorf("plan -f has sent %s", verb)
		}
	}
	for _, f := range list[0].Findings {
		findings = strings.TrimSpace(findings + " " + f.Finding)
	}
	return list[0], findings
}

func TestPlanJudgesAManifestWithoutApplyingIt(t *testing.T) {
	const account = `{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "new"}}`
	const settings = `{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "roll"}, "data": {"config.yaml": "cooldown: 1"}}`
	const budget = `{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "b"}, "spec": {"minAvailable": 3, "selector": {}}}`
	for name, test := range map[string]struct {
		files, findings string
		changes, pods   int
	}{
		"nothing changes":       {asManifest(), "", 0, 0},
		"a harmless flag":       {asManifest(withArguments("--log-level=debug")), "", 1, 3},
		"an empty argument":     {asManifest(withArguments("")), "FlagsInvalid", 1, 3},
		"two conflicts":         {asManifest(withArguments("--wal-dir=/var/lib/etcd/w", "--quota-backend-bytes=5")), "DataMoves QuotaTooSmall", 2, 3},
		"a skipped version":     {asManifest(withEtcd(func(c *corev1.Container) { c.Image = "x/etcd:v3.8.0" })), "UpgradeSupported", 1, 3},
		"a new account":         {asManifest(func(s *appsv1.StatefulSet) { s.Spec.Template.Spec.ServiceAccountName = "new" }) + account, "", 1, 3},
		"wrong settings":        {asManifest(func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{keys.AnnotationConfig: "roll"} }) + settings, "ConfigInvalid", 1, 0},
		"a strict budget":       {asManifest() + budget, "DisruptionAllowed", 0, 0},
		"a wave in words":       {asManifest(func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{keys.AnnotationWave: "two"} }), "AnnotationInvalid", 0, 0},
		"no label":              {asManifest(func(s *appsv1.StatefulSet) { s.Labels = nil }), "LabelRemoved", 0, 0},
		"other ordinals":        {asManifest(func(s *appsv1.StatefulSet) { s.Spec.Ordinals = &appsv1.StatefulSetOrdinals{Start: 1} }), "OrdinalsChange", 1, 0},
		"other pod labels":      {asManifest(func(s *appsv1.StatefulSet) { s.Spec.Template.Labels["app"] = "x" }), "SelectorMismatch", 1, 3},
		"another storage class": {asManifest(func(s *appsv1.StatefulSet) { s.Spec.VolumeClaimTemplates[0].Spec.StorageClassName = new("x") }), "ImmutableField", 1, 0},
		"another Service":       {asManifest(func(s *appsv1.StatefulSet) { s.Spec.ServiceName = "other" }), "ImmutableField", 1, 0},
		"no lock": {asManifest(func(s *appsv1.StatefulSet) {
			s.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(0))}
		}), "PartitionUnlocks", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			live := newStatefulSet(markConverged, withEtcd(func(c *corev1.Container) { // the defaults of the API server
				c.ImagePullPolicy, c.Ports[0].Protocol, c.ReadinessProbe.PeriodSeconds = corev1.PullIfNotPresent, corev1.ProtocolTCP, 10
			}))
			live.Annotations[corev1.LastAppliedConfigAnnotation] = strings.TrimSuffix(asManifest(), "---\n")
			p, findings := propose(t, newTestCluster(withPods(live, oldRevision)...), test.files)
			if findings != test.findings || len(p.Changes) != test.changes || len(p.PodsToReplace) != test.pods || test.pods == 3 && p.LeaderMoves != 2 {
				t.Errorf("%+v, want %+v", p, test)
			}
		})
	}
}

func TestPlanWarnsOfAManifestThatDropsItsUpdateStrategy(t *testing.T) {
	withType := asManifest(func(s *appsv1.StatefulSet) { s.Spec.UpdateStrategy.Type = appsv1.RollingUpdateStatefulSetStrategyType })
	for manifest, warns := range map[string]bool{asManifest(): true, withType: false} {
		live := newStatefulSet(markConverged)
		live.Annotations[corev1.LastAppliedConfigAnnotation] = strings.TrimSuffix(withType, "---\n")
		cluster := newTestCluster(withPods(live, oldRevision)...)
		if propose(t, cluster, manifest); strings.Contains(cluster.out.String(), "and with it the lock") != warns {
			t.Errorf("want a warning %t: %s", warns, cluster.out.String())
		}
	}
}

func TestPlanComparesAnEditedConfigMapWithTheOneInTheCluster(t *testing.T) {
	from := func(c *corev1.Container) {
		c.Env = []corev1.EnvVar{{Name: "ETCD_NAME", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.name"}}}}
		c.Args, c.EnvFrom = c.Args[1:], []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "env"}}}}
	}
	objects := []runtime.Object{
		newStatefulSet(markConverged, withEtcd(from)),
		&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "env"}, Data: map[string]string{"ETCD_DATA_DIR": "/var/lib/etcd/a"}},
	}
	for i := range 3 {
		objects = append(objects, newPod(i, oldRevision, func(p *corev1.Pod) { from(&p.Spec.Containers[0]) }))
	}
	const edited = `{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "env"}, "data": {"ETCD_DATA_DIR": "/var/lib/etcd/b"}}`
	if p, findings := propose(t, newTestCluster(objects...), asManifest(withEtcd(from))+edited); findings != "DataMoves" || len(p.Changes) != 1 {
		t.Errorf("%+v", p)
	}
}

func TestThePlanOfARevertReplacesOnlyTheUpdatedPods(t *testing.T) {
	live := newStatefulSet(markConverged, changeTemplate, withArguments("--log-level=debug"))
	cluster := newTestCluster(live, revision(oldRevision, 1), newPod(0, oldRevision), newPod(1, oldRevision), newPod(2, newRevision))
	if p, _ := propose(t, cluster, asManifest()); !slices.Equal(p.PodsToReplace, []string{"etcd-2"}) {
		t.Errorf("%+v", p)
	}
}

func TestThePlanOfAManifestIsReadable(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	cluster.in.WriteString(asManifest(withEtcd(func(c *corev1.Container) {
		c.Args[0], c.Env = "--data-dir=/var/lib/etcd", []corev1.EnvVar{{Name: "ROOT_PASSWORD", Value: "s3cret"}}
	})))
	code, _ := cluster.run(t, "plan", "-f", "-")
	if text := cluster.out.String(); code != plugin.ExitStop || strings.Contains(text, "s3cret") || !golden.Matches(t, "a moved directory", text) {
		t.Errorf("exit code %d: %s", code, text)
	}
}

func TestAPlanWithNothingToJudgeFails(t *testing.T) {
	cluster := newTestCluster()
	cluster.in.WriteString(asManifest())
	if code, text := cluster.run(t, "plan", "-f", "-"); code != plugin.ExitError || !strings.Contains(cluster.errOut.String(), "db/etcd") {
		t.Errorf("exit code %d: %s", code, text)
	}
}

func TestThePrintedOverridesAddUpAndWaiveNothingElse(t *testing.T) {
	set := newStatefulSet(markConverged, changeTemplate, withArguments("--wal-dir=/var/lib/etcd/w", "--unsafe-no-fsync"))
	for open := 2; open > 0; open-- {
		findings, _ := jsonOf(t, set, "plan", "etcd")["findings"].([]any)
		if len(findings) != open {
			t.Fatalf("want %d findings: %v", open, findings)
		}
		set.Annotations[keys.AnnotationPhase] = "Blocked"
		if shown := jsonOf(t, set, "status", "etcd")["findings"]; !reflect.DeepEqual(shown, findings) {
			t.Errorf("status has %v, and plan %v", shown, findings)
		}
		_, value, _ := strings.Cut(findings[0].(map[string]any)["override"].(string), keys.AnnotationOverride+"=")
		set.Annotations[keys.AnnotationOverride] = strings.Trim(value, "'")
	}
	if plan := jsonOf(t, set, "plan", "etcd"); plan["findings"] != nil || plan["problem"] != nil {
		t.Errorf("%v", plan)
	}
}

func TestPlanJudgesWithWhatTheFunctionMayRead(t *testing.T) {
	withTracing := asManifest(withEtcd(func(c *corev1.Container) {
		c.EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "tracing"}}}}
	}))
	for mayRead, want := range map[bool]int{granted: plugin.ExitDone, denied: plugin.ExitStop} {
		cluster := clusterWithEtcdroll(newStatefulSet(markConverged), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "tracing"}})
		setRollFnRights(cluster, mayRead)
		cluster.in.WriteString(withTracing)
		if code, _ := cluster.run(t, "plan", "-f", "-", "-o", "json"); code != want || strings.Contains(cluster.out.String(), "add it to secrets") == mayRead {
			t.Errorf("may read %t: exit code %d: %s", mayRead, code, cluster.out.String())
		}
	}
}

func TestPlanNamesTheFaultOfAConfigMapInTheFiles(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	cluster.in.WriteString(asManifest(func(set *appsv1.StatefulSet) { set.Annotations = map[string]string{keys.AnnotationConfig: "roll"} }))
	cluster.in.WriteString(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "roll"}, "data": {"config.yaml": 1}}`)
	if code, text := cluster.run(t, "plan", "-f", "-"); code != plugin.ExitError || !golden.Matches(t, "a number", text) {
		t.Errorf("exit code %d: %s", code, text)
	}
}

// Faulty StatefulSets are reported together. A ConfigMap fails when it is asked for, so the first one decides.
func TestTheExitCodeOfAPlanWithMalformedAndAmbiguousObjects(t *testing.T) {
	const malformedSet = `{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "etcd-b"}, "spec": {"replicas": "three"}}`
	ambiguousSet := asManifest() + asManifest(withArguments("--log-level=debug"))
	usesBoth := asManifest(withEtcd(func(c *corev1.Container) {
		for _, name := range []string{"a", "b"} {
			c.EnvFrom = append(c.EnvFrom, corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}})
		}
	}))
	withData := func(name, data string) string {
		return `{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "` + name + `"}, "data": ` + data + "}\n---\n"
	}
	const malformed, ambiguous = `{"X": 1}`, `{"X": "1", "X": "2"}`
	for name, test := range map[string]struct {
		files          string
		code, problems int
	}{
		"an ambiguous StatefulSet":      {ambiguousSet, plugin.ExitStop, 1},
		"and a malformed one":           {ambiguousSet + malformedSet, plugin.ExitError, 2},
		"the malformed ConfigMap first": {usesBoth + withData("a", malformed) + withData("b", ambiguous), plugin.ExitError, 1},
		"the ambiguous ConfigMap first": {usesBoth + withData("a", ambiguous) + withData("b", malformed), plugin.ExitStop, 1},
	} {
		cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
		cluster.in.WriteString(test.files)
		if code, text := cluster.run(t, "plan", "-f", "-"); code != test.code || strings.Count(text, "-f: ") != test.problems {
			t.Errorf("%s: exit code %d: %s", name, code, text)
		}
	}
}
