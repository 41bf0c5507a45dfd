package config

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/etcdroll/etcdroll/test/config/overlay"
)

// The validations of the policy of repair-pods, each by a part of its expression.
const (
	refusesOtherPods = "owner.kind == 'StatefulSet'"
	refusesReadyPods = "c.type == 'Ready'"
)

// createPodsToDelete creates the pods broken-0 and ready-0 of StatefulSets, and the pod alone. None of them runs.
func createPodsToDelete(t *testing.T, ns string) {
	t.Helper()
	pods := shared.Client.CoreV1().Pods(ns)
	for _, name := range []string{"broken", "ready"} {
		m := newManifest(t, ns, name)
		m.withoutLabel().send("create", 0)
		m.waitForPods(3)
	}
	_, err := pods.Create(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "alone"}, Spec: newManifest(t, ns, "alone").Spec.Template.Spec}, metav1.CreateOptions{})
	must(t, err)
	_, err = shared.Kubectl(t.Context(), nil, "patch", "pod", "ready-0", "--namespace", ns, "--subresource=status",
		"--patch", `{"status":{"conditions":[{"type":"Ready","status":"True"}]}}`)
	must(t, err)
}

func tryDelete(t *testing.T, client kubernetes.Interface, ns, pod string) error {
	return client.CoreV1().Pods(ns).Delete(t.Context(), pod, metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}})
}

// checkOnlyRepairs checks that the function of the namespace home may do in ns only what a repair needs.
func checkOnlyRepairs(t *testing.T, home, ns string) {
	t.Helper()
	function := functionClient(t, home)
	eventually(t, "the policy has no effect, or the Role is missing", func() bool {
		return tryDelete(t, function, ns, "broken-0") == nil && tryDelete(t, function, ns, "ready-0") != nil
	})
	checkAnswer(t, tryDelete(t, function, ns, "ready-0"), refusesReadyPods)
	checkAnswer(t, tryDelete(t, function, ns, "alone"), refusesOtherPods)
	checkAnswer(t, tryDelete(t, shared.Client, ns, "ready-0"), "")
	checkAnswer(t, dryRun(t, function, ns, "broken", setCurrentRevision, "status"), "")
}

func TestRepairPodsRestrictsOnlyItsOwnRelease(t *testing.T) {
	narrow, alsoNarrow, wide := newNamespace(t), newNamespace(t), newNamespace(t)
	for ns, values := range map[string]string{narrow: "repairPods=true", alsoNarrow: "repairPods=true", wide: "repairPods=true,deletePods=true"} {
		installChart(newUser(t), ns, values)
		createPodsToDelete(t, ns)
	}
	checkOnlyRepairs(t, narrow, narrow)
	checkOnlyRepairs(t, alsoNarrow, alsoNarrow)
	checkExpressions(t, "etcdroll-repair-pods-"+narrow)
	checkAnswer(t, tryDelete(t, functionClient(t, wide), wide, "ready-0"), "")
}

// The namespace of a team gets its own policy, for the ServiceAccount in the namespace etcdroll.
func TestRepairPodsElsewhere(t *testing.T) {
	home, team := newNamespace(t), newNamespace(t)
	must(t, overlay.Apply(t.Context(), shared, overlay.Rights(home, overlay.WithoutPodDelete)))
	objects, err := overlay.Render(t.Context(), shared, overlay.Overlay{Namespace: team, Resources: []string{"rbac/sets"}, Components: []string{"repair-pods", "elsewhere"}})
	must(t, err)
	inHome := strings.NewReplacer(`"namespace":"etcdroll"`, `"namespace":"`+home+`"`, ":etcdroll:", ":"+home+":")
	for _, object := range objects {
		text, err := object.MarshalJSON()
		must(t, err)
		must(t, object.UnmarshalJSON([]byte(inHome.Replace(string(text)))))
	}
	must(t, overlay.ApplyObjects(t.Context(), shared, objects))
	deleteAtTheEnd(t, "validatingadmissionpolicies,validatingadmissionpolicybindings", "etcdroll-repair-pods-etcdroll."+team)
	createPodsToDelete(t, team)
	checkOnlyRepairs(t, home, team)
}
