package plan

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
)

// This file compares the nodes that the members may use before and after the change. It refuses nothing, because an
// autoscaler can add nodes.

// choices has, for each member, the names of the nodes that it may use.
type choices [][]string

func (p *proposal) warnOfNodes(ctx context.Context, cluster *plugin.Cluster, c change, pods []*corev1.Pod) {
	before, after := plugin.ReadSet(c.live), plugin.ReadSet(c.proposed)
	if len(p.PodsToReplace) == 0 && before.Replicas == after.Replicas {
		return
	}
	nodes, err := cluster.Client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil || len(nodes.Items) == 0 {
		return
	}
	known := map[string]corev1.PersistentVolume{}
	nodesFor := func(set *appsv1.StatefulSet, index int) ([]string, string) {
		return volumes.NodesFor(podspec.MemberOf(set, index, podspec.NoConfigMaps), nodes.Items, func(claim string) corev1.PersistentVolume {
			if _, isRead := known[claim]; !isRead {
				known[claim] = volumes.OfClaim(ctx, cluster, p.Namespace, claim)
			}
			return known[claim]
		})
	}
	old, next := make(choices, before.PodCount()), make(choices, after.PodCount())
	for i := range old {
		old[i], _ = nodesFor(c.templateOfPod(pods, i), i)
	}
	var homeless []string
	var why string
	losesANode := false
	for i := range next {
		var whyNone string
		next[i], whyNone = nodesFor(c.proposed, i)
		isAdded := i >= len(old)
		loses := !isAdded && !sets.New(next[i]...).HasAll(old[i]...)
		if len(next[i]) == 0 && (isAdded || loses) {
			homeless, why = append(homeless, after.PodName(i)), whyNone
		}
		losesANode = losesANode || loses
	}
	switch {
	case len(homeless) > 0:
		p.warn(fmt.Sprintf("no node fits the new %s (%s). Correct the template, or add nodes, unless an autoscaler does",
			strings.Join(homeless, ", "), why))
	case next.crowdsQuorum() && (losesANode || !old.crowdsQuorum()):
		usable := slices.Compact(slices.Sorted(slices.Values(slices.Concat(next...))))
		p.warn(fmt.Sprintf("one node would hold the quorum, because the template and the volumes leave the members too few nodes (%s). "+
			"If that node fails, writes stop. First add nodes, unless an autoscaler does", strings.Join(usable[:min(len(usable), len(next))], ", ")))
	}
}

// templateOfPod takes a pod itself only if it is outdated, because admission may have added tolerations to it, which it
// would add to the next one too.
func (c change) templateOfPod(pods []*corev1.Pod, index int) *appsv1.StatefulSet {
	if index < len(pods) && pods[index] != nil && pods[index].Labels[appsv1.StatefulSetRevisionLabel] != c.live.Status.UpdateRevision {
		return podspec.AsTemplate(c.live, pods[index])
	}
	return c.live
}

// crowdsQuorum says that one node gets a majority of the members, however the scheduler chooses. It seats one member
// after the other, and moves those that are seated if that makes room.
func (all choices) crowdsQuorum() bool {
	seats, seated := max(1, quorum.OfPods(len(all))-1), map[string][]int{}
	var seat func(member int, tried sets.Set[string]) bool
	seat = func(member int, tried sets.Set[string]) bool {
		for _, node := range all[member] {
			if tried.Has(node) {
				continue
			}
			tried.Insert(node)
			if len(seated[node]) < seats {
				seated[node] = append(seated[node], member)
				return true
			}
			if other := lookup.Find(seated[node], func(other int) bool { return seat(other, tried) }); other != nil {
				*other = member
				return true
			}
		}
		return false
	}
	for member, nodes := range all {
		if len(nodes) > 0 && !seat(member, sets.New[string]()) {
			return true
		}
	}
	return false
}
