package evidence

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	resources "k8s.io/component-helpers/resource"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
)

// The scheduler only counts the nodes that it has turned down, and names no label, zone or amount. This file takes those
// from the pod, and not from its template, which admission may have changed.

// quoteDemands adds what a pod without a node asks for. It leaves out a volume that the user may not read.
func quoteDemands(ctx context.Context, c *plugin.Cluster, w *diagnosis.Witnesses, pod *corev1.Pod) {
	var requests []string
	amounts := resources.PodRequests(pod, resources.PodResourcesOptions{})
	for _, name := range slices.Sorted(maps.Keys(amounts)) {
		if amount := amounts[name]; !amount.IsZero() {
			requests = append(requests, string(name)+" "+amount.String())
		}
	}
	w.Add("requests", strings.Join(requests, ", "))
	w.Add("node selector", labels.Set(pod.Spec.NodeSelector).String())
	if a := pod.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		w.Add("node affinity", describeNodes(a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution))
	}
	for _, volume := range pod.Spec.Volumes {
		if claim := volume.PersistentVolumeClaim; claim != nil {
			affinity := cmp.Or(volumes.OfClaim(ctx, c, pod.Namespace, claim.ClaimName).Spec.NodeAffinity, &corev1.VolumeNodeAffinity{})
			w.Add("node affinity of claim "+claim.ClaimName, describeNodes(affinity.Required))
		}
	}
}

// describeNodes returns text such as "zone in [a b] and disk exists"; "" for nil.
func describeNodes(selector *corev1.NodeSelector) string {
	if selector == nil {
		return ""
	}
	var terms []string
	for _, term := range selector.NodeSelectorTerms {
		var rules []string
		for _, rule := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			text := fmt.Sprint(rule.Key, " ", strings.ToLower(string(rule.Operator)), " ", rule.Values)
			rules = append(rules, strings.TrimSuffix(text, " []"))
		}
		terms = append(terms, strings.Join(rules, " and "))
	}
	return strings.Join(terms, ", or ")
}
