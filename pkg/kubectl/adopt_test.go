package kubectl

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// clusterWithEtcdroll returns a cluster with etcdroll, the StatefulSet and its pods.
func clusterWithEtcdroll(set *appsv1.StatefulSet, more ...runtime.Object) *testCluster {
	cluster := newTestCluster(slices.Concat(withPods(set, oldRevision), installationIn("db"), more)...)
	setRollFnRights(cluster, granted)
	return cluster
}

// testInstallation returns the objects of config/direct that adopt reads. etcdroll runs in
// the first namespace and manages the second.
func testInstallation(runsIn, manages string) []runtime.Object {
	meta := func(namespace, name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: namespace, Name: name}
	}
	available := appsv1.DeploymentStatus{AvailableReplicas: 1}
	return []runtime.Object{
		&rbacv1.RoleBinding{ObjectMeta: meta(manages, "etcdroll-trigger"), Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Name: "etcdroll-trigger", Namespace: runsIn}}},
		&corev1.Service{ObjectMeta: meta(runsIn, "etcdroll-roll-fn")},
		&appsv1.Deployment{ObjectMeta: meta(runsIn, "etcdroll-roll-fn"), Status: available},
		&appsv1.Deployment{ObjectMeta: meta(runsIn, "etcdroll-trigger"), Status: available},
	}
}

// The objects of an installation, as indexes of the list that testInstallation returns. With them, a test
// can change one of these objects.
const (
	triggerBinding = iota
	functionService
	functionDeployment
	triggerDeployment
)

// installationIn returns the objects of an installation that manages its own namespace.
func installationIn(namespace string) []runtime.Object { return testInstallation(namespace, namespace) }

// clusterWithOneMember returns a cluster whose etcd has one member.
func clusterWithOneMember(set *appsv1.StatefulSet, more ...runtime.Object) *testCluster {
	*set.Spec.Replicas, set.Status.Replicas = 1, 1
	cluster := clusterWithEtcdroll(set, more...)
	m := cluster.members[0]
	m.Leader, m.Peers = m.ID, m.Peers[:1]
	cluster.members = []snapshot.Member{m}
	return cluster
}

// granted and denied are values for setRollFnRights.
const granted, denied = true, false

// setRollFnRights sets whether the function (roll-fn) has the rights that adopt checks.
func setRollFnRights(c *testCluster, allowed bool) {
	c.client.PrependReactor("create", "localsubjectaccessreviews", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, &authorizationv1.LocalSubjectAccessReview{Status: authorizationv1.SubjectAccessReviewStatus{Allowed: allowed}}, nil
	})
}

// unmanagedStatefulSet returns a StatefulSet that etcdroll does not manage.
func unmanagedStatefulSet(changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	return newStatefulSet(func(s *appsv1.StatefulSet) {
		s.Labels, s.Annotations = nil, nil
		*s.Spec.UpdateStrategy.RollingUpdate.Partition = 0
		for _, change := range changes {
			change(s)
		}
	})
}

// writes counts the requests that change something. An access review is created, but only asks for rights.
func writes(c *testCluster) int {
	n := 0
	for _, a := range c.client.Actions() {
		if v := a.GetVerb(); v != "get" && v != "list" && v != "watch" && a.GetResource().Resource != "localsubjectaccessreviews" {
			n++
		}
	}
	return n
}

func TestAdoptChangesAStatefulSetThatIsReady(t *testing.T) {
	cluster := clusterWithEtcdroll(unmanagedStatefulSet())
	if code, text := cluster.run(t, "adopt", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if set := cluster.getStatefulSet(t); *set.Spec.UpdateStrategy.RollingUpdate.Partition != 3 || set.Labels[keys.LabelManaged] != "true" {
		t.Errorf("partition %d, labels %v", *set.Spec.UpdateStrategy.RollingUpdate.Partition, set.Labels)
	}
	wantOutput(t, "adopt-ready", cluster.out.String())
}

// An installation for all namespaces has a ClusterRoleBinding, which not every user may read.
func TestAdoptWithAnInstallationForAllNamespaces(t *testing.T) {
	installation := testInstallation("etcdroll", "db")
	subjects := installation[triggerBinding].(*rbacv1.RoleBinding).Subjects
	installation[triggerBinding] = &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "etcdroll-trigger"}, Subjects: subjects}
	objects := slices.Concat(withPods(unmanagedStatefulSet(), oldRevision), installation)
	cluster := newTestCluster(objects...)
	if code, _ := cluster.run(t, "adopt", "etcd"); code != plugin.ExitDone || !golden.Matches(t, "with all rights", cluster.out.String()) {
		t.Errorf("exit code %d\n%s", code, cluster.out.String())
	}
	cluster = newTestCluster(objects...)
	cluster.client.PrependReactor("get", "clusterrolebindings", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewForbidden(rbacv1.Resource("clusterrolebindings"), "etcdroll-trigger", nil)
	})
	if code, _ := cluster.run(t, "adopt", "etcd"); code != plugin.ExitDone || !golden.Matches(t, "without the right", cluster.out.String()) {
		t.Errorf("without the right to read the ClusterRoleBinding: exit code %d\n%s", code, cluster.out.String())
	}
}

// Each partition from 3 on locks a StatefulSet with three pods. So adopt keeps a higher value, which may come
// from the owner's manifest.
func TestAdoptDoesNotLowerThePartition(t *testing.T) {
	cluster := clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) { *s.Spec.UpdateStrategy.RollingUpdate.Partition = 7 }))
	if code, text := cluster.run(t, "adopt", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if got := *cluster.getStatefulSet(t).Spec.UpdateStrategy.RollingUpdate.Partition; got != 7 {
		t.Errorf("partition %d, want 7", got)
	}
}

func TestADryRunWritesNothing(t *testing.T) {
	cluster := clusterWithEtcdroll(unmanagedStatefulSet())
	if code, text := cluster.run(t, "adopt", "etcd", "--dry-run=client"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if n := writes(cluster); n != 0 {
		t.Errorf("%d writes", n)
	}
	if !golden.Matches(t, "", cluster.out.String()) {
		t.Errorf("%s", cluster.out.String())
	}
}

func TestTheConfigurationIsCheckedBeforeItIsCreated(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yaml")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cluster := clusterWithEtcdroll(unmanagedStatefulSet())
	write("cooldownSecs: 10\n")
	if code, _ := cluster.run(t, "adopt", "etcd", "--config-file="+file); code != plugin.ExitStop || writes(cluster) != 0 {
		t.Errorf("a wrong configuration: exit code %d, %d writes", code, writes(cluster))
	}
	if !golden.Matches(t, "", cluster.out.String()) {
		t.Errorf("%s", cluster.out.String())
	}
	write("cooldownSeconds: 10\n")
	if code, text := cluster.run(t, "adopt", "etcd", "--config-file="+file); code != plugin.ExitDone {
		t.Fatal(text)
	}
	m, err := cluster.client.CoreV1().ConfigMaps("db").Get(t.Context(), "etcd-etcdroll", metav1.GetOptions{})
	if err != nil || m.Data["config.yaml"] != "cooldownSeconds: 10\n" || cluster.getStatefulSet(t).Annotations[keys.AnnotationConfig] != m.Name {
		t.Errorf("%v: %v, annotations %v", err, m.Data, cluster.getStatefulSet(t).Annotations)
	}
}

func TestAdoptRefusesIfAPersonMustSolveTheProblem(t *testing.T) {
	oneSilent := clusterWithEtcdroll(unmanagedStatefulSet())
	oneSilent.members[1] = snapshot.Member{Detail: "connection refused"}
	withoutTLS := clusterWithEtcdroll(unmanagedStatefulSet())
	withoutTLS.members[1] = snapshot.Member{Detail: "if etcd serves plain HTTP, set tls.enabled to false", Setting: snapshot.Setting{Key: "tls.enabled", Value: "false"}}
	for name, cluster := range map[string]*testCluster{
		"no replicas":            clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) { *s.Spec.Replicas = 0 })),
		"a member is silent":     oneSilent,
		"a member has no TLS":    withoutTLS,
		"the data does not last": clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) { s.Spec.VolumeClaimTemplates = nil })),
		"a ConfigMap names a Secret of others": clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{keys.AnnotationConfig: "tuned"} }),
			&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "tuned"}, Data: map[string]string{"config.yaml": "auth: {secretName: user}"}},
			&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "user"}}),
		"no container runs etcd": clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Containers = []corev1.Container{{Name: "a", Image: "a"}, {Name: "b", Image: "b"}}
		})),
	} {
		t.Run(name, func(t *testing.T) {
			setRollFnRights(cluster, granted)
			if code, _ := cluster.run(t, "adopt", "etcd"); code != plugin.ExitStop || writes(cluster) != 0 {
				t.Errorf("exit code %d, %d writes", code, writes(cluster))
			}
			if text := cluster.out.String(); !golden.Matches(t, "", text) {
				t.Errorf("%s", text)
			}
		})
	}
	wantOutput(t, "adopt-notpossible", oneSilent.out.String())
}

func TestAdoptReportsOneProblemIfNoMemberAnswers(t *testing.T) {
	cluster := clusterWithEtcdroll(unmanagedStatefulSet())
	cluster.members = slices.Repeat([]snapshot.Member{{Detail: "connection refused"}}, 3)
	code, _ := cluster.run(t, "adopt", "etcd")
	if text := cluster.out.String(); code != plugin.ExitStop || strings.Count(text, "  problem: ") != 1 {
		t.Errorf("exit code %d:\n%s", code, text)
	}
}

// Each case has one problem that commands can fix. The golden file has these commands.
func TestAdoptPrintsTheCommandsThatFixAProblem(t *testing.T) {
	twoPods := intstr.FromInt32(2)
	usesConfigMap := func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{keys.AnnotationConfig: "tuned"} }
	configMap := func(text string) runtime.Object {
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "tuned"}, Data: map[string]string{"config.yaml": text}}
	}
	user := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "user"}, Data: map[string][]byte{"password": []byte("x")}}
	withoutTrigger := testInstallation("etcdroll", "db")
	withoutTrigger[triggerDeployment].(*appsv1.Deployment).Status.AvailableReplicas = 0
	byHelm := installationIn("db")
	byHelm[triggerBinding].(*rbacv1.RoleBinding).Annotations = map[string]string{"meta.helm.sh/release-name": "etcdroll"}
	onePodMissing := withPods(unmanagedStatefulSet(changeTemplate), oldRevision)[:3]
	allowsNothing := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "strict"},
		Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "etcd"}}}}
	var text strings.Builder
	for _, c := range []struct {
		name    string
		cluster *testCluster
		args    []string
	}{
		{"etcdroll is not installed", newTestCluster(withPods(unmanagedStatefulSet(), oldRevision)...), nil},
		{"the trigger of an installation elsewhere does not run", newTestCluster(slices.Concat(withPods(unmanagedStatefulSet(), oldRevision), withoutTrigger)...), nil},
		{"one member", clusterWithOneMember(unmanagedStatefulSet()), []string{"--paused"}},
		{"one member and a configuration", clusterWithOneMember(unmanagedStatefulSet(usesConfigMap), configMap("cooldownSeconds: 10")), nil},
		{"a Secret that only the configuration names", clusterWithEtcdroll(unmanagedStatefulSet(), configMap("auth: {secretName: user}"), user), []string{"--config=tuned"}},
		{"a Secret that only the file names", clusterWithEtcdroll(unmanagedStatefulSet(), user), []string{"--config-file=testdata/user.yaml"}},
		{"a Secret, and Helm has installed etcdroll", newTestCluster(slices.Concat(withPods(unmanagedStatefulSet(), oldRevision), byHelm, []runtime.Object{user})...),
			[]string{"--config-file=testdata/user.yaml"}},
		{"more than one pod at a time", clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) { s.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable = &twoPods })), nil},
		{"pods are replaced by deleting them", clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) {
			s.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
		})), nil},
		{"a budget without any disruption", clusterWithEtcdroll(unmanagedStatefulSet(), allowsNothing), nil},
		{"in the middle of an update", newTestCluster(append(onePodMissing, installationIn("db")...)...), nil},
		{"paused", clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) { s.Annotations = map[string]string{keys.AnnotationPaused: "true"} })), nil},
	} {
		setRollFnRights(c.cluster, denied) // matters only if the StatefulSet uses a Secret or the strategy OnDelete
		if code, _ := c.cluster.run(t, append([]string{"adopt", "etcd"}, c.args...)...); code != plugin.ExitCommands || writes(c.cluster) != 0 {
			t.Errorf("%s: exit code %d, %d writes\n%s", c.name, code, writes(c.cluster), c.cluster.out.String())
		}
		const label = "  problem: "
		commands, problem, _ := strings.Cut(c.cluster.out.String(), label)
		const linesOfProblem = 4
		first := strings.SplitAfter(problem, "\n")[:linesOfProblem]
		text.WriteString("# " + c.name + "\n" + commands + label + strings.Join(first, "") + "\n")
	}
	wantOutput(t, "adopt-commands", text.String())
}

// This StatefulSet has problems that do not prevent a rollout. The golden file has the warning for each.
func TestAdoptWarnsAboutTheTemplate(t *testing.T) {
	set := unmanagedStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
		*s.Spec.UpdateStrategy.RollingUpdate.Partition = 3 // so no pod has the changed template yet
		s.Spec.Template.Labels[keys.LabelManaged] = "true" // only the StatefulSet itself needs this label
		etcd := &s.Spec.Template.Spec.Containers[0]
		etcd.Image = "docker.io/bitnami/etcd:3.6.16" // Docker Hub no longer has this image
		etcd.ReadinessProbe = nil                    // so the pod is Ready before etcd answers
		// Without a quorum, /health fails, and Kubernetes restarts the healthy members too.
		etcd.LivenessProbe = &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/health"}}}
	})
	cluster := clusterWithEtcdroll(set)
	if code, text := cluster.run(t, "adopt", "etcd", "--dry-run=client", "--paused"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	wantOutput(t, "adopt-warned", cluster.out.String())
}

func TestAdoptRecommendsAPreStopSleepOnlyWhereItIsMissing(t *testing.T) {
	sleep := &corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: 5}}
	exec := func(command ...string) *corev1.LifecycleHandler {
		return &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: command}}
	}
	for name, c := range map[string]struct {
		hook    *corev1.LifecycleHandler
		grace   int64
		advises bool
	}{
		"no hook":                          {nil, 30, true},
		"no hook and a short grace period": {nil, 10, true},
		"another hook":                     {exec("true"), 30, true},
		"a sleep":                          {sleep, 15, false},
		"a sleep in a command":             {exec("sleep", "5"), 30, false},
		"a sleep and a short grace period": {sleep, 14, true},
	} {
		cluster := clusterWithEtcdroll(unmanagedStatefulSet(func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.TerminationGracePeriodSeconds = &c.grace
			s.Spec.Template.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: c.hook}
		}))
		code, _ := cluster.run(t, "adopt", "etcd", "--dry-run=client")
		out := cluster.out.String()
		if code != plugin.ExitDone || !golden.Matches(t, name, out) || strings.Contains(out, "preStop") != c.advises {
			t.Errorf("%s: exit code %d:\n%s", name, code, out)
		}
	}
}

// manifest.yaml has one StatefulSet for each result: ready, ready after commands, and not
// possible. Some of them are in a List.
func TestManifestsAreJudgedWithoutACluster(t *testing.T) {
	for name, args := range map[string][]string{"manifest": nil, "manifest.json": {"-o", "json"}} {
		c := newTestCluster() // only for the input and the output
		cli := c.cli()
		cli.Connect = func() (*plugin.Cluster, error) { panic("the command connects to a cluster") }
		manifests, err := os.ReadFile("testdata/manifest.yaml")
		if err != nil {
			t.Fatal(err)
		}
		c.in.Write(manifests)
		if code, text := runCLI(t.Context(), cli, append(args, "adopt", "-f", "-")...); code != plugin.ExitStop {
			t.Errorf("%s: exit code %d: %s", name, code, text)
		}
		wantOutput(t, "adopt-"+name, c.out.String())
	}
}

func TestAManifestWithoutAStatefulSetIsAnError(t *testing.T) {
	file := filepath.Join(t.TempDir(), "service.yaml")
	if err := os.WriteFile(file, []byte("{apiVersion: v1, kind: Service, metadata: {name: etcd}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, text := newTestCluster().run(t, "adopt", "-f", file); code != plugin.ExitError || !golden.Matches(t, "", strings.ReplaceAll(text, file, "FILE")) {
		t.Errorf("exit code %d: %s", code, text)
	}
}

// adopt reports all files that it cannot read, and all StatefulSets that are not ready.
func TestAdoptReportsEveryErrorInManifests(t *testing.T) {
	cluster := newTestCluster()
	if code, text := cluster.run(t, "adopt", "-f", "missing-a.yaml", "-f", "missing-b.yaml"); code != plugin.ExitError || !strings.Contains(text, "missing-a.yaml") || !golden.Matches(t, "missing files", text) {
		t.Errorf("exit code %d: %s", code, text)
	}
	if _, text := cluster.run(t, "adopt", "-f", "testdata/manifest.yaml"); !golden.Matches(t, "two StatefulSets", text) {
		t.Error(text)
	}
}
