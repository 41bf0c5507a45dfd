package kubectl

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func unadopted(set *appsv1.StatefulSet) {
	set.Labels, set.Spec.UpdateStrategy.RollingUpdate = nil, &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(0))}
}

func TestPlanJudgesAnUnadoptedStatefulSetOnlyIfItIsNamed(t *testing.T) {
	for name, test := range map[string]struct {
		args     []string
		argument string
		code     int
	}{
		"harmless": {[]string{"etcd"}, "--log-level=debug", plugin.ExitDone},
		"harmful":  {[]string{"etcd"}, "--quota-backend-bytes=8Gi", plugin.ExitStop},
		"no name":  {nil, "--log-level=debug", plugin.ExitError},
	} {
		cluster := newTestCluster(withPods(newStatefulSet(unadopted), oldRevision)...)
		cluster.in.WriteString(asManifest(unadopted, withArguments(test.argument)))
		code, text := cluster.run(t, append([]string{"plan", "-f", "-"}, test.args...)...)
		if text = cluster.out.String() + text; code != test.code || !golden.Matches(t, name, text) {
			t.Errorf("%s: exit code %d: %s", name, code, text)
		}
	}
}

func TestAnUnadoptedStatefulSetIsNotRefusedForTheAccessThatEtcdrollLacks(t *testing.T) {
	withTLS := func(c *corev1.Container) {
		c.Args = []string{"--data-dir=/var/lib/etcd/data", "--listen-client-urls=https://0.0.0.0:2379", "--auto-tls"}
	}
	objects := []runtime.Object{newStatefulSet(unadopted, withEtcd(withTLS))}
	for i := range 3 {
		objects = append(objects, newPod(i, oldRevision, func(p *corev1.Pod) { withTLS(&p.Spec.Containers[0]) }))
	}
	for argument, want := range map[string]int{"--log-level=debug": plugin.ExitDone, "--wal-dir=/var/lib/etcd/w": plugin.ExitStop} {
		cluster := newTestCluster(objects...)
		cluster.in.WriteString(asManifest(unadopted, withEtcd(withTLS), withArguments(argument)))
		if code, _ := cluster.run(t, "plan", "etcd", "-f", "-"); code != want || !strings.Contains(cluster.out.String(), "cannot ask the members") {
			t.Errorf("%s: exit code %d: %s", argument, code, cluster.out.String())
		}
	}
}

// restartingEtcd2 returns a cluster in which etcdroll replaces etcd-2. pod is nil while neither the old nor the new one exists.
func restartingEtcd2(phase rollout.Phase, pod *corev1.Pod) *testCluster {
	set := newStatefulSet(changeTemplate)
	set.Annotations[keys.AnnotationPhase] = string(phase)
	set.Annotations[keys.AnnotationRollout] = fmt.Sprintf(
		`{"uid":"uid-set","seq":3,"target":%[1]q,"step":{"kind":"replace","index":2,"podUID":"old","target":%[1]q,"started":"2026-11-30T11:59:55Z"}}`, newRevision)
	usedUp := &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "b"},
		Spec:       policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}, MaxUnavailable: new(intstr.FromInt32(1))},
	}
	objects := []runtime.Object{set, usedUp, newPod(0, oldRevision), newPod(1, oldRevision)}
	if pod != nil {
		objects = append(objects, pod)
	}
	cluster := newTestCluster(objects...)
	cluster.members[0].Leader, cluster.members[1].Leader = memberID(0), memberID(0)
	cluster.members[2] = snapshot.Member{Problem: snapshot.Unreachable, Detail: "Status: no connection"}
	return cluster
}

func TestPlanJudgesAChangeWhileEtcdrollRestartsAMember(t *testing.T) {
	const strictBudget = `{"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "b"}, "spec": {"minAvailable": 3, "selector": {}}}`
	harmless := asManifest(withArguments("--log-level=debug"))
	for state, pod := range map[string]*corev1.Pod{
		"missing":     nil,
		"terminating": newPod(2, oldRevision, func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: noon} }),
		"starting":    newPod(2, newRevision, func(p *corev1.Pod) { p.Status.Conditions[0].Status = corev1.ConditionFalse }),
	} {
		for files, want := range map[string]string{
			harmless: "", harmless + strictBudget: "DisruptionAllowed", asManifest(withArguments("--wal-dir=/var/lib/etcd/w")): "DataMoves",
		} {
			cluster := restartingEtcd2(rollout.PhaseRolling, pod)
			p, findings := propose(t, cluster, files)
			if out := cluster.out.String(); findings != want || len(p.PodsToReplace) != 3 || strings.Count(out, "restarting etcd-2") != 1 {
				t.Errorf("%s: want %q: %s", state, want, out)
			}
		}
	}
}

func TestAHarmlessChangePassesAtEachMomentOfAHealthyRollout(t *testing.T) {
	for _, at := range []site{{}, {parallel: true, probesPort: true}, {onDelete: true, mayRepair: true}} {
		at.mayReadClaims = true
		w := newPasteWorld(at)
		ownerApplies(blueprint{memory: 2048})(w)
		restarts := 0
		for moments := 0; !w.isAtRest(); moments++ {
			if moments > 200 {
				t.Fatalf("the rollout does not end: %s", strings.Join(w.transcript, "\n"))
			}
			timePasses(moment)(w)
			next := w.setObject().DeepCopy()
			next.TypeMeta, next.Spec.UpdateStrategy.RollingUpdate = metav1.TypeMeta{APIVersion: "apps/v1", Kind: "StatefulSet"}, nil
			next.Spec.Template.Annotations = map[string]string{"team": "platform"}
			out := w.trial().plugin(document(next), "plan", "-f", "-")
			if !strings.HasPrefix(out, "db/etcd: etcdroll would roll this out") {
				t.Fatalf("%+v: %s\n%s", at, out, strings.Join(w.transcript, "\n"))
			}
			restarts += strings.Count(out, "etcdroll is restarting")
		}
		if restarts < seatCount {
			t.Errorf("%+v: only %d answers mention a restart", at, restarts)
		}
	}
}

func TestARestartOfEtcdrollExcusesNoOtherFault(t *testing.T) {
	secondIsDown := restartingEtcd2(rollout.PhaseRolling, nil)
	secondIsDown.members[1] = secondIsDown.members[2]
	for name, cluster := range map[string]*testCluster{"a second member is down": secondIsDown, "halted": restartingEtcd2(rollout.PhaseHalted, nil)} {
		if _, findings := propose(t, cluster, asManifest(withArguments("--log-level=debug"))); findings == "" {
			t.Errorf("%s: %s", name, cluster.out.String())
		}
	}
}

func TestAnApplyLeavesTheVariablesOfAnotherToolInTheirPlaces(t *testing.T) {
	const fields = `{"f:spec":{"f:template":{"f:spec":{"f:containers":{"k:{\"name\":\"etcd\"}":{"f:env":{
		"k:{\"name\":\"X\"}":{".":{},"f:name":{}}, "k:{\"name\":\"Y\"}":{".":{},"f:name":{}}}}}}}}}`
	withVariables := func(names ...string) func(*appsv1.StatefulSet) {
		return withEtcd(func(c *corev1.Container) {
			for _, name := range names {
				c.Env = append(c.Env, corev1.EnvVar{Name: name})
			}
		})
	}
	live := newStatefulSet(markConverged, withVariables("A", "Y", "X", "B"))
	live.ManagedFields = []metav1.ManagedFieldsEntry{{
		Manager: "kubectl-set", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "apps/v1",
		FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(fields),
	}}
	for manifest, pods := range map[string]int{asManifest(withVariables("A", "B")): 0, asManifest(withVariables("B", "A")): 3} {
		if p, _ := propose(t, newTestCluster(withPods(live, oldRevision)...), manifest); len(p.PodsToReplace) != pods {
			t.Errorf("want %d pods: %+v", pods, p)
		}
	}
}

func TestAnApplyKeepsWhatAnotherToolHasAdded(t *testing.T) {
	const fields = `{"f:spec":{"f:template":{"f:metadata":{"f:annotations":{"f:reloaded":{}}},
		"f:spec":{"f:containers":{"k:{\"name\":\"etcd\"}":{"f:env":{"k:{\"name\":\"HASH\"}":{".":{},"f:name":{},"f:value":{}}}}}}}}}`
	for manager, changes := range map[string]int{"Reloader": 0, "helm": 2} {
		live := newStatefulSet(markConverged, withEtcd(func(c *corev1.Container) { c.Env = []corev1.EnvVar{{Name: "HASH", Value: "1"}} }))
		live.Spec.Template.Annotations = map[string]string{"reloaded": "now"}
		live.ManagedFields = []metav1.ManagedFieldsEntry{{
			Manager: manager, Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "apps/v1", FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(fields),
		}}
		if p, _ := propose(t, newTestCluster(withPods(live, oldRevision)...), asManifest()); len(p.Changes) != changes || len(p.PodsToReplace) > 0 != (changes > 0) {
			t.Errorf("%s: %+v", manager, p)
		}
	}
}

func TestPlanPrintsTheResumeCommandOnce(t *testing.T) {
	paused := func(set *appsv1.StatefulSet) { set.Annotations[keys.AnnotationPaused] = "true" }
	reported := func(set *appsv1.StatefulSet) {
		set.Annotations[keys.AnnotationPhase], set.Annotations[keys.AnnotationReason] = "Paused", "Paused"
	}
	for name, changes := range map[string][]func(*appsv1.StatefulSet){
		"just paused": {changeTemplate, paused}, "paused": {changeTemplate, paused, reported}, "paused when idle": {markConverged, paused},
		"halted": {markHalted}, "halted and paused": {markHalted, paused},
	} {
		cluster := newTestCluster(withPods(newStatefulSet(changes...), oldRevision)...)
		cluster.run(t, "plan", "etcd")
		lines := slices.DeleteFunc(strings.Split(cluster.out.String(), "\n"), func(line string) bool { return !strings.Contains(line, "etcdroll resume") })
		if len(lines) != 1 {
			t.Errorf("%s: %s", name, cluster.out.String())
		}
	}
}

func TestAMarkThatOnlyTheLiveClaimTemplateHasIsAWarningUnlessTheManifestHasDroppedIt(t *testing.T) {
	marked := func(set *appsv1.StatefulSet) {
		claim := &set.Spec.VolumeClaimTemplates[0]
		claim.Labels, claim.Annotations = map[string]string{"backup": "daily"}, map[string]string{"team": "storage"}
	}
	for applied, want := range map[string]string{"": "", asManifest(): "", asManifest(marked): "ImmutableField"} {
		live := newStatefulSet(markConverged, marked)
		live.Annotations[corev1.LastAppliedConfigAnnotation] = strings.TrimSuffix(applied, "---\n")
		p, findings := propose(t, newTestCluster(withPods(live, oldRevision)...), asManifest())
		if findings != want || want == "" && len(p.Warnings) != 2 {
			t.Errorf("findings %q, warnings %q, after the manifest %s", findings, p.Warnings, applied)
		}
	}
	if got := against(t, asManifest(), asManifest(marked, func(set *appsv1.StatefulSet) { set.UID = uid })); got.code != plugin.ExitStop {
		t.Errorf("without a cluster: %s", got.out)
	}
}

func TestAManifestIsRefusedForItsMistakesAndNotForMembersOutOfReach(t *testing.T) {
	for verdict, change := range map[string]func(*appsv1.StatefulSet){
		"db/etcd: not checked in full": withArguments("--log-level=debug"),
		"db/etcd: do not apply this":   func(set *appsv1.StatefulSet) { set.Spec.ServiceName = "other" },
	} {
		cluster := clusterWithEtcdroll(newStatefulSet(markConverged))
		for i := range cluster.members {
			cluster.members[i] = snapshot.Member{Problem: snapshot.Unreachable}
		}
		cluster.in.WriteString(asManifest(change))
		code, _ := cluster.run(t, "plan", "-f", "-")
		if text := cluster.out.String(); code != plugin.ExitStop || !strings.HasPrefix(text, verdict) {
			t.Errorf("want %q, got exit code %d: %s", verdict, code, text)
		}
	}
}

func TestACommandThatReachesNoMemberSaysWhyOnceAndBlamesNone(t *testing.T) {
	const why = "cannot create resource pods/portforward"
	for name, test := range map[string]struct {
		set     *appsv1.StatefulSet
		command string
		code    int
	}{
		"a manifest":          {newStatefulSet(markConverged), "plan -f -", plugin.ExitStop},
		"plan at rest":        {newStatefulSet(markConverged), "plan etcd", plugin.ExitDone},
		"plan of a rollout":   {newStatefulSet(changeTemplate), "plan etcd", plugin.ExitStop},
		"plan during a step":  {restartingEtcd2(rollout.PhaseRolling, nil).getStatefulSet(t), "plan etcd", plugin.ExitStop},
		"status at rest":      {newStatefulSet(markConverged), "status etcd", plugin.ExitDone},
		"status in a rollout": {newStatefulSet(changeTemplate), "status etcd", plugin.ExitDone},
		"before an adoption":  {unmanagedStatefulSet(), "adopt etcd", plugin.ExitStop},
	} {
		cluster := clusterWithEtcdroll(test.set)
		for i := range cluster.members {
			cluster.members[i] = snapshot.Member{Problem: snapshot.Unreachable, Detail: "Status: " + why}
		}
		cluster.in.WriteString(asManifest(withArguments("--log-level=debug")))
		code, text := cluster.run(t, strings.Fields(test.command)...)
		text = words(cluster) + text
		claims := regexp.MustCompile(`did not answer|state of its members|would roll this out|cannot continue`)
		if code != test.code || strings.Count(text, why) != 1 || claims.MatchString(text) {
			t.Errorf("%s: exit code %d: %s", name, code, text)
		}
	}
}

func TestPlanShowsNoNextStepWhileTheFunctionIsBlind(t *testing.T) {
	for _, reason := range []rollout.Reason{rollout.ReasonNoMemberAnswers, rollout.ReasonMemberUnreachable} {
		set := newStatefulSet(changeTemplate, reportedAs(rollout.PhaseBlocked, reason, "etcd-0 did not answer"))
		set.Annotations[keys.AnnotationRollout] = fmt.Sprintf(
			`{"uid":"uid-set","seq":3,"target":%q,"blind":{"checked":"2026-11-30T11:59:55Z"}}`, newRevision)
		cluster := clusterWithEtcdroll(set)
		code, _ := cluster.run(t, "plan", "etcd")
		out := words(cluster)
		if code != plugin.ExitStop || !strings.Contains(out, "("+string(reason)+")") || regexp.MustCompile(`next step| pass`).MatchString(out) {
			t.Errorf("exit code %d: %s", code, cluster.out.String())
		}
	}
}
