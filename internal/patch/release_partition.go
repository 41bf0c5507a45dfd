package patch

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/etcdroll/etcdroll/internal/ownership"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// jsonPatchOperation is one change in a JSON patch (RFC 6902).
type jsonPatchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

// DisownPartition returns a patch after which this field manager no longer owns the partition
// field in managedFields. The value stays. The owner of the StatefulSet can then apply
// another value without force. owned is false if the manager does not own the field.
func DisownPartition(set *appsv1.StatefulSet, manager string) (patch Patch, owned bool, err error) {
	operations, owned := removeOwnership(set, manager)
	patch, err = jsonPatch(operations)
	return patch, owned, err
}

// patchThatGivesUpPartitionOwnership changes the annotations, and removes the partition from the fields that
// etcdroll owns. Both must happen at once: when the annotations say that the rollout has finished, a tool such as
// Argo CD may apply its own partition, and must get no conflict.
func patchThatGivesUpPartitionOwnership(set *appsv1.StatefulSet, changes map[string]any) (Patch, error) {
	operations, _ := removeOwnership(set, events.FieldManager)
	annotations := maps.Clone(set.Annotations)
	if annotations == nil {
		annotations = map[string]string{}
	}
	for name, value := range changes {
		if text, isText := value.(string); isText {
			annotations[name] = text
		} else {
			delete(annotations, name)
		}
	}
	// The patch replaces all annotations, because a JSON patch fails if it removes one that does not exist.
	return jsonPatch(append(operations, jsonPatchOperation{"add", "/metadata/annotations", annotations}))
}

// removeOwnership removes the partition from the fields that the manager owns. Then the owner of the
// StatefulSet can apply another partition without a conflict. Only a JSON patch can change one entry
// of managedFields. The patch sets the observed resourceVersion, so that the API server answers with a
// conflict if the StatefulSet has changed. (After a "test" operation it would answer "bad request".)
func removeOwnership(set *appsv1.StatefulSet, manager string) (operations []jsonPatchOperation, owned bool) {
	operations = []jsonPatchOperation{
		{"replace", "/metadata/resourceVersion", set.ResourceVersion},
		{"replace", "/metadata/uid", set.UID},
	}
	for i, entry := range set.ManagedFields {
		fields := ownership.OwnedFields(entry)
		if entry.Manager != manager || !fields.Has(ownership.Partition) {
			continue
		}
		rest, err := fields.Difference(fieldpath.NewSet(ownership.Partition)).ToJSON()
		if err != nil { // cannot happen, because the fields were read from JSON
			continue
		}
		operations = append(operations, jsonPatchOperation{"replace", "/metadata/managedFields/" + strconv.Itoa(i) + "/fieldsV1", json.RawMessage(rest)})
		owned = true
	}
	return operations, owned
}

// jsonPatch returns a JSON patch with these operations.
func jsonPatch(operations []jsonPatchOperation) (Patch, error) {
	text, err := json.Marshal(operations)
	if err != nil {
		return Patch{}, fmt.Errorf("encode patch: %w", err)
	}
	return Patch{Type: types.JSONPatchType, Body: text}, nil
}
