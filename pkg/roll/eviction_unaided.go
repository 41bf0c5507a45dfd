package roll

import (
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// WithoutFunction answers a drain for the trigger, while the function is silent. The observation has the StatefulSet and
// its pods, with the default limits. To the rule for evictions, that is a function which reaches no member (blind.go).
//
// The trigger cannot write to the StatefulSet, so the rules before that one do not run, and only the answer counts.
func WithoutFunction(o Observed) (answer EvictionAnswer, message string) {
	o.withoutFunction, o.Probed, o.Members = true, true, make([]snapshot.Member, len(o.Pods))
	o.MayDelete, o.MaySetRevision = snapshot.No, snapshot.No
	v := newView(o)
	d := v.answerEviction()
	next, dropped := o.highestOutdated(), o.Intent.Dropped
	switch {
	case d.Eviction != Permits || !o.Pod(d.Pod).Ready:
	case o.Set.Unlocked() && next >= o.Set.Partition && next != d.Pod: // the function would have locked first
		d = v.refuse(rollout.ReasonReplacing, d.Pod, "the StatefulSet is not locked, so Kubernetes may replace "+o.Set.PodName(next)+" at any moment")
	case dropped.Refusal != "" && dropped.Target == v.target() && o.RecreatesWithNewTemplate() && o.OutdatedAt(d.Pod):
		// The function would judge the template again.
		d = v.refuse(rollout.ReasonGatesFailed, d.Pod, "it would get the new template, which was refused before another tool dropped the annotations")
	}
	return d.Eviction, d.Message
}
