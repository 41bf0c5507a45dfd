package ownership

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// A tool that has created the StatefulSet owns its defaulted updateStrategy. When that tool moves to server-side apply,
// Kubernetes prunes the strategy with the partition in it, unless another manager owns the two objects around the
// partition. etcdroll keeps owning these anchors. They have no value of their own, so they cause no conflict.
var (
	updateStrategy = Partition[:2]
	rollingUpdate  = Partition[:3]
)

// Anchored returns the managedFields in which the manager owns the anchors, and none of the other fields.
func Anchored(set *appsv1.StatefulSet, manager string, without ...fieldpath.Path) (entries []metav1.ManagedFieldsEntry, changed bool) {
	if len(set.ManagedFields) == 0 { // the API server tracks no owners before the first apply
		return nil, false
	}
	anchors := fieldpath.NewSet(updateStrategy)
	if set.Spec.UpdateStrategy.RollingUpdate != nil {
		anchors.Insert(rollingUpdate)
	}
	return edit(set.ManagedFields, manager, anchors, fieldpath.NewSet(without...))
}

// Without returns the managedFields in which the manager owns none of these fields.
func Without(entries []metav1.ManagedFieldsEntry, manager string, fields ...fieldpath.Path) (_ []metav1.ManagedFieldsEntry, changed bool) {
	return edit(entries, manager, fieldpath.NewSet(), fieldpath.NewSet(fields...))
}

// Released returns the managedFields in which neither the function nor the plugin owns a part of the lock. The function's
// entry for the status goes too. It has one if it has set currentRevision before Kubernetes did.
func Released(entries []metav1.ManagedFieldsEntry, plugin string) (_ []metav1.ManagedFieldsEntry, changed bool) {
	kept := slices.DeleteFunc(slices.Clone(entries), func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == keys.FieldManager && e.Subresource != ""
	})
	ownedStatus := len(kept) < len(entries)
	kept, byFunction := Without(kept, keys.FieldManager, updateStrategy, rollingUpdate, Partition)
	kept, byPlugin := Without(kept, plugin, updateStrategy, rollingUpdate, Partition)
	return kept, ownedStatus || byFunction || byPlugin
}

// LostLabel says that a StatefulSet has lost its label other than by kubectl etcdroll remove, which releases the
// anchors. They outlive even kubectl replace, which drops all annotations.
func LostLabel(set metav1.Object) bool {
	isAnchored := func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == keys.FieldManager && OwnedFields(e).Has(updateStrategy)
	}
	return !keys.IsManaged(set.GetLabels()) && set.GetDeletionTimestamp() == nil && slices.ContainsFunc(set.GetManagedFields(), isAnchored)
}

func edit(entries []metav1.ManagedFieldsEntry, manager string, add, remove *fieldpath.Set) (result []metav1.ManagedFieldsEntry, changed bool) {
	isOwn := func(e metav1.ManagedFieldsEntry) bool { return e.Manager == manager && e.Subresource == "" }
	if !slices.ContainsFunc(entries, isOwn) {
		entries = append(slices.Clone(entries), metav1.ManagedFieldsEntry{
			Manager: manager, Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "apps/v1", FieldsType: "FieldsV1"})
	}
	for _, e := range entries {
		if isOwn(e) {
			before := OwnedFields(e)
			after := before.Difference(remove).Union(add)
			changed, e.FieldsV1 = changed || !after.Equals(before), FieldsV1(after) // the API server drops an empty entry
		}
		result = append(result, e)
	}
	return result, changed
}

// FieldsV1 is the opposite of OwnedFields.
func FieldsV1(fields *fieldpath.Set) *metav1.FieldsV1 {
	text, _ := fields.ToJSON() // paths that were read from JSON always encode
	return metav1.NewFieldsV1(string(text))
}
