package fn

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// followRefusal is called after a conflict. If the StatefulSet differs from the observed one only by a stored refusal of an
// eviction, it puts the present one into the observation, and returns true: the decision still holds, and can be written.
//
// Behind a broker, each refused request is stored. With several drains, that happens more often than a check of the
// members can finish beside a sick one, so a decision that began again each time would never be written.
func (h *Handler) followRefusal(ctx context.Context, observed *observe.Observation) bool {
	before := observed.Object
	present, _, err := h.Observer.API.GetStatefulSet(ctx, before.Namespace, before.Name)
	if err != nil || present.Annotations[keys.AnnotationEvictionRefused] == before.Annotations[keys.AnnotationEvictionRefused] {
		return false
	}
	if !equality.Semantic.DeepEqual(withoutRefusal(present), withoutRefusal(before)) {
		return false
	}
	observed.Object = present
	return true
}

// withoutRefusal also leaves out what the API server changes with each write.
func withoutRefusal(set *appsv1.StatefulSet) *appsv1.StatefulSet {
	set = set.DeepCopy()
	delete(set.Annotations, keys.AnnotationEvictionRefused)
	set.ResourceVersion, set.ManagedFields = "", nil
	return set
}
