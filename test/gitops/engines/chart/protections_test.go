package chart

import (
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// followSettings names the Role with which the trigger may get ConfigMaps.
const followSettings = "etcdroll-follow-settings"

// permissions returns "VERB RESOURCE" for all that the Roles and ClusterRoles allow.
func (in installation) permissions() (list []string) {
	for _, object := range in.objects {
		var rules []rbacv1.PolicyRule
		switch role := object.(type) {
		case *rbacv1.Role:
			rules = role.Rules
		case *rbacv1.ClusterRole:
			rules = role.Rules
		}
		for _, rule := range rules {
			for _, verb := range rule.Verbs {
				for _, resource := range rule.Resources {
					list = append(list, verb+" "+resource)
				}
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func (in installation) may(permission string) bool {
	return slices.Contains(in.permissions(), permission)
}

func (in installation) hasPolicy(name string) bool {
	return len(in.keys(bindingKey+"etcdroll-"+name)) > 0
}

// clusterWide returns the keys of the objects without a namespace.
func (in installation) clusterWide() (keys []string) {
	for _, key := range in.keys("") {
		if strings.Contains(key, " /") {
			keys = append(keys, key)
		}
	}
	return keys
}

// protections returns the name of the value for each protection that the objects have.
func (in installation) protections() (names []string) {
	for name, isOn := range map[string]bool{
		"evictions":       len(in.keys("ValidatingWebhookConfiguration")) > 0,
		"functionChanges": in.hasPolicy("function-changes"),
		"jobs":            in.may("create jobs") && slices.Equal(in.env(in.function(), "ETCDROLL_REHEARSE"), []string{"true"}),
		"lockPolicy":      in.hasPolicy("lock"),
		"repairPods":      in.may("delete pods"),
		"services":        in.may("list services"),
	} {
		if isOn {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// An upgrade that names one value has the defaults for all others.
func TestEachProtectionIsOnUnlessItIsFalse(t *testing.T) {
	all := []string{"evictions", "functionChanges", "jobs", "lockPolicy", "repairPods", "services"}
	for _, mode := range modes {
		for _, off := range append([]string{"networkPolicy", "deletePods"}, all...) {
			in := install(t, mode, off+": false")
			in.want(mode+" without "+off, in.protections(), slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == off }))
			in.wantRight("etcdroll", "get", "persistentvolumeclaims")
			in.want("the priority classes", in.trigger().Spec.PriorityClassName+in.function().Spec.PriorityClassName, "")
		}
	}
}

// The ClusterRole admin has each of these permissions.
func TestTheOwnerOfANamespaceGetsAllThatARoleCanCarry(t *testing.T) {
	in := install(t, "direct", `recommended: false`)
	in.want("cluster-wide objects", in.clusterWide(), []string(nil))
	in.want("the protections", in.protections(), []string{"jobs", "repairPods", "services"})
	in.get("RoleBinding etcdroll/" + followSettings)
	in.want("the permissions", in.permissions(), []string{
		"create events", "create jobs", "create leases", "delete jobs", "delete pods", "get configmaps", "get cronjobs", "get jobs",
		"get leases", "get persistentvolumeclaims", "get pods", "get serviceaccounts", "get statefulsets", "list events",
		"list poddisruptionbudgets", "list pods", "list services", "list statefulsets", "patch statefulsets", "update leases",
		"watch pods", "watch statefulsets",
	})
	for _, rule := range as[*rbacv1.Role](in, "Role etcdroll/etcdroll-roll-fn").Rules {
		in.want("a group that admin lacks before Kubernetes 1.35", slices.Contains(rule.APIGroups, "events.k8s.io"), false)
	}
}

func TestWhichPodsEtcdrollMayDelete(t *testing.T) {
	const none, broken, all = "none", "broken pods", "all pods"
	for values, want := range map[string]struct {
		pods     string
		revision bool
	}{
		``:                                       {broken, true},
		`deletePods: false`:                      {broken, true},
		`deletePods: true`:                       {all, true},
		`repairPods: false`:                      {none, false},
		`setCurrentRevision: false`:              {broken, false},
		`{repairPods: false, deletePods: true}`:  {all, true},
		`recommended: false`:                     {all, false},
		`{recommended: false, deletePods: true}`: {all, true},
		`{recommended: false, deletePods: true, setCurrentRevision: false}`: {all, false},
		`{recommended: false, deletePods: false}`:                           {none, false},
		`{recommended: false, repairPods: false}`:                           {none, false},
		`{recommended: false, deletePods: false, repairPods: true}`:         {broken, true},
		`{recommended: false, namespaces: ["*"]}`:                           {broken, true},
		`{recommended: false, namespaces: ["*"], deletePods: false}`:        {none, false},
	} {
		in, got := install(t, "direct", values), none
		switch {
		case in.may("delete pods") && in.hasPolicy("repair-pods"):
			got = broken
		case in.may("delete pods"):
			got = all
		}
		in.want(values, got, want.pods)
		in.want(values+": the current revision", in.may("patch statefulsets/status"), want.revision)
	}
}

// combinations returns each way to choose one setting from each list.
func combinations(lists ...[]string) []string {
	all := []string{""}
	for _, list := range lists {
		var longer []string
		for _, values := range all {
			for _, setting := range list {
				longer = append(longer, values+setting+"\n")
			}
		}
		all = longer
	}
	return all
}

func TestWhereAPolicyLimitsTheFunctionEachPermissionHasItsOwn(t *testing.T) {
	states := func(name string) []string { return []string{"", name + ": true", name + ": false"} }
	for _, values := range combinations([]string{"", "recommended: false", "recommended: false\nnamespaces: ['*']"},
		states("repairPods"), states("deletePods"), states("jobs"), states("functionChanges")) {
		in, has := install(t, "direct", values), func(setting string) bool { return strings.Contains(values, setting) }
		in.want(values+"reads claims", in.may("get persistentvolumeclaims"), true)
		in.want(values+"creates Jobs", in.may("create jobs"), !has("jobs: false"))
		if !has("*") && !in.hasPolicy("function-changes") && !in.hasPolicy("repair-pods") && !in.hasPolicy("jobs") {
			continue
		}
		in.want(values+"the policy for Jobs", in.hasPolicy("jobs") && in.hasPolicy("hooks"), in.may("create jobs"))
		in.want(values+"the policy for pods", in.hasPolicy("repair-pods"), in.may("delete pods") && !has("deletePods: true"))
		in.want(values+"the policy for StatefulSets", in.hasPolicy("function-changes"), !has("functionChanges: false"))
	}
}

// The trigger writes namespaceSelector. If the chart had that field, Helm 4 could not change it in a later upgrade.
func TestTheWebhookGetsOnlyTheNamespacesOfTheRelease(t *testing.T) {
	for namespaces, want := range map[string][]admissionv1.MatchCondition{
		`[]`:       {{Name: "namespaces", Expression: "request.namespace in ['etcdroll']"}},
		`[a, "7"]`: {{Name: "namespaces", Expression: "request.namespace in ['a', '7']"}},
		`["*"]`:    nil,
	} {
		in := install(t, "direct", "namespaces: "+namespaces)
		in.want(namespaces, in.webhook().MatchConditions, want)
		in.want("namespaceSelector", in.webhook().NamespaceSelector == nil, true)
	}
}

func (in installation) webhook() admissionv1.ValidatingWebhook {
	return as[*admissionv1.ValidatingWebhookConfiguration](in, "ValidatingWebhookConfiguration /etcdroll-evictions-etcdroll").Webhooks[0]
}

func TestTheUsersVariableWinsOverTheChart(t *testing.T) {
	in := install(t, "direct", `{function: {env: {ETCDROLL_REHEARSE: "false"}}}`)
	in.want("the variable", in.env(in.function(), "ETCDROLL_REHEARSE"), []string{"false"})
}

func TestEachReleaseHasItsOwnPolicyForTheFunctionsChanges(t *testing.T) {
	const name = "etcdroll-function-changes-etcdroll"
	in := install(t, "direct", `functionChanges: true`)
	in.want("the policy", as[*admissionv1.ValidatingAdmissionPolicyBinding](in, bindingKey+name).Spec.PolicyName, name)
	whom := as[*admissionv1.ValidatingAdmissionPolicy](in, policyKey+name).Spec.MatchConditions[0].Expression
	in.want(whom, strings.HasSuffix(whom, "endsWith(':etcdroll:etcdroll-roll-fn')"), true)
	in.want("the policies", install(t, "direct", `{functionChanges: false, namespaces: ["*"]}`).hasPolicy("function-changes"), false)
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
		`{jobs: false, repairPods: false}`:        "These protections are off: jobs, repairPods.",
		`recommended: false`:                      "These protections are off: evictions, lockPolicy, functionChanges.",
		`{recommended: false, deletePods: false}`: "No policy limits which Jobs",
		`{recommended: false, jobs: false}`:       "No policy limits which pods",
		`deletePods: true`:                        "No policy limits which pods",
		`repairPods: false`:                       "you must delete the broken pod yourself",
		`setCurrentRevision: false`:               "setCurrentRevision=true",
	} {
		if _, notes, err := render(load(t, chartDir), values); err != nil || !strings.Contains(notes, want) {
			t.Errorf("%s: %v\n%s", values, err, notes)
		}
	}
}

func TestTheNotesOfTheDefaultsNameOnlyTheNextCommand(t *testing.T) {
	_, notes, err := render(load(t, chartDir), ``)
	must(t, err)
	if !strings.HasSuffix(strings.TrimSpace(notes), "kubectl etcdroll doctor --namespace=etcdroll") {
		t.Errorf("the notes say more:\n%s", notes)
	}
}
