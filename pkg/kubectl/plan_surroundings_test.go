package kubectl

import (
	"fmt"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
)

func inPool(pool string) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.NodeName, set.Spec.Template.Spec.NodeSelector = "", map[string]string{"pool": pool}
	}
}

// clusterWithPools has pools that are named after their nodes, and members in one of them.
func clusterWithPools(running string, more ...runtime.Object) *testCluster {
	for pool, size := range map[string]int{"three": 3, "other-three": 3, "two": 2, "one": 1, "tainted": 3} {
		for i := range size {
			node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint(pool, "-", i), Labels: map[string]string{"pool": pool}}}
			if node.Labels[corev1.LabelTopologyZone] = fmt.Sprint("zone-", i); pool == "tainted" {
				node.Spec.Taints = []corev1.Taint{{Key: "dedicated", Effect: corev1.TaintEffectNoSchedule}}
			}
			more = append(more, node)
		}
	}
	return newTestCluster(append(withPods(newStatefulSet(markConverged, inPool(running)), oldRevision), more...)...)
}

func boundInZone(member int, zone string) []runtime.Object {
	name := fmt.Sprint("data-etcd-", member)
	return []runtime.Object{
		&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name}, Spec: corev1.PersistentVolumeClaimSpec{VolumeName: name}},
		&corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelTopologyZone: zone}}},
	}
}

func TestPlanWarnsOfAMoveForWhichTheNodesDoNotSuffice(t *testing.T) {
	const crowded = "one node would hold the quorum"
	tolerant := func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.Tolerations = []corev1.Toleration{{Key: "dedicated", Operator: corev1.TolerationOpExists}}
	}
	forbidden := clusterWithPools("three")
	forbidden.forbid("list", "nodes")
	for name, test := range map[string]struct {
		cluster           *testCluster
		manifest, warning string
	}{
		"a pool that is large enough":   {clusterWithPools("three"), asManifest(inPool("other-three")), ""},
		"a label that no node has":      {clusterWithPools("three"), asManifest(inPool("tree")), "no node fits the new etcd-0, etcd-1, etcd-2"},
		"a taint":                       {clusterWithPools("three"), asManifest(inPool("tainted")), "cordoned or tainted"},
		"a tolerated taint":             {clusterWithPools("three"), asManifest(inPool("tainted"), tolerant), ""},
		"one node":                      {clusterWithPools("three"), asManifest(inPool("one")), crowded},
		"two nodes":                     {clusterWithPools("three"), asManifest(inPool("two")), crowded},
		"from two nodes to one":         {clusterWithPools("two"), asManifest(inPool("one")), crowded},
		"too few nodes, as before":      {clusterWithPools("one"), asManifest(inPool("one"), withArguments("--log-level=debug")), ""},
		"a volume in another zone":      {clusterWithPools("three", boundInZone(1, "zone-2")...), asManifest(inPool("two")), "no node fits the new etcd-1 ("},
		"a volume needs the first node": {clusterWithPools("three", boundInZone(2, "zone-0")...), asManifest(inPool("other-three")), ""},
		"two volumes share a zone": {clusterWithPools("three", append(boundInZone(1, "zone-0"), boundInZone(2, "zone-0")...)...),
			asManifest(inPool("other-three")), crowded},
		"no permission": {forbidden, asManifest(inPool("tree")), ""},
	} {
		outcome{warning: test.warning}.check(t, name, inCluster(t, test.cluster, test.manifest))
	}
}

func TestPlanNamesAHookThatCannotRun(t *testing.T) {
	cronJob := func(allows string) *batchv1.CronJob {
		return &batchv1.CronJob{
			TypeMeta:   metav1.TypeMeta{APIVersion: "batch/v1", Kind: "CronJob"},
			ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "backup", Annotations: map[string]string{keys.AnnotationStatefulSet: allows}},
		}
	}
	lists := func(name string) runtime.Object {
		return &admissionv1.ValidatingAdmissionPolicyBinding{
			ObjectMeta: metav1.ObjectMeta{Name: "hook", Labels: map[string]string{"app.kubernetes.io/part-of": "etcdroll"}},
			Spec:       admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: "etcdroll-hooks-db", ParamRef: &admissionv1.ParamRef{Name: name}},
		}
	}
	restart := asManifest(withArguments("--log-level=debug"))
	const otherHook = "{apiVersion: v1, kind: ConfigMap, metadata: {name: roll}, data: {config.yaml: 'hooks: {before: other}'}}"
	for name, test := range map[string]struct {
		objects []runtime.Object
		files   string
		want    outcome
	}{
		"it can run":                 {[]runtime.Object{cronJob("etcd"), lists("backup")}, restart, outcome{}},
		"the chart does not list it": {[]runtime.Object{cronJob("etcd"), lists("other")}, restart, outcome{finding: "JobRefused"}},
		"it is for another set":      {[]runtime.Object{cronJob("kv"), lists("backup")}, restart, outcome{finding: "JobRefused"}},
		"it is missing":              {nil, restart, outcome{finding: "CronJobMissing"}},
		"the files bring it":         {nil, restart + document(cronJob("etcd")), outcome{}},
		"no rollout needs it":        {nil, asManifest(), outcome{}},
		"the change names it":        {nil, asManifest() + otherHook, outcome{warning: "CronJob other"}},
	} {
		cluster := clusterWithEtcdroll(newStatefulSet(markConverged, withConfigMap), append(test.objects, configMap("hooks: {before: backup}"))...)
		test.want.check(t, name, inCluster(t, cluster, test.files))
		if strings.Contains(cluster.out.String(), `"final": true`) {
			t.Errorf("%s: the same deployment may bring what is missing: %s", name, cluster.out.String())
		}
	}
}

func TestPlanWarnsOnlyOfAProbeThatTheChangeBrings(t *testing.T) {
	const alone, ordered = "/health?serializable=true", "OrderedReady"
	with := func(pairs ...string) string { return exampleWith(t, pairs...) }
	added := func(probe string) []string {
		return []string{"Parallel", ordered, "        volumeMounts:", "        " + probe + ": {httpGet: {path: /health, port: 2381}}\n        volumeMounts:"}
	}
	for name, test := range map[string]struct{ newer, older, warning string }{
		"readiness":      {with("Parallel", ordered, alone, "/readyz"), with("Parallel", ordered), "readinessProbe of container etcd needs a quorum"},
		"under Parallel": {with(alone, "/readyz"), with(), ""},
		"liveness":       {with(added("livenessProbe")...), with("Parallel", ordered), "livenessProbe of container etcd needs a quorum"},
		"startup":        {with(added("startupProbe")...), with("Parallel", ordered), "startupProbe of container etcd needs a quorum"},
		"an old one":     {with(append(added("livenessProbe"), "v3.6.16", "v3.6.17")...), with(added("livenessProbe")...), ""},
	} {
		outcome{warning: test.warning}.check(t, name, inFiles(t, test.newer, test.older))
	}
}

func TestPlanWarnsOfAServiceThatNoLongerAnswersWhereItIsDialled(t *testing.T) {
	service := func(fields string) string {
		return exampleWith(t) + "{apiVersion: v1, kind: Service, metadata: {name: front, namespace: db}, spec: {selector: {app: etcd}, " + fields + "}}"
	}
	const clients, both = "ports: [{port: 2379}]", "ports: [{name: a, port: 2379}, {name: b, port: 2380}]"
	for _, test := range []struct{ before, after, warning string }{
		{clients, "ports: [{port: 2379, targetPort: 2397}]", "targetPort 2397"},
		{clients, "ports: [{port: 2379, targetPort: peer}]", "targetPort peer"},
		{clients, "ports: [{port: 2379, targetPort: client}]", ""},
		{clients, "ports: [{port: 80, targetPort: 2379}]", "no longer have that port"},
		{clients, both, ""},
		{both, clients, "port 2380"},
		{"ports: [{name: a, port: 2379}, {name: metrics, port: 2381}]", clients, ""},
		{"type: LoadBalancer, " + clients, clients, "from LoadBalancer to ClusterIP"},
		{clients, "type: NodePort, " + clients, ""},
		{"type: NodePort, ports: [{port: 2379, nodePort: 30001}]", "type: NodePort, ports: [{port: 2379, nodePort: 30002}]", "30001 to 30002"},
		{clients, "clusterIP: None, " + clients, "lose its IP address"},
	} {
		outcome{warning: test.warning}.check(t, test.before+" -> "+test.after, inFiles(t, service(test.after), service(test.before)))
	}
}

func TestAServiceKeepsATypeThatItsManifestNeverHad(t *testing.T) {
	for applied, warning := range map[string]string{`{"spec":{"type":"LoadBalancer"}}`: "to ClusterIP", `{"spec":{}}`: ""} {
		live := clientService(t, "app: etcd", "port: 2379")
		live.Spec.Type, live.Annotations = corev1.ServiceTypeLoadBalancer, map[string]string{corev1.LastAppliedConfigAnnotation: applied}
		cluster := newTestCluster(append(withPods(newStatefulSet(markConverged), oldRevision), live)...)
		outcome{warning: warning}.check(t, applied, inCluster(t, cluster, asManifest()+serviceManifest("app: etcd", "port: 2379")))
	}
}

func TestPlanWarnsOfAProtectionOrAVolumeThatTheFilesLose(t *testing.T) {
	budget := func(app, limit string) string {
		return "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {selector: {matchLabels: {app: " + app + "}}, " + limit + "}}"
	}
	const claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s}}"
	one := budget("etcd", "maxUnavailable: 1")
	for name, test := range map[string]struct{ newer, older, warning string }{
		"a budget goes":           {"", one, "PodDisruptionBudget b"},
		"it allows two":           {budget("etcd", "maxUnavailable: 50%"), one, "PodDisruptionBudget b"},
		"it selects other pods":   {budget("kv", "maxUnavailable: 1"), one, "PodDisruptionBudget b"},
		"it is written otherwise": {budget("etcd", "minAvailable: 2"), one, ""},
		"a second one":            {one + "\n---\n" + strings.Replace(one, "name: b", "name: c", 1), one, "b and c select the same pod"},
		"a member's claim goes":   {"", fmt.Sprintf(claim, "data-etcd-1"), "PersistentVolumeClaim data-etcd-1"},
		"another claim goes":      {"", fmt.Sprintf(claim, "backup"), ""},
		"the namespace goes":      {"", "apiVersion: v1\nkind: Namespace\nmetadata: {name: db}", "Namespace db"},
	} {
		outcome{warning: test.warning}.check(t, name, inFiles(t, asManifest()+test.newer, asManifest()+test.older))
	}
	two := budget("etcd", "minAvailable: 2")
	outcome{warning: "never let a pod stop"}.check(t, "fewer replicas", inFiles(t, asManifest(withSpec(t, "replicas: 2"))+two, asManifest()+two))
}

// Under the lock, a pod keeps its hook until a rollout replaces it, and a stop runs that hook.
func TestAStopIsJudgedByTheHooksOfTheRunningPods(t *testing.T) {
	removesItsMember := func(p *corev1.Pod) {
		p.Spec = *newStatefulSet().Spec.Template.Spec.DeepCopy()
		p.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{
			Exec: &corev1.ExecAction{Command: []string{"etcdctl", "member", "remove", "a1"}},
		}}
	}
	cluster := newTestCluster(newStatefulSet(markConverged), newPod(0, oldRevision), newPod(1, oldRevision, removesItsMember), newPod(2, oldRevision))
	stop := asManifest(func(set *appsv1.StatefulSet) { set.Spec.Replicas = new(int32(0)) })
	outcome{finding: "StopHarmsMembers"}.check(t, "a hook in one pod", inCluster(t, cluster, stop))
}
