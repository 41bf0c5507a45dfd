package config

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/util/retry"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// noProtections are the values for a test that turns on only what it tests.
const noProtections = "recommended=false,repairPods=false,jobs=false,functionChanges=false,services=false"

// installChart installs the chart without pods until the end of the test, and returns Helm's output. The chart has only
// the protections that the values turn on.
func installChart(u *user, ns, values string) string {
	u.Helper()
	u.Cleanup(func() {
		u.ctx = context.WithoutCancel(u.ctx)
		u.tries("helm uninstall etcdroll --namespace " + ns)
	})
	return u.types("helm install etcdroll deploy/charts/etcdroll --namespace " + ns +
		" --set '" + noProtections + ",trigger.replicas=0,function.replicas=0," + values + "'")
}

// hasMutatingPolicies says whether the API server has MutatingAdmissionPolicy v1.
func hasMutatingPolicies(t *testing.T) bool {
	t.Helper()
	list, err := shared.Client.Discovery().ServerResourcesForGroupVersion("admissionregistration.k8s.io/v1")
	must(t, err)
	return slices.ContainsFunc(list.APIResources, func(r metav1.APIResource) bool { return r.Kind == "MutatingAdmissionPolicy" })
}

// manifest is a StatefulSet with three pods that never run, as its owner has it in a file. It has the label, and no
// update strategy.
type manifest struct {
	t *testing.T
	*appsv1.StatefulSet
}

func newManifest(t *testing.T, ns, name string) manifest {
	set := plainSet(name, 3, 0)
	set.APIVersion, set.Kind, set.Namespace = "apps/v1", "StatefulSet", ns
	set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{}
	set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
	set.Spec.Template.Spec.NodeSelector = map[string]string{"no": "node"}
	return manifest{t, set}
}

func (m manifest) withPartition(partition int32) manifest {
	m.StatefulSet = m.DeepCopy()
	m.Spec.UpdateStrategy = plainSet(m.Name, 3, partition).Spec.UpdateStrategy
	return m
}

func (m manifest) withTemplate(version string) manifest {
	m.StatefulSet = m.DeepCopy()
	m.Spec.Template.Annotations = map[string]string{"version": version}
	return m
}

func (m manifest) withoutLabel() manifest {
	m.StatefulSet = m.DeepCopy()
	m.Labels = nil
	return m
}

// try runs kubectl with the manifest as its file.
func (m manifest) try(command string) error {
	text, err := json.Marshal(m.StatefulSet)
	must(m.t, err)
	// kubectl replace sends the resourceVersion that it has read, and the controller may write the status meanwhile.
	isConflict := func(err error) bool { return strings.Contains(err.Error(), "the object has been modified") }
	return retry.OnError(retry.DefaultRetry, isConflict, func() error {
		_, err := shared.Kubectl(m.t.Context(), text, append(strings.Fields(command), "--validate=false", "-f", "-")...)
		return err
	})
}

// send runs kubectl with the manifest, and checks the partition that results.
func (m manifest) send(command string, want int32) *appsv1.StatefulSet {
	m.t.Helper()
	must(m.t, m.try(command))
	set := m.live()
	if got := partitionOf(set); got != want {
		m.t.Fatalf("after kubectl %s, the partition is %d, want %d", command, got, want)
	}
	return set
}

func (m manifest) live() *appsv1.StatefulSet {
	m.t.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(m.Namespace).Get(m.t.Context(), m.Name, metav1.GetOptions{})
	must(m.t, err)
	return set
}

func (m manifest) patch(client kubernetes.Interface, patch string) *appsv1.StatefulSet {
	m.t.Helper()
	set, err := client.AppsV1().StatefulSets(m.Namespace).Patch(m.t.Context(), m.Name, types.MergePatchType, []byte(patch),
		metav1.PatchOptions{FieldManager: keys.FieldManager})
	must(m.t, err)
	return set
}

// waitForPods waits until Kubernetes has seen the last change and has three pods, of which this many have the template.
func (m manifest) waitForPods(updated int32) {
	m.t.Helper()
	eventually(m.t, "the StatefulSet does not have the expected pods", func() bool {
		s := m.live()
		return s.Status.ObservedGeneration == s.Generation && s.Status.Replicas == 3 && s.Status.UpdatedReplicas == updated
	})
}

func (m manifest) orphan() {
	m.t.Helper()
	_, err := shared.Kubectl(m.t.Context(), nil, "delete", "statefulset", m.Name, "--namespace", m.Namespace, "--cascade=orphan")
	must(m.t, err)
}

func partitionOf(set *appsv1.StatefulSet) int32 {
	if rolling := set.Spec.UpdateStrategy.RollingUpdate; rolling != nil && rolling.Partition != nil {
		return *rolling.Partition
	}
	return 0
}

// partitionAfter returns the partition after a dry run of the patch.
func partitionAfter(t *testing.T, client kubernetes.Interface, ns, name, patch string) int32 {
	t.Helper()
	set, err := client.AppsV1().StatefulSets(ns).Patch(t.Context(), name, types.MergePatchType, []byte(patch),
		metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
	must(t, err)
	return partitionOf(set)
}

func createSetsForAdmission(t *testing.T, ns string) {
	t.Helper()
	waitForNoLockPolicy(t, ns)
	for _, set := range setsForAdmission() {
		_, err := shared.Client.AppsV1().StatefulSets(ns).Create(t.Context(), set, metav1.CreateOptions{})
		must(t, err)
	}
	newManifest(t, ns, "stopped").waitForStatus(0)
}

// With lockPolicy, the chart installs the policy that the cluster supports, for the namespaces of its release only.
func TestTheChartsLockPolicyCoversItsNamespaces(t *testing.T) {
	first, second, third, without := newNamespace(t), newNamespace(t), newNamespace(t), newNamespace(t)
	for _, ns := range []string{first, second, third, without} {
		newManifest(t, ns, "etcd").withPartition(3).send("create", 3)
	}
	installChart(newUser(t), first, "lockPolicy=true")
	installChart(newUser(t), second, "lockPolicy=true,namespaces[0]="+second+",namespaces[1]="+third)
	for _, ns := range []string{first, second, third} {
		eventually(t, "the StatefulSet in "+ns+" can be unlocked", func() bool {
			if hasMutatingPolicies(t) {
				return partitionAfter(t, shared.Client, ns, "etcd", partitionTo("2")) == 3
			}
			return dryRun(t, shared.Client, ns, "etcd", partitionTo("2")) != nil
		})
	}
	if partitionAfter(t, shared.Client, without, "etcd", partitionTo("2")) != 2 {
		t.Error("the policy applies to a namespace of no release")
	}
}

func TestTheMutatingLockPolicy(t *testing.T) {
	if !hasMutatingPolicies(t) {
		t.Skip("this Kubernetes has no MutatingAdmissionPolicy v1")
	}
	ns := newNamespace(t)
	installChart(newUser(t), ns, "lockPolicy=false")
	function := functionClient(t, ns)
	createSetsForAdmission(t, ns)
	applyComponent(t, "lock-policy")
	eventually(t, "the policy has no effect", func() bool { return partitionAfter(t, shared.Client, ns, "locked", partitionTo("2")) == 3 })

	t.Run("patches", func(t *testing.T) { checkPartitionsAfterPatches(t, ns, function) })
	t.Run("kubectl replace", func(t *testing.T) { checkReplace(newManifest(t, ns, "replaced"), function) })
	t.Run("removals on purpose", func(t *testing.T) { checkRemovals(newManifest(t, ns, "removed"), function) })
	for name, apply := range map[string]string{"client-side": "apply", "server-side": "apply --server-side --force-conflicts"} {
		t.Run(name, func(t *testing.T) { checkApply(newManifest(t, ns, name), apply, function) })
	}
	t.Run("wakes", func(t *testing.T) { checkPartitionsOfWakes(t, ns) })
	t.Run("ownership", func(t *testing.T) {
		m := newManifest(t, ns, "owned")
		m.send("apply --server-side", 3)
		m.patch(function, partitionTo("2"))
		m.send("apply --server-side", 2) // no conflict: what the policy has added does not belong to the tool
		m.withTemplate("2").send("apply --server-side", 3)
	})
	t.Run("orphan and recreate", func(t *testing.T) {
		m := newManifest(t, ns, "orphaned")
		m.send("create", 3)
		m.waitForPods(3) // a new StatefulSet starts although it is locked
		m.orphan()
		m.withTemplate("2").send("create", 3)
		m.waitForPods(0)
	})
}

func checkPartitionsAfterPatches(t *testing.T, ns string, function kubernetes.Interface) {
	for _, c := range []struct {
		name, set, patch string
		want             int32
	}{
		{"partition 0", "locked", partitionTo("0"), 3},
		{"only RollingUpdate", "locked", noRollingUpdate, 3},
		{"partition 0 with a new template", "locked", templateWith("0"), 3},
		{"a high partition is lowered", "high", partitionTo("0"), 3},
		{"a high partition stays", "high", annotate, 7},
		{"the step of etcdroll goes on", "unlocked", annotate, 2},
		{"it goes on after partition 0", "unlocked", partitionTo("0"), 2},
		{"a new template ends it", "unlocked", newTemplate, 3},
		{"a person ends it", "unlocked", partitionTo("3"), 3},
		{"scale-up", "locked", scaleUp, 3},
		{"scale-up with a new template", "locked", scaleWith("5", "0"), 3},
		{"scale-up that raises the partition", "locked", scaleWith("5", "5"), 3},
		{"scale-up with a high partition", "high", scaleUp, 3},
		{"scale-up with a new template during a step", "unlocked", scaleWith("5", "2"), 3},
		{"scale-down", "locked", scaleWith("1", "0"), 1},
		{"scale-up from zero", "stopped", scaleWith("3", "0"), 0},
		{"scale-up from zero with a partition", "stopped", scaleWith("3", "3"), 0},
		{"a new template at zero", "stopped", templateWith("3"), 0},
		{"to OnDelete", "locked", toOnDelete, 0},
		{"a new template with OnDelete", "on-delete", newTemplate, 0},
		{"back from OnDelete", "on-delete", toUnlocked, 3},
		{"back from OnDelete without a partition", "on-delete", `{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}`, 3},
		{"no label", "unmanaged", templateWith("0"), 0},
		{"the label is removed", "locked", removeLabel, 0},
		{"the label comes with a new template", "unmanaged-unlocked", labelWithTemplate, 3},
	} {
		if got := partitionAfter(t, shared.Client, ns, c.set, c.patch); got != c.want {
			t.Errorf("%s: the partition is %d, want %d", c.name, got, c.want)
		}
	}
	if got := partitionAfter(t, function, ns, "locked", partitionTo("2")); got != 2 {
		t.Errorf("etcdroll cannot lower the partition: it is %d", got)
	}
}

const (
	someAnnotations = `{"metadata":{"annotations":{"etcdroll.dev/phase":"Rolling","etcdroll.dev/rollout":"{}",` +
		`"etcdroll.dev/paused":"true","etcdroll.dev/config":"settings","other":"one"}}}`
	labelWithTemplate = `{"metadata":{"labels":{"etcdroll.dev/managed":"true"}},"spec":{` + template + `}}`
)

func (m manifest) wantsAnnotations(set *appsv1.StatefulSet, want ...string) {
	m.t.Helper()
	if got := slices.Sorted(maps.Keys(set.Annotations)); !slices.Equal(got, want) {
		m.t.Errorf("annotations %v, want %v", got, want)
	}
}

func checkReplace(m manifest, function kubernetes.Interface) {
	m.send("create", 3)
	m.patch(function, someAnnotations)
	m.patch(function, partitionTo("2"))
	set := m.withoutLabel().send("replace", 2)
	if !keys.IsManaged(set.Labels) || set.Annotations[keys.AnnotationPhase] != "Rolling" {
		m.t.Errorf("labels %v, annotations %v", set.Labels, set.Annotations)
	}
	m.wantsAnnotations(set, keys.AnnotationConfig, keys.AnnotationPaused, keys.AnnotationPhase, keys.AnnotationRollout)
	m.withoutLabel().withTemplate("2").send("replace", 3)
	m.wantsAnnotations(m.withTemplate("3").send("replace", 3), keys.AnnotationPaused, keys.AnnotationPhase, keys.AnnotationRollout)
	m.wantsAnnotations(m.patch(shared.Client, `{"metadata":{"annotations":null}}`), keys.AnnotationPaused, keys.AnnotationPhase, keys.AnnotationRollout)
	m.Labels[keys.LabelManaged] = "false"
	m.wantsAnnotations(m.send("replace", 0))
}

func checkRemovals(m manifest, function kubernetes.Interface) {
	m.send("create", 3)
	m.patch(function, someAnnotations)
	for _, key := range []string{keys.AnnotationRollout, keys.AnnotationPaused} {
		_, err := shared.Kubectl(m.t.Context(), nil, "annotate", "statefulset", m.Name, "--namespace", m.Namespace, key+"-")
		must(m.t, err)
	}
	m.wantsAnnotations(m.live(), keys.AnnotationConfig, keys.AnnotationPhase, "other")

	m.patch(function, someAnnotations)
	u := newUser(m.t)
	u.types("go build -o ~/bin/kubectl-etcdroll ./cmd/kubectl-etcdroll")
	u.types("kubectl etcdroll remove " + m.Name + " --force --namespace " + m.Namespace)
	set := m.live()
	m.wantsAnnotations(set, "other")
	if len(set.Labels) > 0 || partitionOf(set) != 0 {
		m.t.Errorf("after remove: labels %v, partition %d", set.Labels, partitionOf(set))
	}
}

func checkApply(m manifest, apply string, function kubernetes.Interface) {
	m.withPartition(0).send(apply, 3)
	m.withPartition(0).withTemplate("2").send(apply, 3)
	m = m.withTemplate("3")
	m.send(apply, 3) // the partition leaves the manifest
	m.Spec.UpdateStrategy.Type = appsv1.RollingUpdateStatefulSetStrategyType
	m.send(apply, 3)
	m.patch(function, partitionTo("2"))
	m.send(apply, 2)
	m.withPartition(0).send(apply, 2)
	m.withTemplate("4").send(apply, 3)
}

func TestTheValidatingLockPolicyWithKubectl(t *testing.T) {
	ns := newNamespace(t)
	usePolicy(t, "admission", "etcdroll-lock", func() error { return newManifest(t, ns, "probe").try("create --dry-run=server") })
	refused := func(m manifest, command, refusal string) {
		m.t.Helper()
		if err, message := m.try(command), validationMessage(m.t, refusal); err == nil || !strings.Contains(err.Error(), message) {
			m.t.Errorf("kubectl %s: %v, want %s", command, err, message)
		}
	}
	t.Run("replace, orphan and recreate", func(t *testing.T) {
		m := newManifest(t, ns, "replaced")
		m.withPartition(3).send("create", 3)
		m.waitForPods(3)
		refused(m.withTemplate("2"), "replace", refusesTemplate)
		refused(m.withTemplate("2").withoutLabel(), "replace", refusesTemplate)
		m.orphan()
		m = m.withTemplate("2")
		refused(m, "create", refusesCreate)
		m.withPartition(3).send("create", 3)
		m.waitForPods(0)
		refused(m, "replace", refusesUnlocking)
	})
	t.Run("wakes", func(t *testing.T) { checkAnswersToWakes(t, ns) })
	t.Run("a pause and a halt", func(t *testing.T) { checkReplacesOfAStoppedRollout(t, ns, refused) })
	// docs/gitops.md: Remove partition from your manifest
	for name, apply := range map[string]string{"client-side": "apply", "server-side": "apply --server-side"} {
		t.Run(name, func(t *testing.T) {
			m := newManifest(t, ns, name)
			m.withPartition(3).send(apply, 3)
			m.withPartition(3).withTemplate("2").send(apply, 3)
			m.waitForPods(0)
			refused(m.withTemplate("2"), apply, refusesUnlocking)
			m.withPartition(3).send(apply, 3)
			m.waitForPods(3)
			m.send(apply, 0)
			refused(m.withTemplate("2"), apply, refusesTemplate)
			m.patch(shared.Client, partitionTo("3")) // as etcdroll does
			m.withTemplate("2").send(apply, 3)
		})
	}
}
