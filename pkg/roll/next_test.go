package roll

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// Each line has one state of the cluster and the decision for it. The name says both. id is
// the number of the case in test/checks/cases.
//
// A StatefulSet is locked while its partition lets Kubernetes replace no pod by itself. outdated(3)
// is a healthy cluster with a new template that no pod runs yet.
func TestNextDecidesForEachState(t *testing.T) {
	const unchanged = -1                                      // the decision does not write the partition
	replacing2 := func(changes ...func(*Observed)) Observed { // etcdroll has just lowered the partition to replace pod 2
		return afterStep(outdated(3), changes...)
	}
	onDelete := func(o *Observed) { o.Set.Strategy, o.Set.Partition = snapshot.OnDelete, 0 }
	cases := []struct {
		id, name  string
		o         Observed
		outcome   Outcome
		step      rollout.StepKind
		reason    rollout.Reason
		partition int
	}{
		{"", "a StatefulSet without the label is left alone", with(outdated(3), func(o *Observed) { o.Set.Managed = false }), Done, rollout.NoStep, rollout.ReasonNotManaged, unchanged},
		{"", "a StatefulSet that does not exist is left alone", Observed{}, Done, rollout.NoStep, rollout.ReasonGone, unchanged},
		{"", "a StatefulSet that is being deleted is left alone", with(outdated(3), func(o *Observed) { o.Set.Deleting = true }), Done, rollout.NoStep, rollout.ReasonGone, unchanged},
		{"SS-10", "maxUnavailable 2 is refused", with(outdated(3), func(o *Observed) { o.Set.MaxUnavailable = 2 }), Blocked, rollout.StepNote, rollout.ReasonStatefulSetUnsupported, unchanged},
		{"SS-10", "an unlocked StatefulSet with maxUnavailable 2 is locked", with(outdated(3), func(o *Observed) { o.Set.MaxUnavailable, o.Set.Partition = 2, 1 }), Stepped, rollout.StepLock, rollout.ReasonStatefulSetUnsupported, 3},
		{"SS-13", "an outdated status is waited for", with(outdated(3), func(o *Observed) { o.Set.ObservedGeneration = 3 }), Waiting, rollout.NoStep, rollout.ReasonStatusStale, unchanged},
		{"", "the highest outdated follower is replaced first", outdated(3), Stepped, rollout.StepReplace, rollout.ReasonReplacing, 2},
		{"", "a leader hands over first", with(outdated(3), ledBy(2)), Stepped, rollout.StepMove, rollout.ReasonMovingLeader, unchanged},
		{"", "then the next lower pod is replaced", with(outdated(3), updated(2)), Stepped, rollout.StepReplace, rollout.ReasonReplacing, 1},
		{"SS-06", "an updated pod that is outdated again is replaced again", with(outdated(5), updated(3)), Stepped, rollout.StepReplace, rollout.ReasonReplacing, 4},
		{"SS-12", "with nine members index 8 is replaced first", outdated(9), Stepped, rollout.StepReplace, rollout.ReasonReplacing, 8},
		{"SS-17", "an idle StatefulSet that is found unlocked is locked", with(converged(3), partitionSet(0)), Stepped, rollout.StepLock, rollout.ReasonFoundUnlocked, 3},
		{"SS-19", "a partition above replicas counts as locked", with(outdated(3), partitionSet(5)), Stepped, rollout.StepReplace, rollout.ReasonReplacing, 2},
		{"SS-17", "a new StatefulSet that was created unlocked is locked while its pods are being created", with(forming(time.Second), partitionSet(0), missing(1, 2)), Stepped, rollout.StepLock, rollout.ReasonFoundUnlocked, 3},
		{"SS-17", "a StatefulSet that is found unlocked is not locked while a pod is missing", with(outdated(3), partitionSet(2), missing(2)), Stepped, rollout.StepNote, rollout.ReasonFoundUnlocked, unchanged},
		{"", "a Ready pod whose member does not answer blocks", with(outdated(3), silent(1)), Blocked, rollout.StepNote, rollout.ReasonMemberUnreachable, unchanged},
		{"SS-16", "a StatefulSet that is found unlocked after a template change is locked first", with(outdated(3), partitionSet(1)), Stepped, rollout.StepLock, rollout.ReasonFoundUnlocked, 3},
		{"SS-04", "Kubernetes is given time to replace the pod", replacing2(), Waiting, rollout.NoStep, rollout.ReasonReplacing, unchanged},
		{"SS-04", "the StatefulSet is locked again if the pod is not replaced within 10 s", replacing2(later(10 * time.Second)), Stepped, rollout.StepLock, rollout.ReasonNotReplaced, 3},
		{"SS-04", "the StatefulSet is locked again when a lower pod fails", replacing2(down(1)), Stepped, rollout.StepLock, rollout.ReasonNotReplaced, 3},
		{"ET-21", "the StatefulSet is locked again when the pod to replace becomes the leader", replacing2(elected(2)), Stepped, rollout.StepLock, rollout.ReasonNotReplaced, 3},
		{"SS-16", "the StatefulSet is locked again when the template changes", replacing2(newTemplate("etcd-c")), Stepped, rollout.StepLock, rollout.ReasonNotReplaced, 3},
		{"SS-05", "the StatefulSet is not locked while the pod is missing", replacing2(missing(2)), Waiting, rollout.NoStep, rollout.ReasonPodMissing, unchanged},
		{"SS-23", "a terminating pod that is Ready counts as missing", replacing2(terminating(2)), Waiting, rollout.NoStep, rollout.ReasonPodMissing, unchanged},
		{"SS-05", "the StatefulSet is locked as soon as the new pod exists, even if it is Pending", replacing2(updated(2), down(2)), Stepped, rollout.StepLock, rollout.ReasonRelocked, 3},
		{"SS-24", "a pod that keeps terminating locks and halts", replacing2(terminating(2), later(pastReadyTimeout)), Halted, rollout.StepLock, rollout.ReasonPodStuckTerminating, 3},
		{"SS-16", "under Parallel the StatefulSet is locked at once when another pod could be replaced", with(afterStep(with(outdated(3), updated(2))), missing(1), newTemplate("etcd-c"), func(o *Observed) {
			o.Set.Management = snapshot.Parallel
		}), Stepped, rollout.StepLock, rollout.ReasonRelocked, 3},
		{"SS-02", "no pod is replaced while a lower pod is down, even under Parallel", with(outdated(5), ledBy(1), func(o *Observed) {
			o.Set.Management, o.Pods[0].Ready, o.Pods[0].ReadyChanged = snapshot.Parallel, false, noon
		}), Blocked, rollout.StepNote, rollout.ReasonGatesFailed, unchanged},
		{"SS-03", "a broken pod that is not next blocks", with(outdated(3), ledBy(1), down(0), later(2*time.Minute), silentFor(0, 2*time.Minute)), Blocked, rollout.StepNote, rollout.ReasonOtherPodBroken, unchanged},
		{"SS-27", "no pod is replaced while another one is being evicted", with(outdated(5), ledBy(1), terminating(0)), Blocked, rollout.StepNote, rollout.ReasonGatesFailed, unchanged},
		{"SS-28", "a budget that allows no disruption blocks", with(outdated(3), func(o *Observed) {
			o.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "b", Forbids: "maxUnavailable: 0"}
		}), Blocked, rollout.StepNote, rollout.ReasonGatesFailed, unchanged},
		{"ET-07", "a member that never started blocks", with(outdated(3), func(o *Observed) {
			o.Members[1].Peers = append(o.Members[1].Peers, snapshot.Peer{ID: 9})
		}), Blocked, rollout.StepNote, rollout.ReasonMemberNeverStarted, unchanged},
		{"ET-04", "two leaders block", with(outdated(3), func(o *Observed) { o.Members[1].Leader, o.Members[1].Term = memberID(1), 6 }), Blocked, rollout.StepNote, rollout.ReasonMembersDisagree, unchanged},
		{"ET-11", "without a quorum no pod is replaced", with(outdated(3), down(0), down(1)), Blocked, rollout.StepNote, rollout.ReasonNoQuorum, unchanged},
		{"ET-16", "members with different data block", with(outdated(3), func(o *Observed) { o.Members[1].First.Revision, o.Members[1].Last.Revision = 899, 899 }), Blocked, rollout.StepNote, rollout.ReasonGatesFailed, unchanged},
		{"ET-13", "an alarm blocks before the first step", with(outdated(3), outOfSpace), Blocked, rollout.StepNote, rollout.ReasonOutOfSpace, unchanged},
		{"SS-30", "a template that keeps changing halts", with(outdated(3), func(o *Observed) {
			o.Record = rollout.Record{UID: "set-1", Target: "x", Seq: 4}
			for range 10 {
				o.Record.RecentRevisions = append(o.Record.RecentRevisions, rollout.SeenRevision{Target: "r", At: noon})
			}
		}), Halted, rollout.StepNote, rollout.ReasonRevisionFlapping, unchanged},
		{"", "a paused rollout replaces no pod", with(outdated(3), func(o *Observed) { o.Paused = true }), Done, rollout.StepNote, rollout.ReasonPaused, unchanged},
		{"", "a paused StatefulSet is still locked", with(outdated(3), func(o *Observed) { o.Paused, o.Set.Partition = true, 0 }), Stepped, rollout.StepLock, rollout.ReasonFoundUnlocked, 3},
		{"", "an approval of another template does not count", with(outdated(3), func(o *Observed) { o.Approved = oldRev }), Done, rollout.StepNote, rollout.ReasonNotApproved, unchanged},
		{"", "an approved template is rolled out", with(outdated(3), func(o *Observed) { o.Approved = newRev }), Stepped, rollout.StepReplace, rollout.ReasonReplacing, 2},
		{"", "a broken configuration blocks", with(outdated(3), func(o *Observed) {
			o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid, Message: "no"}
		}), Blocked, rollout.StepNote, rollout.ReasonConfigInvalid, unchanged},
		{"SS-07", "the rollout is not finished before the new revision is current", with(outdated(3), updated(0, 1, 2)), Waiting, rollout.NoStep, rollout.ReasonRevisionNotCurrent, unchanged},
		{"SS-07", "the rollout is finished when the new revision is current", with(outdated(3), updated(0, 1, 2), newRevisionIsCurrent), Converged, rollout.StepConverge, rollout.ReasonConverged, unchanged},
		{"SS-22", "the rollout is not finished before the cool-down is over", with(outdated(3), updated(0, 1, 2), func(o *Observed) {
			o.Set.CurrentRevision, o.Set.MinReady, o.Pods[0].ReadyChanged = newRev, time.Minute, noon.Add(-50*time.Second)
		}), Waiting, rollout.NoStep, rollout.ReasonCoolingDown, unchanged},
		{"", "a converged StatefulSet is left alone", converged(3), Done, rollout.NoStep, rollout.ReasonConverged, unchanged},
		{"PU-07", "the ownership of partition is handed back", with(converged(3), func(o *Observed) { o.OwnsPartitionField = true }), Stepped, rollout.StepGiveUpPartitionOwnership, rollout.ReasonPartitionHandedBack, unchanged},
		{"PU-03", "a new release name without a new template is confirmed at once", with(converged(3), func(o *Observed) { o.Release = "v2" }), Converged, rollout.StepConverge, rollout.ReasonConverged, unchanged},
		{"SS-21", "a cluster whose pods never started blocks", with(outdated(3), down(0), down(1), down(2), func(o *Observed) {
			for i := range o.Pods {
				o.Pods[i].Trouble = snapshot.ImageTrouble
			}
		}), Blocked, rollout.StepNote, rollout.ReasonNeverBootstrapped, unchanged},
		{"SS-21", "members of a new cluster may exit at first", forming(snapshot.DefaultLimits().HealthTimeout - 1), Waiting, rollout.NoStep, rollout.ReasonForming, unchanged},
		{"SS-21", "members of a new cluster that keep exiting block", forming(snapshot.DefaultLimits().HealthTimeout), Blocked, rollout.StepNote, rollout.ReasonNeverBootstrapped, unchanged},
		{"", "OnDelete deletes the highest follower", with(outdated(3), ledBy(2), onDelete), Stepped, rollout.StepDelete, rollout.ReasonReplacing, unchanged},
		{"", "OnDelete moves the leader when only its pod is left", with(outdated(3), ledBy(2), updated(0, 1), onDelete), Stepped, rollout.StepMove, rollout.ReasonMovingLeader, unchanged},
		{"", "a single voter needs allowDowntime", outdated(1), Blocked, rollout.StepNote, rollout.ReasonGatesFailed, unchanged},
		{"", "a single voter is replaced with allowDowntime", with(outdated(1), func(o *Observed) { o.Limits.AllowDowntime = true }), Stepped, rollout.StepReplace, rollout.ReasonReplacing, 0},
		{"KN-04", "an event of an older step takes no step", with(afterStep(outdated(3)), func(o *Observed) { o.Intent = Intent{Kind: Continue, Seq: 7} }), Done, rollout.NoStep, rollout.ReasonStaleEvent, unchanged},
		{"KN-15", "a resume without a halt starts no rollout", with(outdated(3), func(o *Observed) { o.Intent = Intent{Kind: Resume, HaltID: "x"} }), Done, rollout.NoStep, rollout.ReasonStaleEvent, unchanged},
	}
	for _, c := range cases {
		t.Run(strings.TrimSpace(c.id+" "+c.name), func(t *testing.T) {
			d := Next(c.o)
			checkReadsBack(t, d)
			partition := unchanged
			if d.Write != nil && d.Write.SetPartition {
				partition = d.Write.Partition
			}
			if d.Outcome != c.outcome || d.Step != c.step || d.Reason != c.reason || partition != c.partition {
				t.Errorf("got %s step %q reason %s partition %d\nwant %s step %q reason %s partition %d\nrule %q: %s",
					d.Outcome, d.Step, d.Reason, partition, c.outcome, c.step, c.reason, c.partition, d.Rule, d)
			}
		})
	}
}

// Kubernetes timestamps are whole seconds, so a waiting time ends when a new second begins. The next check comes
// 50 ms later, so that it is certainly not too early. In coolingDown, the waiting time ends 3 s
// after the present second began.
func TestWaitingEndsRightAfterAFullSecond(t *testing.T) {
	coolingDown := with(outdated(3), updated(0, 1, 2), newRevisionIsCurrent)
	coolingDown.Pods[0].ReadyChanged = noon.Add(-27 * time.Second)
	for intoSecond, want := range map[time.Duration]time.Duration{
		0: 3050 * time.Millisecond, 700 * time.Millisecond: 2350 * time.Millisecond, 999 * time.Millisecond: 2051 * time.Millisecond} {
		coolingDown.SinceFullSecond = intoSecond
		if d := Next(coolingDown); d.Outcome != Waiting || d.After != want {
			t.Errorf("%v into the second: %s, check again after %v, want %v", intoSecond, d, d.After, want)
		}
	}
	coolingDown.Pods[0].ReadyChanged, coolingDown.SinceFullSecond = noon.Add(-29*time.Second), 999*time.Millisecond
	if d := Next(coolingDown); d.After != 51*time.Millisecond {
		t.Errorf("right before the second: check again after %v", d.After)
	}
}

// Every write raises the sequence number by one. Events with an older number are then
// ignored.
// Case KN-04 in test/checks/cases.
func TestEveryWriteRaisesTheSequence(t *testing.T) {
	for _, o := range []Observed{outdated(3), with(outdated(3), ledBy(2)), with(outdated(3), down(1)), with(converged(3), partitionSet(0))} {
		d := Next(o)
		if d.Write == nil || d.Write.Record.Seq != o.Record.Seq+1 {
			t.Errorf("%s: seq %+v after %d", d, d.Write, o.Record.Seq)
		}
	}
}

// The measured values in the message change all the time. If each change was written, a
// blocked rollout would write at every check.
func TestBlockedWritesOnlyWhenOtherGatesFail(t *testing.T) {
	o := outdated(3)
	o.Members[1].Last.Applied = 990
	first := Next(o)
	if first.Write == nil || !golden.Matches(t, "", first.Message) {
		t.Fatalf("first check: %s", first)
	}
	o = with(o, written(first))
	o.Members[1].Last.Applied = 995
	if again := Next(o); again.Write != nil || again.Outcome != Blocked {
		t.Errorf("another measured value was written: %s", again)
	}
	o.Alarms = []snapshot.Alarm{{Kind: snapshot.AlarmCorrupt, Text: "CORRUPT"}}
	if other := Next(o); other.Write == nil {
		t.Errorf("a new failed gate was not written: %s", other)
	}
}

// The new pod does not start, so the rollout halts.
// Cases SS-01 and KN-15 in test/checks/cases.
func TestHaltIsClearedByItsIDOrByAnotherTemplate(t *testing.T) {
	o := newPodNotReady()
	o.Pods[2].Trouble, o.Pods[2].Detail = snapshot.CrashLoop, "exit code 2"
	halt := Next(o)
	if halt.Outcome != Halted || halt.Reason != rollout.ReasonPodBroken || halt.Write.Status.HaltID == "" {
		t.Fatalf("no halt: %s", halt)
	}
	id := halt.Write.Status.HaltID
	o = with(o, written(halt))
	if d := Next(o); !d.NothingToDo() {
		t.Errorf("a halted rollout goes on: %s", d)
	}
	resume := func(id string) func(*Observed) {
		return func(o *Observed) { o.Intent = Intent{Kind: Resume, HaltID: id} }
	}
	if d := Next(with(o, resume("other"))); d.Write != nil {
		t.Errorf("another halt's id resumed: %s", d)
	}
	if d := Next(with(o, resume(id))); d.Reason != rollout.ReasonResumed || d.Write.Status.HaltID != "" {
		t.Errorf("resume by event: %s", d)
	}
	if d := Next(with(o, func(o *Observed) { o.ResumeToken = id })); d.Reason != rollout.ReasonResumed || !d.Write.ClearResume {
		t.Errorf("resume by annotation: %s", d)
	}
	// With the old template again, the broken pod is deleted.
	reverted := with(o, newTemplate(oldRev))
	if d := Next(reverted); d.Step != rollout.StepRecover || d.Effect.Kind != DeletePod || d.Effect.PodUID != "new-2" || d.Write.Partition != 2 {
		t.Errorf("recovery: %s", d)
	}
	reverted.MayDelete = snapshot.No
	if d := Next(reverted); d.Outcome != Halted || !strings.Contains(d.Message, "kubectl -n db delete pod etcd-2") {
		t.Errorf("without the right to delete pods: %s", d)
	}
}

// Case SS-05 in test/checks/cases.
func TestAToolThatKeepsRaisingPartitionHaltsTheRollout(t *testing.T) {
	o := outdated(3)
	o.OtherManagers = []string{"argocd-controller"}
	for range o.Limits.Attempts {
		d := Next(o)
		if d.Step != rollout.StepReplace {
			t.Fatalf("expected a replacement: %s", d)
		}
		// The other tool raises the partition before Kubernetes has created the pod. So the
		// new pod runs the old revision.
		o = with(o, written(d), later(time.Second), partitionSet(3))
		o.Pods[2].UID += "x"
	}
	d := Next(o)
	if d.Outcome != Halted || d.Reason != rollout.ReasonPartitionContention || !strings.Contains(d.Message, "argocd-controller") {
		t.Errorf("got %s", d)
	}
}

// A tool may wait until the rollout has finished, and then apply a manifest with its own partition.
// This must cause no conflict. So the write that reports the end must also remove etcdroll from the
// owners of the field partition.
// Case PU-07 in test/checks/cases.
func TestAFinishedRolloutGivesUpThePartitionField(t *testing.T) {
	for _, owns := range []bool{true, false} {
		o := with(outdated(3), updated(0, 1, 2), newRevisionIsCurrent)
		o.OwnsPartitionField = owns
		d := Next(o)
		if d.Step != rollout.StepConverge || d.Write.GiveUpPartitionOwnership != owns || d.Write.SetPartition {
			t.Errorf("owns the field %t: %s with %+v", owns, d, d.Write)
		}
		if after := Next(with(o, written(d))); after.Outcome != Done || after.Write != nil {
			t.Errorf("owned the field %t, then: %s", owns, after)
		}
	}
}

// The template was changed and changed back. Kubernetes has created pod 2 from the
// template in between, so a new rollout to the same revision begins.
// Case SS-15 in test/checks/cases.
func TestAnOutdatedPodStartsANewRolloutToTheSameRevision(t *testing.T) {
	o := converged(3)
	o.Pods[2].Revision = "etcd-b"
	d := Next(o)
	if d.Step != rollout.StepReplace || d.Write.Record.Done || d.Write.Status.ConvergedRevision != "" {
		t.Errorf("got %s with %+v", d, d.Write)
	}
}

// Member 2 leads, and no move succeeds. etcdroll tries to make member 0 and member 1 the
// leader in turns, three times each. Then it halts.
// Case ET-03 in test/checks/cases.
func TestAfterFailedMovesTheOtherCandidateIsTried(t *testing.T) {
	o := with(outdated(3), ledBy(2))
	var asked []snapshot.ID
	for range 7 { // once more than there are tries
		d := Next(o)
		if d.Effect.Kind != MoveLeader {
			if d.Outcome != Halted || d.Reason != rollout.ReasonLeaderMoveFailed {
				t.Fatalf("after %v: %s", asked, d)
			}
			break
		}
		asked = append(asked, d.Effect.To)
		o = with(o, written(d))
		if wait := Next(o); wait.Outcome != Waiting || wait.Write != nil {
			t.Fatalf("the call may be under way: %s", wait)
		}
		o = with(o, later(pastCallWindow))
	}
	m0, m1 := memberID(0), memberID(1)
	if want := []snapshot.ID{m0, m1, m0, m1, m0, m1}; !slices.Equal(asked, want) {
		t.Errorf("asked the members %v, want %v", asked, want)
	}
}

// etcd 3.2 has no call to move the leadership. A leader of this version hands over by itself
// when it stops.
func TestALeaderBefore33IsReplacedWithoutAMove(t *testing.T) {
	for version, want := range map[string]rollout.StepKind{"3.2.9": rollout.StepReplace, "3.3.0": rollout.StepMove} {
		o := with(outdated(3), ledBy(2))
		o.Template.Version = "3.3.27" // etcd supports the upgrade to it from both versions
		for i := range o.Members {
			o.Members[i].Version = version
		}
		if d := Next(o); d.Step != want {
			t.Errorf("etcd %q: %s, want %s", version, d, want)
		}
	}
}

// After a leader move, members report the new leader first and the new term a moment
// later.
func TestALeaderMoveIsNotFinishedBeforeTheTermChanges(t *testing.T) {
	o := afterStep(with(outdated(3), ledBy(2)), later(time.Second))
	if d := Next(with(o, ledBy(0))); d.Outcome != Waiting || d.Write != nil {
		t.Errorf("before the term changes: %s", d)
	}
	d := Next(with(o, elected(0), later(5*time.Second)))
	if d.Step != rollout.StepReplace || d.Write.Record.LeaderMoves != 1 || d.Write.Record.UnplannedElections != 0 || len(d.Write.Record.MoveTries) != 0 {
		t.Errorf("after the term has changed: %s, record %+v", d, d.Write)
	}
}

// Each election raises the raft term by one. Terms that the leader moves of etcdroll do
// not explain are unplanned elections.
// Case ET-20 in test/checks/cases.
func TestLeaderMovesAreNotCountedAsUnplannedElections(t *testing.T) {
	moving := afterStep(with(outdated(3), ledBy(2)), later(time.Second)) // etcdroll asks member 2 to hand over to member 0
	d := Next(with(moving, elected(0)))
	if r := d.Write.Record; d.Step != rollout.StepReplace || r.LeaderMoves != 1 || r.UnplannedElections != 0 {
		t.Errorf("a planned move: %s, record %+v", d, r)
	}
	// In the end member 1 leads. So the move has failed, and it explains none of the three elections.
	elections := with(moving, elected(1), elected(2), elected(1))
	d = Next(elections)
	if d.Write == nil || d.Write.Record.UnplannedElections != 3 || !strings.Contains(d.Message, "NoRecentElection") {
		t.Errorf("unplanned elections: %s", d)
	}
	again := Next(with(elections, written(d), later(30*time.Second)))
	if again.Write != nil {
		t.Errorf("an election was counted twice: %+v", again.Write.Record)
	}
	if d := Next(with(elections, written(d), later(time.Minute))); d.Step != rollout.StepReplace {
		t.Errorf("NoRecentElection did not pass after a minute: %s", d)
	}
}

// The new pod is Ready, but its member has applied only 200 of 1000 entries.
// Case ET-19 in test/checks/cases.
func TestAMemberThatCatchesUpGetsMoreTime(t *testing.T) {
	o := with(onePodReplaced(), later(pastHealthTimeout), applied(2, 200))
	note := Next(o)
	if note.Outcome != Waiting || note.Write == nil || note.Write.Record.Step.LowestApplied != 200 {
		t.Fatalf("the applied index was not recorded: %s", note)
	}
	o = with(o, written(note), later(pastHealthTimeout))
	if d := Next(with(o, applied(2, 600))); d.Outcome != Waiting {
		t.Errorf("the member has applied more: %s", d)
	}
	if d := Next(o); d.Outcome != Halted || d.Reason != rollout.ReasonNotHealthy {
		t.Errorf("the member has applied nothing more: %s", d)
	}
}

// Another tool lowers the partition of a halted or converged StatefulSet. etcdroll locks
// it again and keeps its status.
// Case SS-17 in test/checks/cases.
func TestLockingKeepsTheStatus(t *testing.T) {
	halted := outdated(3)
	halted.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltID: "h", HaltedRevision: newRev, Reason: rollout.ReasonPodBroken}
	halted.Record = rollout.Record{UID: "set-1", Target: newRev, Seq: 2}
	for name, before := range map[string]Observed{"halted": halted, "converged": converged(3)} {
		unlocked := with(before, partitionSet(1))
		d := Next(unlocked)
		if d.Step != rollout.StepLock || d.Write.Status != before.Status {
			t.Errorf("%s: %s, status %+v", name, d, d.Write.Status)
		}
		if after := Next(with(unlocked, written(d))); after.Disruption() != InterruptsNothing || after.Step == rollout.StepResume {
			t.Errorf("%s: the rollout went on after the lock: %s", name, after)
		}
	}
}
