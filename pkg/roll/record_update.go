package roll

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// This file updates the record once, before any rule reads it. The result depends only on
// the last written record and the observation. So when a function dies before its write,
// the next function computes the same record.

// updatedRecord returns the record with what the observation adds, such as a new election. If the template has changed,
// this is the record of a new rollout.
func updatedRecord(r rollout.Record, o Observed) rollout.Record {
	r = forRolloutOf(r, o)
	r.Hold = o.Hold()
	noteDropped(&r, o)
	r.KeepWrites(o.stillCounts)
	if members := len(o.Record.Members); o.ownsRecord() && members < o.Set.Replicas {
		r.ScaledFrom = cmp.Or(members, r.ScaledFrom)
	}
	if o.Starts != nil {
		r.Starts, r.OldEntries = o.Starts, o.OldEntries
	}
	noteUnguardedRestarts(&r, o)
	noteDrain(&r, o)
	endEviction(&r, o)
	noteMissingPod(&r, &o)
	noteSilences(&r, &o)
	noteBusyMembers(&r, &o)
	notePlacements(&r, &o)
	noteMismatch(&r, &o)
	noteBlindness(&r, &o)
	noteDoubt(&r, &o)
	if r.Done {
		return r // elections between two rollouts are not counted
	}
	noteProblems(&r, o)
	forgetRemovedPods(&r, o.Set)
	countPartitionChange(&r, o.Set)
	noteReadyPods(&r, o.Snapshot)
	countElections(&r, o.Snapshot)
	noteLag(&r, o.Snapshot)
	noteRemarks(&r, o)
	r.DNSCacheSeconds = cmp.Or(int(o.DNS.CacheTime.Seconds()), r.DNSCacheSeconds)
	noteSlowStop(&r, o)
	noteProbation(&r, &o)
	endReplacement(&r, o)
	noteOldVersion(&r, o)
	if r.Asleep && o.Set.Replicas > 0 && o.Set.StatusCurrent() {
		r.Asleep, r.Woke = false, true
	}
	carryBackup(&r, o)
	r.NoteOverride(rollout.RehearsalGate, o.rehearsalOverride())
	if o.Draft != nil && (!o.Draft.Early || o.Draft.Skipped == "") { // the rehearsal in the window may still take place
		addNotChecked(&r.Jobs, o.Draft.NotChecked...)
		r.Jobs.Skipped = cmp.Or(r.Jobs.Skipped, o.Draft.Skipped)
		r.Jobs.Dropped = cmp.Or(r.Jobs.Dropped, o.Draft.Dropped)
	}
	noteOwedHooks(&r, o)
	noteRefusal(&r, o)
	return r
}

// forRolloutOf returns this record if it belongs to the rollout to the present revision,
// else a new one. A finished rollout begins again when a pod is outdated. It also begins
// again after scaling, because the health of the new members was never checked.
func forRolloutOf(r rollout.Record, o Observed) rollout.Record {
	if r.UID != o.Set.UID {
		r = rollout.Record{History: r.History}
	}
	beginsAgain := r.Done && (len(o.Outdated()) > 0 || wasScaled(r, o.Set))
	if target := o.Set.UpdateRevision; target == "" || r.Target == target && !beginsAgain {
		return r.Clone()
	}
	return newRollout(r, o)
}

// newRollout returns the record of the rollout that follows the one in r. An unfinished one goes into the history,
// if anything has happened in it.
func newRollout(r rollout.Record, o Observed) rollout.Record {
	target := o.Set.UpdateRevision
	next := r
	next.Reset(rollout.NewRollout)
	if r.Target != target {
		next.Reset(rollout.TemplateChange)
		// The status may still show a wait, and with it the verdict on the template before.
		next.VerdictIsDue = o.StandsStill() || r.VerdictIsDue
	}
	if r.Done {
		next.Reset(rollout.FreshStart)
	} else if r.IsWorthASummary() {
		summary := r.Summary()
		summary.Ended, summary.Superseded = o.Now, true
		next.AddToHistory(summary)
	}
	next.UID, next.Target, next.Started = o.Set.UID, target, o.Now
	next.FirstSeq, next.FirstTerm = next.Seq, next.Term
	next.Base = o.base()
	if next.Base == "" && o.Set.CurrentRevision != target {
		next.Base = o.Set.CurrentRevision
	}
	// The new rollout compares with these: whether the quorum was on several nodes, and which revision each pod had.
	next.Spread, next.Revisions = beginsSpread(r, o), lastRevisions(r)
	noteTemplate(&next, o)
	return next.Clone()
}

// noteTemplate adds the present template to those of the last hour. One more than the limit halts the rollout, so the
// record keeps no more.
func noteTemplate(r *rollout.Record, o Observed) {
	isOld := func(s rollout.SeenRevision) bool { return o.Now.Sub(s.At) > time.Hour }
	recent := slices.DeleteFunc(slices.Clone(r.RecentRevisions), isOld)
	enoughToHalt := max(0, o.Limits.RevisionsPerHour) + 1
	r.RecentRevisions = latest(enoughToHalt, append(recent, rollout.SeenRevision{Target: o.Set.UpdateRevision, At: o.Now}))
}

// latest keeps only the last entries, at most count. Otherwise the record would grow without end, for example if a
// tool rewrites the template every second.
func latest[T any](count int, seen []T) []T { return seen[max(0, len(seen)-count):] }

// wasScaled says that the StatefulSet was scaled: the number of recorded members differs from its replicas. It is
// false for 0 replicas, because then there is nothing to roll out.
func wasScaled(r rollout.Record, set snapshot.Set) bool {
	return set.Replicas > 0 && len(r.Members) != set.Replicas
}

// forgetRemovedPods forgets the members that scaling down has removed, and a step that
// waits for such a pod or for a lock that is there. Otherwise that step would be past its
// deadline when the StatefulSet is scaled up again.
func forgetRemovedPods(r *rollout.Record, set snapshot.Set) {
	maps.DeleteFunc(r.Members, func(i int, _ snapshot.ID) bool { return i >= set.Replicas })
	if step := r.Step; step.Replaces() && step.Index >= set.Replicas || step.Is(rollout.StepAwaitMissingPod) && !set.Unlocked() {
		r.Step = nil
	}
}

// countPartitionChange notes that another tool has changed the partition before Kubernetes
// replaced the pod. Kubernetes may then create the pod on the old revision again. If this
// happens too often, the rollout halts and names the tool.
func countPartitionChange(r *rollout.Record, set snapshot.Set) {
	step := r.Step
	if step.LoweredPartition() && !step.PartitionChanged && set.Partition != step.Partition {
		r.Contention++
		step.PartitionChanged = true
	}
}

// endEviction forgets the eviction that etcdroll has allowed, when the new pod is Ready or the eviction will not
// happen. Until then, etcdroll takes no other pod down.
func endEviction(r *rollout.Record, o Observed) {
	e := r.Eviction
	if e == nil {
		return
	}
	evicted := evictionHasBegun(*e, o.Snapshot)
	removedByScaling := e.Index >= o.Set.Replicas
	notUsed := !evicted && o.Now.Sub(e.At) >= o.Limits.EvictWindow // the request to evict the pod has certainly ended
	newPodReady := evicted && o.Up(e.Index)
	if newPodReady {
		delete(r.Attempts, e.Index)     // the drain is why this pod must be replaced again, not a failure
		if p := r.Promotion; p != nil { // and why it has needed a promotion
			r.Promotion = &rollout.Promotion{From: p.From, To: p.To, Writes: min(p.Writes, 1)}
		}
	}
	if removedByScaling || notUsed || newPodReady {
		r.Eviction = nil
	}
}

// noteReadyPods records when the replaced pods became Ready, for the summary.
func noteReadyPods(r *rollout.Record, s snapshot.Snapshot) {
	for i, times := range r.Pods {
		if pod := s.Pod(i); times.Ready.IsZero() && s.Up(i) && pod.Revision == r.Target {
			times.Ready = pod.ReadyChanged
			r.Pods[i] = times
		}
	}
}

// rememberMembers records the member ids if all members list the same ones, so that etcdroll
// notices if a member is replaced during the rollout. It is called only for steps that interrupt
// a member. Before the first such step, a person may still replace members by hand.
func rememberMembers(r *rollout.Record, s snapshot.Snapshot) {
	if !membersMatch(s, r.Baseline()) {
		return
	}
	r.Members = map[int]snapshot.ID{}
	for i := range s.Set.PodCount() {
		r.Cluster, r.Members[i] = s.Member(i).Cluster, s.Member(i).ID
	}
}

// noteLag records how far a member was behind the leader at worst, for the summary.
func noteLag(r *rollout.Record, s snapshot.Snapshot) {
	for i := range s.Set.PodCount() {
		if m := s.Member(i); m.Reached && s.Commit > 0 {
			r.WorstLag = max(r.WorstLag, snapshot.Lag(s, m))
		}
	}
}

// endReplacement ends the step that replaces a pod once there is nothing left to wait
// for. The rules then choose the next pod, which may be the same one again.
func endReplacement(r *rollout.Record, o Observed) {
	step := r.Step
	if !step.Replaces() || o.Set.Unlocked() || !o.Set.StatusCurrent() {
		return
	}
	pod, elapsed := o.Pod(step.Index), o.Now.Sub(step.Started)
	switch {
	case o.behindARepair(step.Index):
	case !pod.Exists && step.Target != r.Target && o.state(step.Index) == podBroken: // a later template may cure it
	case pod.Missing(), step.IsOldPod(pod) && step.Kind == rollout.StepDelete && elapsed < o.Limits.CallWindow: // the delete may be under way
		return
	case step.IsOldPod(pod):
	case onlyOldTemplateAdmitted(*step, o) && !o.NeedsPerson(): // replacedPod halts
		return
	case o.Set.Outdated(pod): // the StatefulSet was locked too early, or the template changed
		mayStillStart := !pod.Ready && o.state(step.Index) == podWaiting && o.Now.Before(ReadyDeadline(*r, *step, o.Snapshot))
		if mayStillStart {
			return
		}
	case pod.Ready && o.anyPod(o.isStranded) && o.isBlind(): // the step could never end, and would keep that pod from its node
	default: // the pod runs the new revision
		if !healthyForLongEnough(r, o) {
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
func healthyForLongEnough(r *rollout.Record, o Observed) bool {
	o.Baseline = r.Baseline()
	if o.Intent.Kind == Evict { // otherwise the memory of a difference would hold the drain through this step
		o.Baseline.Differed = nil
	}
	plan := snapshot.HealthOnly.Despite(o.awaitingRepair(r.Step.Index)...)
	return o.Probed && !guard.JudgeGate(guard.ReadyLongEnough, o.Snapshot, plan).Blocks() && guard.Judge(o.Snapshot, plan).For(guard.ForHealth).Allows()
}
