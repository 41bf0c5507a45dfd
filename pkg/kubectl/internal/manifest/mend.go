package manifest

import (
	"cmp"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Mended names the first value that ObjectsBefore has replaced in each object that may matter to the StatefulSet, itself
// included.
func (o Objects) Mended(set *appsv1.StatefulSet) []string {
	return o.notesFor(set, func(e *entry) string { return e.mended })
}

// mend reports whether it has removed the faults of the object, which it can only if the newer side has it without one.
// Of a key that is given twice, the parser has already kept the last value, as kubectl does.
func (o *Objects) mend(e *entry, u *unstructured.Unstructured, twice []safetext.KeyTwice) bool {
	repaired := o.newer[e.id]
	// The values of a Secret may be encrypted, which is no fault.
	if repaired == nil || repaired.fault != nil || e.kind == kindSecret {
		return false
	}
	_, _, fault := convert(e.kind, u.Object)
	fault = cmp.Or(fault, checkCounts(u))
	if len(twice) > 0 {
		fault = twice[0]
	}
	if fault == nil {
		return false
	}
	model, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(repaired.object) // objects of Kubernetes always convert
	fits := func(value any) bool {
		fields, _ := value.(map[string]any)
		return converts(e.kind, fields) && checkCounts(&unstructured.Unstructured{Object: fields}) == nil
	}
	u.Object, _ = withoutMisfits(u.Object, model, fits).(map[string]any)
	e.mended = noteText("%s: %s: %v", e.place, e.id, fault)
	return true
}

// withoutMisfits replaces each innermost part that does not fit with the same part of the model. fits is as in misfit.
func withoutMisfits(value, model any, fits func(any) bool) any {
	if fits(value) {
		return value
	}
	if fields, isMap := value.(map[string]any); isMap && fits(map[string]any{}) {
		others, _ := model.(map[string]any)
		for key := range fields {
			fields[key] = withoutMisfits(fields[key], others[key], func(v any) bool { return fits(map[string]any{key: v}) })
		}
		return fields
	}
	if items, isList := value.([]any); isList && fits([]any{}) {
		others, _ := model.([]any)
		fitsItem := func(v any) bool { return fits([]any{v}) }
		for i, item := range items {
			if !fitsItem(item) {
				items[i] = withoutMisfits(item, counterpart(others, item, i), fitsItem)
			}
		}
		return items
	}
	return model
}

// counterpart finds an item of a list by its name, or else by its index. It returns nil if there is none.
func counterpart(list []any, item any, index int) any {
	nameOf := func(item any) string {
		fields, _ := item.(map[string]any)
		name, _ := fields["name"].(string)
		return name
	}
	name := nameOf(item)
	for i, other := range list {
		if nameOf(other) == name && (name != "" || i == index) {
			return other
		}
	}
	return nil
}
