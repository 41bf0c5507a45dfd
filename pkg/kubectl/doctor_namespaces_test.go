package kubectl

import (
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestDoctorNamesEachListedNamespaceThatTheTriggerCannotServe(t *testing.T) {
	cluster := doctorCluster(func(installed *installedObjects) {
		installed.helmRelease = "rollouts"
		withTriggerVariable("ETCDROLL_NAMESPACES", "db,served, deleted,revoked,hidden")(installed)
	})
	for _, name := range []string{"served", "revoked", "hidden"} {
		if err := cluster.client.Tracker().Add(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}); err != nil {
			t.Fatal(err)
		}
	}
	cluster.client.PrependReactor("create", "localsubjectaccessreviews", func(a clienttesting.Action) (bool, runtime.Object, error) {
		asked := a.(clienttesting.CreateAction).GetObject().(*authorizationv1.LocalSubjectAccessReview).Spec
		if asked.ResourceAttributes.Namespace == "hidden" {
			return true, nil, apierrors.NewForbidden(a.GetResource().GroupResource(), "", nil)
		}
		revoked := asked.ResourceAttributes.Namespace == "revoked" && asked.ResourceAttributes.Resource == "pods"
		denied := revoked || asked.ResourceAttributes.Namespace == "deleted"
		return denied && asked.User == "system:serviceaccount:db:etcdroll-trigger", &authorizationv1.LocalSubjectAccessReview{}, nil
	})
	exit, findings := findingsOf(t, cluster, "doctor")
	findings = ofCheck(findings, "Namespaces")
	if exit != plugin.ExitDone || len(findings) != 3 {
		t.Errorf("exit code %d: %+v", exit, findings)
	}
	for _, code := range []string{"NamespaceMissing", "NamespaceUnreadable", "NotChecked"} {
		wantFinding(t, findings, code)
	}
}
