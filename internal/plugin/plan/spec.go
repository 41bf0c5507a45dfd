package plan

import (
	"cmp"
	"encoding/json"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// The API server itself refuses these, so no waiver helps.
const (
	codeImmutableField   guard.Code = "ImmutableField"
	codeSelectorMismatch guard.Code = "SelectorMismatch"
)

func (p *proposal) find(code guard.Code, remedy, format string, args ...any) {
	p.Findings = append(p.Findings, finding{Code: code, Key: string(code), What: fmt.Sprintf(format, args...), Remedy: remedy, Final: true})
}

func (p *proposal) judgeMetadata(live, proposed *appsv1.StatefulSet) {
	for _, f := range check.Metadata(proposed) {
		if f.Severity == check.Stop {
			p.find(f.Code, f.Remedy, "%s", f.What)
		} else {
			p.advise(f.What + ": " + f.Remedy)
		}
	}
	if p.Unguarded { // it has neither a lock nor a label to lose
		return
	}
	applied := lastApplied(live)
	if was, is := applied.Spec.UpdateStrategy, proposed.Spec.UpdateStrategy; is.Type != appsv1.OnDeleteStatefulSetStrategyType &&
		is.RollingUpdate == nil && (was.RollingUpdate != nil || was.Type != "" && is.Type == "") {
		p.advise("the manifest drops a part of updateStrategy, and with it the lock. Apply this alone, while no pod is outdated")
	}
	const remedy = `give the StatefulSet the label ` + events.LabelManaged + `: "true". To stop using etcdroll, run kubectl etcdroll remove first`
	switch _, hasLabel := proposed.Labels[events.LabelManaged]; {
	case events.IsManaged(proposed.Labels):
	case hasLabel || events.IsManaged(applied.Labels):
		p.find("LabelRemoved", remedy, "the StatefulSet would stay locked, and etcdroll would no longer manage it")
	default:
		p.advise("the manifest lacks the label " + events.LabelManaged + ". If your deployment tool has set it, the tool will remove it")
	}
}

// lastApplied is empty if another tool than kubectl deploys the StatefulSet.
func lastApplied(live *appsv1.StatefulSet) (applied appsv1.StatefulSet) {
	_ = json.Unmarshal([]byte(live.Annotations[corev1.LastAppliedConfigAnnotation]), &applied)
	return applied
}

// judgeSpec reports what is wrong outside of the pod template. No gate sees this, because Kubernetes acts on it at once.
func (p *proposal) judgeSpec(live, proposed *appsv1.StatefulSet, now guard.Snapshot) {
	p.judgeImmutableFields(live, proposed)
	if why, remedy := selectorFault(cmp.Or(proposed.Spec.Selector, live.Spec.Selector), proposed); why != "" {
		p.find(codeSelectorMismatch, remedy, "%s", why)
	}
	before, after := plugin.ReadSet(live), plugin.ReadSet(proposed)
	if proposed.Spec.Replicas != nil && before.Replicas != after.Replicas {
		// Without a leader, the member list is not known, and has no voter.
		voters := lookup.Where(now.Member(now.LeaderIndex()).Peers, func(peer guard.Peer) bool { return !peer.Learner })
		p.judgeReplicas(before.Replicas, after.Replicas, len(voters))
	}
	if before.FirstOrdinal != after.FirstOrdinal {
		p.Changes = append(p.Changes, revisions.Change{Field: "spec.ordinals.start", From: fmt.Sprint(before.FirstOrdinal), To: fmt.Sprint(after.FirstOrdinal)})
		p.find("OrdinalsChange", "keep the old value", "Kubernetes would delete pods that have members, and create pods that have none, whatever the partition is")
	}
	r := proposed.Spec.UpdateStrategy.RollingUpdate
	lowersPartition := r != nil && r.Partition != nil && after.Partition < before.Replicas
	if lowersPartition && after.Unlocked() && !p.Unguarded {
		p.find("PartitionUnlocks", "set the partition to the number of replicas", "with partition %d, Kubernetes would replace pods without etcdroll", after.Partition)
	}
}

// selectorFault says why the API server refuses the StatefulSet with this selector, or returns "".
func selectorFault(wanted *metav1.LabelSelector, set *appsv1.StatefulSet) (why, remedy string) {
	if wanted == nil {
		return "the API server refuses a StatefulSet without a selector", "add spec.selector.matchLabels, with labels of the pod template"
	}
	selector, err := metav1.LabelSelectorAsSelector(wanted)
	if err == nil && !selector.Matches(labels.Set(set.Spec.Template.Labels)) {
		return "the API server refuses a pod template whose labels do not match the selector " + selector.String(),
			"give the pod template each label of spec.selector"
	}
	return "", ""
}

// judgeReplicas objects only where the quorum is certain to be lost.
func (p *proposal) judgeReplicas(before, after, voters int) {
	p.Changes = append(p.Changes, revisions.Change{Field: "spec.replicas", From: fmt.Sprint(before), To: fmt.Sprint(after)})
	if after == 0 { // probably on purpose
		p.warn("with 0 replicas, Kubernetes stops all members of this StatefulSet")
		return
	}
	mayHaveVotersElsewhere := voters > before
	keepsMajority := after > voters/2
	if mayHaveVotersElsewhere || keepsMajority {
		section := "add-members"
		if after < before {
			section = "remove-a-member"
		}
		p.advise("the new number of replicas was not judged. It changes the pods, but not etcd's member list, unless their scripts do that (" +
			runbook.Address + section + ")")
		return
	}
	p.find("TooFewReplicas", "keep the replicas until etcd has fewer members ("+runbook.Address+"remove-a-member)",
		"etcd has %d voting members, and loses its quorum if only %d of the pods remain", voters, after)
}
