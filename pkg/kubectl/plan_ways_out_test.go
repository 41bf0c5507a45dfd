package kubectl

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

func TestARefusalOfFilesHasTheWayOutThatFits(t *testing.T) {
	const recipe = "runbooks.md#recreate-the-statefulset"
	for name, c := range map[string]struct {
		edits       []string
		says, omits string
	}{
		"a larger volume":  {[]string{"20Gi", "30Gi"}, recipe, "snapshot"},
		"a new selector":   {[]string{"abels: {app: etcd}", "abels: {name: etcd}"}, recipe, "SelectorMismatch"},
		"another claim":    {[]string{"{name: data", "{name: disk"}, "other claims", recipe},
		"another Service":  {[]string{"serviceName: etcd", "serviceName: kv"}, "DNS names", recipe},
		"a downgrade":      {[]string{"3.6.16", "3.5.30"}, "etcdctl downgrade validate 3.5", "latest patch"},
		"a deep downgrade": {[]string{"3.6.16", "3.4.30"}, "snapshot that 3.4 has saved", "downgrade enable"},
	} {
		got := against(t, exampleWith(t, c.edits...), exampleWith(t))
		if got.code != plugin.ExitStop || !strings.Contains(got.out, c.says) || strings.Contains(got.out, c.omits) {
			t.Errorf("%s: %s", name, got.out)
		}
	}
}

func TestAnObjectThatTheFilesLackGetsOneNoteAndAWarningIfItIsNew(t *testing.T) {
	usual := against(t, exampleWith(t, "3.6.16", "3.6.17"), exampleWith(t)).proposals[0].Notes
	for _, source := range []string{"configMapRef", "secretRef"} {
		files := exampleWith(t, "        env:", "        envFrom: [{"+source+": {name: tuning}}]\n        env:")
		for warnings, older := range []string{strings.Replace(files, "3.6.16", "3.6.15", 1), exampleWith(t)} {
			p := against(t, files, older).proposals[0]
			notes := slices.DeleteFunc(p.Notes, func(note string) bool { return slices.Contains(usual, note) || slices.Contains(p.Warnings, note) })
			if len(notes) != 1 || !strings.Contains(notes[0], "tuning") || len(p.Warnings) != warnings {
				t.Errorf("%s: notes %q, warnings %q", source, notes, p.Warnings)
			}
		}
	}
}

func TestPlanRecallsWhatHasHappenedToATemplate(t *testing.T) {
	record := func(target, fields string) func(*appsv1.StatefulSet) {
		return func(set *appsv1.StatefulSet) {
			set.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":3,"target":"` + target + `",` + fields + "}"
		}
	}
	debug := withArguments("--log-level=debug")
	failed := newStatefulSet(changeTemplate, debug, record(newRevision, `"jobs":{"rehearsal":{"failure":"no such image"}}`))
	restored := newStatefulSet(markConverged, record(oldRevision, `"done":true,"startedRefused":{"cause":"DataMoves"}`))
	reverted := newStatefulSet(markConverged, record(oldRevision, `"done":true`))
	reverted.Annotations[keys.AnnotationHistory] = `[{"target":"` + newRevision +
		`","superseded":true,"stops":[{"phase":"Blocked","reason":"RehearsalFailed"}]}]`
	template, _ := json.Marshal(failed)
	revision := &appsv1.ControllerRevision{Data: runtime.RawExtension{Raw: template}, ObjectMeta: metav1.ObjectMeta{
		Namespace: "db", Name: newRevision, Labels: failed.Spec.Template.Labels,
		OwnerReferences: []metav1.OwnerReference{{UID: failed.UID, Controller: new(true)}},
	}}
	for name, c := range map[string]struct {
		live       *appsv1.StatefulSet
		flag, says string
		code       int
	}{
		"this template":    {failed, "--log-level=debug", "has failed: no such image", plugin.ExitDone},
		"another template": {failed, "--log-level=warn", "would roll this out", plugin.ExitDone},
		"after a revert":   {reverted, "--log-level=debug", "has failed: RehearsalFailed", plugin.ExitDone},
		"after a restore":  {restored, "--wal-dir=/var/lib/etcd/w", "#a-restore-has-started-a-refused", plugin.ExitStop},
	} {
		cluster := newTestCluster(append(withPods(c.live, oldRevision), revision)...)
		cluster.in.WriteString(asManifest(withArguments(c.flag)))
		code, _ := cluster.run(t, "plan", "-f", "-")
		if t.Log(cluster.out.String()); code != c.code || !strings.Contains(cluster.out.String(), c.says) {
			t.Errorf("%s: exit code %d", name, code)
		}
	}
}

func TestAnApplyKeepsEachKindOfFieldOfAnotherTool(t *testing.T) {
	const fields = `"f:template":{"f:spec":{"f:tolerations":{},"f:containers":{
		"k:{\"name\":\"etcd\"}":{"f:resources":{"f:limits":{".":{},"f:memory":{}}}},
		"k:{\"name\":\"logs\"}":{".":{},"f:name":{},"f:image":{}}}}}`
	add := func(set *appsv1.StatefulSet) {
		spec := &set.Spec.Template.Spec
		spec.Tolerations = []corev1.Toleration{{Key: "spot"}}
		spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
		spec.Containers = append(spec.Containers, corev1.Container{Name: "logs", Image: "logs:1"})
	}
	for name, c := range map[string]struct {
		operation       metav1.ManagedFieldsOperationType
		fields, applied string
		removed         int
	}{
		"a patch":                     {"Update", fields, "", 0},
		"a partial server-side apply": {"Apply", fields, "", 0},
		"the apply of a manifest":     {"Apply", `"f:selector":{},` + fields, "", 3},
		"the last manifest had them":  {"Update", fields, asManifest(add), 3},
	} {
		live := newStatefulSet(markConverged, add)
		live.Annotations[corev1.LastAppliedConfigAnnotation] = strings.TrimSuffix(c.applied, "---\n")
		live.ManagedFields = []metav1.ManagedFieldsEntry{{
			Manager: "tool", Operation: c.operation, APIVersion: "apps/v1",
			FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{` + c.fields + "}}"),
		}}
		if p, _ := propose(t, newTestCluster(withPods(live, oldRevision)...), asManifest()); len(p.Changes) != c.removed {
			t.Errorf("%s: %+v", name, p.Changes)
		}
	}
}
