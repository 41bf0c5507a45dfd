package kubectl

import (
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// installedObjects has the objects of a whole installation that doctor reads. A test changes one of
// them.
type installedObjects struct {
	trigger, function *appsv1.Deployment
	accounts          []*corev1.ServiceAccount
	lease             *coordinationv1.Lease
	set               *appsv1.StatefulSet
	withoutRights     bool   // the trigger and the function have no rights
	helmRelease       string // "" if etcdroll was not installed with Helm
}

// doctorCluster returns a cluster in which etcdroll runs in namespace db and manages db/etcd.
func doctorCluster(change func(*installedObjects)) *testCluster {
	objects := installationIn("db")
	installed := installedObjects{
		function: objects[functionDeployment].(*appsv1.Deployment),
		trigger:  objects[triggerDeployment].(*appsv1.Deployment),
		set:      newStatefulSet(markConverged),
	}
	installed.function.Spec.Template.Spec.Containers = []corev1.Container{{Image: "ghcr.io/etcdroll/roll-fn:v0.1.0"}}
	installed.trigger.Spec.Template.Spec.Containers = []corev1.Container{{Image: "ghcr.io/etcdroll/trigger:v0.1.0", Env: []corev1.EnvVar{
		{Name: "ETCDROLL_NAMESPACES", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.namespace"}}},
		{Name: "ETCDROLL_SINK", Value: "http://etcdroll-roll-fn"},
	}}}
	renewed := metav1.NewMicroTime(noon.Add(-5 * time.Second))
	installed.lease = &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "etcdroll-trigger"},
		Spec: coordinationv1.LeaseSpec{HolderIdentity: new("etcdroll-trigger-x"), RenewTime: &renewed, LeaseDurationSeconds: new(int32(15))}}
	for _, name := range []string{"etcdroll-trigger", "etcdroll-roll-fn"} {
		installed.accounts = append(installed.accounts, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name}})
	}
	if change != nil {
		change(&installed)
	}
	if installed.helmRelease != "" {
		objects[triggerBinding].(*rbacv1.RoleBinding).Annotations = map[string]string{"meta.helm.sh/release-name": installed.helmRelease}
	}
	objects = append(objects, installed.lease, installed.set)
	for _, account := range installed.accounts {
		objects = append(objects, account)
	}
	cluster := newTestCluster(objects...)
	setRollFnRights(cluster, !installed.withoutRights)
	return cluster
}

func TestDoctorIsContentWithAWholeInstallation(t *testing.T) {
	cluster := doctorCluster(nil)
	if code, text := cluster.run(t, "doctor"); code != plugin.ExitDone {
		t.Errorf("exit code %d: %s", code, text)
	}
	wantOutput(t, "doctor-ok", cluster.out.String())
}

// The chart in a checkout has the tag latest, and some tools replace tags by digests. That is
// no problem that a person has to solve.
func TestDoctorIsContentWithImagesWithoutAVersion(t *testing.T) {
	for _, image := range []string{"registry:5000/roll-fn", "registry:5000/roll-fn:latest", "registry:5000/roll-fn@sha256:abc"} {
		cluster := doctorCluster(func(installed *installedObjects) { installed.function.Spec.Template.Spec.Containers[0].Image = image })
		if code, text := cluster.run(t, "doctor"); code != plugin.ExitDone || !golden.Matches(t, image, cluster.out.String()) {
			t.Errorf("%s: exit code %d: %s\n%s", image, code, text, cluster.out.String())
		}
	}
}

// Each case breaks one thing. The golden file has the checks that are then not ok.
func TestDoctorSaysWhatIsMissing(t *testing.T) {
	setVariable := func(name, value string) func(*installedObjects) {
		return func(installed *installedObjects) {
			variables := installed.trigger.Spec.Template.Spec.Containers[0].Env
			i := slices.IndexFunc(variables, func(v corev1.EnvVar) bool { return v.Name == name })
			variables[i] = corev1.EnvVar{Name: name, Value: value}
		}
	}
	var text strings.Builder
	for _, c := range []struct {
		name   string
		change func(*installedObjects)
	}{
		{"no trigger", func(installed *installedObjects) { installed.trigger.Name = "other" }},
		{"the function has no pod", func(installed *installedObjects) { installed.function.Status.AvailableReplicas = 0 }},
		{"the function has no Deployment", func(installed *installedObjects) { installed.function.Name = "other" }},
		{"no ServiceAccount for the function", func(installed *installedObjects) { installed.accounts = installed.accounts[:1] }},
		{"no rights", func(installed *installedObjects) { installed.withoutRights = true }},
		{"no rights, installed with Helm", func(installed *installedObjects) { installed.withoutRights, installed.helmRelease = true, "rollouts" }},
		{"no trigger, installed with Helm", func(installed *installedObjects) { installed.trigger.Name, installed.helmRelease = "other", "rollouts" }},
		{"a new version does not start", func(installed *installedObjects) {
			installed.trigger.Status.Replicas, installed.trigger.Status.UpdatedReplicas = 2, 1
		}},
		{"two versions", func(installed *installedObjects) {
			installed.function.Spec.Template.Spec.Containers[0].Image = "registry:5000/roll-fn:v0.2.0"
		}},
		{"another sink", setVariable("ETCDROLL_SINK", "http://etcdroll-roll-fn.other.svc")},
		{"a broker", setVariable("ETCDROLL_SINK", "http://broker-ingress.knative-eventing.svc.cluster.local/db/etcdroll")},
		{"the lease has ended", func(installed *installedObjects) {
			*installed.lease.Spec.RenewTime = metav1.NewMicroTime(noon.Add(-time.Hour))
		}},
		{"the trigger watches another namespace", setVariable("ETCDROLL_NAMESPACES", "team-a,team-b")},
		{"locked without the label", func(installed *installedObjects) { installed.set.Labels = nil }},
	} {
		cluster := doctorCluster(c.change)
		if code, message := cluster.run(t, "doctor"); code != plugin.ExitStop || writes(cluster) > 0 {
			t.Errorf("%s: exit code %d: %s", c.name, code, message)
		}
		text.WriteString("# " + c.name + "\n")
		_, belowTitle, _ := strings.Cut(cluster.out.String(), "\n")
		for line := range strings.Lines(belowTitle) {
			if !strings.HasPrefix(line, "  ok ") {
				text.WriteString(line)
			}
		}
	}
	wantOutput(t, "doctor-problems", text.String())
}

// If the user lacks the rights for a check, its result must be unknown, and not ok.
func TestWhatDoctorCannotSeeIsUnknown(t *testing.T) {
	for _, resource := range []string{"deployments", "serviceaccounts", "localsubjectaccessreviews", "leases"} {
		cluster := doctorCluster(nil)
		cluster.client.PrependReactor("*", resource, func(clienttesting.Action) (bool, runtime.Object, error) {
			return true, nil, apierrors.NewForbidden(schema.GroupResource{Resource: resource}, "", nil)
		})
		if code, text := cluster.run(t, "doctor"); code != plugin.ExitStop || !golden.Matches(t, resource, cluster.out.String()) {
			t.Errorf("%s: exit code %d: %s\n%s", resource, code, text, cluster.out.String())
		}
	}
}

// The trigger prefers its flag to K_SINK, and K_SINK to ETCDROLL_SINK.
func TestDoctorReadsTheSinkAsTheTriggerDoes(t *testing.T) {
	cluster := doctorCluster(func(installed *installedObjects) {
		container := &installed.trigger.Spec.Template.Spec.Containers[0]
		container.Env = []corev1.EnvVar{{Name: "ETCDROLL_SINK", Value: "http://unused"}, {Name: "K_SINK", Value: "http://unused"}}
		container.Args = []string{"--sink=http://etcdroll-roll-fn.db.svc.cluster.local"}
	})
	if code, text := cluster.run(t, "doctor"); code != plugin.ExitDone {
		t.Errorf("exit code %d: %s\n%s", code, text, cluster.out.String())
	}
}

// doctor prints a Helm command that creates deleted Roles again. Helm has its own names for the flags that
// choose the cluster.
func TestTheCommandForHelmHasTheFlagsOfTheCluster(t *testing.T) {
	cluster := doctorCluster(func(installed *installedObjects) { installed.withoutRights, installed.helmRelease = true, "rollouts" })
	cluster.run(t, "doctor", "--context=prod")
	want := `helm --kube-context='prod' -n db rollback rollouts "$(helm --kube-context='prod' -n db history rollouts --max 1 | awk 'END {print $1}')"`
	if !strings.Contains(cluster.out.String(), want) {
		t.Errorf("%q is missing in:\n%s", want, cluster.out.String())
	}
}

func TestDoctorPrintsNoResultAfterAFailedRequest(t *testing.T) {
	for _, resource := range []string{"serviceaccounts", "leases"} {
		cluster := doctorCluster(nil)
		cluster.client.PrependReactor("get", resource, func(clienttesting.Action) (bool, runtime.Object, error) {
			return true, nil, apierrors.NewServiceUnavailable("restarting")
		})
		if code, text := cluster.run(t, "doctor"); code != plugin.ExitError || cluster.out.Len() > 0 {
			t.Errorf("%s: exit code %d: %s\n%s", resource, code, text, cluster.out.String())
		}
	}
}
