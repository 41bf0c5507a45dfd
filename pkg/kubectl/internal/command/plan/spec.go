package plan

import (
	"cmp"
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The API server itself refuses these, so no waiver helps.
const (
	codeImmutableField   snapshot.Code = "ImmutableField"
	codeSelectorMismatch snapshot.Code = "SelectorMismatch"
)

func (p *proposal) find(code snapshot.Code, remedy, format string, args ...any) {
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
	if p.Unguarded { // it has no label to lose
		return
	}
	const remedy = `give the StatefulSet the label ` + keys.LabelManaged + `: "true". To stop using etcdroll, run kubectl etcdroll remove first`
	switch _, hasLabel := proposed.Labels[keys.LabelManaged]; {
	case keys.IsManaged(proposed.Labels):
	case hasLabel || historyOf(live).fateOf("metadata", "labels", keys.LabelManaged).takesDefault():
		p.find("LabelRemoved", remedy, "the StatefulSet would stay locked, and etcdroll would no longer manage it")
	default:
		p.advise("the manifest lacks the label " + keys.LabelManaged + ". If your deployment tool has set it, the tool will remove it")
	}
}

// judgeSpec reports what is wrong outside of the pod template. No gate sees this, because Kubernetes acts on it at once.
func (p *proposal) judgeSpec(ctx context.Context, c change, observed *observe.Observation) {
	p.judgeImmutableFields(c)
	if why, remedy := selectorFault(cmp.Or(c.proposed.Spec.Selector, c.live.Spec.Selector), c.proposed); why != "" {
		p.find(codeSelectorMismatch, remedy, "%s", why)
	}
	p.describeFields(c)
	p.judgeReplicas(ctx, c, observed)
	p.warnOfRetention(c)
	if plugin.ReadSet(c.live).FirstOrdinal != plugin.ReadSet(c.proposed).FirstOrdinal {
		p.find("OrdinalsChange", "keep the old value", "Kubernetes would delete pods that have members, and create pods that have none, whatever the partition is")
	}
	switch before, after := plugin.ReadSet(c.live), plugin.ReadSet(c.proposed); {
	case !p.Unguarded:
		p.judgeLock(c, observed.Observed)
	case p.basis == olderFiles && before.Partition >= max(1, before.Replicas) && after.Unlocked() && after.Partition < before.Replicas:
		// The files cannot show a label that adopt has set. Without etcdroll, this is how a person releases a template.
		p.warn("the lower partition lets Kubernetes replace pods by itself. If you have adopted the StatefulSet, keep the partition at the number of replicas")
	}
}

// judgeLock is about an apply after which Kubernetes may replace pods by itself. Without pods, there is none to replace.
func (p *proposal) judgeLock(c change, o roll.Observed) {
	before, after := plugin.ReadSet(c.live), plugin.ReadSet(c.proposed)
	partition, isLeftOut := c.fates[partitionField]
	if before.Strategy == snapshot.OnDelete {
		partition = dropped
	}
	if partition == unknownFate {
		after.Partition = 0
	}
	if !after.Unlocked() || after.Partition >= before.Replicas {
		return
	}
	const code, remedy = "PartitionUnlocks", "set the partition to the number of replicas"
	// A copy of the StatefulSet that was made during a step has such a partition, and so has the result of a dry run.
	isLoweredByEtcdroll := o.Record.Step != nil && after.Partition == before.Partition
	hasOutdatedPod := len(o.Outdated()) > 0
	switch {
	case !isLeftOut && !isLoweredByEtcdroll:
		p.find(code, remedy, "with partition %d, Kubernetes would replace pods without etcdroll", after.Partition)
	case !isLeftOut, partition == kept:
	case partition != dropped && c.hasLockPolicy():
	case partition == unknownFate:
		// etcdroll itself sets the partition, so without a tool that may have had it, there is no reason for doubt.
		if hasOutdatedPod && historyOf(c.live).deployer.deploys {
			p.warn("the manifest has no partition, and the StatefulSet does not show whether the earlier one had it. " +
				"If so, Kubernetes could replace pods without etcdroll. To be sure, " + remedy)
		}
	case hasOutdatedPod:
		p.find(code, remedy+", or drop it in a change of its own, while no pod is outdated",
			"the manifest drops a part of updateStrategy, and with it the lock, so Kubernetes could replace pods without etcdroll")
	default:
		p.warn("the manifest drops a part of updateStrategy, and with it the lock. Apply this alone, while no pod is outdated")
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
