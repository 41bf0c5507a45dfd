package kubectl

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

const saysNotRunning = "etcdroll is not running"

// leftByADeletedNamespace is the RoleBinding of a Helm release that was in namespace ops.
func leftByADeletedNamespace() []runtime.Object {
	binding := testInstallation("ops", "db")[triggerBinding].(*rbacv1.RoleBinding)
	binding.Annotations = map[string]string{"meta.helm.sh/release-name": "etcdroll", "meta.helm.sh/release-namespace": "ops"}
	return []runtime.Object{binding}
}

func betweenTwoSteps(set *appsv1.StatefulSet) {
	changeTemplate(set)
	set.Annotations[keys.AnnotationPhase], set.Annotations[keys.AnnotationReason] = "Rolling", "Rehearsing"
	set.Annotations[keys.AnnotationMessage] = "a Job tries the new template"
	set.Annotations[keys.AnnotationRollout] = fmt.Sprintf(`{"uid":"uid-set","seq":7,"target":%q,"started":"2026-11-30T11:54:00Z"}`, newRevision)
}

func withARefusedDrain(set *appsv1.StatefulSet) {
	refusal := stored.Refusal{At: noon.Add(-time.Minute), Why: "etcd-1 cannot be evicted yet: no member answers"}
	set.Annotations[keys.AnnotationEvictionRefused] = stored.FormatRefusal(refusal)
}

func TestEachStandstillSaysThatEtcdrollIsNotRunning(t *testing.T) {
	withoutPod := testInstallation("ops", "db")
	withoutPod[functionDeployment].(*appsv1.Deployment).Status.AvailableReplicas = 0
	expired := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "etcdroll-trigger"}, Spec: coordinationv1.LeaseSpec{
		HolderIdentity: new("a"), RenewTime: new(metav1.NewMicroTime(noon.Add(-time.Hour))), LeaseDurationSeconds: new(int32(15)),
	}}
	const whole = "whole"
	for fault, installation := range map[string][]runtime.Object{
		"namespace deleted": leftByADeletedNamespace(), "uninstalled": nil, "no pod": withoutPod,
		"cut off": append(installationIn("db"), expired), whole: installationIn("db"),
	} {
		for state, set := range map[string]*appsv1.StatefulSet{
			"new template": newStatefulSet(markConverged, changeTemplate), "between steps": newStatefulSet(betweenTwoSteps),
			"drain": newStatefulSet(markConverged, withARefusedDrain),
		} {
			c := newTestCluster(slices.Concat(withPods(set, oldRevision), installation)...)
			commands := []string{"status etcd", "status", "wait etcd --timeout=0", "wait etcd --timeout=50ms"}
			if state == "drain" {
				commands = commands[:2]
			}
			for _, command := range commands {
				_, text := said(t, c, command)
				if strings.Contains(text, saysNotRunning) == (fault == whole) || fault != whole && strings.Contains(text, "no action needed") {
					t.Errorf("%s, %s: %s: %s", fault, state, command, text)
				}
			}
		}
	}
}

func TestWhoMayNotReadTheInstallationIsToldNothingAboutIt(t *testing.T) {
	c := newTestCluster(withPods(newStatefulSet(betweenTwoSteps), oldRevision)...)
	for _, resource := range []string{"rolebindings", "deployments"} {
		c.client.PrependReactor("get", resource, func(clienttesting.Action) (bool, runtime.Object, error) {
			return true, nil, apierrors.NewForbidden(rbacv1.Resource(resource), "etcdroll-trigger", errors.New("no"))
		})
	}
	for _, command := range []string{"status etcd", "wait etcd --timeout=0"} {
		if _, text := said(t, c, command); strings.Contains(text, saysNotRunning) || strings.Contains(text, "forbidden") {
			t.Errorf("%s: %s", command, text)
		}
	}
}

func TestALongWaitSaysOnceThatEtcdrollIsGoneAndSeldomLooksAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set := newStatefulSet(markConverged, changeTemplate)
		c := newTestCluster(slices.Concat(withPods(set, oldRevision), leftByADeletedNamespace())...)
		code, text := said(t, c, "wait etcd --timeout=10m")
		if code != plugin.ExitError || strings.Count(c.errOut.String(), saysNotRunning) != 1 || strings.Contains(text, "Wait.") {
			t.Errorf("exit code %d: %s", code, text)
		}
		looks := slices.DeleteFunc(c.client.Actions(), func(a clienttesting.Action) bool { return a.GetResource().Resource != "roles" })
		if len(looks) > 2*10 {
			t.Errorf("%d requests for the two Roles", len(looks))
		}
	})
}

func TestDoctorRollsBackNoReleaseThatWentWithItsNamespace(t *testing.T) {
	c := newTestCluster(slices.Concat(withPods(newStatefulSet(markConverged), oldRevision), leftByADeletedNamespace())...)
	_, findings := findingsOf(t, c, "doctor")
	want := []string{"make install NAMESPACE=ops SET='namespaces={db}'"}
	if first := findings[0]; !slices.Equal(first.Commands, want) || strings.Contains(fmt.Sprint(findings), "rollback") {
		t.Errorf("%+v", findings)
	}
}

func TestNoActionNeededNeverStandsBesideARefusedDrain(t *testing.T) {
	for isRefused, change := range map[bool]func(*appsv1.StatefulSet){true: withARefusedDrain, false: changeTemplate} {
		c := newTestCluster(slices.Concat(withPods(newStatefulSet(betweenTwoSteps, change), oldRevision), installationIn("db"))...)
		if _, text := said(t, c, "status etcd"); strings.Contains(text, "no action needed") == isRefused {
			t.Errorf("refused %t: %s", isRefused, text)
		}
	}
}
