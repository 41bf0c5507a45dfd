package roll

import (
	"fmt"
	"slices"
	"time"
)

// Hold is what only the trigger knows about a rollout: it sees all StatefulSets, and has the flags of the installation.
// A hold can forbid steps, and never allows one. The record keeps it, so that it also binds the events of others.
type Hold struct {
	RequireApproval bool   `json:"requireApproval,omitempty"` // a missing approval approves nothing
	WaitsFor        string `json:"waitsFor,omitempty"`        // NAMESPACE/NAME of a StatefulSet that comes first
	MaxRolling      int    `json:"maxRolling,omitempty"`      // the limit that is reached; 0 if WaitsFor has a lower wave
}

// Hold returns the hold of the event, or the recorded one if the event has none or is outdated.
func (o Observed) Hold() Hold {
	switch {
	case o.Intent.Hold != nil && !o.eventIsOutdated():
		return *o.Intent.Hold
	case o.ownsRecord():
		return o.Record.Hold
	}
	return Hold{}
}

// Held says that the record makes the rollout wait for another StatefulSet, or until the trigger says whether it must.
func (o Observed) Held() bool {
	return o.RecordUnfinished() && (o.Record.Hold.WaitsFor != "" || o.Record.NeedsTurn)
}

// Schedule is what the settings say about the time of a restart. The zero value allows any time.
type Schedule struct {
	Opens      time.Time // the next opening of a window, in its time zone; zero if a restart may begin now
	LastMember LastMemberHold

	// NextEnds is when the next window that is not open yet will close. Only messages need it, so only the plugin has it.
	NextEnds time.Time
}

// LastMemberHold is the setting holdBeforeLastMember. An approval also ends a hold for a time.
type LastMemberHold struct {
	After    time.Duration // how long the other members must have been up
	Approval bool
}

// String is the value of the setting.
func (h LastMemberHold) String() string {
	switch {
	case h.Approval:
		return "approval"
	case h.After > 0:
		return h.After.String()
	}
	return ""
}

// OpeningText is a time for people. It has the zone, because the reader may be in another one.
func OpeningText(t time.Time) string {
	return fmt.Sprintf("%s (%s)", t.Format("Mon 2006-01-02 15:04 -07:00"), t.Location())
}

// WaitsForSchedule says that the status reports a closed window or the hold of the last member.
func (s Status) WaitsForSchedule() bool {
	return s.Phase == PhasePending && s.Reason.isSchedule()
}

// Scheduled says that the annotations show a wait for a window or before the last member, and that it lasts.
func (o Observed) Scheduled() bool {
	reason := o.restsFor()
	approved := reason == ReasonLastMemberHeld && o.LastMemberApproved == o.Set.UpdateRevision
	waived := reason == ReasonWaitingForWindow && o.SkipsWindows()
	return reason.isSchedule() && !approved && !waived && (o.Record.WaitsUntil.IsZero() || o.Now.Before(o.Record.WaitsUntil))
}

// SkipsWindows says that a person has let the present revision pass its windows.
func (o Observed) SkipsWindows() bool {
	return o.WindowWaived != "" && o.WindowWaived == o.Set.UpdateRevision
}

func (r Reason) isSchedule() bool { return r == ReasonWaitingForWindow || r == ReasonLastMemberHeld }

// lastMemberHeld says whether this pod must wait, and until when; for an approval, the time is zero. The time counts from
// the latest start of another member, so a member that crashes on the new template begins it again.
func (v *view) lastMemberHeld(index int) (held bool, until time.Time) {
	hold := v.o.Schedule.LastMember
	if !v.isLastMember(index) || v.o.LastMemberApproved == v.target() {
		return false, time.Time{}
	}
	if hold == (LastMemberHold{}) && v.o.hasUnusableSettings() && v.hasShownLastMemberHold() {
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
	isHold := func(s Stop) bool { return s.Reason == ReasonLastMemberHeld }
	return v.o.storedWait() == ReasonLastMemberHeld || slices.ContainsFunc(v.rec.Stops, isHold)
}

// isLastMember says that this pod is the last outdated one, or the last one with the template of the last finished
// rollout. These differ if the template changes again in between. Going back to that template has no last member,
// because the hold exists to keep this way open.
func (v *view) isLastMember(index int) bool {
	stillRunIt := slices.DeleteFunc(v.o.Outdated(), func(i int) bool { return v.o.Pod(i).Revision != v.rec.Base })
	return v.rec.Base != v.target() && (len(v.o.Outdated()) <= 1 || slices.Equal(stillRunIt, []int{index}))
}
