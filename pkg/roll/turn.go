package roll

import "github.com/etcdroll/etcdroll/internal/rollout"

// Only the trigger knows whose turn it is, and what it says is true only of the state that it has seen. So a rollout
// that does not run is set running only by an event of the trigger about the present state. Any other event may still
// lock, ask for an eviction, or continue a rollout that runs.

// Seen is the state of a StatefulSet for which the trigger has made an event. A zero field stands for any value.
type Seen struct {
	UID        string
	Generation int64
	Revision   string // status.updateRevision, which changes a moment after the generation
	Seq        *int64 // of the record
}

// eventIsOutdated says that the trigger has made the event for another state than the present one. The trigger will
// see the present one too, and send a new event.
func (o Observed) eventIsOutdated() bool {
	seen := o.Intent.Seen
	otherSet := seen.UID != "" && seen.UID != o.Set.UID
	otherSpec := seen.Generation != 0 && seen.Generation != o.Set.Generation
	otherRevision := seen.Revision != "" && seen.Revision != o.Set.UpdateRevision
	otherRecord := seen.Seq != nil && *seen.Seq != o.Record.Seq
	return otherSet || otherSpec || otherRevision || otherRecord
}

// eventKnowsTheTurn says that the event tells whether the rollout may begin: it may, unless the event has a hold.
func (o Observed) eventKnowsTheTurn() bool { return o.Intent.Kind == Check && !o.eventIsOutdated() }

// Running says that the rollout has begun to replace pods, and has not stopped since. It counts for --max-rolling, and
// no other StatefulSet holds it back.
func (o Observed) Running() bool {
	r := &o.Record
	// A rollout can be halted, paused or held for days. Once its StatefulSet is locked, another rollout may run instead.
	// One that has waited for its time needs a free place again, because many waits end at the same moment. So does one
	// whose halt a new template has ended, while the status still shows the halt.
	stopped := (o.StandsStill() || o.Status.Phase == rollout.PhaseHalted) && !o.Set.Unlocked()
	if !o.RecordUnfinished() || stopped || o.Held() { // a repair does not end a hold
		return false
	}
	movedForEviction := r.Eviction != nil && len(r.Pods) == 0
	madeAStep := (r.Step != nil || len(r.Pods) > 0) && !movedForEviction
	ranAJob := r.Jobs.Begun() && !o.Blocked() // a failed rehearsal must not hold back the others
	return madeAStep || ranAJob
}

// mayNotBegin keeps every other event from beginning a rollout.
func mayNotBegin(v *view) (Decision, bool) {
	may := v.o.eventKnowsTheTurn() || v.o.Running()
	switch v.o.Intent.Kind {
	case Resume: // it only ends the halt
		may = true
	case Continue: // a later rule enforces these waits, and the function may have to watch a halt or a repair
		may = may || v.o.NeedsPerson() || v.rec.Hold.WaitsFor != ""
		may = may || v.rec.Jobs.Early && v.waitOf(v.next) == forWindow
	case Hint: // no event follows it, so it leaves what comes before the first pod to the trigger
		may = may && len(v.rec.Pods) > 0
	}
	return v.done(rollout.ReasonStaleEvent, "only an event of the trigger about the present state starts a rollout"),
		!may && len(v.o.Outdated()) > 0
}

// skipsTheTurn says that a rollout would count as running after this write, although the trigger has not let it begin.
// For example, a resume ends the halt of a rollout whose place another one has taken.
func (v *view) skipsTheTurn(w *rollout.Write) bool {
	after := v.o
	after.Status, after.Record = w.Status, w.Record
	after.Record.NeedsTurn = false
	setsRunning := !v.o.Running() && after.Running()
	return setsRunning && !v.o.eventKnowsTheTurn() && len(v.o.Outdated()) > 0
}
