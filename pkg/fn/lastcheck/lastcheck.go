// Package lastcheck has what the function checks once more, right before it interrupts a member. The API server checks
// none of this: it accepts the write as long as the StatefulSet itself has not changed.
//
// The caller does the reading, so the simulations run the same check as the function.
package lastcheck

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Reader reads the cluster again.
type Reader struct {
	// Pods returns the pods at these indexes, in the same order. One that cannot be read is the zero value.
	Pods func(indexes []int) []snapshot.Pod
	// MayLead says that the leadership may have to move away from this member.
	MayLead func(index int) bool
}

// Passes says that all other pods are still up, and that the member of the decision's pod has not become the leader. That changes
// fastest, so it is read last.
func Passes(observed *roll.Observed, decision roll.Decision, read Reader) bool {
	if decision.Disruption() < roll.InterruptsMember {
		return true
	}
	if observed.Set.Replicas == 1 {
		return true // there is no other pod to check, and no other member that could lead
	}
	if !othersUp(observed, decision, read) {
		return false
	}
	hasNoNode := observed.Pod(decision.Pod).Trouble == snapshot.Unschedulable
	// A drain lets the leader go if the leadership does not move.
	evictsLeader := decision.Step == rollout.StepEvict && observed.LeaderIndex() == decision.Pod
	return hasNoNode || evictsLeader || EvictsBlindly(decision) || !read.MayLead(decision.Pod)
}

// EvictsBlindly says that the decision allows an eviction, although the function can ask no member.
func EvictsBlindly(d roll.Decision) bool {
	return d.Step == rollout.StepEvict && d.Write.Record.Blind != rollout.Blindness{}
}

// othersUp reads the pods and not their members, because the member of an evicted pod still answers during its grace period.
//
// The decision may know that other pods are not Ready. Those whose members have answered must still run.
func othersUp(observed *roll.Observed, decision roll.Decision, read Reader) bool {
	var needed []int
	for i := range observed.Pods {
		mayBeDown := slices.Contains(decision.Unready, i) && !observed.Member(i).Reached
		if i != decision.Pod && !mayBeDown {
			needed = append(needed, i)
		}
	}
	for n, now := range read.Pods(needed) {
		before := observed.Pod(needed[n])
		if now.Missing() || now.UID != before.UID {
			return false
		}
		runsOnUnready := slices.Contains(decision.Unready, needed[n]) && now.Started.Equal(before.Started)
		if !now.Usable() && !runsOnUnready {
			return false
		}
	}
	return true
}
