package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

const resumeCommand = "kubectl etcdroll resume etcd -n db"

func haltedBy(trouble snapshot.Trouble) Observed {
	return afterStep(with(newPodNotReady(), func(o *Observed) { o.Pods[2].Trouble = trouble }))
}

func autoResume(o *Observed) { o.Limits.AutoResume = true }

// Case SS-35 in test/checks/cases.
func TestAHaltSaysWhenItsCauseIsGone(t *testing.T) {
	halted := haltedBy(snapshot.Unschedulable)
	o := afterStep(with(halted, recovered(2), later(time.Hour)))
	if !o.CauseGone() || !strings.HasSuffix(o.Status.Message, resumeCommand) || o.Advice(o.Status.Reason).Command != resumeCommand ||
		o.Status.HaltID != halted.Status.HaltID {
		t.Fatalf("status %+v", o.Status)
	}
	if !Next(o).NothingToDo() || !Next(seenByTrigger(o)).NothingToDo() {
		t.Errorf("the rollout does not wait for a person: %s", Next(o))
	}
	for name, fault := range map[string]func(*Observed){"a pod fails": down(2), "a member hangs": silent(1)} {
		if again := afterStep(with(o, fault)); again.CauseGone() || again.Status != halted.Status {
			t.Errorf("%s: status %+v", name, again.Status)
		}
	}
}

// No pod changes when the member catches up, so the trigger must go on.
func TestAHaltIsWatchedWhileOnlyAMemberIsUnhealthy(t *testing.T) {
	o := afterStep(with(haltedBy(snapshot.Unschedulable), recovered(2), silent(2)))
	if d := Next(seenByTrigger(o)); d.NothingToDo() || o.CauseGone() {
		t.Errorf("got %s", d)
	}
}

// Case SS-35 in test/checks/cases.
func TestAutoResumeEndsOnlyHaltsForAPassingCause(t *testing.T) {
	for trouble, passes := range map[snapshot.Trouble]bool{
		snapshot.Unschedulable: true, snapshot.ImageTrouble: true, snapshot.NoTrouble: true, snapshot.CrashLoop: false, snapshot.ConfigTrouble: false,
	} {
		o := with(haltedBy(trouble), recovered(2), autoResume)
		if o = afterStep(o); !o.Halted() || passes && Next(seenByTrigger(o)).NothingToDo() {
			t.Errorf("trouble %d, during the cool-down: %+v", trouble, o.Status)
		}
		if o = afterStep(with(o, later(time.Hour))); o.Halted() == passes || o.Record.Attempts[2] != 1 {
			t.Errorf("trouble %d: %+v, attempts %v", trouble, o.Status, o.Record.Attempts)
		}
	}
}

// Case SS-35 in test/checks/cases.
func TestAPodThatIsBackOnTheOldTemplateDoesNotEndTheCause(t *testing.T) {
	o := with(haltedBy(snapshot.ImageTrouble), recovered(2), autoResume, later(time.Hour))
	o.Pods[2].Revision = oldRev
	if o = afterStep(o); !o.Halted() || o.CauseGone() || !strings.HasSuffix(o.Status.Message, resumeCommand) {
		t.Errorf("status %+v", o.Status)
	}
}

// A person may read the message hours later, when the quorum needs that member.
func TestAHaltWithdrawsItsCommandToDeleteAPodThatHasRecovered(t *testing.T) {
	halted := afterStep(with(outdated(3), crashing(2), func(o *Observed) { o.MayDelete = snapshot.No }))
	if !halted.Halted() || !strings.HasSuffix(afterStep(halted).Status.Message, "delete pod etcd-2") {
		t.Fatalf("status %+v", halted.Status)
	}
	for name, o := range map[string]Observed{
		"another pod is down": afterStep(with(halted, recovered(2), crashing(1))),
		"another fails later": afterStep(afterStep(afterStep(with(halted, recovered(2))), crashing(1))),
		"it was replaced":     afterStep(with(halted, later(time.Minute), comesBack(2))),
	} {
		if !o.Halted() || !strings.HasSuffix(o.Status.Message, resumeCommand) || !Next(o).NothingToDo() {
			t.Errorf("%s: %+v", name, o.Status)
		}
	}
}
