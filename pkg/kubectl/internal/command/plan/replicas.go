package plan

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/snapshot/quorum"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// This file follows a new number of replicas to the members and their claims.

const (
	addMembers    = runbook.Address + "add-members"
	removeAMember = runbook.Address + "remove-a-member"
)

// memberList is empty without a leader.
func memberList(now snapshot.Snapshot) []snapshot.Peer { return now.Member(now.LeaderIndex()).Peers }

// followsMemberList says that the change lowers the replicas to the number of members that etcd has left.
func (c change) followsMemberList(now snapshot.Snapshot) bool {
	after := podspec.Replicas(c.proposed)
	return after > 0 && after < podspec.Replicas(c.live) && after == len(memberList(now))
}

func (p *proposal) judgeReplicas(ctx context.Context, c change, now *observe.Observation) {
	listed := memberList(now.Snapshot)
	switch before, after := podspec.Replicas(c.live), podspec.Replicas(c.proposed); {
	case before == after:
	case before == 0:
		p.warnOfWake(ctx, c)
	case after == 0:
		p.judgeStop(ctx, c, now.PodObjects)
	case after < before:
		p.judgeFewerPods(ctx, c, listed)
	default:
		p.judgeMorePods(ctx, c, listed)
	}
}

// judgeStop takes 0 replicas to be on purpose.
func (p *proposal) judgeStop(ctx context.Context, c change, pods []*corev1.Pod) {
	if deletesClaims(c.proposed, retentionOf(c.proposed).WhenScaled) {
		p.find("ClaimsDeleted", "first set persistentVolumeClaimRetentionPolicy.whenScaled to Retain",
			"with 0 replicas and whenScaled: Delete, Kubernetes would delete the claims of all members, and with them their data")
		return
	}
	const stops = "with 0 replicas, Kubernetes stops all members of this StatefulSet"
	m := c.memberBefore(ctx, 0)
	for i, pod := range pods { // one may still have a hook that the template has lost
		if pod == nil {
			continue
		}
		running := podspec.AsTemplate(c.live, pod)
		if own := podspec.MemberOf(running, i, configMapsIn(ctx, c.present, running)); own.StopRisk().What != "" && own.StopRisk().Script == "" {
			m = own
		}
	}
	switch risk := m.StopRisk(); {
	case m.Files().Ephemeral:
		p.warn(stops + ". Their data goes with their pods, because no persistent volume has it")
	case risk.What == "":
		p.warn(stops)
	case risk.Script != "": // it cannot be read, which proves no harm
		p.warn(stops + ", and " + risk.What)
	default:
		p.find("StopHarmsMembers", "first remove the hook ("+podspec.StopHookGuide+")", "%s, and %s", stops, risk.What)
	}
}

func (p *proposal) judgeFewerPods(ctx context.Context, c change, listed []snapshot.Peer) {
	before, after := plugin.ReadSet(c.live), plugin.ReadSet(c.proposed)
	voters := len(lookup.Where(listed, func(peer snapshot.Peer) bool { return !peer.Learner }))
	mayHaveVotersElsewhere := voters > before.Replicas
	remedy := "keep the replicas until etcd has fewer members (" + removeAMember + ")"
	if !mayHaveVotersElsewhere && after.Replicas < quorum.OfList(voters) {
		if c.fates["spec.replicas"].takesDefault() {
			remedy = fmt.Sprintf("write replicas: %d into the manifest again, because the default is 1", before.Replicas)
		}
		p.find("TooFewReplicas", remedy, "etcd has %d voting members, and loses its quorum if only %d of the pods remain", voters, after.Replicas)
		return
	}
	// Files do not show the member list. But whoever removes a member also takes it out of --initial-cluster.
	keepsMember := voters > after.Replicas && !mayHaveVotersElsewhere
	if p.basis != liveMembers {
		keepsMember = slices.Contains(initialMembers(c.memberAfter(ctx, 0)), c.memberBefore(ctx, after.Replicas).Value("name").Text)
	}
	pods, losesClaims := podNames(before, after.Replicas), deletesClaims(c.proposed, retentionOf(c.proposed).WhenScaled)
	if losesClaims && keepsMember {
		p.find("ClaimsDeleted", remedy, "under whenScaled: Delete, Kubernetes would delete the claims of %s, whose data etcd still counts on", pods)
		return
	}
	if losesClaims {
		pods += ", and the claims too, because of whenScaled: Delete"
	}
	text := "with fewer replicas, Kubernetes deletes " + pods
	if c.shrunk == nil {
		text += ". That does not change etcd's member list, unless a script does (" + removeAMember + ")"
	}
	if voters > after.Replicas && after.Replicas == quorum.OfList(voters) {
		text += fmt.Sprintf(". While it has %d voters, one more pod that stops ends the quorum", voters)
	}
	p.warn(text)
}

func (p *proposal) judgeMorePods(ctx context.Context, c change, listed []snapshot.Peer) {
	after, first := plugin.ReadSet(c.proposed), podspec.Replicas(c.live)
	for i := first; i < after.PodCount(); i++ {
		m := c.memberAfter(ctx, i)
		name, founders := m.Value("name"), initialMembers(m)
		// A member that has started before has its data, and then ignores the flag.
		hasStarted := slices.ContainsFunc(listed, func(peer snapshot.Peer) bool { return peer.Name == name.Text })
		mayJoin := !name.Known || len(founders) == 0 || slices.Contains(founders, name.Text)
		if !mayJoin && !hasStarted && !c.mayAddMembers(ctx, m) {
			p.find("PodsJoinNoCluster", "keep the replicas, and add one member at a time ("+addMembers+")",
				"with %d replicas, the added %s would not start, because --initial-cluster lacks it, and no script adds members",
				after.Replicas, after.PodName(i))
			return
		}
	}
	p.warn("with more replicas, Kubernetes creates " + podNames(after, first) + ". That does not change etcd's member list, unless a script does (" +
		addMembers + ")")
}

// mayAddMembers is also true if a script may be in a ConfigMap that cannot be read.
func (c change) mayAddMembers(ctx context.Context, m podspec.Member) bool {
	return m.MayAddItself() || len(configMapsIn(ctx, c.after(nil), c.proposed)) < len(podspec.UsedObjects("ConfigMap", m.Spec()))
}

// initialMembers has the names in --initial-cluster. It is nil unless etcd certainly gets that value.
func initialMembers(m podspec.Member) (names []string) {
	const flag = "initial-cluster"
	if !m.IsExact() || !m.IsCertain(flag) {
		return nil
	}
	for entry := range strings.SplitSeq(m.Value(flag).Text, ",") {
		if name, _, isEntry := strings.Cut(strings.TrimSpace(entry), "="); isEntry && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// podNames names the pods from this index up.
func podNames(set snapshot.Set, first int) string {
	if last := set.Replicas - 1; last > first {
		return set.PodName(first) + " to " + set.PodName(last)
	}
	return set.PodName(first)
}

func retentionOf(set *appsv1.StatefulSet) appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy {
	return ptr.Deref(set.Spec.PersistentVolumeClaimRetentionPolicy, appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy{})
}

func deletesClaims(set *appsv1.StatefulSet, policy appsv1.PersistentVolumeClaimRetentionPolicyType) bool {
	return policy == appsv1.DeletePersistentVolumeClaimRetentionPolicyType && len(set.Spec.VolumeClaimTemplates) > 0
}

func (p *proposal) warnOfRetention(c change) {
	before, after := retentionOf(c.live), retentionOf(c.proposed)
	if deletesClaims(c.proposed, after.WhenScaled) && before.WhenScaled != after.WhenScaled {
		p.warn("under whenScaled: Delete, fewer replicas delete the claims of the removed pods, and 0 replicas delete all data")
	}
	if deletesClaims(c.proposed, after.WhenDeleted) && before.WhenDeleted != after.WhenDeleted {
		p.warn("under whenDeleted: Delete, a tool that deletes or replaces the StatefulSet deletes all data")
	}
}
