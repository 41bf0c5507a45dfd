package roll

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func windowClosed(o *Observed) { o.Schedule.Opens = o.Now.Add(48 * time.Hour) }
func windowOpen(o *Observed)   { o.Schedule.Opens = time.Time{} }

func holdingLast(hold rollout.LastMemberHold) Observed {
	o := with(outdated(3), updated(1, 2), ledBy(2))
	o.Schedule.LastMember = hold
	return o
}

// Case SS-40 in test/checks/cases.
func TestNoRestartBeginsOutsideOfAWindow(t *testing.T) {
	for name, start := range map[string]Observed{
		"the first member":      outdated(3),
		"a leader move":         with(outdated(3), ledBy(2)),
		"a later member":        with(outdated(3), updated(2)),
		"despite a failed gate": with(outdated(3), func(o *Observed) { o.Members[1].Last.Applied-- }),
	} {
		o := afterStep(with(start, windowClosed))
		if o.Status.Phase != rollout.PhasePending || o.Status.Reason != rollout.ReasonWaitingForWindow || !strings.Contains(o.Status.Message, OpeningText(o.Schedule.Opens)) {
			t.Fatalf("%s: %+v", name, o.Status)
		}
		for _, seen := range []Observed{o, with(o, continued), with(o, hinted), seenByTrigger(o)} {
			if d := Next(seen); !d.NothingToDo() {
				t.Errorf("%s: %s", name, d)
			}
		}
	}
}

func TestARolloutGoesOnWhenItsWindowOpens(t *testing.T) {
	o := afterStep(with(outdated(3), windowClosed))
	if d := Next(seenByTrigger(with(o, later(48*time.Hour)))); d.NothingToDo() {
		t.Errorf("the trigger stays silent: %s", d)
	}
	o = afterStep(with(o, windowOpen)) // earlier than recorded, because the setting has changed
	if d := Next(seenByTrigger(o)); d.NothingToDo() || !o.Record.WaitsUntil.IsZero() {
		t.Errorf("the trigger stays silent: %s", d)
	}
	if d := Next(with(o, triggerSays(rollout.Hold{}))); d.Step != rollout.StepReplace || len(d.Write.Record.Stops) != 1 {
		t.Errorf("it must start, with the wait in its history: %s", d)
	}
}

func TestAChangedWindowOrTemplateIsRecorded(t *testing.T) {
	o := afterStep(with(outdated(3), windowClosed))
	o.Schedule.Opens = o.Now.Add(time.Hour)
	for i := range o.Limits.RevisionsPerHour + 2 {
		if o = afterStep(o); !o.Scheduled() || !o.Record.WaitsUntil.Equal(o.Schedule.Opens) {
			t.Fatalf("%+v, %+v", o.Status, o.Record)
		}
		if o = with(o, newTemplate(fmt.Sprint("template-", i))); Next(seenByTrigger(o)).NothingToDo() {
			t.Fatal("the trigger ignores a new template")
		}
	}
}

func TestRepairsAndEvictionsWaitForNoSchedule(t *testing.T) {
	waiting := afterStep(with(outdated(3), windowClosed))
	if !Next(seenByTrigger(waiting)).WatchesPods {
		t.Error("the trigger would not report a broken pod")
	}
	for name, c := range map[string]struct {
		o    Observed
		want rollout.StepKind
	}{
		"a broken member":      {afterStep(with(waiting, crashing(1), maySetRevision)), rollout.StepSetCurrentRevision},
		"a broken last member": {with(holdingLast(rollout.LastMemberHold{Approval: true}), crashing(0), maySetRevision), rollout.StepSetCurrentRevision},
		"an eviction":          {with(waiting, evict(1)), rollout.StepEvict},
	} {
		if d := Next(c.o); d.Step != c.want {
			t.Errorf("%s: %s, want %s", name, d, c.want)
		}
	}
	if with, without := Next(with(raisingTheQuota(), windowClosed)), Next(raisingTheQuota()); with.Step != without.Step || with.Reason != without.Reason {
		t.Errorf("out of space: %s, want %s", with, without)
	}
}

func TestAnUpdatedMemberThatFailsDuringTheHoldIsReported(t *testing.T) {
	for name, fault := range map[string]func(*Observed){"it crashes": crashing(1), "it runs, but is not Ready": probeFails(1)} {
		if d := Next(with(afterStep(holdingLast(rollout.LastMemberHold{Approval: true})), fault)); d.Outcome != Blocked {
			t.Errorf("%s: %s", name, d)
		}
	}
}

// Case SS-41 in test/checks/cases.
func TestTheLastMemberWaitsForItsApproval(t *testing.T) {
	o := afterStep(holdingLast(rollout.LastMemberHold{Approval: true}))
	o.LastMemberApproved = "another"
	for _, seen := range []Observed{o, with(o, later(1000*time.Hour)), seenByTrigger(o)} {
		if d := Next(seen); !d.NothingToDo() || d.Reason != rollout.ReasonLastMemberHeld {
			t.Errorf("%s", d)
		}
	}
	o.LastMemberApproved = o.Set.UpdateRevision
	if Next(seenByTrigger(o)).NothingToDo() {
		t.Error("the trigger ignores the approval")
	}
	if d := Next(afterStep(o, triggerSays(rollout.Hold{}))); d.Step != rollout.StepReplace {
		t.Errorf("%s", d)
	}
	if d := Next(with(o, windowClosed)); d.Reason != rollout.ReasonWaitingForWindow {
		t.Errorf("an approval opens no window: %s", d)
	}
}

func TestTheHoldCountsFromTheLatestStartOfAnotherMember(t *testing.T) {
	o := afterStep(holdingLast(rollout.LastMemberHold{After: 100 * time.Hour}))
	if want := o.Pod(1).UpSince().Add(100 * time.Hour); o.Status.Reason != rollout.ReasonLastMemberHeld || !o.Record.WaitsUntil.Equal(want) {
		t.Fatalf("%+v until %s, want %s", o.Status, o.Record.WaitsUntil, want)
	}
	o = with(o, later(100*time.Hour))
	if d := Next(afterStep(o, triggerSays(rollout.Hold{}))); d.Step != rollout.StepReplace {
		t.Errorf("%s", d)
	}
	o.Pods[2].Started = o.Now.Add(-time.Hour)
	if d := Next(o); d.Reason != rollout.ReasonLastMemberHeld || !d.Write.Record.WaitsUntil.Equal(o.Now.Add(99*time.Hour)) {
		t.Errorf("after a crash: %s", d)
	}
}

func TestOnlyTheLastMemberOfANewTemplateIsHeld(t *testing.T) {
	second := with(outdated(3), updated(2))
	second.Schedule.LastMember.Approval = true
	back := holdingLast(rollout.LastMemberHold{Approval: true})
	back.Record = rollout.Record{UID: back.Set.UID, Target: "abandoned", Base: back.Set.UpdateRevision}
	for name, o := range map[string]Observed{"the second member": second, "a revert": back} {
		if d := Next(o); d.Step != rollout.StepReplace {
			t.Errorf("%s: %s", name, d)
		}
	}
	back.Record.Done = true
	if d := Next(back); d.Reason != rollout.ReasonLastMemberHeld {
		t.Errorf("a template from before the last finished rollout: %s", d)
	}
}

func TestAnApprovalDoesNotOutliveItsTemplate(t *testing.T) {
	o := holdingLast(rollout.LastMemberHold{Approval: true})
	o.LastMemberApproved = o.Set.UpdateRevision
	if Next(o).Write.ClearLastMemberApproval || !Next(with(o, newTemplate("reverted"))).Write.ClearLastMemberApproval {
		t.Error("the approval must be removed with the first write for another template, and only then")
	}
}

func TestAWindowThatClosesEndsARehearsal(t *testing.T) {
	waiting := afterStep(with(jobSeen(with(outdated(3), rehearse)), windowClosed))
	if d := Next(waiting); d.Effect.Kind != DeleteJob || d.Write.Status.Reason != rollout.ReasonWaitingForWindow {
		t.Errorf("%s", d)
	}
}

func TestTheLastMemberOnTheOldTemplateIsHeldAfterASecondChange(t *testing.T) {
	o := holdingLast(rollout.LastMemberHold{Approval: true})
	o.Set.Strategy, o.MayDelete = snapshot.OnDelete, snapshot.Yes
	o.Record = rollout.Record{UID: o.Set.UID, Target: "first-change", Base: o.Pod(0).Revision}
	o.Pods[2].Revision = "first-change" // it leads, so it would come last
	if d := Next(o); d.Reason != rollout.ReasonLastMemberHeld || d.Pod != 0 {
		t.Errorf("%s", d)
	}
}

// Case SS-40 in test/checks/cases.
func TestOnlyTheWaivedRevisionPassesItsWindow(t *testing.T) {
	waiting := with(outdated(3), windowClosed)
	waiting = with(waiting, written(Next(waiting)))
	waived := with(waiting, func(o *Observed) { o.WindowWaived = o.Set.UpdateRevision })
	if inTrigger := with(waived, func(o *Observed) { o.OnlyMetadata = true }); Next(inTrigger).NothingToDo() {
		t.Error("the trigger would send no event")
	}
	if d := Next(with(waived, written(Next(waived)))); d.Disruption() == InterruptsNothing || d.Write.ClearWindowWaiver {
		t.Errorf("the waived revision: %s", d)
	}
	if d := Next(with(waived, newTemplate("later"))); d.Reason != rollout.ReasonWaitingForWindow || !d.Write.ClearWindowWaiver {
		t.Errorf("the next revision: %s", d)
	}
}
