package roll

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// Hold returns the hold of the event, or the recorded one if the event has none or is outdated.
func (o Observed) Hold() rollout.Hold {
	switch {
	case o.Intent.Hold != nil && !o.eventIsOutdated():
		return *o.Intent.Hold
	case o.ownsRecord():
		return o.Record.Hold
	}
	return rollout.Hold{}
}

// Held says that the record makes the rollout wait for another StatefulSet, or until the trigger says whether it must.
func (o Observed) Held() bool {
	return o.RecordUnfinished() && (o.Record.Hold.WaitsFor != "" || o.Record.NeedsTurn)
}

// OpeningText is a time for people. It has the zone, because the reader may be in another one.
func OpeningText(t time.Time) string {
	return fmt.Sprintf("%s (%s)", t.Format("Mon 2006-01-02 15:04 -07:00"), t.Location())
}

// Scheduled says that the annotations show a wait for a window or before the last member, and that it lasts.
func (o Observed) Scheduled() bool {
	reason := o.restsFor()
	approved := reason == rollout.ReasonLastMemberHeld && o.LastMemberApproved == o.Set.UpdateRevision
	waived := reason == rollout.ReasonWaitingForWindow && o.SkipsWindows()
	return reason.IsSchedule() && !approved && !waived && (o.Record.WaitsUntil.IsZero() || o.Now.Before(o.Record.WaitsUntil))
}

// SkipsWindows says that a person has let the present revision pass its windows.
func (o Observed) SkipsWindows() bool {
	return o.WindowWaived != "" && o.WindowWaived == o.Set.UpdateRevision
}

// lastMemberHeld says whether this pod must wait, and until when; for an approval, the time is zero. The time counts from
// the latest start of another member, so a member that crashes on the new template begins it again.
func (v *view) lastMemberHeld(index int) (held bool, until time.Time) {
	hold := v.o.Schedule.LastMember
	if !v.isLastMember(index) || v.o.LastMemberApproved == v.target() {
		return false, time.Time{}
	}
	if hold == (rollout.LastMemberHold{}) && v.o.hasUnusableSettings() && v.hasShownLastMemberHold() {
		// The setting may be among the lost ones. Without the end of its time, only an approval ends the hold.
		until = v.o.Record.WaitsUntil
		return until.IsZero() || v.o.Now.Before(until), until
	}
	if hold.Approval || hold.After <= 0 {
		return hold.Approval, time.Time{}
	}
	for i := range v.o.Set.PodCount() {
		if i != index {
			until = latestOf(until, v.o.Pod(i).UpSince().Add(hold.After))
		}
	}
	return v.o.Now.Before(until), until
}

// hasShownLastMemberHold also looks back in this rollout, because the report of unusable settings replaces that of the hold.
func (v *view) hasShownLastMemberHold() bool {
	isHold := func(s rollout.Stop) bool { return s.Reason == rollout.ReasonLastMemberHeld }
	return v.o.storedWait() == rollout.ReasonLastMemberHeld || slices.ContainsFunc(v.rec.Stops, isHold)
}

// isLastMember says that this pod is the last outdated one, or the last one with the template of the last finished
// rollout. These differ if the template changes again in between. Going back to that template has no last member,
// because the hold exists to keep this way open.
func (v *view) isLastMember(index int) bool {
	stillRunIt := slices.DeleteFunc(v.o.Outdated(), func(i int) bool { return v.o.Pod(i).Revision != v.rec.Base })
	return v.rec.Base != v.target() && (len(v.o.Outdated()) <= 1 || slices.Equal(stillRunIt, []int{index}))
}
