package chart

import (
	"maps"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// followSettings names the Role that only recommended has, and no other value.
const followSettings = "etcdroll-follow-settings"

func TestRecommendedTurnsOnEachProtectionThatIsNotSet(t *testing.T) {
	protections := []string{"repairPods", "evictions", "lockPolicy", "jobs", "functionChanges", "services"}
	for _, mode := range modes {
		for _, off := range append(protections, "tokenReview") {
			explicit := off + ": false"
			for _, name := range protections {
				if name != off {
					explicit += ", " + name + ": true"
				}
			}
			if off != "jobs" {
				explicit += `, function: {env: {ETCDROLL_REHEARSE: "true"}}`
			}
			got := install(t, mode, "{recommended: true, "+off+": false}")
			maps.DeleteFunc(got.objects, func(key string, _ runtime.Object) bool { return strings.HasSuffix(key, "/"+followSettings) })
			got.want(mode+" without "+off, normalized(t, got.objects), normalized(t, install(t, mode, "{"+explicit+"}").objects))
		}
	}
}

func TestTheUsersVariableWinsOverRecommended(t *testing.T) {
	in := install(t, "direct", `{recommended: true, function: {env: {ETCDROLL_REHEARSE: "false"}}}`)
	in.want("the variable", in.env(in.function(), "ETCDROLL_REHEARSE"), []string{"false"})
}

func TestEachReleaseHasItsOwnPolicyForTheFunctionsChanges(t *testing.T) {
	const name = "etcdroll-function-changes-etcdroll"
	in := install(t, "direct", `functionChanges: true`)
	in.want("the policy", as[*admissionv1.ValidatingAdmissionPolicyBinding](in, bindingKey+name).Spec.PolicyName, name)
	whom := as[*admissionv1.ValidatingAdmissionPolicy](in, policyKey+name).Spec.MatchConditions[0].Expression
	in.want(whom, strings.HasSuffix(whom, "endsWith(':etcdroll:etcdroll-roll-fn')"), true)
	in.want("the policies", len(install(t, "direct", `{functionChanges: false, namespaces: ["*"]}`).keys(policyKey)), 0)
}

func TestTheHookPolicyBindsOnlyTheNamespacesOfTheRelease(t *testing.T) {
	for namespaces, want := range map[string]string{
		`[]`: "kubernetes.io/metadata.name in (etcdroll)", `[a, b]`: "kubernetes.io/metadata.name in (a,b)", `["*"]`: "<none>",
	} {
		in := install(t, "direct", `{jobs: true, cronJobs: [backup], namespaces: `+namespaces+`}`)
		bindings := in.keys(bindingKey + "etcdroll-hooks-")
		in.want("the bindings", len(bindings), 2)
		for _, key := range bindings {
			in.want(key, metav1.FormatLabelSelector(as[*admissionv1.ValidatingAdmissionPolicyBinding](in, key).Spec.MatchResources.NamespaceSelector), want)
		}
	}
}

func TestTheNotesSayWhatIsOff(t *testing.T) {
	for values, want := range map[string]string{
		`{jobs: true, evictions: true}`:         "These protections are off: repairPods, lockPolicy, functionChanges, services.",
		`{recommended: true, deletePods: true}`: "no policy limits which pods",
		`{recommended: true, jobs: false}`:      "Despite recommended=true, these values are false: jobs.",
	} {
		if _, notes, err := render(load(t, chartDir), values); err != nil || !strings.Contains(notes, want) {
			t.Errorf("%s: %v\n%s", values, err, notes)
		}
	}
}
