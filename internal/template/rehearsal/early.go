package rehearsal

import (
	"cmp"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/utils/ptr"
)

// This file is about a trial days before the member stops. A node that an autoscaler added for it would be gone by then. So
// the pod requests nothing, and names the member's node, which no new node could replace.

// The places of such a pod.
const (
	placeEarly        = "early"
	placeEarlyLeaving = "early-leaving" // the new template does not select this node
)

func (b *builder) placeEarly() {
	b.extra.Annotations[annotationPlace], b.extra.Annotations[annotationPlacedFor] = placeEarly, placedFor(b.Pod)
	pod := &b.extra.Spec
	limitRequests(pod, b.template, nil)
	pod.NodeSelector = nil
	pod.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: byName(corev1.NodeSelectorOpIn, b.Pod.Spec.NodeName)}}
	if b.isLeaving {
		b.extra.Annotations[annotationPlace] = placeEarlyLeaving
		pod.Tolerations = slices.Clone(b.Pod.Spec.Tolerations)
	}
}

// leavesNode compares the selectors if the node cannot be read.
func (f Facts) leavesNode() bool {
	template := &f.Set.Spec.Template.Spec
	if f.Node != nil {
		return !nodeAccepts(f.Node, template, nil)
	}
	selectors := func(spec *corev1.PodSpec) []any {
		return []any{spec.NodeSelector, ptr.Deref(spec.Affinity, corev1.Affinity{}).NodeAffinity}
	}
	return !equality.Semantic.DeepEqual(selectors(template), selectors(&f.Pod.Spec))
}

func (r *reading) isEarly() bool {
	place := r.template().Annotations[annotationPlace]
	return place == placeEarly || place == placeEarlyLeaving
}

var otherArchitecture = regexp.MustCompile(`exec format error`)

// forEarlyTrial gives up where a rehearsal would look for another node. On a node that the member will leave, only a final
// failure counts: the new nodes may have another architecture, runtime, or access to a registry.
func (r *reading) forEarlyTrial(result Result) Result {
	place := r.template().Annotations[annotationPlace]
	fails := result.State == Stuck || result.State == Failed
	isProof := result.Final && !otherArchitecture.MatchString(result.Words)
	switch {
	case !r.isEarly():
		return result
	case result.State == WaitsForNode, result.place != "":
		return Result{State: Skipped, Words: "the member's node does not take the extra pod"}
	case place == placeEarlyLeaving && fails && !isProof:
		why := cmp.Or(result.Words, "no reason given")
		return Result{State: Skipped, Words: "it does not pass on the member's present node, which the new template leaves (" + why + ")"}
	}
	return result
}
