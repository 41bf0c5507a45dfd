package e2e

import (
	"context"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/audit"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// This rollout uses everything that needs a right: certificates, a configuration, a
// PodDisruptionBudget, the Lease, Events and a repair. The admission policies are active too. The audit
// log of the API server must show no request that the Roles do not allow.
func TestARolloutNeedsOnlyTheGrantedRights(t *testing.T) {
	t.Parallel()
	if shared.AuditLog == "" {
		t.Skip("the audit log of this cluster cannot be read")
	}
	s := emptyTestbed(t)
	s.createUnrelatedSecret()
	s.createAccount("etcd")
	o := optionsWith(etcdset.Template(withAccount("etcd")))
	s.createTLS(o)
	s.createBudget()
	s.applyAdmissionPolicies()
	s.waitReady()
	s.startWriter(writesPerSecond)
	installation := s.installRightsToRepair()
	function := s.mustStart(installation.StartFunction())
	s.mustStart(installation.StartTrigger(function.URL))
	s.waitConverged()
	s.moveLeaderTo(2)
	s.runOutOfMemory(0)
	s.startRollout(withMemory("512Mi"))
	s.waitSafeEnd()

	requests, err := audit.AllRequests(shared.AuditLog, installation.Users()...)
	s.must(err)
	grants := s.grantsByUser(installation)
	forEveryAccount := s.rulesOfEveryAccount()
	for _, e := range requests {
		if e.IsDenied() {
			t.Errorf("the API server refused a request of %s: %s %s", e.User.Username, e.Verb, e.URI)
		}
		if !isGranted(e, s.namespace, grants[e.User.Username]) && !slices.ContainsFunc(forEveryAccount, e.AllowedBy) {
			t.Errorf("no Role allows a request of %s: %s %s", e.User.Username, e.Verb, e.URI)
		}
	}
	s.checkFunctionRequests(requestsOf(requests, installation.FunctionUser()))
	s.checkTriggerRequests(requestsOf(requests, installation.TriggerUser()))
	s.checkNoUnusedRights(requests, grants)
}

// checkFunctionRequests checks that etcdroll's function watches nothing, lists only
// PodDisruptionBudgets, and reads no Secret except that of the StatefulSet.
func (s *testbed) checkFunctionRequests(requests []audit.Entry) {
	s.Helper()
	secrets := 0
	for _, e := range requests {
		switch {
		case e.Verb == "watch", e.Verb == "list" && e.Object.Resource != "poddisruptionbudgets", e.Verb == "deletecollection":
			s.Errorf("the function sent %s %s", e.Verb, e.URI)
		case e.Object.Resource == "secrets":
			secrets++
			if e.Object.Name != s.set.TLSSecret {
				s.Errorf("the function read Secret %q", e.Object.Name)
			}
		}
	}
	if secrets == 0 {
		s.Error("the audit log is incomplete: the function never read the certificates")
	}
}

// checkTriggerRequests checks that etcdroll's trigger reads no Secret and writes only its Lease.
func (s *testbed) checkTriggerRequests(requests []audit.Entry) {
	s.Helper()
	for _, e := range requests {
		if e.Object.Resource == "secrets" || e.IsWrite() && e.Object.Resource != "leases" {
			s.Errorf("the trigger sent %s %s", e.Verb, e.URI)
		}
	}
	if !slices.ContainsFunc(requests, func(e audit.Entry) bool { return e.Verb == "watch" }) {
		s.Error("the audit log is incomplete: the trigger never watched")
	}
}

// checkNoUnusedRights checks that every granted right was used. Only the right to list Events
// is not needed, because no pod was missing.
func (s *testbed) checkNoUnusedRights(requests []audit.Entry, grants map[string][]overlay.Grant) {
	s.Helper()
	for user, list := range grants {
		used := requestsOf(requests, user)
		for _, g := range list {
			for _, right := range singleRights(g.PolicyRule) {
				verb, resource := right.Verbs[0], right.Resources[0]
				onlyAfterFailures := verb == "list" && resource == "events"
				if !onlyAfterFailures && !slices.ContainsFunc(used, func(e audit.Entry) bool { return e.AllowedBy(right) }) {
					s.Errorf("%s never used %s %s", user, verb, resource)
				}
			}
		}
	}
}

// singleRights splits a rule into rules with one verb and one resource each.
func singleRights(rule rbacv1.PolicyRule) (list []rbacv1.PolicyRule) {
	for _, verb := range rule.Verbs {
		for _, resource := range rule.Resources {
			single := rule
			single.Verbs, single.Resources = []string{verb}, []string{resource}
			list = append(list, single)
		}
	}
	return list
}

func requestsOf(all []audit.Entry, user string) []audit.Entry {
	return slices.DeleteFunc(slices.Clone(all), func(e audit.Entry) bool { return e.User.Username != user })
}

func isGranted(e audit.Entry, namespace string, grants []overlay.Grant) bool {
	return e.Object.Namespace == namespace &&
		slices.ContainsFunc(grants, func(g overlay.Grant) bool { return e.AllowedBy(g.PolicyRule) })
}

// grantsByUser returns the rules of the Roles in config/rbac, by the user name of the
// account.
func (s *testbed) grantsByUser(installation *product.Installation) map[string][]overlay.Grant {
	s.Helper()
	objects, err := overlay.Render(s.ctx, shared, s.rightsToRepair())
	s.must(err)
	list, err := objects.Grants()
	s.must(err)
	users := map[string]string{product.TriggerAccount: installation.TriggerUser(), product.FunctionAccount: installation.FunctionUser()}
	grants := map[string][]overlay.Grant{}
	for _, g := range list {
		grants[users[g.Account]] = append(grants[users[g.Account]], g)
	}
	return grants
}

// rulesOfEveryAccount returns what Kubernetes allows every ServiceAccount: for example, to
// read the version of the server, and to ask for its own rights.
func (s *testbed) rulesOfEveryAccount() (rules []rbacv1.PolicyRule) {
	s.Helper()
	bindings, err := shared.Client.RbacV1().ClusterRoleBindings().List(s.ctx, metav1.ListOptions{})
	s.must(err)
	for _, b := range bindings.Items {
		if slices.ContainsFunc(b.Subjects, isEveryAccount) {
			role, err := shared.Client.RbacV1().ClusterRoles().Get(s.ctx, b.RoleRef.Name, getOptions)
			s.must(err)
			rules = append(rules, role.Rules...)
		}
	}
	return rules
}

// isEveryAccount says whether a subject of a binding stands for all ServiceAccounts.
func isEveryAccount(subject rbacv1.Subject) bool {
	return subject.Kind == "Group" && (subject.Name == "system:authenticated" || subject.Name == "system:serviceaccounts")
}

func (s *testbed) createBudget() {
	s.Helper()
	one := intstr.FromInt32(1)
	_, err := shared.Client.PolicyV1().PodDisruptionBudgets(s.namespace).Create(s.ctx, &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Name: s.set.Name},
		Spec:       policyv1.PodDisruptionBudgetSpec{MaxUnavailable: &one, Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": s.set.Name}}},
	}, metav1.CreateOptions{})
	s.must(err)
}

// createUnrelatedSecret creates a Secret that belongs to no StatefulSet, so etcdroll must not read it.
func (s *testbed) createUnrelatedSecret() {
	s.Helper()
	_, err := shared.Client.CoreV1().Secrets(s.namespace).Create(s.ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "unrelated"}}, metav1.CreateOptions{})
	s.must(err)
}

// applyAdmissionPolicies applies two policies of config/components to this namespace only, because
// other tests change the template of an unlocked StatefulSet on purpose.
func (s *testbed) applyAdmissionPolicies() {
	s.Helper()
	onlyThisNamespace := `- {op: add, path: /spec/matchResources, value: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ` + s.namespace + `}}}}`
	s.must(overlay.Apply(s.ctx, shared, overlay.Overlay{Resources: []string{"components/admission", "components/function-changes"},
		Patches: []overlay.Patch{{Target: overlay.Target{Kind: "ValidatingAdmissionPolicyBinding"}, Patch: onlyThisNamespace}}}))
	s.Cleanup(func() {
		_, err := shared.Kubectl(context.WithoutCancel(s.ctx), nil, "delete",
			"validatingadmissionpolicies,validatingadmissionpolicybindings", "etcdroll-lock", "etcdroll-function-changes")
		if err != nil {
			s.Error(err)
		}
	})
}
