package roll

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func triggerSays(hold rollout.Hold) func(*Observed) {
	return func(o *Observed) { o.Intent = Intent{Hold: &hold} }
}

func continued(o *Observed) { o.Intent = Intent{Kind: Continue, Seq: o.Record.Seq} }
func hinted(o *Observed)    { o.Intent = Intent{Kind: Hint} }

// Case SS-29 in test/checks/cases.
func TestAHoldBindsEveryEventUntilTheTriggerLiftsIt(t *testing.T) {
	for reason, hold := range map[rollout.Reason]rollout.Hold{
		rollout.ReasonWaitingForWave: {WaitsFor: "staging/etcd"},
		rollout.ReasonWaitingForTurn: {WaitsFor: "staging/etcd", MaxRolling: 2},
		rollout.ReasonNotApproved:    {RequireApproval: true},
	} {
		o := afterStep(with(outdated(3), triggerSays(hold)))
		if o.Status.Reason != reason || o.Record.Hold != hold || o.Set.Unlocked() {
			t.Fatalf("%s: %+v, %+v", reason, o.Status, o.Record)
		}
		for i, event := range []func(*Observed){triggerSays(hold), continued, hinted, func(o *Observed) { o.Intent = Intent{} }} {
			if d := Next(with(o, event)); !d.NothingToDo() {
				t.Errorf("%s, event %d: %s", reason, i, d)
			}
		}
		if d := Next(with(o, continued, newTemplate("another"))); d.Reason != reason {
			t.Errorf("%s, with a new template: %s", reason, d)
		}
		if o = afterStep(with(o, triggerSays(rollout.Hold{}))); o.Record.Hold != (rollout.Hold{}) {
			t.Errorf("%s is not lifted: %+v", reason, o.Record)
		}
	}
}

func TestAHeldRolloutStartsWhenItsTurnComes(t *testing.T) {
	o := afterStep(with(outdated(3), triggerSays(rollout.Hold{WaitsFor: "staging/etcd"})))
	if got := o.Advice(o.Status.Reason).Command; got != "kubectl etcdroll status etcd -n staging" || o.Status.Phase != rollout.PhasePending {
		t.Errorf("the command is %q in phase %s", got, o.Status.Phase)
	}
	if d := Next(afterStep(with(o, triggerSays(rollout.Hold{})), triggerSays(rollout.Hold{}))); d.Step != rollout.StepReplace || len(d.Write.Record.Stops) != 1 {
		t.Errorf("it must start, with the wait in its history: %s", d)
	}
}

func TestTemplatesThatChangeDuringAHoldDoNotHaltTheRollout(t *testing.T) {
	o := with(outdated(3), triggerSays(rollout.Hold{WaitsFor: "staging/etcd"}))
	for i := range o.Limits.RevisionsPerHour + 2 {
		o = afterStep(with(o, newTemplate(fmt.Sprint("template-", i))))
	}
	if d := Next(afterStep(with(o, triggerSays(rollout.Hold{})), triggerSays(rollout.Hold{}))); d.Step != rollout.StepReplace {
		t.Errorf("%s", d)
	}
}

func TestARequiredApprovalCountsAtEveryStep(t *testing.T) {
	approved := func(o *Observed) { o.Approved = o.Set.UpdateRevision }
	o := with(onePodReplaced(), approved, later(time.Hour), triggerSays(rollout.Hold{RequireApproval: true}))
	if d := Next(o); d.Step != rollout.StepReplace || !d.Write.Record.Hold.RequireApproval {
		t.Fatalf("with the approval: %s", d)
	}
	o.Record.Hold.RequireApproval, o.Approved = true, ""
	if d := Next(with(o, continued)); d.Reason != rollout.ReasonNotApproved || d.Disruption() != InterruptsNothing {
		t.Errorf("after the approval was removed: %s", d)
	}
}

func TestAResumeKeepsTheHoldOfItsEvent(t *testing.T) {
	o := afterStep(with(newPodNotReady(), later(time.Hour)), recovered(2), func(o *Observed) { o.ResumeToken = o.Status.HaltID })
	o = afterStep(with(o, triggerSays(rollout.Hold{WaitsFor: "db/other", MaxRolling: 1})), continued)
	if d := Next(o); o.Halted() || d.Reason != rollout.ReasonWaitingForTurn {
		t.Errorf("halted: %t; %s", o.Halted(), d)
	}
}

func TestAHintLocksAndContinuesButStartsNothing(t *testing.T) {
	if d := Next(with(outdated(3), hinted)); !d.NothingToDo() {
		t.Errorf("before the rollout: %s", d)
	}
	if d := Next(with(outdated(3), hinted, partitionSet(0))); d.Step != rollout.StepLock {
		t.Errorf("unlocked: %s", d)
	}
	if d := Next(with(onePodReplaced(), hinted, later(time.Hour))); d.Step != rollout.StepReplace {
		t.Errorf("during the rollout: %s", d)
	}
}

func TestTheAdviceForASilentMemberLeavesTheDeletionToStatus(t *testing.T) {
	o := with(outdated(5), down(0), silent(3))
	if d := Next(o); d.Reason != rollout.ReasonMemberUnreachable || d.Advice(o).Command != "kubectl etcdroll status etcd -n "+o.Set.Namespace {
		t.Errorf("%s: %s", d, d.Advice(o))
	}
}

func TestNoAdviceHasAPlaceholderOrShellCode(t *testing.T) {
	set := snapshot.Set{Namespace: "db", Name: "etcd"}
	for _, subject := range []advice.Subject{
		{Set: set},
		{Set: set, Pod: "etcd-1", Node: "node-1", Gate: guard.CaughtUp, Other: "staging/etcd"},
		{Set: set, Pod: "a;evil", Node: "a$(evil)b", Gate: "--evil", Other: "evil`/etcd"},
	} {
		for _, e := range Reasons {
			if command := e.Advice.For(subject).Command; unusable.MatchString(command) || (command == "") != (e.Advice.Command == "") {
				t.Errorf("%s: %q", e.Reason, command)
			}
		}
		for _, g := range guard.Gates() {
			if command := g.Advice.For(subject).Command; unusable.MatchString(command) {
				t.Errorf("%s: %q", g.Gate, command)
			}
		}
	}
}

var unusable = regexp.MustCompile(`NAME|POD|NODE|GATE|OTHER|evil`)
