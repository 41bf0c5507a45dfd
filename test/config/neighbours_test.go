package config

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// labelRule stands for a rule of Kyverno. Its arguments are a namespace, and a user that it exempts.
const labelRule = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: %[1]s}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets]}]
  matchConditions: [{name: not-exempt, expression: "request.userInfo.username != '%[2]s'"}]
  mutations:
  - patchType: JSONPatch
    jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/spec/template/metadata/labels/team', value: 'db'}]"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: %[1]s}
spec: {policyName: %[1]s}
`

func TestDoctorAndStatusNameARuleThatChangesTheWritesOfTheFunction(t *testing.T) {
	if !hasMutatingPolicies(t) {
		t.Skip("this Kubernetes has no MutatingAdmissionPolicy v1")
	}
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	must(t, product.LoadImages(t.Context(), shared))
	e := newBareEtcd(t)
	ns, u := e.set.Namespace, e.user
	u.types("go build -o ~/bin/kubectl-etcdroll ./cmd/kubectl-etcdroll")
	// If etcdroll did not run, status would name only that.
	u.types("helm install etcdroll deploy/charts/etcdroll --wait --namespace " + ns + " --set " + noProtections)
	e.awaitConverged()
	generation := func() string {
		return u.types("kubectl get statefulset etcd -o jsonpath={.metadata.generation} -n " + ns)
	}
	before := generation()
	u.types("kubectl create role editor --verb=get,list,patch --resource=pods,statefulsets,deployments,rolebindings -n " + ns)
	u.types("kubectl create rolebinding editor --role=editor --user=editor -n " + ns)

	doctorFinds := func(flags string, severity, code string) (found product.Finding) {
		t.Helper()
		defer func() { t.Logf("%+v", found) }()
		eventually(t, "doctor does not report "+code, func() bool {
			out, _ := u.tries("kubectl-etcdroll doctor -o json -n " + ns + " " + flags)
			var report struct{ Checks []product.Finding }
			if err := json.NewDecoder(strings.NewReader(out)).Decode(&report); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			for _, f := range report.Checks {
				if f.Check == "Writes" {
					found = f
				}
			}
			return found.Severity == severity && string(found.Code) == code
		})
		return found
	}
	applyRule := func(exempt string) {
		_, err := shared.Kubectl(t.Context(), fmt.Appendf(nil, labelRule, ns, exempt), "apply", "-f", "-")
		must(t, err)
	}
	const field = "spec.template.metadata.labels.team"
	function := "system:serviceaccount:" + ns + ":etcdroll-roll-fn"

	doctorFinds("", "ok", "Passed")
	doctorFinds("--as=editor", "note", "WriteNotTried")

	applyRule("nobody")
	deleteAtTheEnd(t, "mutatingadmissionpolicy,mutatingadmissionpolicybinding", ns)
	u.reads(doctorFinds("", "warn", "WriteMutated").What, field)

	applyComponent(t, "function-changes")
	refused := doctorFinds("", "stop", "WriteRefused")
	u.reads(refused.What, field, "etcdroll-function-changes")
	u.reads(refused.Remedy, function)
	u.reads(doctorFinds("--as=editor", "warn", "WriteMutated").What, field)
	status := func(arguments string) string { return u.types("kubectl-etcdroll status -n " + ns + " " + arguments) }
	u.reads(status("etcd"), field, "etcdroll-function-changes", function)
	u.reads(status(""), field, "etcdroll-function-changes", function)
	u.reads(status("etcd --as=editor"), field, function)

	applyRule(function)
	doctorFinds("", "ok", "Passed")
	if out := status("etcd"); strings.Contains(out, field) {
		t.Errorf("status blames a rule that exempts the function:\n%s", out)
	}
	if now := generation(); now != before {
		t.Errorf("a command has changed the StatefulSet: its generation is %s, not %s", now, before)
	}
}
