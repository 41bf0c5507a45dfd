package fn

import (
	"context"
	"reflect"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// followRefusal is called after a conflict. If the StatefulSet has changed only by what a refused eviction writes, it puts
// the present one into the result, and returns true: the reading of the members still holds, and the write can be tried again.
//
// With several drains, refusals are written more often than a check of the members can finish beside a sick one. A
// decision that began again each time would come after the end of its request, or never.
func (h *Handler) followRefusal(ctx context.Context, result *Reconciliation) bool {
	observed := result.Observation
	before := observed.Object
	present, _, err := h.Observer.API.GetStatefulSet(ctx, before.Namespace, before.Name)
	if err != nil || !equality.Semantic.DeepEqual(withoutRefusal(present), withoutRefusal(before)) {
		return false
	}
	hasChanged := func(key string) bool { return present.Annotations[key] != before.Annotations[key] }
	if !hasChanged(keys.AnnotationRollout) {
		observed.Object = present
		return hasChanged(keys.AnnotationEvictionRefused)
	}
	// The other refusal has noted its request, or a doubt. An eviction is decided again with that record.
	record := stored.Read(present.Annotations).Record
	tookAStep := !reflect.DeepEqual(record.Step, observed.Record.Step) || !reflect.DeepEqual(record.Eviction, observed.Record.Eviction)
	if observed.Intent.Kind != roll.Evict || tookAStep {
		return false
	}
	observed.Object, observed.Record = present, record
	again := h.reconciliation(h.Observer.DecideAgain(ctx, observed))
	if again.Err != nil || overrules(again.Decision.Write, record) {
		return false
	}
	*result = *again
	return true
}

// overrules says that the write would change what the record has against the members. That takes a new reading, because
// the one behind the record may be the later one.
func overrules(w *rollout.Write, r rollout.Record) bool {
	return w != nil && (!reflect.DeepEqual(w.Record.Doubt, r.Doubt) || w.Record.Mismatch != r.Mismatch)
}

// withoutRefusal leaves out the annotations that a refusal may write, and what the API server changes with each write.
func withoutRefusal(set *appsv1.StatefulSet) *appsv1.StatefulSet {
	set = set.DeepCopy()
	delete(set.Annotations, keys.AnnotationEvictionRefused)
	delete(set.Annotations, keys.AnnotationRollout)
	set.ResourceVersion, set.ManagedFields = "", nil
	return set
}
