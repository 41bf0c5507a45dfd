package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice/deletion"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func claimsDeleted(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		o.Claims = guard.Claims{Read: guard.Yes, Deleted: make([]guard.DeletedClaim, len(o.Pods))}
		for _, i := range indexes {
			o.Claims.Deleted[i].Name = "data-" + o.Set.PodName(i)
		}
	}
}

// Case SS-50 in test/cases.
func TestNoPodIsDeletedOrOfferedWhileItsClaimIsBeingDeleted(t *testing.T) {
	start := with(outdated(3), parallel, maySetRevision)
	noRights := func(o *Observed) { o.MayDelete, o.MaySetRevision = guard.No, guard.No }
	for name, o := range map[string]Observed{
		"a routine step":         start,
		"a repair":               with(start, crashing(1)),
		"without a permission":   with(start, crashing(2), noRights),
		"a silent member":        with(start, timesOut(1)),
		"all run out of memory":  with(start, crashing(0, 1, 2)),
		"a pod without its node": with(start, comesBack(2), noNodeYet(2)),
	} {
		if sound, deleted := watched(o, 10*time.Minute); !deleted && !strings.Contains(sound.Status.Message, "delete pod") {
			t.Fatalf("control, %s: %s", name, sound.Status.Message)
		}
		o, deleted := watched(with(o, claimsDeleted(0, 1, 2)), 10*time.Minute)
		if deleted || strings.Contains(o.Status.Message, "delete pod") || o.Set.CurrentRevision != oldRev || !o.Blocked() {
			t.Errorf("%s: deleted %t, current revision %s, %+v", name, deleted, o.Set.CurrentRevision, o.Status)
		}
	}
	if d := Next(with(start, ledBy(2), claimsDeleted(2))); d.Reason != ReasonClaimDeleted || !strings.Contains(d.Message, "data-etcd-2") {
		t.Errorf("the leadership moves for nothing, or the claim is not named: %s", d)
	}
}

func TestADeletedClaimKeepsNoOtherPodFromItsRepair(t *testing.T) {
	o, deleted := watched(with(outdated(5), parallel, maySetRevision, ledBy(4), crashing(0, 1), claimsDeleted(0)), time.Minute)
	if !deleted || o.Record.Step.Index != 1 {
		t.Errorf("deleted %t: %s", deleted, o.Status.Message)
	}
}

// Case SS-50 in test/cases.
func TestADrainPassesOnlyIfAQuorumKeepsItsClaims(t *testing.T) {
	for _, c := range []struct {
		deleted []int
		passes  bool
	}{{[]int{2}, true}, {[]int{0, 1}, true}, {[]int{1, 2}, false}} {
		d := Next(with(converged(3), evict(2), claimsDeleted(c.deleted...)))
		namesLoss := strings.Contains(d.Message, "data-etcd-2")
		if (d.Step == StepEvict) != c.passes || namesLoss != (c.deleted[len(c.deleted)-1] == 2) {
			t.Errorf("%v: %s", c.deleted, d)
		}
	}
}

func TestWithoutTheRightToReadClaimsAnOfferSendsPeopleToStatusFirst(t *testing.T) {
	for read, want := range map[guard.Answer]bool{guard.No: true, guard.Yes: false} {
		o := with(outdated(3), crashing(1), func(o *Observed) { o.Claims.Read = read })
		message := Next(with(o, func(o *Observed) { o.MaySetRevision = guard.No })).Message
		if !strings.HasSuffix(message, "delete pod etcd-1") || strings.Contains(message, "command status") != want {
			t.Errorf("read %d: %s", read, message)
		}
		if _, deleted := watched(with(o, maySetRevision), time.Minute); !deleted {
			t.Errorf("read %d: no repair", read)
		}
	}
}

// Case SS-50 in test/cases.
func TestTheSurvivorIsNeverOfferedATemplateOnWhichTheOthersAreDown(t *testing.T) {
	for name, trouble := range map[string]guard.Trouble{"they crash": guard.CrashLoop, "their new pool is gone": guard.Unschedulable} {
		o := afterStep(with(holdingLast(LastMemberHold{Approval: true}), maySetRevision), crashing(1, 2), func(o *Observed) {
			o.Pods[1].Trouble, o.Pods[2].Trouble = trouble, trouble
			o.Members[0].Leader, o.Members[0].Read, o.Commit = 0, guard.No, 0
		})
		if o, _ = watched(o, time.Minute); strings.Contains(o.Record.Command, "delete pod etcd-0") {
			t.Errorf("%s: %s: %s", name, o.Record.Purpose, o.Record.Command)
		}
		// Without an answer, nothing shows that the survivor only lacks its peers.
		if r := deletion.Judge(deletion.Proposal{Action: deletion.Update, Pod: "etcd-0"}, with(o, timesOut(0)).DeletionFacts()); r.Command != "" {
			t.Errorf("%s, and it is silent: %s", name, r.Command)
		}
	}
}

func TestAnOfferNamesARiskThatHasComeSince(t *testing.T) {
	o, _ := watched(with(outdated(3), parallel, crashing(0, 1)), time.Minute)
	if !strings.HasSuffix(o.Status.Message, "delete pod etcd-0") || strings.Contains(o.Status.Message, "insist") {
		t.Fatalf("control: %s", o.Status.Message)
	}
	o = afterStep(with(o, updated(1)))
	if !strings.Contains(o.Status.Message, "etcd-1 does not work on the new template") {
		t.Error(o.Status.Message)
	}
}
