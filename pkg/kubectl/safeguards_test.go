package kubectl

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

var lockPolicy = metav1.ObjectMeta{Name: "etcdroll-lock-db", Labels: map[string]string{"app.kubernetes.io/part-of": "etcdroll"}}

// mutatingLock returns the policy and its binding, as the chart makes them for a namespace.
func mutatingLock(namespace string) []runtime.Object {
	match := &admissionv1.MatchResources{NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"kubernetes.io/metadata.name": namespace}}}
	return []runtime.Object{
		&admissionv1.MutatingAdmissionPolicy{ObjectMeta: lockPolicy},
		&admissionv1.MutatingAdmissionPolicyBinding{ObjectMeta: lockPolicy, Spec: admissionv1.MutatingAdmissionPolicyBindingSpec{PolicyName: lockPolicy.Name, MatchResources: match}},
	}
}

func validatingLock(name string, action admissionv1.ValidationAction) []runtime.Object {
	meta := metav1.ObjectMeta{Name: name, Labels: lockPolicy.Labels}
	spec := admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: name, ValidationActions: []admissionv1.ValidationAction{action}}
	return []runtime.Object{&admissionv1.ValidatingAdmissionPolicy{ObjectMeta: meta}, &admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: meta, Spec: spec}}
}

func (c *testCluster) add(t *testing.T, objects ...runtime.Object) {
	t.Helper()
	for _, object := range objects {
		if err := c.client.Tracker().Add(object); err != nil {
			t.Fatal(err)
		}
	}
}

// denyRollFn takes one right away from the function, such as "delete pods/".
func denyRollFn(c *testCluster, right string) {
	c.client.PrependReactor("create", "localsubjectaccessreviews", func(a clienttesting.Action) (bool, runtime.Object, error) {
		asked := a.(clienttesting.CreateAction).GetObject().(*authorizationv1.LocalSubjectAccessReview).Spec.ResourceAttributes
		return asked.Verb+" "+asked.Resource+"/"+asked.Subresource == right, &authorizationv1.LocalSubjectAccessReview{}, nil
	})
}

// notesAboutOptionalParts runs the command, which must succeed, and returns the notes that explain one value of the chart.
func notesAboutOptionalParts(t *testing.T, c *testCluster, args ...string) (codes string, notes []check.Finding) {
	t.Helper()
	if code, says := c.run(t, append(args, "-o", "json")...); code != plugin.ExitDone {
		t.Fatalf("exit code %d: %s", code, says)
	}
	var report struct{ Findings, Checks []check.Finding }
	if err := json.Unmarshal(c.out.Bytes(), &report); err != nil {
		t.Fatal(err)
	}
	for _, f := range slices.Concat(report.Findings, report.Checks) {
		if f.Severity == check.Note && f.Code != "ProtectionsOff" && strings.Contains(f.What+f.Remedy, "=true") {
			codes, notes = strings.TrimSpace(codes+" "+string(f.Code)), append(notes, f)
		}
	}
	return codes, notes
}

func TestOnlyABoundPolicyThatCoversTheNamespaceProtectsTheLock(t *testing.T) {
	for name, c := range map[string]struct {
		policies []runtime.Object
		isOn     bool
	}{
		"the mutating policy":          {mutatingLock("db"), true},
		"the validating policy":        {validatingLock("etcdroll-lock", admissionv1.Deny), true},
		"no policy":                    {},
		"a policy for another place":   {policies: mutatingLock("other")},
		"a binding without its policy": {policies: mutatingLock("db")[1:]},
		"a policy that only warns":     {policies: validatingLock("etcdroll-lock", admissionv1.Warn)},
		"another policy of etcdroll":   {policies: validatingLock("etcdroll-function-changes", admissionv1.Deny)},
	} {
		for command, cluster := range map[string]*testCluster{"adopt etcd": clusterWithEtcdroll(unmanagedStatefulSet()), "doctor": doctorCluster(nil)} {
			cluster.add(t, c.policies...)
			_, findings := findingsOf(t, cluster, strings.Fields(command)...)
			namesTheLock := func(f check.Finding) bool {
				return f.Code == "ProtectionsOff" && strings.Contains(f.What, "lockPolicy (")
			}
			if slices.ContainsFunc(findings, namesTheLock) == c.isOn {
				t.Errorf("%s with %s: %+v", command, name, findings)
			}
		}
	}
}

func TestAdoptSaysThatRepairPodsIsNotEnoughForOnDelete(t *testing.T) {
	set := unmanagedStatefulSet(func(s *appsv1.StatefulSet) {
		s.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	})
	cluster := clusterWithEtcdroll(set, validatingLock("etcdroll-repair-pods-db", admissionv1.Deny)...)
	_, findings := findingsOf(t, cluster, "adopt", "etcd")
	wantFinding(t, findings, "MayDeleteOnlyBrokenPods")
}
