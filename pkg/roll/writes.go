package roll

import (
	"maps"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// This file says whether a decision that takes no step is worth a write. Each write wakes the trigger, so one that
// nothing needs would never let it rest. There are two questions:
//
//   - A rule has nothing to write. Must something be written all the same? (addNote)
//   - A rule reports a block or a wait. Does the StatefulSet show that already? (unlessReported, showsWait)
//
// Neither compares whole records or messages, because these have measured values that change at each check.

// addNote gives a write to a decision without one, if the status has become misleading or the record has news.
func (v *view) addNote(d Decision) Decision {
	switch {
	case d.Write != nil, d.Needs != "":
		return d
	case v.showsAStopThatIsOver(d), v.withdrawsCommand(d):
		d.Write = v.step(rollout.StepNote, d.Reason, d.Pod, d.Message).Write
	case v.hidesCooldown(d):
		d.Write = v.step(rollout.StepNote, d.Reason, d.Pod, v.cooldownText()).Write
	case v.annotationOutdated(), v.mismatchChanged(d), v.remarksChanged(), v.blindnessChanged(), v.doubtChanged(), v.o.lacksParts():
		d.Write = &rollout.Write{Record: v.rec.Clone(), Status: v.o.Status}
	default:
		return d
	}
	d.Step = rollout.StepNote
	return d
}

// showsAStopThatIsOver says that the status still shows a pause or an unsupported StatefulSet, although the decision
// only waits for something that is under way.
func (v *view) showsAStopThatIsOver(d Decision) bool {
	if d.Outcome != Waiting || v.o.NeedsPerson() || !v.o.Set.StatusCurrent() {
		return false
	}
	return v.o.Status.Phase == rollout.PhasePaused || v.o.Status.Reason == rollout.ReasonStatefulSetUnsupported && !v.rec.Done
}

// annotationOutdated says that this observation has shown something that people must see, or that a later one may no
// longer show.
func (v *view) annotationOutdated() bool {
	switch {
	case !v.o.Set.Managed, v.o.Set.Deleting:
		return false
	case v.rec.Dropped.ID != v.o.Record.Dropped.ID:
		// The trigger tells of a loss until the record has its ID.
		return true
	case v.o.Status.Unauthenticated != v.o.Unauthenticated, len(v.rec.UnguardedSince(v.o.Record)) > 0:
		return true
	case v.electionsChanged():
		return true
	}
	hasNews := v.evidenceChanged() || len(v.rec.ProblemsSince(v.o.Record)) > 0
	return v.o.RecordUnfinished() && v.o.Set.StatusCurrent() && hasNews
}

// electionsChanged says that a rollout in progress has seen an unplanned election, or watches the members again after a
// stop. Without a note of the second, the next election would seem old.
func (v *view) electionsChanged() bool {
	now, stored := &v.rec, &v.o.Record
	isStored := v.o.ownsRecord() && stored.Seq > 0
	switch {
	case !isStored, now.Done, v.o.StandsStill():
		return false
	case !stored.UnwatchedSince.IsZero() && now.UnwatchedSince.IsZero():
		return true
	case now.Target != stored.Target:
		// The count has begun again.
		return now.UnplannedElections > 0
	}
	return now.UnplannedElections > stored.UnplannedElections
}

// evidenceChanged says that the updated record differs from the stored one in something that later decisions rest on,
// and cannot find out again: the hold of an event, the end of a promotion, the objection of a Job, a drain that has
// asked, or since when something lasts.
func (v *view) evidenceChanged() bool {
	now, stored := &v.rec, &v.o.Record
	isSame := []bool{
		now.Hold == stored.Hold,
		now.Promotion != nil || stored.Promotion == nil,
		now.Jobs.HasSameObjection(stored.Jobs),
		!v.o.Intent.isDrain() || slices.Equal(now.Drains.PodUIDs, stored.Drains.PodUIDs),
		now.Step == nil || stored.Step == nil || now.Step.GoneAt.Equal(stored.Step.GoneAt),
		now.MissingSince.Equal(stored.MissingSince),
		// A pod that goes missing, or loses its node, is judged by what came before it.
		stored.Eviction == nil || now.Target == stored.Target && (now.Eviction != nil || !v.o.Paused),
		(now.HeldMove == nil) == (stored.HeldMove == nil),
		maps.Equal(now.Probation, stored.Probation),
		now.InsistedAt.Equal(stored.InsistedAt),
		now.SilenceChecked.Equal(stored.SilenceChecked),
		maps.EqualFunc(now.SilentSince, stored.SilentSince, time.Time.Equal),
		maps.EqualFunc(now.Busy, stored.Busy, rollout.BusySpell.Equal),
	}
	return slices.Contains(isSame, false)
}

// unlessReported drops the write of a decision that only reports what the StatefulSet shows already.
func (v *view) unlessReported(d Decision) Decision {
	next, stored := &d.Write.Record, &v.o.Record
	switch {
	case !d.Write.Status.EqualExceptMessage(v.o.Status):
	case !slices.Equal(next.BlockedBy, stored.BlockedBy), aboutOtherPods(stored.About, next.About):
	case d.Outcome == Blocked && (v.o.storedVerdict() == verdictDue || !hasSameBlock(next, stored)):
	default:
		d.Write, d.Step = nil, rollout.NoStep
	}
	return d
}

// hasSameBlock says that both records have a block with the same causes, the same way out and the same wait behind it.
// The words of a rehearsal change with each retry, so only their presence counts.
func hasSameBlock(r *rollout.Record, other *rollout.Record) bool {
	isSame := []bool{
		slices.Equal(r.Findings, other.Findings),
		r.Refused == other.Refused,
		(r.RehearsalSays == "") == (other.RehearsalSays == ""),
		r.Command == other.Command,
		r.Losses == other.Losses,
		r.AlsoWaits == other.AlsoWaits,
		r.BlockedWhile == other.BlockedWhile,
		r.BlockedWhile == "" || r.WaitsUntil.Equal(other.WaitsUntil),
	}
	return !slices.Contains(isSame, false)
}

// showsWait says that the StatefulSet shows already what a write of noteWait would say.
func (v *view) showsWait(w *rollout.Write) bool {
	next, stored, verdict := &w.Record, &v.o.Record, v.o.storedVerdict()
	sameWait := next.WaitsUntil.Equal(stored.WaitsUntil) && next.Hold == stored.Hold && verdict != verdictDue
	switch {
	case !w.Status.EqualExceptMessage(v.o.Status):
		return false
	case !sameWait && w.Status.Phase != rollout.PhasePaused:
		// A pause shows neither a time nor a hold.
		return false
	case v.o.OnlyMetadata:
		// The trigger cannot judge the template, so for it the verdict stands.
		return true
	case verdict != verdictOpen && verdict != verdictPassed:
		// The status may show an objection. That has ended, or the rule would have reported it instead of the wait.
		return false
	case v.next.pod == noPod:
		return true
	}
	sameTrial := next.Jobs.Untried == stored.Jobs.Untried && next.Jobs.Undecided == stored.Jobs.Undecided
	return sameTrial && v.verdictIsCurrent()
}

// withLatestWords is unlessReported for a report about a Job. It also writes if only the message is new, but not at once,
// because Kubernetes changes its words with every retry.
func (v *view) withLatestWords(d Decision) Decision {
	every := 10 * time.Second
	if d.Outcome == Blocked { // each write is also a Warning
		every = 30 * time.Second
	}
	isNew := d.Write.Status.Message != v.o.Status.Message
	if !isNew || v.since(v.rec.Jobs.Reported) < every {
		d = v.unlessReported(d)
	}
	if d.Write != nil && isNew {
		d.Write.Record.Jobs.Reported = v.o.Now
	}
	return d
}
