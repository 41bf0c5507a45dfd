package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func claimsDeleted(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		o.Claims = snapshot.Claims{Read: snapshot.Yes, Deleted: make([]snapshot.DeletedClaim, len(o.Pods))}
		for _, i := range indexes {
			o.Claims.Deleted[i].Name = "data-" + o.Set.PodName(i)
		}
	}
}

// Case SS-50 in test/checks/cases.
func TestNoPodIsDeletedOrOfferedWhileItsClaimIsBeingDeleted(t *testing.T) {
	start := with(outdated(3), parallel, maySetRevision)
	noRights := func(o *Observed) { o.MayDelete, o.MaySetRevision = snapshot.No, snapshot.No }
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
	if d := Next(with(start, ledBy(2), claimsDeleted(2))); d.Reason != rollout.ReasonClaimDeleted || !strings.Contains(d.Message, "data-etcd-2") {
		t.Errorf("the leadership moves for nothing, or the claim is not named: %s", d)
	}
}

func TestADeletedClaimKeepsNoOtherPodFromItsRepair(t *testing.T) {
	o, deleted := watched(with(outdated(5), parallel, maySetRevision, ledBy(4), crashing(0, 1), claimsDeleted(0)), time.Minute)
	if !deleted || o.Record.Step.Index != 1 {
		t.Errorf("deleted %t: %s", deleted, o.Status.Message)
	}
}

// Case SS-50 in test/checks/cases.
func TestADrainPassesOnlyIfAQuorumKeepsItsClaims(t *testing.T) {
	for _, c := range []struct {
		deleted []int
		passes  bool
	}{{[]int{2}, true}, {[]int{0, 1}, true}, {[]int{1, 2}, false}} {
		d := Next(with(converged(3), evict(2), claimsDeleted(c.deleted...)))
		namesLoss := strings.Contains(d.Message, "data-etcd-2")
		if (d.Step == rollout.StepEvict) != c.passes || namesLoss != (c.deleted[len(c.deleted)-1] == 2) {
			t.Errorf("%v: %s", c.deleted, d)
		}
	}
}

func claimsDenied(o *Observed) { o.Claims = snapshot.Claims{Read: snapshot.No, Denied: true} }

// Case SS-50 in test/checks/cases.
func TestWithoutThePermissionForClaimsNoPodWithANodeIsDeletedOrOffered(t *testing.T) {
	start := with(outdated(3), parallel, maySetRevision)
	noRights := func(o *Observed) { o.MayDelete, o.MaySetRevision = snapshot.No, snapshot.No }
	for name, o := range map[string]Observed{
		"a routine step":        start,
		"the leader is next":    with(start, ledBy(2)),
		"under OnDelete":        with(start, underOnDelete),
		"a repair":              with(start, crashing(1)),
		"without a permission":  with(start, crashing(2), noRights),
		"a silent member":       with(start, timesOut(1)),
		"all run out of memory": with(start, crashing(0, 1, 2)),
	} {
		o, deleted := watched(with(o, claimsDenied), 10*time.Minute)
		namesIt := strings.Contains(o.Status.Message, "may not get persistentvolumeclaims")
		if deleted || strings.Contains(o.Status.Message, "delete pod") || o.Set.CurrentRevision != oldRev || !o.Blocked() || !namesIt {
			t.Errorf("%s: deleted %t, current revision %s, %+v", name, deleted, o.Set.CurrentRevision, o.Status)
		}
	}
}

func TestWithoutThePermissionForClaimsADrainAndItsMoveGoOn(t *testing.T) {
	if d := Next(with(converged(3), evict(2), claimsDenied)); d.Step != rollout.StepEvict {
		t.Errorf("the drain: %s", d)
	}
	stranded := with(newPool("old pool"), strands(1), claimsDenied)
	if o, moved, _ := withJobs(stranded, 10*time.Minute, allJobs(JobPassed)); !moved {
		t.Errorf("the pod without a node: %s", o.Status.Message)
	}
}

// Case SS-50 in test/checks/cases.
func TestTheSurvivorIsNeverOfferedATemplateOnWhichTheOthersAreDown(t *testing.T) {
	for name, trouble := range map[string]snapshot.Trouble{"they crash": snapshot.CrashLoop, "their new pool is gone": snapshot.Unschedulable} {
		o := afterStep(with(holdingLast(rollout.LastMemberHold{Approval: true}), maySetRevision), crashing(1, 2), func(o *Observed) {
			o.Pods[1].Trouble, o.Pods[2].Trouble = trouble, trouble
			o.Members[0].Leader, o.Members[0].Read, o.Commit = 0, snapshot.No, 0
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
