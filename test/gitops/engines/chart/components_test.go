package chart

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

var bases = []string{"direct", "install", "knative", "broker", "sample"}

// Parts of the errors of kustomize.
const (
	noInstallation = "etcdroll-trigger"
	noRoles        = "cannot follow all-namespaces"
	noBroker       = "no matches for Id Broker"
	notElsewhere   = "a namespace in which etcdroll does not run"
)

// components has each folder of config/components: the bases with which the build fails, and the effect on all others.
// A folder without an effect is no component, and is applied by itself.
var components = map[string]struct {
	fails  map[string]string
	effect func(in installation)
}{
	"admission":        {},
	"function-changes": {},
	"lock-policy":      {},

	"pod-delete":           {map[string]string{"install": noRoles}, func(in installation) { in.wantRight("etcdroll", "delete", "pods") }},
	"secrets":              {map[string]string{"install": noRoles}, func(in installation) { in.wantRight("etcdroll", "get", "secrets") }},
	"services":             {map[string]string{"install": noRoles}, func(in installation) { in.wantRight("etcdroll", "list", "services") }},
	"set-current-revision": {map[string]string{"install": noRoles}, func(in installation) { in.wantRight("etcdroll", "patch", "statefulsets/status") }},
	"follow-settings": {map[string]string{"install": noRoles}, func(in installation) {
		in.want("who may get ConfigMaps", as[*rbacv1.RoleBinding](in, "RoleBinding etcdroll/"+followSettings).Subjects[0].Name, "etcdroll-trigger")
	}},
	"repair-pods": {map[string]string{"install": noRoles}, func(in installation) {
		in.wantRight("etcdroll", "delete", "pods")
		in.wantRight("etcdroll", "patch", "statefulsets/status")
		in.get("ValidatingAdmissionPolicyBinding /etcdroll-repair-pods-etcdroll")
	}},
	"jobs": {map[string]string{"install": noRoles}, func(in installation) {
		in.wantRight("etcdroll", "create", "jobs")
		in.wantRight("", "get", "persistentvolumes")
		in.wantJobPolicies("etcdroll", "etcd-snapshot", "etcd-check")
	}},
	"protections": {map[string]string{"install": "etcdroll-function-changes", "sample": noInstallation}, func(in installation) {
		in.want("rehearsals", in.env(in.function(), "ETCDROLL_REHEARSE"), []string{"true"})
		in.wantJobPolicies("etcdroll", "etcd-snapshot", "etcd-check")
		in.get("ValidatingWebhookConfiguration /etcdroll-evictions-etcdroll")
		for _, name := range []string{"lock", "function-changes", "repair-pods"} {
			name = "etcdroll-" + name + "-etcdroll"
			in.get(policyKey + name)
			in.want("the policy", as[*admissionv1.ValidatingAdmissionPolicyBinding](in, bindingKey+name).Spec.PolicyName, name)
		}
	}},
	"namespaces": {map[string]string{"install": noRoles, "sample": noInstallation}, func(in installation) {
		in.want("the trigger's namespaces", in.env(in.trigger(), "ETCDROLL_NAMESPACES"), []string{"a,b"})
		in.want("the function's namespaces", in.env(in.function(), "ETCDROLL_NAMESPACES"), []string{"a,b"})
	}},
	"all-namespaces": {map[string]string{"install": "etcdroll-function-changes", "sample": noInstallation}, func(in installation) {
		in.want("the trigger's namespaces", in.env(in.trigger(), "ETCDROLL_NAMESPACES"), []string(nil))
		in.want("the function's namespaces", in.env(in.function(), "ETCDROLL_NAMESPACES"), []string{"*"})
		in.wantRight("", "patch", "statefulsets")
		in.get("ClusterRoleBinding /etcdroll-trigger")
		in.get("ValidatingAdmissionPolicyBinding /etcdroll-function-changes")
	}},
	"elsewhere": {
		map[string]string{"direct": notElsewhere, "install": notElsewhere, "knative": notElsewhere, "broker": notElsewhere},
		func(in installation) { in.want("RoleBindings to change", len(in.keys("RoleBinding")), 0) }, // its own base is rbac/sets
	},
	"evictions": {map[string]string{"sample": noInstallation}, func(in installation) {
		in.want("the webhook's address", in.env(in.trigger(), "ETCDROLL_LISTEN_EVICTIONS"), []string{":10250"})
		in.want("the triggers", *as[*appsv1.Deployment](in, triggerKey).Spec.Replicas, int32(2))
		in.wantRight("", "get", "nodes")
		in.get("ValidatingWebhookConfiguration /etcdroll-evictions-etcdroll")
		in.get("Service etcdroll/etcdroll-trigger")
		in.get("PodDisruptionBudget etcdroll/etcdroll-trigger")
	}},
	"disruption-budget": {nil, func(in installation) {
		in.want("the selector", as[*policyv1.PodDisruptionBudget](in, "PodDisruptionBudget etcdroll/etcdroll-trigger").Spec.Selector.MatchLabels,
			map[string]string{"app.kubernetes.io/name": "etcdroll-trigger"})
		policy := as[*policyv1.PodDisruptionBudget](in, "PodDisruptionBudget etcdroll/etcdroll-trigger").Spec.UnhealthyPodEvictionPolicy
		in.want("whether a trigger that crashes may leave its node", policy != nil && *policy == policyv1.AlwaysAllow, true)
	}},
	"token-review": {map[string]string{"sample": "TOKEN_REVIEW_NAMESPACE"}, func(in installation) {
		in.want("the variable", in.env(in.function(), "ETCDROLL_TOKEN_REVIEW"), []string{"true"})
		in.wantRight("", "create", "tokenreviews")
	}},
	"no-authentication": {map[string]string{"sample": noInstallation}, func(in installation) {
		in.want("the trigger's flag", slices.Contains(in.trigger().Spec.Containers[0].Args, "--authentication=none"), true)
		in.want("the function's flag", slices.Contains(in.function().Spec.Containers[0].Args, "--authentication=none"), true)
		in.want("EventPolicies", len(in.keys("EventPolicy")), 0)
	}},
	"no-network-policy": {nil, func(in installation) { in.want("NetworkPolicies", len(in.keys("NetworkPolicy")), 0) }},
	"kafka-ordering": {map[string]string{"direct": noBroker, "install": noBroker, "knative": noBroker, "sample": noBroker}, func(in installation) {
		in.want("Triggers", len(in.keys("Trigger.")), 4)
		for _, key := range in.keys("Trigger.") {
			in.want(key, as[*unstructured.Unstructured](in, key).GetAnnotations()["kafka.eventing.knative.dev/delivery.order"], "ordered")
		}
	}},
}

// wantRight checks that a binding gives the function a right in one namespace, or with "" in all.
func (in installation) wantRight(namespace, verb, resource string) {
	in.Helper()
	for _, object := range in.objects {
		var subjects []rbacv1.Subject
		var rules []rbacv1.PolicyRule
		if b, ok := object.(*rbacv1.RoleBinding); ok && b.Namespace == namespace {
			subjects, rules = b.Subjects, as[*rbacv1.Role](in, b.RoleRef.Kind+" "+namespace+"/"+b.RoleRef.Name).Rules
		}
		if b, ok := object.(*rbacv1.ClusterRoleBinding); ok && namespace == "" {
			subjects, rules = b.Subjects, as[*rbacv1.ClusterRole](in, b.RoleRef.Kind+" /"+b.RoleRef.Name).Rules
		}
		isFunction := func(s rbacv1.Subject) bool { // a subject without a namespace has that of its RoleBinding
			return s.Name == "etcdroll-roll-fn" && (s.Namespace == "etcdroll" || s.Namespace == "" && namespace == "etcdroll")
		}
		allows := func(r rbacv1.PolicyRule) bool {
			return slices.Contains(r.Verbs, verb) && slices.Contains(r.Resources, resource)
		}
		if slices.ContainsFunc(subjects, isFunction) && slices.ContainsFunc(rules, allows) {
			return
		}
	}
	in.Errorf("the function may not %s %s in namespace %q", verb, resource, namespace)
}

// overlayOf returns a user's kustomization.
func overlayOf(base string, names ...string) string {
	text := fmt.Sprintf("namespace: etcdroll\nresources: [config/%s]\ncomponents: [config/components/%s]\n", base, strings.Join(names, ", config/components/"))
	if slices.Contains(names, "namespaces") {
		text += `configMapGenerator: [{name: etcdroll-namespaces, literals: ["list=a,b"]}]`
	}
	return text
}

func wantBuildError(t *testing.T, kustomization, message string) {
	t.Helper()
	if _, err := build(t, kustomization); err == nil || !strings.Contains(err.Error(), message) {
		t.Errorf("got %v, want an error with %q", err, message)
	}
}

func TestEveryComponentWorksWithEveryBaseOrFailsToBuild(t *testing.T) {
	folders, err := os.ReadDir(root + "config/components")
	must(t, err)
	for _, folder := range folders {
		component, known := components[folder.Name()]
		if !known {
			t.Errorf("no test knows the effect of %s", folder.Name())
			continue
		}
		for _, base := range bases {
			t.Run(base+"+"+folder.Name(), func(t *testing.T) {
				overlay := overlayOf(base, folder.Name())
				switch {
				case component.effect == nil:
					wantBuildError(t, overlay, "expected kind 'Component'")
				case component.fails[base] != "":
					wantBuildError(t, overlay, component.fails[base])
				default:
					component.effect(installation{t, parse(t, kustomize(t, overlay))})
				}
			})
		}
	}
}

// No patch undoes that of another component, in either order.
func TestComponentsKeepTheirEffectsTogether(t *testing.T) {
	names := []string{"namespaces", "token-review", "evictions", "no-authentication", "repair-pods", "jobs", "secrets", "no-network-policy"}
	for range 2 {
		slices.Reverse(names)
		for _, base := range modes {
			t.Run(base+"+"+names[0], func(t *testing.T) {
				in := installation{t, parse(t, kustomize(t, overlayOf(base, names...)))}
				for _, name := range names {
					components[name].effect(in)
				}
				chart := install(t, base, ``)
				in.want("the sink", in.env(in.trigger(), "ETCDROLL_SINK"), chart.env(chart.trigger(), "ETCDROLL_SINK"))
			})
		}
	}
}

func TestAWrongOrderOfComponentsFailsToBuild(t *testing.T) {
	for _, base := range modes {
		wantBuildError(t, overlayOf(base, "all-namespaces", "repair-pods"), noRoles)
		wantBuildError(t, overlayOf(base, "all-namespaces", "namespaces"), "either the component namespaces or all-namespaces")
		wantBuildError(t, overlayOf(base, "namespaces", "all-namespaces"), "either the component namespaces or all-namespaces")
	}
}

func TestEvictionsFindTheNamespaceOfTheBase(t *testing.T) {
	components["evictions"].effect(installation{t, parse(t, kustomize(t, "resources: [config/install]\ncomponents: [config/components/evictions]"))})
}

func TestNoNetworkPolicyLeavesThePoliciesOfTheUser(t *testing.T) {
	// The temporary folders of one test are siblings.
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/kustomization.yaml", []byte("resources: [policy.yaml]"), 0o600))
	must(t, os.WriteFile(dir+"/policy.yaml", []byte("{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: etcd}}"), 0o600))
	in := installation{t, parse(t, kustomize(t, overlayOf("direct, ../"+filepath.Base(dir), "no-network-policy")))}
	in.want("NetworkPolicies", in.keys("NetworkPolicy"), []string{"NetworkPolicy etcdroll/etcd"})
}

func TestNoNetworkPolicyWorksIfTheBaseHasItsOwnLabel(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir+"/config", os.DirFS(root+"config")))
	must(t, os.WriteFile(dir+"/kustomization.yaml", []byte("resources: [config/direct]\nlabels: [{pairs: {app.kubernetes.io/part-of: shop}}]"), 0o600))
	in := installation{t, parse(t, kustomize(t, "resources: [../"+filepath.Base(dir)+"]\ncomponents: [config/components/no-network-policy]"))}
	in.want("NetworkPolicies", len(in.keys("NetworkPolicy")), 0)
}
