package config

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// The validations of the admission policy, each by a part of its expression.
const (
	refusesCreate    = "!variables.created || variables.locked"
	refusesUnlocking = "variables.ours"
	refusesTemplate  = "object.spec.template == oldObject.spec.template"
)

// Changes of a StatefulSet, as merge patches.
const (
	template           = `"template":{"metadata":{"annotations":{"changed":"true"}}}`
	newTemplate        = `{"spec":{` + template + `}}`
	scaleUp            = `{"spec":{"replicas":5}}`
	removeLabel        = `{"metadata":{"labels":{"` + keys.LabelManaged + `":null}},"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}`
	annotate           = `{"metadata":{"annotations":{"some":"thing"}}}`
	toOnDelete         = `{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}`
	toUnlocked         = `{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":0}}}}`
	toLocked           = `{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":3}}}}`
	setCurrentRevision = `{"metadata":{"annotations":{"etcdroll.dev/phase":"Rolling"}},"status":{"currentRevision":"other"}}`
	noRollingUpdate    = `{"spec":{"updateStrategy":{"rollingUpdate":null}}}`
)

// partitionTo changes only the partition.
func partitionTo(p string) string {
	return `{"spec":{"updateStrategy":{"rollingUpdate":{"partition":` + p + `}}}}`
}

// templateWith changes the template and the partition in the same request.
func templateWith(p string) string {
	return `{"spec":{` + template + `,"updateStrategy":{"rollingUpdate":{"partition":` + p + `}}}}`
}

// scaleWith changes the replicas, the template and the partition in the same request.
func scaleWith(replicas, p string) string {
	return `{"spec":{"replicas":` + replicas + `,` + template + `,"updateStrategy":{"rollingUpdate":{"partition":` + p + `}}}}`
}

// admissionCase is a request to change a StatefulSet, and the expected answer.
type admissionCase struct {
	name       string
	sender     string // anotherUser or etcdroll
	set, patch string
	refusal    string // the validation that refuses the request; empty if the request is allowed
}

// These send the requests. For etcdroll, the test uses the ServiceAccount of etcdroll's function.
const (
	anotherUser = "another user"
	etcdroll    = "etcdroll"
)

// The StatefulSets have three replicas. "locked" has the partition 3, so Kubernetes replaces no pod.
// "unlocked" has 2, so Kubernetes may replace pod 2. "high" has 7.
var admissionCases = []admissionCase{
	{"another user unlocks a StatefulSet", anotherUser, "locked", partitionTo("2"), refusesUnlocking},
	{"another user unlocks it for all pods", anotherUser, "locked", partitionTo("0"), refusesUnlocking},
	{"another user unlocks it by deleting rollingUpdate", anotherUser, "locked", noRollingUpdate, refusesUnlocking},
	{"another user unlocks it for one more pod", anotherUser, "unlocked", partitionTo("1"), refusesUnlocking},
	{"another user writes the same partition", anotherUser, "unlocked", partitionTo("2"), ""},
	{"another user locks it", anotherUser, "unlocked", partitionTo("3"), ""},
	{"another user sets partition above replicas", anotherUser, "unlocked", partitionTo("9"), ""},
	{"another user lowers partition to replicas", anotherUser, "high", partitionTo("3"), ""},
	{"another user lowers partition from above replicas to below", anotherUser, "high", partitionTo("2"), refusesUnlocking},
	{"another user annotates an unlocked StatefulSet", anotherUser, "unlocked", annotate, ""},
	{"another user scales a locked StatefulSet", anotherUser, "locked", scaleUp, ""},
	{"etcdroll lets Kubernetes replace a pod", etcdroll, "locked", partitionTo("2"), ""},
	{"etcdroll locks it", etcdroll, "unlocked", partitionTo("3"), ""},
	{"etcdroll annotates", etcdroll, "unlocked", annotate, ""},

	{"the template of a locked StatefulSet changes", anotherUser, "locked", newTemplate, ""},
	{"the template changes with a partition above replicas", anotherUser, "high", newTemplate, ""},
	{"the template of an unlocked StatefulSet changes", anotherUser, "unlocked", newTemplate, refusesTemplate},
	{"the template changes and the StatefulSet is locked", anotherUser, "unlocked", templateWith("3"), ""},
	{"the template changes and the StatefulSet is unlocked", anotherUser, "locked", templateWith("2"), refusesUnlocking},
	{"the template changes with a scale-up", anotherUser, "locked", scaleWith("5", "3"), ""},
	{"the template changes with a scale-up of an unlocked StatefulSet", anotherUser, "unlocked", scaleWith("5", "2"), refusesTemplate},
	{"the template changes with a scale-up from zero", anotherUser, "stopped", scaleWith("3", "0"), ""},
	{"the template changes with a locked scale-up from zero", anotherUser, "stopped", scaleWith("3", "3"), ""},
	{"the template changes and the label is added", anotherUser, "unmanaged-unlocked", labelWithTemplate, refusesTemplate},

	{"a StatefulSet without the label is unlocked", anotherUser, "unmanaged", partitionTo("0"), ""},
	{"the template of an unlocked StatefulSet without the label changes", anotherUser, "unmanaged-unlocked", newTemplate, ""},
	{"the label is removed and the StatefulSet is unlocked", anotherUser, "locked", removeLabel, ""},

	{"the template changes with OnDelete", anotherUser, "on-delete", newTemplate, ""},
	{"from RollingUpdate to OnDelete", anotherUser, "unlocked", toOnDelete, ""},
	{"from OnDelete to RollingUpdate, unlocked", anotherUser, "on-delete", toUnlocked, refusesUnlocking},
	{"from OnDelete to RollingUpdate, locked", anotherUser, "on-delete", toLocked, ""},
	{"from OnDelete to RollingUpdate, unlocked, by etcdroll", etcdroll, "on-delete", toUnlocked, ""},
}

// The requests are dry runs: the admission policy checks them, but they change nothing.
func TestAdmissionPolicy(t *testing.T) {
	ns := newNamespace(t)
	_, err := product.Install(t.Context(), shared, builtPrograms(t), ns, overlay.WithPodDelete)
	must(t, err)
	clients := map[string]kubernetes.Interface{anotherUser: shared.Client, etcdroll: functionClient(t, ns)}
	createSetsForAdmission(t, ns)
	usePolicy(t, "admission", "etcdroll-lock", func() error { return dryRun(t, shared.Client, ns, "locked", partitionTo("2")) })
	for _, c := range admissionCases {
		t.Run(c.name, func(t *testing.T) {
			checkAnswer(t, dryRun(t, clients[c.sender], ns, c.set, c.patch), c.refusal)
		})
	}
}

// usePolicy applies an admission policy of config/components until the end of the test. It waits until
// the policy refuses this request.
func usePolicy(t *testing.T, component, name string, request func() error) {
	t.Helper()
	applyComponent(t, component)
	eventually(t, "the admission policy has no effect", func() bool { return request() != nil })
	checkExpressions(t, name)
}

// applyComponent applies a folder of config/components until the end of the test.
func applyComponent(t *testing.T, component string) {
	t.Helper()
	folder := "config/components/" + component
	_, err := shared.Kubectl(t.Context(), nil, "apply", "--server-side", "-k", folder)
	must(t, err)
	deleteAtTheEnd(t, "-k", folder)
}

// deleteAtTheEnd runs kubectl delete after the test, because a policy would also apply to other tests.
func deleteAtTheEnd(t *testing.T, args ...string) {
	t.Cleanup(func() {
		if _, err := shared.Kubectl(context.WithoutCancel(t.Context()), nil, append([]string{"delete"}, args...)...); err != nil {
			t.Error(err)
		}
	})
}

// checkAnswer checks that the API server has refused a request with the message of this validation, or
// has allowed it if refusal is empty.
func checkAnswer(t *testing.T, err error, refusal string) {
	t.Helper()
	if refusal == "" {
		if err != nil {
			t.Errorf("refused: %v", err)
		}
		return
	}
	if message := validationMessage(t, refusal); !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), message) {
		t.Errorf("%v, want %s", err, message)
	}
}

// validationMessage returns the message of the only validation in etcdroll's admission policies whose
// expression has this part.
func validationMessage(t *testing.T, part string) string {
	t.Helper()
	var messages []string
	for _, component := range []string{"admission", "function-changes", "repair-pods", "jobs"} {
		objects, err := overlay.Parse([]byte(read(t, "../../config/components/"+component+"/policy.yaml")))
		must(t, err)
		policies, err := overlay.OfKind[admissionv1.ValidatingAdmissionPolicy](objects, "ValidatingAdmissionPolicy")
		must(t, err)
		for _, policy := range policies {
			for _, validation := range policy.Spec.Validations {
				if strings.Contains(validation.Expression, part) {
					messages = append(messages, validation.Message)
				}
			}
		}
	}
	if len(messages) != 1 || messages[0] == "" {
		t.Fatalf("want one validation with %q and a message: %q", part, messages)
	}
	return messages[0]
}

// checkExpressions fails if the API server has found a type error in an expression of the
// policy.
func checkExpressions(t *testing.T, name string) {
	t.Helper()
	var warnings []string
	eventually(t, "the policy's expressions are not checked", func() bool {
		policy, err := shared.Client.AdmissionregistrationV1().ValidatingAdmissionPolicies().Get(t.Context(), name, metav1.GetOptions{})
		must(t, err)
		if policy.Status.TypeChecking == nil {
			return false
		}
		for _, w := range policy.Status.TypeChecking.ExpressionWarnings {
			warnings = append(warnings, w.FieldRef+": "+w.Warning)
		}
		return true
	})
	for _, w := range warnings {
		t.Error(w)
	}
}

// setsForAdmission are the StatefulSets of admissionCases. No node is suitable for their
// pods, so nothing runs.
func setsForAdmission() map[string]*appsv1.StatefulSet {
	const replicas = 3
	sets := map[string]*appsv1.StatefulSet{}
	for name, partition := range map[string]int32{"locked": 3, "unlocked": 2, "high": 7, "unmanaged": 3, "unmanaged-unlocked": 2, "on-delete": 0, "stopped": 3} {
		sets[name] = plainSet(name, replicas, partition)
		sets[name].Spec.Template.Spec.NodeSelector = map[string]string{"no": "node"}
	}
	sets["on-delete"].Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType}
	*sets["stopped"].Spec.Replicas = 0
	delete(sets["unmanaged"].Labels, keys.LabelManaged)
	sets["unmanaged-unlocked"].Labels[keys.LabelManaged] = "false" // means the same as no label
	return sets
}

// functionClient sends requests as etcdroll's function.
func functionClient(t *testing.T, ns string) kubernetes.Interface {
	t.Helper()
	file, err := shared.ServiceAccountKubeconfig(t.Context(), ns, product.FunctionAccount)
	must(t, err)
	config, err := clientcmd.BuildConfigFromFlags("", file)
	must(t, err)
	client, err := kubernetes.NewForConfig(config)
	must(t, err)
	return client
}

// dryRun sends a merge patch, or a JSON patch if it is a list.
func dryRun(t *testing.T, client kubernetes.Interface, ns, set, patch string, subresource ...string) error {
	t.Helper()
	if !json.Valid([]byte(patch)) {
		t.Fatalf("not valid JSON: %s", patch)
	}
	patchType := types.MergePatchType
	if strings.HasPrefix(patch, "[") {
		patchType = types.JSONPatchType
	}
	_, err := client.AppsV1().StatefulSets(ns).Patch(t.Context(), set, patchType, []byte(patch),
		metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}, FieldManager: keys.FieldManager}, subresource...)
	return err
}
