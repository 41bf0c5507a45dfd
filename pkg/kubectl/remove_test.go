package kubectl

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// patches returns the bodies of the patches that the command has sent.
func patches(c *testCluster) []string {
	var list []string
	for _, a := range c.client.Actions() {
		if p, is := a.(clienttesting.PatchAction); is {
			list = append(list, string(p.GetPatch()))
		}
	}
	return list
}

func isMarkedOrLocked(set *appsv1.StatefulSet) bool {
	return plugin.IsMarked(set) || *set.Spec.UpdateStrategy.RollingUpdate.Partition != 0
}

// markRolling marks a rollout to oldRevision as not finished. If all pods run oldRevision, this means that
// etcdroll still checks the last one.
func markRolling(s *appsv1.StatefulSet) {
	s.Annotations[keys.AnnotationPhase] = string(rollout.PhaseRolling)
	s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + oldRevision + `","started":"2026-11-30T11:55:48Z"}`
}

// Labels and annotations that are not for etcdroll stay.
func TestRemoveUnlocksAndRemovesEveryMark(t *testing.T) {
	original := newStatefulSet(markConverged, func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationConfig] = "tuned"
		s.Annotations[keys.AnnotationPaused] = "true"
		s.Labels["team"] = "storage"
		s.Annotations["example.com/contact"] = "storage@example.com"
	})
	cluster := newTestCluster(withPods(original, oldRevision)...)
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	set := cluster.getStatefulSet(t)
	if isMarkedOrLocked(set) || set.Labels["team"] == "" || set.Annotations["example.com/contact"] == "" {
		t.Errorf("partition %d, labels %v, annotations %v", *set.Spec.UpdateStrategy.RollingUpdate.Partition, set.Labels, set.Annotations)
	}
	wantOutput(t, "remove", cluster.out.String())
}

// Between two patches, the StatefulSet could be unlocked and still managed, or the other way
// round.
func TestRemoveChangesEverythingInOnePatch(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	first := patches(cluster)[0]
	for _, want := range []string{`"resourceVersion":"10"`, `"etcdroll.dev/managed":null`, `"etcdroll.dev/phase":null`, `"partition":0`} {
		if !strings.Contains(first, want) {
			t.Errorf("%s is missing in %s", want, first)
		}
	}
}

// The next person who applies the manifest must not get a conflict with etcdroll.
func TestNoPartOfEtcdrollOwnsAFieldAfterRemove(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged, func(s *appsv1.StatefulSet) {
		s.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "etcdroll", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "apps/v1", FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(`{"f:metadata":{"f:annotations":{"f:etcdroll.dev/phase":{}}},"f:spec":{"f:updateStrategy":{"f:rollingUpdate":{"f:partition":{}}}}}`)}}
	}), oldRevision)...)
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if len(patches(cluster)) != 2 { // the second one removes the plugin itself from the owners
		t.Errorf("the test cluster did not record the plugin as an owner: %v", patches(cluster))
	}
	for _, e := range cluster.getStatefulSet(t).ManagedFields {
		if fields := string(e.FieldsV1.GetRawBytes()); strings.Contains(fields, "f:partition") || strings.Contains(fields, "etcdroll.dev") {
			t.Errorf("%s still owns %s", e.Manager, fields)
		}
	}
}

func TestRemoveFailsIfTheStatefulSetChangesMeanwhile(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	cluster.client.PrependReactor("patch", "statefulsets", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewConflict(schema.GroupResource{Resource: "statefulsets"}, "etcd", nil)
	})
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitError || !golden.Matches(t, "", text) || cluster.out.Len() > 0 {
		t.Errorf("exit code %d: %s\n%s", code, text, cluster.out.String())
	}
}

// If these StatefulSets were unlocked, Kubernetes would replace pods without the checks of etcdroll,
// or it is not known whether it would.
func TestRemoveRefusesAStatefulSetThatMustStayLocked(t *testing.T) {
	converged := func(changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
		return newStatefulSet(append([]func(*appsv1.StatefulSet){markConverged}, changes...)...)
	}
	notReady := newPod(1, oldRevision, func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse })
	blocked := reportedAs(rollout.PhaseBlocked, rollout.ReasonGatesFailed, "a gate fails")
	withoutLastPod := withPods(converged(), oldRevision)[:3]
	evicting := func(s *appsv1.StatefulSet) {
		s.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + oldRevision + `","eviction":{"index":1,"podUID":"uid-1","at":"2026-11-30T11:59:58Z"}}`
	}
	for name, c := range map[string]struct {
		objects []runtime.Object
		command string
	}{
		"a template that is not rolled out": {withPods(converged(changeTemplate), oldRevision), "kubectl etcdroll wait etcd -n db"},
		"paused":                            {withPods(newStatefulSet(changeTemplateAndPause), oldRevision), "kubectl etcdroll resume etcd -n db"},
		"outdated pods without the label":   {withPods(converged(changeTemplate, func(s *appsv1.StatefulSet) { s.Labels = nil }), oldRevision), "kubectl etcdroll adopt etcd -n db"},
		"blocked":                           {withPods(newStatefulSet(changeTemplate, blocked), oldRevision), "kubectl etcdroll status etcd -n db"},
		"halted":                            {withPods(newStatefulSet(markHalted), newRevision), "kubectl etcdroll resume etcd -n db"},
		"the last pod is being checked":     {withPods(newStatefulSet(markRolling), oldRevision), "kubectl etcdroll wait etcd -n db"},
		"a pod is being evicted":            {withPods(converged(evicting), oldRevision), "kubectl etcdroll wait etcd -n db"},
		"a change that Kubernetes has not processed": {withPods(converged(func(s *appsv1.StatefulSet) { s.Generation++ }), oldRevision), "kubectl etcdroll remove etcd -n db"},
		"a missing pod":           {withoutLastPod, "kubectl -n db wait statefulset/etcd"},
		"a pod that is not Ready": {[]runtime.Object{converged(), newPod(0, oldRevision), notReady, newPod(2, oldRevision)}, "kubectl -n db wait statefulset/etcd"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster(append(installationIn("db"), c.objects...)...)
			code, text := cluster.run(t, "remove", "etcd")
			if code != plugin.ExitStop || !golden.Matches(t, "", text) || !strings.Contains(text, c.command) {
				t.Errorf("exit code %d: %s", code, text)
			}
			if writes(cluster) > 0 {
				t.Errorf("refused, but changed: %v", patches(cluster))
			}
		})
	}
}

// Normally, remove refuses a StatefulSet whose rollout is halted or not finished. Without the label or an
// installation, this state would never end, so remove ignores it.
func TestWithoutEtcdrollRemoveChecksOnlyThePods(t *testing.T) {
	withoutLabel := func(s *appsv1.StatefulSet) { s.Labels = nil }
	for name, c := range map[string]*testCluster{
		"halted, without the label":         newTestCluster(append(installationIn("db"), withPods(newStatefulSet(markHalted, withoutLabel), newRevision)...)...),
		"halted, without an installation":   newTestCluster(withPods(newStatefulSet(markHalted), newRevision)...),
		"last checks, without installation": newTestCluster(withPods(newStatefulSet(markRolling), oldRevision)...),
	} {
		if code, text := c.run(t, "remove", "etcd"); code != plugin.ExitDone || isMarkedOrLocked(c.getStatefulSet(t)) {
			t.Errorf("%s: exit code %d: %s", name, code, text)
		}
	}
}

// If etcdroll was uninstalled during a rollout, it cannot finish the rollout. So the refusal
// names --force. This flag needs the name of the StatefulSet, because Kubernetes then replaces its pods.
func TestRemoveWithForceUnlocksAStatefulSetInARollout(t *testing.T) {
	notReady := newPod(0, oldRevision, func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse })
	cluster := newTestCluster(newStatefulSet(markHalted), notReady, newPod(1, oldRevision), newPod(2, oldRevision)) // without an installation
	const force = "kubectl etcdroll remove etcd -n db --force"
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitStop || !golden.Matches(t, "refused", text) || !strings.Contains(text, force) {
		t.Errorf("exit code %d: %s", code, text)
	}
	if code, text := cluster.run(t, "remove", "-A", "--force"); code != plugin.ExitError || !golden.Matches(t, "-A --force", text) {
		t.Errorf("-A --force: exit code %d: %s", code, text)
	}
	if code, text := cluster.run(t, "remove", "etcd", "--force"); code != plugin.ExitDone || isMarkedOrLocked(cluster.getStatefulSet(t)) {
		t.Errorf("exit code %d: %s", code, text)
	}
	if !golden.Matches(t, "forced", cluster.out.String()) {
		t.Error(cluster.out.String())
	}
}

func TestRemoveAgainChangesNothing(t *testing.T) {
	for name, set := range map[string]*appsv1.StatefulSet{
		"removed already":           unmanagedStatefulSet(),
		"another owner's partition": unmanagedStatefulSet(func(s *appsv1.StatefulSet) { *s.Spec.UpdateStrategy.RollingUpdate.Partition = 2 }),
	} {
		cluster := newTestCluster(withPods(set, oldRevision)...)
		if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitDone || writes(cluster) > 0 || !golden.Matches(t, name, cluster.out.String()) {
			t.Errorf("%s: exit code %d: %s\n%s", name, code, text, cluster.out.String())
		}
	}
}

func TestADryRunOfRemoveChangesNothing(t *testing.T) {
	for _, how := range []string{"client", "server"} {
		cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
		cluster.client.PrependReactor("patch", "statefulsets", func(a clienttesting.Action) (bool, runtime.Object, error) {
			options := a.(clienttesting.PatchActionImpl).PatchOptions
			isDryRun := len(options.DryRun) > 0 // the API server then only checks the patch
			if how == "client" || !isDryRun {
				t.Errorf("--dry-run=%s sends a patch with %+v", how, options)
			}
			return true, newStatefulSet(), nil
		})
		if code, text := cluster.run(t, "remove", "etcd", "--dry-run="+how); code != plugin.ExitDone || !golden.Matches(t, how, cluster.out.String()) {
			t.Errorf("--dry-run=%s: exit code %d: %s\n%s", how, code, text, cluster.out.String())
		}
	}
}

// If one StatefulSet is refused, the command goes on with the others, even with one that has lost its
// label. It does not change a StatefulSet that etcdroll never managed.
func TestRemoveAllGoesOnAfterARefusal(t *testing.T) {
	refused := withPods(newStatefulSet(markHalted), oldRevision)
	lostLabel := newStatefulSet(markConverged, func(s *appsv1.StatefulSet) { s.Namespace, s.Labels = "web", nil })
	neverManaged := unmanagedStatefulSet(func(s *appsv1.StatefulSet) { s.Name = "other" })
	objects := append(refused, lostLabel, neverManaged)
	for i := range 3 {
		objects = append(objects, newPod(i, oldRevision, func(p *corev1.Pod) { p.Namespace = "web" }))
	}
	cluster := newTestCluster(objects...)
	code, text := cluster.run(t, "remove", "-A")
	if code != plugin.ExitStop || !golden.Matches(t, "", text) || strings.Contains(cluster.out.String(), "db/other") {
		t.Errorf("exit code %d: %s\n%s", code, text, cluster.out.String())
	}
	set, err := cluster.client.AppsV1().StatefulSets("web").Get(t.Context(), "etcd", metav1.GetOptions{})
	if err != nil || isMarkedOrLocked(set) {
		t.Errorf("%v: %v", err, set)
	}
}

func TestRemoveNeedsNamesOrAll(t *testing.T) {
	for _, args := range [][]string{{"remove"}, {"remove", "etcd", "-A"}} {
		if code, text := newTestCluster().run(t, args...); code != plugin.ExitError || !golden.Matches(t, strings.Join(args, " "), text) {
			t.Errorf("%v: exit code %d: %s", args, code, text)
		}
	}
}

// The user must also change the manifests. Otherwise, the next deployment with Argo CD adds the label of etcdroll again,
// and Pulumi waits for an annotation that etcdroll no longer writes.
func TestRemoveSaysWhatToChangeInManifests(t *testing.T) {
	set := newStatefulSet(markConverged, func(s *appsv1.StatefulSet) {
		s.Annotations["pulumi.com/waitFor"] = "jsonpath={.metadata.annotations['etcdroll.dev/converged']}=v42"
		s.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "argocd-controller", Operation: metav1.ManagedFieldsOperationApply, APIVersion: "apps/v1", FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(`{"f:metadata":{"f:labels":{"f:etcdroll.dev/managed":{}}}}`)}}
	})
	cluster := newTestCluster(withPods(set, oldRevision)...)
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitDone {
		t.Fatal(text)
	}
	if !golden.Matches(t, "", cluster.out.String()) {
		t.Error(cluster.out.String())
	}
}

// During a pause, the function does not write that the eviction is over.
func TestRemoveWorksAfterARestartDuringAPause(t *testing.T) {
	set := newStatefulSet(markConverged)
	set.Annotations[keys.AnnotationPaused] = "true"
	set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":7,"target":"` + oldRevision + `",
		"started":"2026-11-30T11:59:55Z","eviction":{"index":1,"podUID":"gone","at":"2026-11-30T11:59:55Z"}}`
	cluster := newTestCluster(append(installationIn("db"), withPods(set, oldRevision)...)...)
	if code, text := cluster.run(t, "remove", "etcd"); code != plugin.ExitDone || isMarkedOrLocked(cluster.getStatefulSet(t)) {
		t.Errorf("exit code %d: %s", code, text)
	}
}
