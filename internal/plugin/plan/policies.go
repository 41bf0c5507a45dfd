package plan

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/etcdroll/etcdroll/internal/netpolicy"
	"github.com/etcdroll/etcdroll/internal/plugin"
)

// This file warns of NetworkPolicies that would separate members. It refuses nothing, because nothing may enforce them.

// warnOfLivePolicies says nothing unless it knows all policies, because any other one could allow the connection.
func (p *proposal) warnOfLivePolicies(ctx context.Context, cluster *plugin.Cluster, c change, pods []*corev1.Pod) {
	namespace, isKnown := netpolicy.ReadNamespace(ctx, cluster.Client, c.live.Namespace)
	proposed, isComplete := c.files.NetworkPolicies(c.live.Namespace)
	if !isKnown || !isComplete {
		return
	}
	namespace.Policies = append(proposed, slices.DeleteFunc(namespace.Policies, func(live networkingv1.NetworkPolicy) bool {
		return c.files.Creates("NetworkPolicy", live.Namespace, live.Name)
	})...)
	p.warnOfGap(namespace, c, pods)
}

// warnOfPolicies takes the older files to run. If their policies separate the members too, the cluster must have
// another one that allows the connections, or enforce none.
func (s sides) warnOfPolicies(p *proposal, c change, pods []*corev1.Pod) {
	var before, after netpolicy.Party
	before.Policies, _ = s.older.NetworkPolicies(c.live.Namespace)
	after.Policies, _ = s.newer.NetworkPolicies(c.live.Namespace)
	if running, _ := c.members(pods); before.FirstGap(running, running) == nil {
		p.warnOfGap(after, c, pods)
	}
}

func (p *proposal) warnOfGap(namespace netpolicy.Party, c change, pods []*corev1.Pod) {
	running, successors := c.members(pods)
	if len(p.PodsToReplace) == 0 {
		successors = running
	}
	if gap := namespace.FirstGap(successors, slices.Concat(running, successors)); gap != nil {
		p.warn(gap.String() + ". If your network plugin enforces that, a member that restarts is cut off. " + gap.Remedy(c.proposed))
	}
}

// members begins with the highest pod, as a rollout does.
func (c change) members(pods []*corev1.Pod) (running, successors []netpolicy.Member) {
	for _, pod := range slices.Backward(pods) {
		if pod != nil {
			running = append(running, netpolicy.MemberIn(pod))
			successors = append(successors, netpolicy.SuccessorOf(pod, c.live.Spec.Template, c.proposed.Spec.Template))
		}
	}
	return running, successors
}
