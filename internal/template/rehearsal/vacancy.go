package rehearsal

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"
)

// Vacancy works out where a pod could run, for a caller that cannot let the scheduler try. It knows the common rules
// only, so the scheduler can still turn the pod away from a node against which nothing speaks here.
type Vacancy struct {
	Pod    *corev1.Pod
	Nodes  []corev1.Node
	Others []corev1.Pod // that will still hold a node when Pod is created
}

// Selects says that the pod's template allows the node by its name and labels.
func (v Vacancy) Selects(node *corev1.Node) bool {
	if name := v.Pod.Spec.NodeName; name != "" && name != node.Name {
		return false
	}
	matches, err := nodeaffinity.GetRequiredNodeAffinity(v.Pod).Match(node)
	return err == nil && matches
}

// Objection says why the node would not take the pod, or returns "".
func (v Vacancy) Objection(node *corev1.Node) string {
	skews := func(c corev1.TopologySpreadConstraint) bool { return v.skews(c, node) }
	switch {
	case !v.Selects(node):
		return "not selected by the template"
	case v.Pod.Spec.NodeName != "": // the scheduler is not asked
		return ""
	case !nodeAccepts(node, &v.Pod.Spec, nil):
		return "cordoned or tainted"
	case v.isRepelledFrom(node):
		return "ruled out by the pod's anti-affinity"
	case slices.ContainsFunc(requiredSpread(&v.Pod.Spec), skews):
		return "ruled out by topologySpreadConstraints"
	case !v.hasRoomOn(node):
		return "no room for the pod's requests"
	}
	return ""
}

// CanUse says that the volume is within reach of the node.
func CanUse(node *corev1.Node, volume *corev1.PersistentVolume) bool {
	nodes := nodesOf(volume)
	if nodes == nil {
		return true
	}
	matches, err := scheduling.MatchNodeSelectorTerms(node, nodes)
	return err != nil || matches
}

func (v Vacancy) hasRoomOn(node *corev1.Node) bool {
	free := node.Status.Allocatable
	for i := range v.Others {
		if other := &v.Others[i].Spec; other.NodeName == node.Name && !v.mayPreempt(other) {
			free = beyond(free, requestsOf(other))
		}
	}
	return len(beyond(requestsOf(&v.Pod.Spec), free)) == 0
}

// mayPreempt is true if the priority of the pod's class is not known.
func (v Vacancy) mayPreempt(other *corev1.PodSpec) bool {
	own := v.Pod.Spec
	if own.Priority == nil && own.PriorityClassName != "" {
		return other.PriorityClassName != own.PriorityClassName
	}
	return ptr.Deref(own.Priority, 0) > ptr.Deref(other.Priority, 0)
}

func (v Vacancy) isRepelledFrom(node *corev1.Node) bool {
	rules := ptr.Deref(ptr.Deref(v.Pod.Spec.Affinity, corev1.Affinity{}).PodAntiAffinity, corev1.PodAntiAffinity{})
	return slices.ContainsFunc(rules.RequiredDuringSchedulingIgnoredDuringExecution, func(t corev1.PodAffinityTerm) bool {
		isOwnNamespace := len(t.Namespaces) == 0 || slices.Contains(t.Namespaces, v.Pod.Namespace)
		if !isOwnNamespace || t.NamespaceSelector.Size() > 0 || len(t.MismatchLabelKeys) > 0 {
			return false
		}
		domain, hasDomain := node.Labels[t.TopologyKey]
		return hasDomain && v.countBy(t.TopologyKey, v.selector(t.LabelSelector, t.MatchLabelKeys), v.Nodes)[domain] > 0
	})
}

// skews counts as the scheduler does. By default, a cordoned node is a domain too, and can block all others.
func (v Vacancy) skews(c corev1.TopologySpreadConstraint, node *corev1.Node) bool {
	domain, hasDomain := node.Labels[c.TopologyKey]
	if !hasDomain {
		return true
	}
	const honor, ignore = corev1.NodeInclusionPolicyHonor, corev1.NodeInclusionPolicyIgnore
	eligible := slices.DeleteFunc(slices.Clone(v.Nodes), func(n corev1.Node) bool {
		isUnselected := ptr.Deref(c.NodeAffinityPolicy, honor) == honor && !v.Selects(&n)
		isTainted := !nodeAccepts(&n, &corev1.PodSpec{Tolerations: v.Pod.Spec.Tolerations}, nil)
		return isUnselected || isTainted && ptr.Deref(c.NodeTaintsPolicy, ignore) == honor
	})
	selector := v.selector(c.LabelSelector, c.MatchLabelKeys)
	counts := v.countBy(c.TopologyKey, selector, eligible)
	here, least := counts[domain], counts[domain]
	for _, count := range counts {
		least = min(least, count)
	}
	if len(counts) < int(ptr.Deref(c.MinDomains, 1)) {
		least = 0
	}
	if selector.Matches(labels.Set(v.Pod.Labels)) {
		here++
	}
	return here-least > int(c.MaxSkew)
}

func (v Vacancy) selector(s *metav1.LabelSelector, matchKeys []string) labels.Selector {
	s = s.DeepCopy()
	for _, key := range matchKeys {
		if value, has := v.Pod.Labels[key]; has && s != nil {
			s = metav1.AddLabelToSelector(s, key, value)
		}
	}
	selector, err := metav1.LabelSelectorAsSelector(s)
	if err != nil {
		return labels.Nothing()
	}
	return selector
}

// countBy counts the selected pods of the namespace for each value that the label has on these nodes.
func (v Vacancy) countBy(label string, selector labels.Selector, nodes []corev1.Node) map[string]int {
	onNode, counts := map[string]int{}, map[string]int{}
	for i := range v.Others {
		if other := &v.Others[i]; other.Namespace == v.Pod.Namespace && selector.Matches(labels.Set(other.Labels)) {
			onNode[other.Spec.NodeName]++
		}
	}
	for i := range nodes {
		if domain, has := nodes[i].Labels[label]; has {
			counts[domain] += onNode[nodes[i].Name]
		}
	}
	return counts
}
