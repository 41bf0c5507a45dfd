// Package sabotage lists safety rules of etcdroll that can be removed. Chaos must
// notice each missing rule. Otherwise its good results would prove nothing.
package sabotage

import (
	"slices"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/checks/mutations"
)

// Sabotage removes one safety rule from etcdroll. Several parts of the code can enforce
// the same rule, so it can need several edits.
type Sabotage struct {
	Name    string // of the removed rule
	Rule    string // the removed rule, as a sentence
	Breaks  string // the invariant that chaos must report as broken
	Edits   []mutations.Edit
	Applies func(plan.Round) bool // whether the rollout of this round needs the rule
}

var All = []Sabotage{
	{"handover", "The leader is moved away before its pod is taken down.", "I2", []mutations.Edit{
		mutations.Of("The StatefulSet is locked again when the pod to replace becomes the leader."),
		mutations.Of("The pod to replace is asked last before the write."),
	}, hasSeveralMembers},
	{"waiting", "A pod is taken down only after the previous one is back and all others are healthy.", "I1", []mutations.Edit{
		{Func: "pkg/roll.replacedPod", First: "if s := v.rec.Step; s.Replaces() && !v.o.Pod(s.Index).Missing() { return Decision{}, false }"},
		{Func: "pkg/roll.failedGates", First: "return Decision{}, false"},
		{Func: "pkg/roll.forbiddenDeletion", First: "return Decision{}, false"},
		mutations.Of("Every gate is asked again until the pod is replaced."),
		mutations.Of("The other pods are read once more right before the write."),
	}, hasSeveralMembers},
	{"lock", "The StatefulSet is locked as soon as the new pod exists.", "I3", []mutations.Edit{
		{Func: "pkg/roll.unlockedStatefulSet", First: "if s := v.rec.Step; !v.o.allOnTarget() && (!s.LoweredPartition() || s.PartitionChanged || !v.o.Pod(s.Index).Missing() && !s.IsOldPod(v.o.Pod(s.Index))) { return Decision{}, false }"},
		{Func: "pkg/roll.endReplacement", First: "o.Set.Partition = o.Set.Replicas"},
	}, hasPartition},
	{"health", "The StatefulSet is marked as converged only after every pod is Ready for the cooldown and healthy, and Kubernetes has finished its update.", "I8", []mutations.Edit{
		{Func: "pkg/roll.converging", First: "if v.o.allOnTarget() && v.o.Probed { return v.markConverged(), true }"},
	}, hasSeveralMembers},
	{"candidate", "The leader is moved to an updated pod, if there is one.", "I9", []mutations.Edit{
		{Func: "pkg/roll.view.prefer", First: "return cmp.Or(trueFirst(v.o.OutdatedAt(a), v.o.OutdatedAt(b)), cmp.Compare(b, a))"},
	}, func(r plan.Round) bool { return hasPartition(r) && r.Leader > 0 }},
	{"rest", "etcdroll writes nothing after it has marked the StatefulSet as converged.", "I10", []mutations.Edit{
		{Func: "pkg/roll.alreadyConverged", First: "if v.o.Converged() { return v.markConverged(), true }"},
	}, anyRound},
}

// Find returns the sabotage with this name.
func Find(name string) (Sabotage, bool) {
	n := slices.IndexFunc(All, func(s Sabotage) bool { return s.Name == name })
	if n < 0 {
		return Sabotage{}, false
	}
	return All[n], true
}

func Names() (list []string) {
	for _, s := range All {
		list = append(list, s.Name)
	}
	return list
}

func anyRound(plan.Round) bool { return true }

// hasSeveralMembers is for rules about the other members. A single member has none.
func hasSeveralMembers(r plan.Round) bool { return r.Shape.Members > 1 }

// hasPartition is for rules about the partition, which has no effect with OnDelete.
func hasPartition(r plan.Round) bool { return hasSeveralMembers(r) && !r.Shape.OnDelete }
