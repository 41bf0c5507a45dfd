package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// budget reads the PodDisruptionBudgets of the pods. It is no error if etcdroll has no right to list them.
func (o *Observer) budget(ctx context.Context, s *Observation) (snapshot.Budget, error) {
	list, err := o.API.Budgets(ctx, s.Target.Namespace)
	if apierrors.IsForbidden(err) {
		return snapshot.Budget{Read: snapshot.No}, nil
	}
	if err != nil {
		return snapshot.Budget{}, fmt.Errorf("list poddisruptionbudgets in %s: %w", s.Target.Namespace, err)
	}
	isToEvict := func(p snapshot.Pod) bool { return s.Intent.Kind == roll.Evict && p.Exists && p.UID == s.Intent.PodUID }
	if i := slices.IndexFunc(s.Pods, isToEvict); i >= 0 {
		return budgetOfEviction(list, s.PodObjects[i]), nil
	}
	return BudgetOfRollout(list, s.Object, s.PodObjects), nil
}

// BudgetOfRollout says what the specs of the budgets mean for the StatefulSet. A pod that is missing may be nil.
func BudgetOfRollout(list []policyv1.PodDisruptionBudget, object *appsv1.StatefulSet, pods []*corev1.Pod) snapshot.Budget {
	set, b := ToSet(object), snapshot.Budget{Read: snapshot.Yes}
	// In a rollout that changes labels, a budget may select only the old pods, or only the new ones. So each pod counts
	// with the labels of each template.
	var templates []labels.Set
	for _, pod := range pods {
		if pod != nil {
			templates = append(templates, pod.Labels)
		}
	}
	templates = append(templates, object.Spec.Template.Labels)
	selectedPods := map[string]int{} // by the name of the budget
	for i := range set.PodCount() {
		name := set.PodName(i)
		own := labels.Set{appsv1.StatefulSetPodNameLabel: name, appsv1.PodIndexLabel: strings.TrimPrefix(name, set.Name+"-")}
		var ofThisPod []string
		for _, template := range templates {
			names := namesOf(Selecting(list, labels.Merge(template, own)))
			if len(names) > 1 && b.Overlap == nil {
				b.Overlap = names
			}
			ofThisPod = append(ofThisPod, names...)
		}
		slices.Sort(ofThisPod)
		for _, budget := range slices.Compact(ofThisPod) {
			selectedPods[budget]++
		}
	}
	for _, name := range lookup.SortedKeys(selectedPods) { // the order of the list must not matter
		pdb := lookup.First(list, func(pdb policyv1.PodDisruptionBudget) bool { return pdb.Name == name })
		forbids := neverAllows(pdb, selectedPods[name], set.Replicas)
		if b.Forbids != "" {
			b.AnotherBlocks = b.AnotherBlocks || forbids != ""
		} else if !b.Found || forbids != "" {
			b.Found, b.Name, b.Forbids = true, name, forbids
		}
	}
	return b
}

// neverAllows returns the part of the spec that allows no disruption even while all pods are healthy; or "".
func neverAllows(pdb policyv1.PodDisruptionBudget, selectedPods, replicas int) string {
	spec, pods := pdb.Spec, selectedPods
	if spec.MinAvailable != nil && spec.MinAvailable.Type == intstr.String {
		pods = replicas // a percentage is of the replicas, also if it selects only some of them
	}
	// Only the status shows that it also selects the pods of other workloads, which leave more room.
	pods = max(pods, int(pdb.Status.ExpectedPods))
	switch {
	case AllowedDisruptions(spec, pods) > 0:
		return ""
	case spec.MaxUnavailable != nil:
		return "maxUnavailable: " + safetext.OneLine(spec.MaxUnavailable.String(), detailLength)
	case spec.MinAvailable == nil:
		return "neither minAvailable nor maxUnavailable"
	}
	return "minAvailable: " + safetext.OneLine(spec.MinAvailable.String(), detailLength) + " for " + safetext.Counted(pods, "pod")
}

// AllowedDisruptions returns how many of the pods may be down if all are healthy. It rounds percentages up, as the
// disruption controller does.
func AllowedDisruptions(spec policyv1.PodDisruptionBudgetSpec, pods int) int {
	const roundUp = true
	limit, err := intstr.GetScaledValueFromIntOrPercent(cmp.Or(spec.MaxUnavailable, spec.MinAvailable), pods, roundUp)
	switch {
	case err != nil: // also without a limit
		return 0
	case spec.MaxUnavailable != nil:
		return limit
	}
	return max(0, pods-limit)
}

// budgetOfEviction reads the budgets as the API server does when it evicts this pod.
func budgetOfEviction(list []policyv1.PodDisruptionBudget, pod *corev1.Pod) snapshot.Budget {
	budgets := Selecting(list, pod.Labels)
	needsNoBudget := slices.Contains([]corev1.PodPhase{corev1.PodPending, corev1.PodSucceeded, corev1.PodFailed}, pod.Status.Phase)
	if len(budgets) == 0 || needsNoBudget {
		return snapshot.Budget{Read: snapshot.Yes}
	}
	names := namesOf(budgets)
	b := snapshot.Budget{Read: snapshot.Yes, Found: true, Name: names[0]}
	if len(budgets) > 1 {
		b.Overlap = names
		return b
	}
	pdb := budgets[0]
	if pdb.Status.ObservedGeneration >= pdb.Generation {
		b.Allowed = int(pdb.Status.DisruptionsAllowed)
	}
	if b.Allowed < 1 {
		b.Detail = whyNoDisruption(pdb)
	}
	alwaysAllows := ptr.Deref(pdb.Spec.UnhealthyPodEvictionPolicy, "") == policyv1.AlwaysAllow
	hasEnoughWithoutIt := pdb.Status.DesiredHealthy > 0 && pdb.Status.CurrentHealthy >= pdb.Status.DesiredHealthy
	b.HoldsUnready = !alwaysAllows && !hasEnoughWithoutIt
	return b
}

// Selecting returns the budgets whose selector matches the labels of a pod.
func Selecting(list []policyv1.PodDisruptionBudget, pod labels.Set) []policyv1.PodDisruptionBudget {
	return lookup.Where(list, func(pdb policyv1.PodDisruptionBudget) bool {
		// Most budgets of a large namespace end here. To parse a selector takes far longer.
		if pdb.Spec.Selector == nil || !labels.ValidatedSetSelector(pdb.Spec.Selector.MatchLabels).Matches(pod) {
			return false
		}
		selector, err := metav1.LabelSelectorAsSelector(pdb.Spec.Selector)
		return err == nil && selector.Matches(pod)
	})
}

func namesOf(list []policyv1.PodDisruptionBudget) []string {
	names := lookup.Map(list, func(pdb policyv1.PodDisruptionBudget) string { return pdb.Name })
	slices.Sort(names)
	return names
}

// whyNoDisruption reads the condition first, because a controller that fails updates nothing else.
func whyNoDisruption(pdb policyv1.PodDisruptionBudget) string {
	status := pdb.Status
	switch c := meta.FindStatusCondition(status.Conditions, policyv1.DisruptionAllowedCondition); {
	case c != nil && c.Message != "":
		return detail(c.Reason + ": " + c.Message)
	case status.ObservedGeneration < pdb.Generation:
		return "Kubernetes has not processed its latest change"
	case len(status.DisruptedPods) > 0:
		pods := strings.Join(lookup.SortedKeys(status.DisruptedPods), ", ")
		return "it has just allowed the eviction of " + safetext.OneLine(pods, detailLength)
	case status.ExpectedPods == 0:
		return ""
	}
	return fmt.Sprintf("%d of its %d pods are healthy, and it needs %d", status.CurrentHealthy, status.ExpectedPods, status.DesiredHealthy)
}
