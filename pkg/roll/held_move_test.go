package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// heldPool is a healthy cluster whose new template selects another node pool. Its rest was "same" before.
func heldPool(rest string, changes ...func(*Observed)) Observed {
	template := func(nodes, rest string) func(*Observed) {
		return func(o *Observed) {
			o.Template.Placement, o.Template.Parts = nodes, snapshot.Parts{Nodes: nodes, Rest: rest}
		}
	}
	o := afterStep(with(outdated(3), newTemplate(oldRev), template("old pool", "same")))
	return afterStep(with(with(o, newTemplate(newRev), rehearse, maySetRevision, template("new pool", rest)), changes...))
}

func pauses(o *Observed)        { o.Paused = true }
func lacksApproval(o *Observed) { o.Approved = oldRev }

// haltedOn is a halt after which pod 2 has got the new template.
func haltedOn(reason rollout.Reason) func(*Observed) {
	return func(o *Observed) {
		updated(2)(o)
		o.Status = rollout.Status{Phase: rollout.PhaseHalted, Reason: reason, HaltedRevision: newRev, HaltID: "h"}
	}
}

func claimsFrom(t time.Time) func(*Observed) {
	return func(o *Observed) { o.Claims = snapshot.Claims{Read: snapshot.Yes, Newest: []time.Time{t, t, t}} }
}

// drainedOut lets a drain evict the pod, whose successor finds no node.
func drainedOut(o Observed, i int) Observed {
	return afterStep(with(o, evict(i), claimsFrom(noon.Add(-time.Hour))), ordinaryEvent, later(5*time.Second), strands(i))
}

// runs takes each decision for this time, and returns early if a pod is deleted. The status must show the hold throughout.
func runs(t *testing.T, o Observed, d time.Duration, rehearsal JobState) (_ Observed, deleted bool) {
	t.Helper()
	before := o.Status
	for end := o.Now.Add(d); !deleted && o.Now.Before(end); {
		if o, deleted, _ = withJobs(o, 0, allJobs(rehearsal)); o.Status.Phase != before.Phase || o.Status.HaltID != before.HaltID {
			t.Fatalf("the status becomes %+v, was %+v", o.Status, before)
		}
	}
	return o, deleted
}

var holdsOfAPerson = map[string]func(*Observed){"pause": pauses, "approval": lacksApproval, "halt": haltedOn(rollout.ReasonUnschedulable)}

func TestAHoldKeepsNoEvictedMemberFromItsNewPool(t *testing.T) {
	for name, hold := range holdsOfAPerson {
		held := heldPool("same", hold, hookBefore, windowClosed)
		if !Next(held).WatchesPods || held.MayStrand() {
			t.Errorf("%s: nobody would notice the pod, or status warns", name)
		}
		if !held.Paused && drainedOut(held, 1).HeldMove() == nil {
			t.Errorf("%s: status does not know of the move before the function has written it", name)
		}
		o, early := runs(t, drainedOut(held, 1), 10*time.Minute, JobRunning)
		if inTrigger := Next(with(o, func(o *Observed) { o.OnlyMetadata, o.Probed, o.Job = true, false, nil })); early || inTrigger.NothingToDo() {
			t.Errorf("%s: deleted before its rehearsal %t, and the trigger says %s", name, early, inTrigger)
		}
		o, deleted := runs(t, o, 10*time.Second, JobPassed)
		if !deleted || o.Record.Step.Index != 1 || o.Set.CurrentRevision != newRev {
			t.Fatalf("%s: deleted %t; %+v", name, deleted, o.Record.HeldMove)
		}
		o, more := runs(t, with(o, updated(1), starts(1, "3.6.16")), 5*time.Minute, JobPassed)
		if more || o.Set.CurrentRevision != oldRev || o.Record.HeldMove != nil || !Next(o).NothingToDo() {
			t.Errorf("%s: afterwards, deleted %t, and missing pods get %s; %s", name, more, o.Set.CurrentRevision, Next(o))
		}
	}
}

// Case SS-51 in test/checks/cases.
func TestNoDrainBringsAHeldTemplateThatChangesMore(t *testing.T) {
	for name, hold := range holdsOfAPerson {
		held := heldPool("another image, flag or variable", hold)
		if o, deleted := runs(t, drainedOut(held, 1), 10*time.Minute, JobPassed); deleted || o.Set.CurrentRevision != oldRev || !held.MayStrand() {
			t.Errorf("%s: deleted %t, missing pods get %s, status warns %t", name, deleted, o.Set.CurrentRevision, held.MayStrand())
		}
	}
}

// Case SS-51 in test/checks/cases.
func TestWhatStillHoldsAMemberWithoutANode(t *testing.T) {
	paused, unapproved := heldPool("same", pauses), heldPool("same", lacksApproval)
	again := afterStep(with(drainedOut(paused, 1), recovered(1)), later(time.Second), strands(1))
	for name, o := range map[string]Observed{
		"a deletion by hand during a pause":    with(paused, claimsFrom(noon.Add(-time.Hour)), strands(1)),
		"one after the evicted member is back": again,
		"a claim from after the eviction":      with(drainedOut(paused, 1), claimsFrom(noon.Add(time.Second))),
		"a claim that is not Bound":            with(drainedOut(paused, 1), claimsFrom(time.Time{})),
		"claims that cannot be read":           with(drainedOut(paused, 1), func(o *Observed) { o.Claims = snapshot.Claims{Read: snapshot.No} }),
		"replace-member":                       with(drainedOut(unapproved, 1), func(o *Observed) { o.ReplacesMember = true }),
		"a pod that fails on the template":     with(drainedOut(unapproved, 1), updated(2), crashing(2)),
		"a failed hook": with(drainedOut(unapproved, 1), func(o *Observed) {
			o.Limits.Rehearse, o.Limits.AfterEachHook = false, "check"
			o.Record.Jobs.Current = &rollout.Job{Kind: rollout.JobAfterEach, Index: 2, CronJob: "check", Target: newRev, Failure: "exit 1"}
		}),
		"no permission to delete":     with(drainedOut(unapproved, 1), func(o *Observed) { o.MayDelete = snapshot.No }),
		"a halt about something else": drainedOut(heldPool("same", haltedOn(rollout.ReasonNotReady)), 1),
		"a halt whose template no member has": with(drainedOut(heldPool("same", haltedOn(rollout.ReasonUnschedulable)), 1),
			func(o *Observed) { o.Pods[2].Revision = oldRev }),
	} {
		if o, deleted := runs(t, o, 6*time.Minute, JobPassed); deleted || o.Record.Promotion != nil {
			t.Errorf("%s: deleted %t, and missing pods get %s", name, deleted, o.Set.CurrentRevision)
		}
	}
}

func TestAHeldMoveSaysWhatItWaitsForAndTriesAgain(t *testing.T) {
	for name, hold := range holdsOfAPerson {
		o, deleted := runs(t, drainedOut(heldPool("same", hold), 1), 20*time.Second, JobFailed)
		if move := o.Record.HeldMove; deleted || move == nil || !strings.Contains(move.Why, "words of Kubernetes") {
			t.Fatalf("%s: deleted %t; %+v", name, deleted, move)
		}
		if later, _ := runs(t, o, 10*time.Minute, JobFailed); later.Record.Seq-o.Record.Seq > 60 {
			t.Errorf("%s: %d writes in ten minutes", name, later.Record.Seq-o.Record.Seq)
		}
		if _, deleted = runs(t, o, 10*time.Minute, JobPassed); !deleted {
			t.Errorf("%s: the rehearsal is not tried again", name)
		}
	}
}

func TestAHaltOutlastsASkippedRehearsalAndALostAnswer(t *testing.T) {
	stranded := with(heldPool("same", haltedOn(rollout.ReasonUnschedulable)), strands(1))
	if _, deleted := runs(t, stranded, 20*time.Second, JobSkipped); !deleted {
		t.Error("the pod is not moved")
	}
	o, deleted := runs(t, with(stranded, silent(2)), time.Second, JobPassed)
	if inTrigger := Next(with(o, func(o *Observed) { o.OnlyMetadata, o.Probed = true, false })); deleted || inTrigger.NothingToDo() {
		t.Errorf("deleted %t, and the trigger says %s", deleted, inTrigger)
	}
}

func TestTheRecordOfAnEarlierReleaseGetsThePartsOfItsTemplateOnce(t *testing.T) {
	o := afterStep(with(outdated(3), newTemplate(oldRev), func(o *Observed) { o.Template.Placement = "pool" }))
	o.Record.Parts, o.Template.Parts = nil, snapshot.Parts{Nodes: "pool", Rest: "rest"}
	if Next(with(o, func(o *Observed) { o.OnlyMetadata = true })).NothingToDo() {
		t.Error("the trigger sends no event")
	}
	if after := afterStep(o); after.Record.Parts[oldRev].Rest != "rest" || after.Status != o.Status || !Next(after).NothingToDo() {
		t.Errorf("%+v, then %s", after.Record.Parts, Next(after))
	}
}
