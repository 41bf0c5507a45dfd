package rehearsal

import (
	"cmp"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"
)

// place says where the pod runs and what it requests. The member still holds its place and its requests, which its
// successor will get. So the pod must not ask for them a second time, or a full cluster would block a sound change.
// nodeless.go is about a member that holds nothing.
//
// The pod names no PriorityClass, with which it could preempt a member. It still gets the cluster's default one.
// Admission refuses a pod whose preemptionPolicy differs from that of its class, so it cannot opt out.
func (b *builder) place() {
	pod := &b.extra.Spec
	affinity := ptr.Deref(b.template.Affinity, corev1.Affinity{})
	nodes := ptr.Deref(affinity.NodeAffinity, corev1.NodeAffinity{})
	required := &nodes.RequiredDuringSchedulingIgnoredDuringExecution
	pod.Affinity = &corev1.Affinity{NodeAffinity: &nodes}
	ofTemplate := *required
	for _, volume := range b.Volumes {
		*required = both(*required, nodesOf(&volume))
	}
	if b.template.NodeName != "" {
		b.skip("nodeName") // it bypasses the scheduler, which this pod does not
	}
	isClaim := func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil }
	hasClaim := slices.ContainsFunc(b.Pod.Spec.Volumes, isClaim) || len(b.Set.Spec.VolumeClaimTemplates) > 0
	if b.Volumes == nil && hasClaim {
		b.skip("the zone of the member's volume")
	}

	wanted := requestsOf(b.template)
	growth := beyond(wanted, requestsOf(&b.Pod.Spec))
	place := b.choosePlace(pod, wanted, growth)
	b.extra.Annotations[annotationPlace], b.extra.Annotations[annotationPlacedFor] = place, placedFor(b.Pod)
	if b.Pod.Spec.HostNetwork && !b.template.HostNetwork {
		b.extra.Annotations[annotationNeedsAddress] = "yes"
	}
	switch place {
	case placeStays, placeMayStay:
		limitRequests(pod, b.template, growth)
		if b.hasNewPodRules() {
			b.keepPodRules(pod, affinity)
		}
		*required = both(*required, byName(corev1.NodeSelectorOpIn, b.Pod.Spec.NodeName))
		nodes.PreferredDuringSchedulingIgnoredDuringExecution = nil
	case placeGuest:
		limitRequests(pod, b.template, nil)
		// The scheduler would choose the member's node again if that only lacks an address.
		*required = both(ofTemplate, byName(corev1.NodeSelectorOpNotIn, b.Pod.Spec.NodeName))
		b.skip("the member's own node, which has no room for the extra pod")
	default:
		limitRequests(pod, b.template, wanted)
		b.keepPodRules(pod, affinity)
		if !equality.Semantic.DeepEqual(*required, ofTemplate) {
			b.noteVolumeTerm(ofTemplate != nil || len(pod.NodeSelector) > 0)
		}
	}
	b.skipUnknowns(place, wanted)
	if *required == nil && nodes.PreferredDuringSchedulingIgnoredDuringExecution == nil {
		pod.Affinity.NodeAffinity = nil
	}
}

// nodeAccepts reports whether the node could take the pod if it were empty.
func nodeAccepts(node *corev1.Node, pod *corev1.PodSpec, requests corev1.ResourceList) bool {
	taints := slices.Clone(node.Spec.Taints)
	if node.Spec.Unschedulable {
		taints = append(taints, corev1.Taint{Key: corev1.TaintNodeUnschedulable, Effect: corev1.TaintEffectNoSchedule})
	}
	repels := slices.ContainsFunc(taints, func(t corev1.Taint) bool {
		return t.Effect != corev1.TaintEffectPreferNoSchedule &&
			!scheduling.TolerationsTolerateTaint(logr.Discard(), pod.Tolerations, &t, true)
	})
	matches, err := nodeaffinity.NewRequiredNodeAffinity(pod.NodeSelector, pod.Affinity).Match(node)
	return err == nil && matches && !repels && len(beyond(requests, node.Status.Allocatable)) == 0
}

// hasNewPodRules reports whether the template has rules that the node's labels and taints do not answer, and that the
// running pod has not met.
func (b *builder) hasNewPodRules() bool {
	rules := func(spec *corev1.PodSpec) []any {
		a := ptr.Deref(spec.Affinity, corev1.Affinity{})
		return []any{
			ptr.Deref(a.PodAffinity, corev1.PodAffinity{}).RequiredDuringSchedulingIgnoredDuringExecution,
			ptr.Deref(a.PodAntiAffinity, corev1.PodAntiAffinity{}).RequiredDuringSchedulingIgnoredDuringExecution,
			requiredSpread(spec), spec.RuntimeClassName,
		}
	}
	return !equality.Semantic.DeepEqual(rules(b.template), rules(&b.Pod.Spec))
}

func requiredSpread(spec *corev1.PodSpec) []corev1.TopologySpreadConstraint {
	return slices.DeleteFunc(slices.Clone(spec.TopologySpreadConstraints), func(c corev1.TopologySpreadConstraint) bool {
		return c.WhenUnsatisfiable != corev1.DoNotSchedule
	})
}

// keepPodRules gives the pod the template's rules about other pods, as they will apply when the member is gone.
func (b *builder) keepPodRules(pod *corev1.PodSpec, of corev1.Affinity) {
	if a := of.PodAffinity; a != nil && len(a.RequiredDuringSchedulingIgnoredDuringExecution) > 0 {
		// Kubernetes waives an affinity that no pod meets if the pod itself meets it. This one has no labels.
		b.skip("podAffinity")
	}
	if a := of.PodAntiAffinity.DeepCopy(); a != nil {
		adapt := func(t *corev1.PodAffinityTerm) {
			b.selectOthers(t.LabelSelector, t.MatchLabelKeys, t.MismatchLabelKeys)
			t.MatchLabelKeys, t.MismatchLabelKeys = nil, nil
		}
		for i := range a.RequiredDuringSchedulingIgnoredDuringExecution {
			adapt(&a.RequiredDuringSchedulingIgnoredDuringExecution[i])
		}
		for i := range a.PreferredDuringSchedulingIgnoredDuringExecution {
			adapt(&a.PreferredDuringSchedulingIgnoredDuringExecution[i].PodAffinityTerm)
		}
		pod.Affinity.PodAntiAffinity = a
	}
	for _, c := range b.template.TopologySpreadConstraints {
		b.selectOthers(c.LabelSelector, c.MatchLabelKeys, nil)
		c.MatchLabelKeys = nil
		pod.TopologySpreadConstraints = append(pod.TopologySpreadConstraints, c)
	}
}

// selectOthers takes the member out of a selector. It also fills in the keys that Kubernetes would look up in the
// labels of the successor.
func (b *builder) selectOthers(s *metav1.LabelSelector, matchKeys, mismatchKeys []string) {
	if s == nil { // selects nothing
		return
	}
	name := b.member.Pod.Meta.Name
	own := labels.Merge(b.Set.Spec.Template.Labels, labels.Set{
		appsv1.StatefulSetPodNameLabel:        name,
		appsv1.PodIndexLabel:                  name[strings.LastIndexByte(name, '-')+1:],
		appsv1.ControllerRevisionHashLabelKey: b.Set.Status.UpdateRevision,
	})
	add := func(operator metav1.LabelSelectorOperator, keys ...string) {
		for _, key := range keys {
			if value, has := own[key]; has {
				s.MatchExpressions = append(s.MatchExpressions,
					metav1.LabelSelectorRequirement{Key: key, Operator: operator, Values: []string{value}})
			}
		}
	}
	add(metav1.LabelSelectorOpIn, matchKeys...)
	add(metav1.LabelSelectorOpNotIn, mismatchKeys...)
	add(metav1.LabelSelectorOpNotIn, appsv1.StatefulSetPodNameLabel)
}

// nodesOf returns the nodes that can use the volume; nil for all. Older volumes name their zones only in a label.
func nodesOf(volume *corev1.PersistentVolume) *corev1.NodeSelector {
	if a := volume.Spec.NodeAffinity; a != nil && a.Required != nil {
		return a.Required
	}
	for _, key := range []string{corev1.LabelTopologyZone, corev1.LabelFailureDomainBetaZone} {
		if zones := volume.Labels[key]; zones != "" {
			return &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
				MatchExpressions: []corev1.NodeSelectorRequirement{
					{Key: corev1.LabelTopologyZone, Operator: corev1.NodeSelectorOpIn, Values: strings.Split(zones, "__")}},
			}}}
		}
	}
	return nil
}

func byName(operator corev1.NodeSelectorOperator, name string) *corev1.NodeSelector {
	return &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
		MatchFields: []corev1.NodeSelectorRequirement{
			{Key: metav1.ObjectNameField, Operator: operator, Values: []string{name}}},
	}}}
}

// both selects the nodes that a and b select. nil selects all nodes, and an empty term none.
func both(a, b *corev1.NodeSelector) *corev1.NodeSelector {
	if a == nil || b == nil {
		return cmp.Or(a, b).DeepCopy()
	}
	var terms []corev1.NodeSelectorTerm
	for _, x := range a.NodeSelectorTerms {
		for _, y := range b.NodeSelectorTerms {
			var term corev1.NodeSelectorTerm
			if len(x.MatchExpressions)+len(x.MatchFields) > 0 && len(y.MatchExpressions)+len(y.MatchFields) > 0 {
				term.MatchExpressions = slices.Concat(x.MatchExpressions, y.MatchExpressions)
				term.MatchFields = slices.Concat(x.MatchFields, y.MatchFields)
			}
			terms = append(terms, term)
		}
	}
	return &corev1.NodeSelector{NodeSelectorTerms: terms}
}
