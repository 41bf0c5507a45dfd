package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// heldOn36 is a minor upgrade whose last member, etcd-0, waits for approval. The window is closed too.
func heldOn36(t *testing.T, changes ...func(*Observed)) Observed {
	t.Helper()
	o := with(holdingLast(rollout.LastMemberHold{Approval: true}), maySetRevision, minorUpgrade, windowClosed, func(o *Observed) {
		o.Members[1].Version, o.Members[2].Version = "3.7.3", "3.7.3"
	})
	o = afterStep(with(o, changes...), later(time.Hour))
	if o.Status.Reason != rollout.ReasonLastMemberHeld {
		t.Fatalf("control: %+v", o.Status)
	}
	return o
}

// upgrades says that etcdroll deletes a pod within three events, and that it returns on the new template.
func upgrades(t *testing.T, what string, o Observed) bool {
	t.Helper()
	for range 3 {
		d := admitted(o)
		if o = show(t, what, o); d.Effect.Kind == DeletePod {
			return o.RecreatesWithNewTemplate()
		}
	}
	return false
}

func TestANodeRebootDoesNotUpgradeTheHeldMember(t *testing.T) {
	away := with(heldOn36(t), down(0), later(90*time.Second), func(o *Observed) { o.Pods[0].NodeSilent = true })
	if upgrades(t, "the node is away", away) {
		t.Fatal("control")
	}
	back := with(away, func(o *Observed) { o.Pods[0].NodeSilent, o.Pods[0].Started = false, o.Now.Add(-time.Second) })
	if upgrades(t, "etcd has run for 1 s", back) {
		t.Error("etcd-0 is starting normally, and gets 3.7 without approval or window")
	}
}

func TestAPodThatFinallyGetsItsNodeIsNotUpgraded(t *testing.T) {
	pending := with(heldOn36(t), comesBack(0), noNodeYet(0), later(6*time.Minute))
	if upgrades(t, "no node", pending) {
		t.Fatal("control")
	}
	for name, unready := range map[string]time.Duration{"just bound": 6 * time.Minute, "volume attaches for 61 s": 61 * time.Second} {
		if upgrades(t, name, with(pending, func(o *Observed) { o.Pods[0].Trouble, o.Pods[0].ReadyChanged = snapshot.NoTrouble, o.Now.Add(-unready) })) {
			t.Errorf("%s: etcd-0 gets 3.7 without approval or window", name)
		}
	}
}

func TestAnImageByDigestIsAMinorUpgradeToo(t *testing.T) {
	o := heldOn36(t, func(o *Observed) { o.Template.Version, o.Template.Rehearsed = "", snapshot.ParseVersion("3.7.0") })
	if upgrades(t, "no node", with(o, comesBack(0), noNodeYet(0), later(6*time.Minute))) {
		t.Error("two members and the rehearsal say 3.7; etcd-0 gets it without approval only because the tag is missing")
	}
}

func TestThePrintedCommandKeepsTheQuorum(t *testing.T) {
	o := with(outdated(3), maySetRevision, ledBy(1), down(2), func(o *Observed) { o.Pods[2].NodeSilent = true })
	o = show(t, "etcd-2 has lost its node", o)
	o = show(t, "a minute later", with(o, later(pastHealthTimeout)))
	if o.Record.Command != "" {
		t.Fatalf("control: %s", o.Record.Command)
	}
	// etcd-0 still serves and names etcd-1 as its leader, which proves that etcd-1 votes.
	d := Next(with(o, func(o *Observed) { o.Members[1], o.Commit = snapshot.Member{Problem: snapshot.TimedOut}, 0 }))
	if strings.Contains(d.Message, "delete pod etcd-1") {
		t.Errorf("one lost answer, and the status offers to delete the leader, one of two voters left: %s", d.Message)
	}
}

func TestALostAnswerAllowsNoEviction(t *testing.T) {
	o := with(heldOn36(t, func(o *Observed) { o.Set.Strategy, o.Set.Partition = snapshot.OnDelete, 0 }), evict(0))
	if d := Next(o); d.Reason != rollout.ReasonLastMemberHeld {
		t.Fatalf("control: %s", d)
	}
	if d := Next(with(o, func(o *Observed) { o.Members[0].Read = snapshot.No })); d.Step == rollout.StepEvict {
		t.Errorf("I6: the Ready, held member leaves for 3.7 after one lost read: %s", d)
	}
}

func TestALostAnswerMakesNoRepair(t *testing.T) {
	o := with(heldOn36(t), parallel, probeFails(0))
	if upgrades(t, "unready, and serves", o) {
		t.Fatal("control")
	}
	if upgrades(t, "its read times out", with(o, func(o *Observed) { o.Members[0].Read = snapshot.No })) {
		t.Error("I6: a member that answers Status and has caught up gets 3.7 after three lost reads")
	}
}

func TestATemplateThatCrashesLaterIsTakenBack(t *testing.T) {
	o := with(beingRepaired(), windowClosed, recovered(0), later(time.Minute))
	for range 3 {
		o = show(t, "repaired", o)
	}
	if o.Set.CurrentRevision != newRev {
		t.Fatal("control")
	}
	o = with(o, later(time.Minute), crashing(0))
	for range 3 {
		o = show(t, "its only pod is in a crash loop", with(o, later(time.Hour)))
	}
	if o.Set.CurrentRevision == newRev {
		t.Errorf("%s after 3 h; a deleted healthy member gets the template that crashes", o.Status.Phase)
	}
}

func TestARepairDoesNotUseATemplateWhoseRehearsalHasFailed(t *testing.T) {
	o := afterStep(jobEnded(with(outdated(3), rehearse, maySetRevision), JobFailed))
	if o.Status.Reason != rollout.ReasonRehearsalFailed {
		t.Fatalf("control: %+v", o.Status)
	}
	o.Record.Jobs.Rehearsal.Final = true // such as a flag that etcd rejects
	o = with(o, down(1), later(90*time.Second), func(o *Observed) { o.Pods[1].Started = o.Now.Add(-time.Second) })
	if upgrades(t, "back from a reboot for 1 s", o) {
		t.Error("a starting member is deleted, and gets the template that the rehearsal has refused")
	}
}

// watched lets etcdroll check every five seconds for this time, or until it takes a pod down.
func watched(o Observed, d time.Duration) (_ Observed, takesDown bool) {
	for end := o.Now.Add(d); !o.Now.After(end); o = with(o, later(5*time.Second)) {
		decision := admitted(o)
		if o = with(o, written(decision)); decision.Disruption() == InterruptsMember {
			return o, true
		}
	}
	return o, false
}

// silentFor lets the record say that the member has not served for this time.
func silentFor(i int, d time.Duration) func(*Observed) {
	return func(o *Observed) {
		o.Record.SilentSince = copied(o.Record.SilentSince)
		o.Record.SilentSince[o.Pods[i].UID] = o.Now.Add(-d)
		o.Record.SilenceChecked = o.Now
	}
}

func timesOut(i int) func(*Observed) {
	return func(o *Observed) { o.Members[i] = snapshot.Member{Problem: snapshot.TimedOut} }
}

func outsideTheWindow(changes ...func(*Observed)) Observed {
	return afterStep(with(with(outdated(3), parallel, maySetRevision, windowClosed), changes...))
}

// Case SS-47 in test/checks/cases.
func TestTimeCountsFromThePodsChanceToStart(t *testing.T) {
	o, early := watched(with(outsideTheWindow(), comesBack(1), noNodeYet(1)), time.Hour)
	o = with(o, func(o *Observed) { o.Pods[1].Trouble, o.Pods[1].CouldStart = snapshot.NoTrouble, o.Now })
	o, starting := watched(o, 290*time.Second)
	if _, hanging := watched(o, 30*time.Second); early || starting || !hanging {
		t.Errorf("replaced without a node: %t, while it starts: %t, after five minutes on its node: %t", early, starting, hanging)
	}
}

// Case SS-47 in test/checks/cases.
func TestAPodWithoutANodeIsRepairedOnlyIfItsPlacementChanges(t *testing.T) {
	for _, c := range []struct {
		old, next string
		want      bool
	}{{"zone-a", "zone-a", false}, {"zone-a", "zone-b", true}, {"", "zone-b", false}} {
		o := afterStep(with(outdated(3), newTemplate(oldRev), func(o *Observed) { o.Template.Placement = c.old }))
		o = with(o, newTemplate(newRev), maySetRevision, windowClosed, comesBack(1), noNodeYet(1))
		o.Template.Placement = c.next
		if o, got := watched(o, 10*time.Minute); got != c.want || !got && o.Record.Command == "" {
			t.Errorf("%+v: replaced %t; %s", c, got, o.Status.Message)
		}
	}
}

// Case SS-47 in test/checks/cases.
func TestLostAnswersBetweenGoodOnesNeverAddUp(t *testing.T) {
	o := with(outsideTheWindow(), probeFails(1))
	for range 40 {
		o = afterStep(with(o, timesOut(1)), later(5*time.Second))
		if o.Set.CurrentRevision != oldRev || o.Record.Command != "" {
			t.Fatalf("at %s: %s", o.Now, o.Status.Message)
		}
		o = afterStep(with(o, func(o *Observed) { o.Members[1] = member(1, 3) }), later(5*time.Second))
	}
	if _, replaced := watched(with(o, timesOut(1)), 2*time.Minute); !replaced {
		t.Error("a member that stays silent is not repaired")
	}
}

// Case SS-47 in test/checks/cases.
func TestOnlyARehearsalThatTheTemplateHasFailedStopsARepair(t *testing.T) {
	for _, state := range []JobState{JobStuck, JobFailed} {
		for _, otherCause := range []bool{false, true} {
			o := with(jobSeen(with(outdated(3), rehearse, maySetRevision)), jobIs(state, "no"))
			o.Job.OtherCause = otherCause
			o, replaced := watched(afterStep(o, comesBack(2), crashing(2), jobIs(JobAbsent, "")), time.Hour)
			canInsist := strings.HasSuffix(o.Status.Message, promoteCommand+" && kubectl -n db delete pod etcd-2")
			if replaced != otherCause || replaced == canInsist {
				t.Errorf("state %d, other cause %t: replaced %t; %s", state, otherCause, replaced, o.Status.Message)
			}
			if got := afterStep(with(o, newRevisionIsCurrent)).Set.CurrentRevision; got != newRev {
				t.Errorf("state %d: between the two halves of the command, the current revision becomes %s", state, got)
			}
		}
	}
}

func TestARehearsalThatPassesEndsTheFlaw(t *testing.T) {
	o := afterStep(with(jobSeen(with(outdated(3), rehearse, maySetRevision)), jobIs(JobStuck, "no image")), jobIs(JobPassed, ""))
	if o, replaced := watched(afterStep(o, crashing(1), jobIs(JobAbsent, "")), time.Minute); !replaced {
		t.Error(o.Status.Message)
	}
}

// Case SS-47 in test/checks/cases.
func TestARepairKeepsToTheWindowIfItMayRaiseTheVersion(t *testing.T) {
	for name, c := range map[string]struct {
		tag, others, cluster string
		higherImage          snapshot.Answer
		repaired             bool
	}{
		"a patch version":                     {"3.6.17", "3.6.16", "3.6", snapshot.No, true},
		"a minor version":                     {"3.7.3", "3.6.16", "3.6", snapshot.Yes, false},
		"the last old member":                 {"3.7.3", "3.7.3", "3.6", snapshot.Yes, false},
		"the cluster version is not reported": {"3.7.3", "3.7.3", "", snapshot.Yes, false},
		"the cluster version has risen":       {"3.7.3", "3.7.3", "3.7", snapshot.Yes, true},
		"a new image of unknown version":      {"", "3.6.16", "3.6", snapshot.Unknown, false},
		"the same image of unknown version":   {"", "3.6.16", "3.6", snapshot.No, true},
	} {
		o := with(outsideTheWindow(), crashing(1))
		o.Template.Version, o.Successors = c.tag, []snapshot.Successor{{}, {HigherMinor: c.higherImage}, {}}
		for _, i := range []int{0, 2} {
			o.Members[i].Version, o.Members[i].StorageFormat = c.others, c.cluster
		}
		o, repaired := watched(o, 10*time.Minute)
		if repaired != c.repaired || !repaired && !strings.Contains(o.Record.Command, promoteCommand) {
			t.Errorf("%s: repaired %t; %s", name, repaired, o.Status.Message)
		}
		if _, inWindow := watched(with(o, windowOpen), time.Minute); !repaired && !inWindow {
			t.Errorf("%s: not repaired in the window", name)
		}
	}
}

// Case SS-47 in test/checks/cases.
func TestARevertReplacesAReadyPodThatServesNobody(t *testing.T) {
	for name, fault := range map[string]func(*Observed){
		"no answer": timesOut(2),
		"no peers":  func(o *Observed) { o.Members[2].Leader, o.Members[2].Read = 0, snapshot.No },
		"no read":   func(o *Observed) { o.Members[2].Read = snapshot.No },
	} {
		halted, _ := watched(with(onePodReplaced(), fault), 5*time.Minute)
		reverted := with(halted, newTemplate(oldRev), windowClosed, func(o *Observed) { o.MayDelete = snapshot.No })
		if _, atOnce := watched(reverted, 0); atOnce || !halted.Halted() {
			t.Errorf("%s: replaced after one check: %t; before: %s", name, atOnce, halted.Status.Phase)
		}
		if o, replaced := watched(reverted, 15*time.Second); !replaced || afterStep(o).Set.Partition != 2 {
			t.Errorf("%s: replaced %t, then %s", name, replaced, Next(o))
		}
		if o, replaced := watched(with(reverted, crashing(1), parallel), time.Hour); replaced || name != "no peers" && o.Record.Command != "" {
			t.Errorf("%s, while another member is down: %s", name, o.Status.Message)
		}
	}
}

func TestUndoingAFinishedRolloutReplacesAReadyPodThatServesNobody(t *testing.T) {
	finished := afterStep(with(outsideTheWindow(), updated(0, 1, 2), newRevisionIsCurrent), timesOut(2))
	for template, want := range map[string]bool{oldRev: true, "etcd-c": false} {
		if o, got := watched(with(finished, newTemplate(template)), 10*time.Minute); got != want {
			t.Errorf("%s: replaced %t; %s", template, got, o.Status.Message)
		}
	}
}

// Case SS-47 in test/checks/cases.
func TestNoCommandIsPrintedForASilentVoterThatTheQuorumNeeds(t *testing.T) {
	o := with(outdated(3), down(2), timesOut(1), func(o *Observed) { o.Pods[2].NodeSilent = true })
	if o, _ = watched(o, time.Hour); o.Record.Command != "" {
		t.Error(o.Status.Message)
	}
}

// Case SS-47 in test/checks/cases.
func TestAStepLocksSoonIfItsPodIsNotCreated(t *testing.T) {
	stopping, _ := watched(afterStep(outdated(3), terminating(2)), time.Minute)
	if afterStep(with(stopping, missing(2))).Set.Partition != 2 {
		t.Fatal("locked although the old pod has only just gone")
	}
	locked, _ := watched(with(stopping, missing(2)), 10*time.Second)
	if locked.Set.Partition != 3 || locked.Halted() {
		t.Fatalf("partition %d, status %+v", locked.Set.Partition, locked.Status)
	}
	if d := Next(with(locked, comesBack(2))); d.Reason != rollout.ReasonPodNotRecreated || d.Outcome != Halted {
		t.Errorf("if only the old template is admitted: %s", d)
	}
	if o, again := watched(with(locked, later(time.Minute), comesBack(2), recovered(2)), 2*time.Minute); !again {
		t.Errorf("if no pod was admitted for a while: %s", o.Status.Message)
	}
}

func TestNoRehearsalBeginsForAPodWithoutANode(t *testing.T) {
	start := with(outdated(3), rehearse, maySetRevision)
	refused := afterStep(with(jobSeen(start), jobIs(JobStuck, "no image")), jobIs(JobAbsent, ""))
	for name, o := range map[string]Observed{"untried": start, "refused": refused} {
		o, replaced := watched(with(o, comesBack(2), noNodeYet(2), jobIs(JobAbsent, "")), 10*time.Minute)
		if replaced || o.Record.Jobs.Current != nil || !strings.Contains(o.Record.Command, promoteCommand) {
			t.Errorf("%s: replaced %t, Job %+v; %s", name, replaced, o.Record.Jobs.Current, o.Status.Message)
		}
	}
}

func TestAnOutageOfEtcdrollIsNoSilenceOfAMember(t *testing.T) {
	o, _ := watched(with(outsideTheWindow(), probeFails(1), timesOut(0), timesOut(1), timesOut(2)), 10*time.Minute)
	o = with(o, func(o *Observed) { o.Members[0], o.Members[2] = member(0, 3), member(2, 3) })
	if o, replaced := watched(o, 5*time.Second); replaced {
		t.Error(o.Status.Message)
	}
}

func TestOnlyAPersonDeletesALeaderThatServesNobody(t *testing.T) {
	o, replaced := watched(with(onePodReplaced(), ledBy(2), timesOut(2), newTemplate(oldRev)), 3*time.Minute)
	if replaced || o.Record.Command != "kubectl -n db delete pod etcd-2" {
		t.Errorf("replaced %t; %s", replaced, o.Status.Message)
	}
}

func TestInsistingOnAnUpgradeCountsOnlyForOnePod(t *testing.T) {
	waiting, _ := watched(with(outsideTheWindow(minorUpgrade), crashing(1)), time.Minute)
	patched, _ := watched(with(waiting, newRevisionIsCurrent), 30*time.Second)
	if patched.Set.CurrentRevision != newRev {
		t.Fatal("the patch is undone before the person can delete the pod")
	}
	for name, o := range map[string]Observed{"is not deleted": patched, "is back": with(patched, updated(1), starts(1, "3.7.3"))} {
		if o, _ = watched(o, 2*time.Minute); o.Set.CurrentRevision != oldRev {
			t.Errorf("the pod %s, and the others would get 3.7 outside of the window", name)
		}
	}
}

func TestAFailedRehearsalOfAnEarlierVersionCountsAsAFlaw(t *testing.T) {
	o := with(outsideTheWindow(), rehearse, crashing(1))
	o.Record.Jobs.Rehearsal = &rollout.Rehearsal{PodUID: "pod-2", At: o.Now, Failure: "etcd does not start"}
	if o, replaced := watched(o, time.Minute); replaced {
		t.Error(o.Status.Message)
	}
}

func TestTheEvictionOfAHeldMemberThatIsStartingUpgradesNothing(t *testing.T) {
	o := heldOn36(t, func(o *Observed) { o.Set.Strategy, o.Set.Partition = snapshot.OnDelete, 0 })
	if d := Next(with(o, comesBack(0), evict(0))); d.Reason != rollout.ReasonLastMemberHeld {
		t.Errorf("got %s", d)
	}
}

// Case SS-47 in test/checks/cases.
func TestLostAnswersWithAGapBetweenThemAreNoSilence(t *testing.T) {
	unready := func(o *Observed) {
		o.Pods[1].Ready, o.Pods[1].ReadyChanged, o.Pods[1].Started = false, o.Now.Add(-time.Hour), o.Now.Add(-time.Hour)
	}
	for _, gap := range []time.Duration{time.Minute, 10 * time.Minute, 24 * time.Hour} {
		o, before := watched(with(outsideTheWindow(), unready, timesOut(1)), 30*time.Second)
		o, after := watched(with(o, later(gap)), 30*time.Second)
		if _, lasting := watched(o, time.Minute); before || after || !lasting {
			t.Errorf("deleted before a gap of %s: %t, right after it: %t, a minute later: %t", gap, before, after, lasting)
		}
	}
}
