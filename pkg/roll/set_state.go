package roll

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// This file defines the states of a StatefulSet for all programs. Two more are defined
// elsewhere: snapshot.Set.Unlocked and Observed.Paused.

// Halted says that the rollout to the present revision is halted. A new template ends a
// halt. Annotations that were copied from another StatefulSet do not count.
func (o Observed) Halted() bool {
	s := o.Status
	copied := o.Record.UID != "" && !o.ownsRecord() // without a record, the halt still counts
	return s.HaltID != "" && s.HaltedRevision == o.Set.UpdateRevision && !copied
}

// ResumedByAnnotation says that the annotation etcdroll.dev/resume names the present halt.
func (o Observed) ResumedByAnnotation() bool { return o.Halted() && o.ResumeToken == o.Status.HaltID }

// ownsRecord says that the record is about this StatefulSet, and was not copied from another one.
func (o Observed) ownsRecord() bool { return o.Record.UID == o.Set.UID }

// RecordUnfinished says that the record is about a rollout of this StatefulSet that has not ended. The rollout
// may be blocked, halted or paused.
func (o Observed) RecordUnfinished() bool { return o.ownsRecord() && !o.Record.Done }

// NeedsApproval says that pods must be replaced, but the approval names another revision, or is required and missing.
func (o Observed) NeedsApproval() bool {
	return (o.Approved != "" || o.Hold().RequireApproval) && o.Approved != o.Set.UpdateRevision && len(o.Outdated()) > 0
}

// NeedsPerson says that the rollout does not continue before a person acts.
func (o Observed) NeedsPerson() bool { return o.Halted() || o.Paused || o.NeedsApproval() }

// StandsStill says that the rollout waits for a person, for another StatefulSet or for its time. etcdroll then asks the
// members only after a change.
func (o Observed) StandsStill() bool {
	return o.NeedsPerson() || o.Status.Phase == rollout.PhasePaused || o.Status.Phase == rollout.PhasePending || o.blockedWhileWaiting()
}

// base is the revision that the pods ran before this rollout and those that it has superseded; "" if it is unknown.
func (o Observed) base() string {
	if !o.ownsRecord() {
		return ""
	}
	return o.Record.LastFinished()
}

// Blocked says that a precondition was missing when etcdroll last checked.
func (o Observed) Blocked() bool { return o.Status.Phase == rollout.PhaseBlocked }

// OutdatedAt says that the pod at index i exists and does not run the new revision.
func (o Observed) OutdatedAt(i int) bool { return o.Set.Outdated(o.Pod(i)) }

// Outdated lists the indexes of the outdated pods, the lowest first.
func (o Observed) Outdated() []int { return o.podsWhere(o.OutdatedAt) }

// indexOfPod is noPod if no pod has this UID.
func (o Observed) indexOfPod(uid string) int {
	return slices.IndexFunc(o.Pods, func(p snapshot.Pod) bool { return p.UID != "" && p.UID == uid })
}

func (o Observed) anyPod(match func(i int) bool) bool { return len(o.podsWhere(match)) > 0 }

func (o Observed) podsWhere(match func(i int) bool) []int {
	return lookup.Indexes(o.Set.PodCount(), match)
}

// RecreatesWithNewTemplate says that Kubernetes creates each missing pod from the new template, whatever the
// partition is. With the strategy OnDelete this is always so, and otherwise after Kubernetes has made the update
// revision the current revision. A rollout is not finished before that, because a pod that fails could return on
// the old revision.
func (o Observed) RecreatesWithNewTemplate() bool {
	return o.Set.Strategy == snapshot.OnDelete || o.Set.CurrentRevision == o.Set.UpdateRevision
}

// Converged says that the StatefulSet is locked, and that nothing must be rolled out or reported:
// its revision, its number of replicas and its annotation etcdroll.dev/release are still those of
// the last finished rollout. A pod that is down now does not matter, because Kubernetes creates it
// again on the same revision.
func (o Observed) Converged() bool {
	s, r := o.Status, o.Record
	reported := s.Phase == rollout.PhaseConverged && s.ConvergedRevision == o.Set.UpdateRevision && s.ConvergedRelease == o.Release
	recorded := r.Done && o.ownsRecord() && r.Target == o.Set.UpdateRevision && !wasScaled(r, o.Set)
	return reported && recorded && o.Set.StatusCurrent() && !o.Set.Unlocked() && o.RecreatesWithNewTemplate() && len(o.Outdated()) == 0
}

// HasFormed says that the members have formed a healthy cluster before. Otherwise they may
// still be starting for the first time.
func (o Observed) HasFormed() bool {
	r := o.Record
	recorded := o.ownsRecord() && (r.Cluster != 0 || r.EverConverged)
	return recorded || o.Status.ConvergedRevision != ""
}

// highestOutdated is the only pod that Kubernetes can replace alone, because it replaces all from the partition up.
func (o Observed) highestOutdated() int { return slices.Max(append(o.Outdated(), noPod)) }

// allOnTarget says that every pod exists, is not terminating, and runs the new revision.
func (o Observed) allOnTarget() bool {
	lacksIt := func(p snapshot.Pod) bool { return p.Missing() || o.Set.Outdated(p) }
	return len(o.Pods) > 0 && len(o.Pods) == o.Set.Replicas && !slices.ContainsFunc(o.Pods, lacksIt)
}
