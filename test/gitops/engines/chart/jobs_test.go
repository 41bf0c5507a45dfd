package chart

import (
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

const (
	policyKey  = "ValidatingAdmissionPolicy /"
	bindingKey = "ValidatingAdmissionPolicyBinding /"
)

// wantJobPolicies checks that both policies apply to the function, and that each hook meets exactly one binding: that of
// its CronJob if it is listed, else the one without a parameter.
func (in installation) wantJobPolicies(suffix string, listed ...string) {
	in.Helper()
	for _, name := range []string{"etcdroll-jobs-" + suffix, "etcdroll-hooks-" + suffix} {
		in.want("whom "+name+" limits", as[*admissionv1.ValidatingAdmissionPolicy](in, policyKey+name).Spec.MatchConditions[0].Expression,
			"request.userInfo.username == 'system:serviceaccount:etcdroll:etcdroll-roll-fn'")
		in.want("the policy", as[*admissionv1.ValidatingAdmissionPolicyBinding](in, bindingKey+name).Spec.PolicyName, name)
	}
	want := map[string]*admissionv1.ParamRef{"unlisted": nil}
	for _, name := range listed {
		want[name] = &admissionv1.ParamRef{Name: name, ParameterNotFoundAction: new(admissionv1.DenyAction)}
	}
	for name, param := range want {
		var got []*admissionv1.ParamRef
		for _, key := range in.keys(bindingKey + "etcdroll-hooks-") {
			binding := as[*admissionv1.ValidatingAdmissionPolicyBinding](in, key).Spec
			selector, err := metav1.LabelSelectorAsSelector(binding.MatchResources.ObjectSelector)
			must(in.T, err)
			if binding.PolicyName == "etcdroll-hooks-"+suffix && selector.Matches(labels.Set{"etcdroll.dev/job": "before", "etcdroll.dev/cronjob": name}) {
				got = append(got, binding.ParamRef)
			}
		}
		in.want("the parameters of the hook "+name, got, []*admissionv1.ParamRef{param})
	}
}

func TestThePermissionForJobsComesWithItsPolicies(t *testing.T) {
	for _, mode := range modes {
		in := install(t, mode, `{jobs: true, namespaces: [a, b], cronJobs: ["7", backup.daily]}`)
		in.wantRight("a", "create", "jobs")
		in.wantRight("b", "create", "jobs")
		in.wantJobPolicies("etcdroll", "7", "backup.daily")
		install(t, mode, `jobs: true`).wantJobPolicies("etcdroll")
	}
}

func TestWithoutJobsNothingMentionsThem(t *testing.T) {
	for _, mode := range modes {
		for key, text := range normalized(t, install(t, mode, `{jobs: false, namespaces: ["*"]}`).objects) {
			if strings.Contains(text, "jobs") || strings.Contains(text, "persistentvolumes") {
				t.Errorf("%s:\n%s", key, text)
			}
		}
	}
}

func TestJobsElsewhereHavePoliciesForTheirNamespace(t *testing.T) {
	in := installation{t, parse(t, kustomize(t, `
namespace: team-a
resources: [config/rbac/sets]
components: [config/components/jobs, config/components/repair-pods, config/components/elsewhere]`))}
	in.wantRight("team-a", "create", "jobs")
	in.wantRight("", "get", "nodes")
	in.get("ClusterRoleBinding /etcdroll-jobs-etcdroll.team-a")
	in.wantJobPolicies("etcdroll.team-a", "etcd-snapshot", "etcd-check")
	for _, key := range in.keys(bindingKey) {
		selector := as[*admissionv1.ValidatingAdmissionPolicyBinding](in, key).Spec.MatchResources.NamespaceSelector
		in.want(key, metav1.FormatLabelSelector(selector), "kubernetes.io/metadata.name in (team-a)")
	}
}
