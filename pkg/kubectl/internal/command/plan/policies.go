package plan

import (
	"cmp"
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/netpolicy"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/offline"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// This file warns of NetworkPolicies that would separate members. It refuses nothing, because nothing may enforce them.

// These say when a gap does harm. Policies add up, so one that is not known can close the gap.
const (
	ifEnforced        = "If your network plugin enforces that"
	ifNoOtherAllows   = "If your network plugin enforces that, and no other policy of the cluster allows it"
	ifOthersArePruned = "If your tool prunes the policies that only --against has, and your network plugin enforces the rest"
)

func (p *proposal) warnOfLivePolicies(ctx context.Context, cluster *plugin.Cluster, c change, pods []*corev1.Pod) {
	proposed, fault := c.files.NetworkPolicies(p.Namespace)
	if fault != nil {
		p.skipPolicies(fault)
		return
	}
	namespace, isKnown := netpolicy.ReadNamespace(ctx, cluster.Client, p.Namespace)
	namespace.Policies = withApplied(namespace.Policies, proposed)
	switch gap := p.gapIn(namespace, c, pods); {
	case gap != nil && isKnown:
		p.warnOfGap(gap, c, ifEnforced)
	case gap != nil:
		p.warnOfGap(gap, c, ifNoOtherAllows)
	case !isKnown && !maps.Equal(c.live.Spec.Template.Labels, c.proposed.Spec.Template.Labels):
		p.Notes = append(p.Notes, "not checked: whether the new labels fit your NetworkPolicies, which could not be listed")
	}
}

func (s sides) warnOfPolicies(p *proposal, one pair) {
	newer, newFault := s.newer.NetworkPolicies(p.Namespace)
	older, oldFault := s.older.NetworkPolicies(p.Namespace)
	if fault := cmp.Or(newFault, oldFault); fault != nil {
		p.skipPolicies(fault)
		return
	}
	c := change{live: cmp.Or(one.older, one.newer), proposed: one.newer}
	pods := offline.Running(c.live, s.older).Pods
	if gap := p.gapIn(netpolicy.Party{Policies: withApplied(older, newer)}, c, pods); gap != nil {
		p.warnOfGap(gap, c, ifNoOtherAllows)
	} else if gap := p.gapIn(netpolicy.Party{Policies: newer}, c, pods); gap != nil {
		p.warnOfGap(gap, c, ifOthersArePruned)
	}
}

func (p *proposal) skipPolicies(fault error) {
	p.advise("not checked: the NetworkPolicies, because of " + terminal.OneLine(fault.Error()))
}

// gapIn tries each pair of members that exists at some moment of the rollout.
func (p *proposal) gapIn(namespace netpolicy.Party, c change, pods []*corev1.Pod) *netpolicy.Gap {
	members, successors := c.members(pods)
	if len(p.PodsToReplace) > 0 {
		if gap := namespace.FirstGap(successors, slices.Concat(members, successors)); gap != nil {
			return gap
		}
	}
	return namespace.FirstGap(members, members)
}

func (p *proposal) warnOfGap(gap *netpolicy.Gap, c change, condition string) {
	p.doubt = cmp.Or(p.doubt, "a NetworkPolicy may separate the members")
	p.warn(gap.String() + ". " + condition + ", a member that restarts is cut off. " + gap.Remedy(c.proposed))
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
