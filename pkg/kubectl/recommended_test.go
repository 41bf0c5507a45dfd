package kubectl

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

// recommendedInstallation has all protections, except the variable or policy with this name.
func recommendedInstallation(except string) []runtime.Object {
	objects := installationIn("db")
	variables := map[string]corev1.EnvVar{
		"etcdroll-trigger": {Name: "ETCDROLL_LISTEN_EVICTIONS", Value: ":10250"}, "etcdroll-roll-fn": {Name: "ETCDROLL_REHEARSE", Value: "true"},
	}
	for _, object := range objects {
		if d, ok := object.(*appsv1.Deployment); ok && variables[d.Name].Name != except {
			d.Spec.Template.Spec.Containers = append(d.Spec.Template.Spec.Containers, corev1.Container{Env: []corev1.EnvVar{variables[d.Name]}})
		}
	}
	for _, policy := range []string{"etcdroll-lock-db", "etcdroll-function-changes-db"} {
		if policy != except {
			objects = append(objects, validatingLock(policy, admissionv1.Deny)...)
		}
	}
	return objects
}

func TestAdoptAndDoctorSayInOneLineWhatIsOff(t *testing.T) {
	for lacking, want := range map[string]string{
		"nothing": "", "delete pods/": "repairPods", "patch statefulsets/status": "setCurrentRevision", "list services/": "services",
		"create jobs/": "jobs", "etcdroll-lock-db": "lockPolicy",
		"etcdroll-function-changes-db": "functionChanges", "ETCDROLL_LISTEN_EVICTIONS": "evictions", "ETCDROLL_REHEARSE": "rehearse",
	} {
		for _, command := range []string{"adopt etcd", "doctor"} {
			cluster := newTestCluster(append(withPods(unmanagedStatefulSet(), oldRevision), recommendedInstallation(lacking)...)...)
			setRollFnRights(cluster, granted)
			denyRollFn(cluster, lacking)
			_, findings := findingsOf(t, cluster, strings.Fields(command)...)
			got := ""
			if i := slices.IndexFunc(findings, func(f check.Finding) bool { return f.Code == "ProtectionsOff" }); i >= 0 {
				got = regexp.MustCompile(`^these protections are off: | \(.*?\)`).ReplaceAllString(findings[i].What, "")
			}
			if got != want {
				t.Errorf("%s without %s: %q is off, want %q", command, lacking, got, want)
			}
		}
	}
}

func TestDoctorTellsTheOwnerOfANamespaceInOneNoteWhatIsMissing(t *testing.T) {
	cluster := newTestCluster(append(withPods(newStatefulSet(markConverged), oldRevision), recommendedInstallation("ETCDROLL_LISTEN_EVICTIONS")...)...)
	setRollFnRights(cluster, granted)
	denyRollFn(cluster, "patch statefulsets/status")
	cluster.forbid("*", "mutatingadmissionpolicybindings")
	cluster.forbid("*", "validatingadmissionpolicybindings")
	_, findings := findingsOf(t, cluster, "doctor")
	notes := slices.DeleteFunc(findings, func(f check.Finding) bool { return f.Severity != check.Note || f.Check == "Versions" })
	if len(notes) != 1 {
		t.Fatalf("%+v", notes)
	}
	wantOutput(t, "doctor-owner", notes[0].What+"\n"+notes[0].Remedy+"\n")
}

func TestPlanKnowsThatTheInstallationRehearses(t *testing.T) {
	for except, want := range map[string]bool{"": true, "ETCDROLL_REHEARSE": false} {
		cluster := newTestCluster(append(withPods(newStatefulSet(changeTemplate), oldRevision), recommendedInstallation(except)...)...)
		cluster.run(t, "plan", "etcd")
		if out := cluster.out.String(); strings.Contains(out, "a rehearsal before each member") != want {
			t.Errorf("without %q:\n%s", except, out)
		}
	}
}

func TestDoctorFindsAnInstallationElsewhere(t *testing.T) {
	_, findings := findingsOf(t, newTestCluster(installationIn("prod")...), "doctor")
	found := wantFinding(t, findings, "NotInstalled")
	if !strings.Contains(found.Remedy, "kubectl etcdroll doctor -n prod") || len(found.Commands) > 0 {
		t.Errorf("%+v", found)
	}
}

func TestDoctorNeedsEventsOnlyInTheCoreGroup(t *testing.T) {
	cluster := doctorCluster(nil)
	cluster.client.PrependReactor("create", "localsubjectaccessreviews", func(a clienttesting.Action) (bool, runtime.Object, error) {
		asked := a.(clienttesting.CreateAction).GetObject().(*authorizationv1.LocalSubjectAccessReview).Spec.ResourceAttributes
		return asked.Group == "events.k8s.io", &authorizationv1.LocalSubjectAccessReview{}, nil
	})
	if code, _ := cluster.run(t, "doctor"); code != 0 {
		t.Error(cluster.out.String())
	}
}
