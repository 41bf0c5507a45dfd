package fn

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
)

// patchBody decodes the JSON of a merge patch.
func patchBody(t *testing.T, p patch.Patch) map[string]any {
	t.Helper()
	var m map[string]any
	if err := json.Unmarshal(p.Body, &m); err != nil {
		t.Fatal(err)
	}
	return m
}

// The API server refuses a patch with an old resourceVersion. So the patch must contain the observed
// one. It must change only the partition and the annotations of etcdroll.
// Case CG-02 in test/checks/cases.
func TestPatchFailsIfTheStatefulSetHasChanged(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	sendEvent(t, newHandler(cluster), divergedEvent())
	if len(cluster.patches) != 1 {
		t.Fatalf("the API server accepted %d writes", len(cluster.patches))
	}
	p := cluster.patches[0]
	if p.Type != types.MergePatchType {
		t.Fatalf("patch of type %s", p.Type)
	}
	m := patchBody(t, p)
	meta := m["metadata"].(map[string]any)
	if meta["resourceVersion"] != "10" || meta["uid"] != string(fixture.SetUID) {
		t.Errorf("resourceVersion %v, uid %v", meta["resourceVersion"], meta["uid"])
	}
	want := map[string]any{"updateStrategy": map[string]any{"rollingUpdate": map[string]any{"partition": 2.0}}}
	if diff := cmp.Diff(want, m["spec"]); diff != "" {
		t.Error("changes of the spec: ", diff)
	}
	annotations := meta["annotations"].(map[string]any)
	// A new rollout begins, so the results of the last one must be removed.
	for _, key := range []string{keys.AnnotationConverged, keys.AnnotationConvergedRevision, keys.AnnotationHaltID, keys.AnnotationHaltedRevision} {
		if value, has := annotations[key]; !has || value != nil {
			t.Errorf("%s is not removed: %v", key, value)
		}
	}
	for key := range annotations {
		if !strings.HasPrefix(key, keys.Prefix) {
			t.Errorf("annotation %s is not ours", key)
		}
	}
	if _, has := annotations[keys.AnnotationResume]; has {
		t.Error("the user's resume annotation was changed, but there was nothing to resume")
	}
}

// A person has damaged the annotation with the history of the rollouts. etcdroll logs this, and
// takes the next step all the same. The write of this step replaces the history.
func TestADamagedHistoryIsReplacedByTheNextStep(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.StatefulSet.Annotations[keys.AnnotationHistory] = `[{"started":"Saturday"}]`
	h := newHandler(cluster)
	var log bytes.Buffer
	h.Observer.Log = slog.New(slog.NewTextHandler(&log, nil))
	sendEvent(t, h, divergedEvent())
	if len(cluster.patches) != 1 || partition(cluster.StatefulSet) != mayReplaceEtcd2 {
		t.Errorf("%d writes, partition %d", len(cluster.patches), partition(cluster.StatefulSet))
	}
	if value, has := cluster.StatefulSet.Annotations[keys.AnnotationHistory]; has {
		t.Errorf("the history is still %s", value)
	}
	if !strings.Contains(log.String(), keys.AnnotationHistory) {
		t.Errorf("the log does not say which annotation is damaged: %s", log.String())
	}
}

// After a rollout, etcdroll removes the partition from the fields that it owns, so that the next
// kubectl apply --server-side has no conflict. All other owners, fields and annotations stay.
func TestAfterARolloutEtcdrollGivesUpOnlyThePartitionField(t *testing.T) {
	onlyPartition := `{"f:spec":{"f:updateStrategy":{"f:rollingUpdate":{"f:partition":{}}}}}`
	withAnnotation := `{"f:metadata":{"f:annotations":{"f:etcdroll.dev/phase":{}}},"f:spec":{"f:updateStrategy":{"f:rollingUpdate":{"f:partition":{}}}}}`
	withOtherFields := `{"f:spec":{"f:replicas":{},"f:updateStrategy":{"f:rollingUpdate":{"f:partition":{},"f:maxUnavailable":{}}}}}`
	entry := func(manager, fields string) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{Manager: manager, FieldsV1: metav1.NewFieldsV1(fields)}
	}
	set := newStatefulSet(3)
	set.Annotations = map[string]string{"theirs": "kept", keys.AnnotationPhase: "Rolling", keys.AnnotationReason: "x"}
	set.ManagedFields = []metav1.ManagedFieldsEntry{entry("kubectl", onlyPartition), entry(keys.FieldManager, withAnnotation), entry(keys.FieldManager, withOtherFields)}
	p, err := patch.ForWrite(set, &rollout.Write{GiveUpPartitionOwnership: true, Record: rollout.Record{Seq: 4}, Status: rollout.Status{Phase: rollout.PhaseConverged}})
	if err != nil || p.Type != types.MergePatchType {
		t.Fatal(p.Type, err)
	}
	cluster := newFakeCluster(3)
	cluster.StatefulSet = set
	if err := cluster.PatchSet(t.Context(), "db", "etcd", p); err != nil {
		t.Fatal(err)
	}
	var owned []string
	for _, e := range cluster.StatefulSet.ManagedFields {
		owned = append(owned, e.FieldsV1.GetRawString())
	}
	want := []string{onlyPartition,
		`{"f:metadata":{"f:annotations":{"f:etcdroll.dev/phase":{}}},"f:spec":{"f:updateStrategy":{".":{},"f:rollingUpdate":{}}}}`,
		`{"f:spec":{"f:replicas":{},"f:updateStrategy":{".":{},"f:rollingUpdate":{".":{},"f:maxUnavailable":{}}}}}`}
	if diff := cmp.Diff(want, owned); diff != "" {
		t.Error(diff)
	}
	if cluster.StatefulSet.Annotations["theirs"] != "kept" || cluster.StatefulSet.Annotations[keys.AnnotationPhase] != "Converged" || cluster.StatefulSet.Annotations[keys.AnnotationReason] != "" {
		t.Errorf("annotations %v", cluster.StatefulSet.Annotations)
	}
	// The StatefulSet has changed since etcdroll read it, so the patch is out of date.
	if err := cluster.PatchSet(t.Context(), "db", "etcd", p); !apierrors.IsConflict(err) {
		t.Errorf("a second time, the same patch gives %v, want a conflict", err)
	}
}

func TestResumeAnnotationIsRemovedAfterResuming(t *testing.T) {
	set := newStatefulSet(3)
	p, err := patch.ForWrite(set, &rollout.Write{ClearResume: true})
	if err != nil {
		t.Fatal(err)
	}
	annotations := patchBody(t, p)["metadata"].(map[string]any)["annotations"].(map[string]any)
	if value, has := annotations[keys.AnnotationResume]; !has || value != nil { // null removes the annotation
		t.Errorf("resume: %v", value)
	}
}

// The StatefulSet may have been deleted and created again since etcdroll read it, so etcdroll must read it again.
// Here the first write finds no StatefulSet, the second one has a conflict, and the third one succeeds.
func TestMissingStatefulSetCountsAsAConflict(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Fails["patch statefulset"] = []error{notFound("statefulsets", "etcd"), apierrors.NewConflict(schema.GroupResource{}, "etcd", errors.New("x"))}
	sendEvent(t, newHandler(cluster), divergedEvent())
	if cluster.Probes != 3 || len(cluster.patches) != 1 {
		t.Errorf("%d patches accepted; calls %v", len(cluster.patches), cluster.Calls)
	}
}

// The admission policy lets the function change exactly these annotations. An annotation that is
// missing there would stop all rollouts.
func TestTheAdmissionPolicyAllowsTheFunctionsAnnotations(t *testing.T) {
	var everything rollout.Write // with each switch on, also those that are added later
	for _, field := range reflect.ValueOf(&everything).Elem().Fields() {
		if field.Kind() == reflect.Bool {
			field.SetBool(true)
		}
	}
	written, err := patch.AnnotationsFor(&everything)
	if err != nil {
		t.Fatal(err)
	}
	policy, err := os.ReadFile("../../config/components/function-changes/policy.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(policy), "name: mayChange")
	list, _, _ = strings.Cut(list, "validations:")
	if diff := cmp.Diff(slices.Sorted(maps.Keys(written)), regexp.MustCompile(`etcdroll\.dev/[a-z-]+`).FindAllString(list, -1)); diff != "" {
		t.Errorf("the function's annotations (-) and those of the policy (+) differ:\n%s", diff)
	}
}

func TestAStatefulSetThatAnEarlierVersionHasAdoptedGetsItsAnchorsInOneWrite(t *testing.T) {
	cluster := newFakeCluster(3)
	handler := newHandler(cluster)
	sendEvent(t, handler, divergedEvent(), preferReply)
	cluster.StatefulSet.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "creator", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:updateStrategy":{"f:rollingUpdate":{}}}}`)}}
	for range 2 {
		sendEvent(t, handler, divergedEvent(), preferReply)
	}
	owners := cluster.StatefulSet.ManagedFields
	if len(cluster.patches) != 2 || len(owners) != 2 || owners[1].FieldsV1.GetRawString() != `{"f:spec":{"f:updateStrategy":{".":{},"f:rollingUpdate":{}}}}` {
		t.Errorf("%d writes, and the owners %v", len(cluster.patches), owners)
	}
}
