package roll

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file updates the record once, before any rule reads it. The result depends only on
// the last written record and the observation. So when a function dies before its write,
// the next function computes the same record.

// updated returns the record with what the observation adds, such as a new election. If the template has changed,
// this is the record of a new rollout.
func (r Record) updated(o Observed) Record {
	r = r.forRolloutOf(o)
	r.Hold = o.Hold()
	r.noteDropped(o)
	r.keepWrites(o.stillCounts)
	if members := len(o.Record.Members); o.ownsRecord() && members < o.Set.Replicas {
		r.ScaledFrom = cmp.Or(members, r.ScaledFrom)
	}
	if o.Starts != nil {
		r.Starts, r.OldEntries = o.Starts, o.OldEntries
	}
	r.noteUnguardedRestarts(o)
	r.noteDrain(o)
	r.endEviction(o)
	r.noteMissingPod(&o)
	r.noteSilences(&o)
	r.noteBusyMembers(&o)
	r.notePlacements(&o)
	r.noteMismatch(&o)
	r.noteBlindness(&o)
	r.noteDoubt(&o)
	if r.Done {
		return r // elections between two rollouts are not counted
	}
	r.forgetRemovedPods(o.Set)
	r.countPartitionChange(o.Set)
	r.noteReadyPods(o.Snapshot)
	r.countElections(o.Snapshot)
	r.noteLag(o.Snapshot)
	r.noteRemarks(o)
	r.DNSCacheSeconds = cmp.Or(int(o.DNS.CacheTime.Seconds()), r.DNSCacheSeconds)
	r.noteSlowStop(o)
	r.endReplacement(o)
	r.noteOldVersion(o)
	if r.Asleep && o.Set.Replicas > 0 && o.Set.StatusCurrent() {
		r.Asleep, r.Woke = false, true
	}
	r.carryBackup(o)
	r.noteOverride(RehearsalGate, o.rehearsalOverride())
	if o.Draft != nil && (!o.Draft.Early || o.Draft.Skipped == "") { // the rehearsal in the window may still take place
		r.Jobs.addNotChecked(o.Draft.NotChecked...)
		r.Jobs.Skipped = cmp.Or(r.Jobs.Skipped, o.Draft.Skipped)
		r.Jobs.Dropped = cmp.Or(r.Jobs.Dropped, o.Draft.Dropped)
	}
	r.noteOwedHooks(o)
	r.noteRefusal(o)
	return r
}

// forRolloutOf returns this record if it belongs to the rollout to the present revision,
// else a new one. A finished rollout begins again when a pod is outdated. It also begins
// again after scaling, because the health of the new members was never checked.
func (r Record) forRolloutOf(o Observed) Record {
	if r.UID != o.Set.UID {
		r = Record{History: r.History}
	}
	beginsAgain := r.Done && (len(o.Outdated()) > 0 || r.scaled(o.Set))
	if target := o.Set.UpdateRevision; target == "" || r.Target == target && !beginsAgain {
		return r.clone()
	}
	return r.newRollout(o)
}

// newRollout returns the record of the rollout that follows the one in r. An unfinished one goes into the history,
// if anything has happened in it.
func (r Record) newRollout(o Observed) Record {
	target := o.Set.UpdateRevision
	next := r
	next.reset(newRollout)
	if r.Target != target {
		next.reset(templateChange)
		// The status may still show a wait, and with it the verdict on the template before.
		next.VerdictIsDue = o.StandsStill() || r.VerdictIsDue
	}
	if r.Done {
		next.reset(freshStart)
	} else if r.isWorthASummary() {
		summary := r.Summary()
		summary.Ended, summary.Superseded = o.Now, true
		next.addToHistory(summary)
	}
	next.UID, next.Target, next.Started = o.Set.UID, target, o.Now
	next.FirstSeq, next.FirstTerm = next.Seq, next.Term
	next.Base = o.base()
	if next.Base == "" && o.Set.CurrentRevision != target {
		next.Base = o.Set.CurrentRevision
	}
	// The new rollout compares with these: whether the quorum was on several nodes, and which revision each pod had.
	next.Spread, next.Revisions = r.beginsSpread(o), r.lastRevisions()
	next.noteTemplate(o)
	return next.clone()
}

// isWorthASummary says that something has happened in this rollout. That of a new StatefulSet has no Target until
// Kubernetes has written a status.
func (r Record) isWorthASummary() bool {
	return r.Target != "" && len(r.Pods)+len(r.Stops)+len(r.Unguarded)+len(r.Replaced) > 0
}

// noteTemplate adds the present template to those of the last hour. One more than the limit halts the rollout, so the
// record keeps no more.
func (r *Record) noteTemplate(o Observed) {
	isOld := func(s SeenRevision) bool { return o.Now.Sub(s.At) > time.Hour }
	recent := slices.DeleteFunc(slices.Clone(r.RecentRevisions), isOld)
	enoughToHalt := max(0, o.Limits.RevisionsPerHour) + 1
	r.RecentRevisions = latest(enoughToHalt, append(recent, SeenRevision{o.Set.UpdateRevision, o.Now}))
}

// latest keeps only the last entries, at most count. Otherwise the record would grow without end, for example if a
// tool rewrites the template every second.
func latest[T any](count int, seen []T) []T { return seen[max(0, len(seen)-count):] }

// scaled says that the StatefulSet was scaled: the number of recorded members differs from its replicas. It is
// false for 0 replicas, because then there is nothing to roll out.
func (r Record) scaled(set guard.Set) bool {
	return set.Replicas > 0 && len(r.Members) != set.Replicas
}

// forgetRemovedPods forgets the members that scaling down has removed, and a step that
// waits for such a pod or for a lock that is there. Otherwise that step would be past its
// deadline when the StatefulSet is scaled up again.
func (r *Record) forgetRemovedPods(set guard.Set) {
	maps.DeleteFunc(r.Members, func(i int, _ guard.ID) bool { return i >= set.Replicas })
	if step := r.Step; step.replaces() && step.Index >= set.Replicas || step.is(StepAwaitMissingPod) && !set.Unlocked() {
		r.Step = nil
	}
}

// countPartitionChange notes that another tool has changed the partition before Kubernetes
// replaced the pod. Kubernetes may then create the pod on the old revision again. If this
// happens too often, the rollout halts and names the tool.
func (r *Record) countPartitionChange(set guard.Set) {
	step := r.Step
	if step.loweredPartition() && !step.PartitionChanged && set.Partition != step.Partition {
		r.Contention++
		step.PartitionChanged = true
	}
}

// endEviction forgets the eviction that etcdroll has allowed, when the new pod is Ready or the eviction will not
// happen. Until then, etcdroll takes no other pod down.
func (r *Record) endEviction(o Observed) {
	e := r.Eviction
	if e == nil {
		return
	}
	evicted := e.hasBegun(o.Snapshot)
	removedByScaling := e.Index >= o.Set.Replicas
	notUsed := !evicted && o.Now.Sub(e.At) >= o.Limits.EvictWindow // the request to evict the pod has certainly ended
	newPodReady := evicted && o.Up(e.Index)
	if newPodReady {
		delete(r.Attempts, e.Index) // the drain is why this pod must be replaced again, not a failure
	}
	if removedByScaling || notUsed || newPodReady {
		r.Eviction = nil
	}
}

// noteReadyPods records when the replaced pods became Ready, for the summary.
func (r *Record) noteReadyPods(s guard.Snapshot) {
	for i, times := range r.Pods {
		if pod := s.Pod(i); times.Ready.IsZero() && s.Up(i) && pod.Revision == r.Target {
			times.Ready = pod.ReadyChanged
			r.Pods[i] = times
		}
	}
}

// baseline is what the gates compare the members with.
func (r Record) baseline() guard.Baseline {
	return guard.Baseline{
		Cluster: r.Cluster, Members: r.Members, UnplannedAt: r.UnplannedAt,
		DNSCache: time.Duration(r.DNSCacheSeconds) * time.Second, Differed: r.Mismatch.pods(),
	}
}

// rememberMembers records the member ids if all members list the same ones, so that etcdroll
// notices if a member is replaced during the rollout. It is called only for steps that interrupt
// a member. Before the first such step, a person may still replace members by hand.
func (r *Record) rememberMembers(s guard.Snapshot) {
	if !membersMatch(s, r.baseline()) {
		return
	}
	r.Members = map[int]guard.ID{}
	for i := range s.Set.PodCount() {
		r.Cluster, r.Members[i] = s.Member(i).Cluster, s.Member(i).ID
	}
}

// noteLag records how far a member was behind the leader at worst, for the summary.
func (r *Record) noteLag(s guard.Snapshot) {
	for i := range s.Set.PodCount() {
		if m := s.Member(i); m.Reached && s.Commit > 0 {
			r.WorstLag = max(r.WorstLag, guard.Lag(s, m))
		}
	}
}

// endReplacement ends the step that replaces a pod once there is nothing left to wait
// for. The rules then choose the next pod, which may be the same one again.
func (r *Record) endReplacement(o Observed) {
	step := r.Step
	if !step.replaces() || o.Set.Unlocked() || !o.Set.StatusCurrent() {
		return
	}
	pod, elapsed := o.Pod(step.Index), o.Now.Sub(step.Started)
	switch {
	case o.behindARepair(step.Index):
	case pod.Missing(), step.isOldPod(pod) && step.Kind == StepDelete && elapsed < o.Limits.CallWindow: // the delete may be under way
		return
	case step.isOldPod(pod):
	case step.onlyOldTemplateAdmitted(o) && !o.NeedsPerson(): // replacedPod halts
		return
	case o.Set.Outdated(pod): // the StatefulSet was locked too early, or the template changed
		mayStillStart := !pod.Ready && o.state(step.Index) == podWaiting && o.Now.Before(r.ReadyDeadline(*step, o.Snapshot))
		if mayStillStart {
			return
		}
	case pod.Ready && o.anyPod(o.isStranded) && o.isBlind(): // the step could never end, and would keep that pod from its node
	default: // the pod runs the new revision
		if !r.healthyForLongEnough(o) {
			return
		}
		if times, ok := r.Pods[step.Index]; ok {
			times.Finished = o.Now
			r.Pods[step.Index] = times
		}
	}
	r.Step = nil
}

// healthyForLongEnough says that all members are healthy, except those that wait for their repair, and that the cool-down is over.
func (r *Record) healthyForLongEnough(o Observed) bool {
	o.Baseline = r.baseline()
	if o.Intent.Kind == Evict { // otherwise the memory of a difference would hold the drain through this step
		o.Baseline.Differed = nil
	}
	plan := guard.HealthOnly.Despite(o.awaitingRepair(r.Step.Index)...)
	return o.Probed && !guard.JudgeGate(guard.ReadyLongEnough, o.Snapshot, plan).Blocks() && guard.Judge(o.Snapshot, plan).For(guard.ForHealth).Allows()
}
