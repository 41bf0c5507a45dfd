package patch

import (
	"cmp"
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
)

// ForWrite turns the write of a decision into one request.
//
// Invariant: the patch contains the UID and the resourceVersion of the observed
// StatefulSet. So the API server refuses it if the StatefulSet has changed since.
func ForWrite(set *appsv1.StatefulSet, w *rollout.Write) (Patch, error) {
	annotations, err := AnnotationsFor(w)
	if err != nil {
		return Patch{}, err
	}
	if w.Record.Refused == stored.OverrideDigest(set.Annotations) {
		annotations[keys.AnnotationRefusedRevision] = w.Record.Target
		if override := set.Annotations[keys.AnnotationOverride]; override != "" {
			annotations[keys.AnnotationRefusedDespite] = override
		}
	}
	lastEviction := cmp.Or(w.Record.Eviction, &rollout.Eviction{}).At
	if !w.Record.Done && stored.RefusalWithin(0, set.Annotations, lastEviction) != nil { // no eviction has followed it
		delete(annotations, keys.AnnotationEvictionRefused)
	}
	if w.CurrentRevision != "" {
		return CurrentRevision(set, annotations, w.CurrentRevision)
	}
	metadata := map[string]any{"annotations": annotations}
	// The partition goes in the same request: once the annotations show the end of the rollout, a tool such as Argo CD
	// may apply its own partition, and must get no conflict.
	var givenUp []fieldpath.Path
	if w.GiveUpPartitionOwnership {
		givenUp = append(givenUp, ownership.Partition)
	}
	if owners, changed := ownership.Anchored(set, keys.FieldManager, givenUp...); changed {
		metadata["managedFields"] = owners
	}
	if w.SetPartition {
		return merge(set, metadata, "spec", SpecWithPartition(w.Partition))
	}
	return merge(set, metadata, "spec", nil)
}

// CurrentRevision sets that field of the status. The subresource accepts annotations too, so this is still one write.
func CurrentRevision(set *appsv1.StatefulSet, annotations map[string]any, revision string) (Patch, error) {
	p, err := merge(set, map[string]any{"annotations": annotations}, "status", map[string]any{"currentRevision": revision})
	p.Subresource = "status"
	return p, err
}

// Owners replaces the managedFields. No value changes.
func Owners(set *appsv1.StatefulSet, entries []metav1.ManagedFieldsEntry) (Patch, error) {
	return merge(set, map[string]any{"managedFields": entries}, "spec", nil)
}

// SpecWithPartition is the part of a merge patch that sets the partition of a StatefulSet.
func SpecWithPartition(partition int) map[string]any {
	return map[string]any{"updateStrategy": map[string]any{"rollingUpdate": map[string]any{"partition": partition}}}
}

// Merge changes annotations and parts of the spec. An annotation with the value nil
// is removed.
func Merge(set *appsv1.StatefulSet, annotations, spec map[string]any) (Patch, error) {
	return merge(set, map[string]any{"annotations": annotations}, "spec", spec)
}

func merge(set *appsv1.StatefulSet, metadata map[string]any, part string, fields map[string]any) (Patch, error) {
	metadata["resourceVersion"], metadata["uid"] = set.ResourceVersion, set.UID
	body := map[string]any{"metadata": metadata}
	if fields != nil {
		body[part] = fields
	}
	text, err := json.Marshal(body)
	return Patch{Type: types.MergePatchType, Body: text}, err
}

// AnnotationsFor returns the new values of all annotations of etcdroll; nil removes one.
// Each write sets all of them, so that no outdated one remains.
func AnnotationsFor(w *rollout.Write) (map[string]any, error) {
	record, err := stored.EncodeRecord(w.Record)
	if err != nil {
		return nil, err
	}
	annotations := map[string]any{
		keys.AnnotationRollout: record, keys.AnnotationEvictionRefused: nil, keys.AnnotationRefusedRevision: nil, keys.AnnotationRefusedDespite: nil,
	}
	others := stored.StatusAnnotations(w.Status)
	others[keys.AnnotationHistory] = stored.EncodeHistory(w.Record.History)
	for name, value := range others {
		annotations[name] = value
		if value == "" {
			annotations[name] = nil
		}
	}
	if w.ClearLastMemberApproval {
		annotations[keys.AnnotationLastMemberApproved] = nil
	}
	if w.ClearWindowWaiver {
		annotations[keys.AnnotationWindowWaived] = nil
	}
	if w.ClearResume {
		annotations[keys.AnnotationResume] = nil
	}
	return annotations, nil
}

// WritesAnnotation reports whether roll-fn writes the annotation with this key.
func WritesAnnotation(key string) bool {
	annotations, _ := AnnotationsFor(&rollout.Write{}) // an empty record can always be encoded
	_, found := annotations[key]
	return found
}

// Patch is a change to the StatefulSet, as the API server accepts it.
type Patch struct {
	Type types.PatchType
	Body []byte

	Subresource string // "" for the StatefulSet itself
}
