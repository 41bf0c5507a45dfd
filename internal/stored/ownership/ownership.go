package ownership

import (
	"bytes"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Partition is the path of the partition field in a StatefulSet.
var Partition = fieldpath.MakePathOrDie("spec", "updateStrategy", "rollingUpdate", "partition")

// OtherOwners names the field managers besides etcdroll that own the partition. Such a tool may undo what etcdroll writes.
func OtherOwners(entries []metav1.ManagedFieldsEntry) (others []string) {
	for _, e := range entries {
		if e.Manager != keys.FieldManager && OwnedFields(e).Has(Partition) {
			others = append(others, safetext.OneLine(e.Manager, 80))
		}
	}
	slices.Sort(others)
	return slices.Compact(others)
}

// OwnedFields returns the fields that a field manager owns, or no fields if the entry is
// unreadable.
func OwnedFields(e metav1.ManagedFieldsEntry) *fieldpath.Set {
	fields := fieldpath.NewSet()
	if e.FieldsV1 == nil || fields.FromJSON(bytes.NewReader(e.FieldsV1.GetRawBytes())) != nil {
		return fieldpath.NewSet()
	}
	return fields
}
