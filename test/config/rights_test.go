package config

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// right is one verb on one resource in one Role.
type right struct{ role, resource, verb string }

func (r right) String() string { return r.role + " " + r.verb + " " + r.resource }

// checksWithoutRight says for each right what must happen if only this right is missing. A
// right that is in a Role but not in this list fails the test, so no Role has an
// unnecessary right.
var checksWithoutRight = map[right]func(*testing.T, *product.Installation, right){
	{"etcdroll-trigger", "statefulsets", "list"}:         checkTriggerExits,
	{"etcdroll-trigger", "statefulsets", "watch"}:        checkTriggerExits,
	{"etcdroll-trigger", "pods", "list"}:                 checkTriggerExits,
	{"etcdroll-trigger", "pods", "watch"}:                checkTriggerExits,
	{"etcdroll-trigger-lease", "leases", "create"}:       checkTriggerExits,
	{"etcdroll-trigger-lease", "leases", "get"}:          checkTriggerExits,
	{"etcdroll-trigger-lease", "leases", "update"}:       checkTriggerExits,
	{"etcdroll-roll-fn", "statefulsets", "get"}:          checkFunctionRefuses,
	{"etcdroll-roll-fn", "statefulsets", "patch"}:        checkFunctionRefuses,
	{"etcdroll-roll-fn", "pods", "get"}:                  checkFunctionRefuses,
	{"etcdroll-roll-fn", "configmaps", "get"}:            checkSetIsBlocked("ConfigInvalid", "ConfigMap etcd-roll"),
	{"etcdroll-secrets", "secrets", "get"}:               checkSetIsBlocked("CredentialsInvalid", "Secret etcd-certs"),
	{"etcdroll-roll-fn", "poddisruptionbudgets", "list"}: checkFunctionLogs,
	{"etcdroll-roll-fn", "events", "create"}:             checkFunctionLogs,
	{"etcdroll-roll-fn", "events", "list"}:               checkHaltNamesTheRight,
	{"etcdroll-roll-fn", "serviceaccounts", "get"}:       checkAccountIsNotChecked,
	{"etcdroll-services", "services", "list"}:            checkServicesAreNotChecked,
	{"etcdroll-pod-delete", "pods", "delete"}:            checkDeleteCommandIsShown,

	{"etcdroll-roll-fn", "persistentvolumeclaims", "get"}:             checkNoPodIsDeleted,
	{"etcdroll-set-current-revision", "statefulsets/status", "patch"}: checkRepairCommandIsShown,

	{"etcdroll-jobs", "jobs", "create"}:  checkRehearsalIsRefused,
	{"etcdroll-jobs", "jobs", "get"}:     checkRehearsalIsRefused,
	{"etcdroll-jobs", "jobs", "delete"}:  checkJobIsLeft,
	{"etcdroll-jobs", "cronjobs", "get"}: checkHookIsRefused,
	{"etcdroll-jobs", "pods", "list"}:    checkRehearsalIsRefused,
}

func allRights(ns string) overlay.Overlay {
	o := overlay.Rights(ns, overlay.WithPodDelete, secretName, "etcd-auth")
	o.Components = append(o.Components, "jobs", "services")
	return o
}

// For each right in turn, this installs etcdroll without it. The program that needs the
// right must name it.
func TestEachMissingRightIsNamed(t *testing.T) {
	objects, err := overlay.Render(t.Context(), shared, allRights("any"))
	must(t, err)
	roles, err := overlay.OfKind[rbacv1.Role](objects, "Role")
	must(t, err)
	tested := map[right]bool{}
	for _, role := range roles {
		for _, rule := range role.Rules {
			for _, resource := range rule.Resources {
				for _, verb := range rule.Verbs {
					r := right{role.Name, resource, verb}
					tested[r] = true
					t.Run(r.String(), func(t *testing.T) { testWithout(t, r) })
				}
			}
		}
	}
	for r := range maps.Keys(checksWithoutRight) {
		if !tested[r] {
			t.Errorf("%s is in no Role", r)
		}
	}
}

// testWithout checks what happens if only this right is missing.
func testWithout(t *testing.T, r right) {
	check := checksWithoutRight[r]
	if check == nil {
		t.Fatalf("no test knows why %s is needed", r)
	}
	check(t, installWithout(t, r), r)
}

// installWithout installs etcdroll with all rights except r.
func installWithout(t *testing.T, r right) *product.Installation {
	t.Helper()
	ns := newNamespace(t)
	objects, err := overlay.Render(t.Context(), shared, allRights(ns))
	must(t, err)
	for _, object := range objects {
		if object.GetKind() == "Role" && object.GetName() == r.role {
			must(t, removeRight(object, r))
		}
	}
	installation, err := product.InstallObjects(t.Context(), shared, builtPrograms(t), ns, objects)
	must(t, err)
	return installation
}

// removeRight removes one right from the Role. A rule can have several resources, and its verbs apply
// to all of them. So the Role gets a rule of its own for each resource.
func removeRight(object *unstructured.Unstructured, r right) error {
	role, err := overlay.ToType[rbacv1.Role](object)
	if err != nil {
		return err
	}
	var rules []rbacv1.PolicyRule
	found := false
	for _, rule := range role.Rules {
		for _, resource := range rule.Resources {
			single := *rule.DeepCopy()
			single.Resources = []string{resource}
			if resource == r.resource && slices.Contains(rule.Verbs, r.verb) {
				found = true
				single.Verbs = slices.DeleteFunc(single.Verbs, func(v string) bool { return v == r.verb })
			}
			if len(single.Verbs) > 0 { // Kubernetes refuses a rule without verbs
				rules = append(rules, single)
			}
		}
	}
	if !found {
		return fmt.Errorf("%s is not in the Role", r)
	}
	role.Rules = rules
	object.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(role)
	return err
}
