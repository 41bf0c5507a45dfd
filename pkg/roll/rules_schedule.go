package roll

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Schedule is what the settings say about the time of a restart. The zero value allows any time.
type Schedule struct {
	Opens      time.Time // the next opening of a window, in its time zone; zero if a restart may begin now
	LastMember LastMemberHold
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
	return s.Phase == PhasePending && (s.Reason == ReasonWaitingForWindow || s.Reason == ReasonLastMemberHeld)
}

// Scheduled says that the annotations show a wait for a window or before the last member, and that it lasts.
func (o Observed) Scheduled() bool {
	current := o.Status.WaitsForSchedule() && o.RecordUnfinished() && o.Record.Target == o.Set.UpdateRevision
	approved := o.Status.Reason == ReasonLastMemberHeld && o.LastMemberApproved == o.Set.UpdateRevision
	return current && !approved && (o.Record.WaitsUntil.IsZero() || o.Now.Before(o.Record.WaitsUntil))
}

// recordedSchedule lets the trigger, which knows no settings, stay silent until the wait is over. A change of a pod still
// causes an event, because a repair does not wait.
func recordedSchedule(v *view) (Decision, bool) {
	if !v.o.OnlyMetadata || !v.o.Scheduled() {
		return Decision{}, false
	}
	return v.done(v.o.Status.Reason, v.o.Status.Message), true
}

// scheduledRestart delays the restart of a healthy member. It comes after the rules that repair.
func scheduledRestart(v *view) (Decision, bool) {
	next := v.nextPod()
	name := v.o.Set.PodName(next)
	held, until := v.lastMemberHeld(next)
	var d Decision
	switch opens := v.o.Schedule.Opens; {
	case slices.ContainsFunc(v.o.Pods, func(p guard.Pod) bool { return !p.Usable() }) && !v.judge(guard.Plan{Pod: next}).Allows():
		return Decision{}, false // the gates report it, and an alert follows
	case held && until.IsZero():
		d = v.step(StepNote, ReasonLastMemberHeld, next, name+" is the last member, and waits for approval; to approve, run: "+v.approveCommand())
	case held:
		d = v.step(StepNote, ReasonLastMemberHeld, next, fmt.Sprintf("%s is the last member, and waits until %s; to continue earlier, run: %s",
			name, OpeningText(until.UTC()), v.approveCommand()))
	case !opens.IsZero() && !v.o.OutOfSpace(): // without space, etcd accepts no writes until the restarts
		until = opens
		d = v.step(StepNote, ReasonWaitingForWindow, next, name+" is next; the next window opens "+OpeningText(opens))
	case v.o.Status.WaitsForSchedule(): // or the trigger would stay silent
		return v.step(StepNote, ReasonResumed, noPod, "the rollout no longer waits for its time"), true
	default:
		return Decision{}, false
	}
	d.Outcome, d.After, d.Write.Status.Phase = Done, 0, PhasePending
	r := &d.Write.Record
	r.WaitsUntil, r.BlockedBy, r.About = until.UTC(), nil, nil
	r.RecentRevisions = latest(1, r.RecentRevisions) // templates that come and go now restart no member
	if d.Write.Status.equalExceptMessage(v.o.Status) && until.Equal(v.o.Record.WaitsUntil) && v.rec.Target == v.o.Record.Target {
		d.Write, d.Step = nil, NoStep
	}
	return d, true
}

// lastMemberHeld says whether this pod must wait, and until when; for an approval, the time is zero. The time counts from
// the latest start of another member, so a member that crashes on the new template begins it again.
func (v *view) lastMemberHeld(index int) (held bool, until time.Time) {
	hold := v.o.Schedule.LastMember
	if !v.isLastMember(index) || v.o.LastMemberApproved == v.target() {
		return false, time.Time{}
	}
	if hold.Approval || hold.After <= 0 {
		return hold.Approval, time.Time{}
	}
	for i := range v.o.Set.PodCount() {
		if end := v.o.Pod(i).UpSince().Add(hold.After); i != index && end.After(until) {
			until = end
		}
	}
	return v.o.Now.Before(until), until
}

// isLastMember says that this pod is the last outdated one, or the last one with the template of the last finished
// rollout. These differ if the template changes again in between. Going back to that template has no last member,
// because the hold exists to keep this way open.
func (v *view) isLastMember(index int) bool {
	finished := v.lastFinishedRevision()
	stillRunIt := slices.DeleteFunc(v.o.Outdated(), func(i int) bool { return v.o.Pod(i).Revision != finished })
	return finished != v.target() && (len(v.o.Outdated()) == 1 || slices.Equal(stillRunIt, []int{index}))
}

func (v *view) lastFinishedRevision() string {
	for _, earlier := range slices.Backward(v.rec.History) {
		if !earlier.Superseded {
			return earlier.Target
		}
	}
	return ""
}

func (v *view) approveCommand() string {
	return fmt.Sprintf("kubectl etcdroll approve %s -n %s", v.o.Set.Name, v.o.Set.Namespace)
}
