package keys

// Place is where a key has its effect.
type Place struct {
	Field string // "label" or "annotation"
	Owner string // the object, in words
}

// TheStatefulSet is the Owner of most keys.
const TheStatefulSet = "the StatefulSet"

// Places has every label and annotation of etcdroll.
var Places = func() map[string]Place {
	places := map[string]Place{
		LabelManaged:           {"label", TheStatefulSet},
		AnnotationStatefulSet:  {"annotation", "the Secret"},
		AnnotationOnlyReviewed: {"annotation", "the Eviction"},
		AnnotationPermits:      {"annotation", "the triggers' Lease for evictions"},
	}
	for _, key := range []string{
		AnnotationConfig, AnnotationPaused, AnnotationRelease, AnnotationResume, AnnotationOverride, AnnotationWave,
		AnnotationPriority, AnnotationApproved, AnnotationPhase, AnnotationConvergedRevision, AnnotationConverged,
		AnnotationHaltedRevision, AnnotationHaltID, AnnotationReason, AnnotationMessage, AnnotationAuthentication,
		AnnotationRollout, AnnotationHistory, AnnotationEvictionRefused, AnnotationLastMemberApproved,
		AnnotationRefusedRevision, AnnotationRefusedDespite, AnnotationReplacing, AnnotationWindowWaived,
	} {
		places[key] = Place{"annotation", TheStatefulSet}
	}
	return places
}()
