package roll

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func show(t *testing.T, what string, o Observed) Observed {
	t.Helper()
	d := admitted(o)
	t.Logf("%-34s [%s] %.230s", what, d.Rule, d)
	return with(o, written(d))
}

// comesBack is what the controller does after a deletion while the StatefulSet is locked.
func comesBack(i int) func(*Observed) {
	return func(o *Observed) {
		o.Pods[i] = snapshot.Pod{Exists: true, Owned: true, UID: fmt.Sprint("pod-", i, "-", o.Record.Seq), Revision: o.Set.CurrentRevision, Created: o.Now, ReadyChanged: o.Now}
		o.Members[i] = snapshot.Member{}
	}
}

func noNodeYet(i int) func(*Observed) {
	return func(o *Observed) { o.Pods[i].Trouble = snapshot.Unschedulable }
}

func starts(i int, version string) func(*Observed) {
	return func(o *Observed) { recovered(i)(o); o.Pods[i].Started, o.Members[i].Version = o.Now, version }
}

func minorUpgrade(o *Observed) { o.Template.Version = "3.7.3" }

// Case SS-47 in test/checks/cases.
func TestADrainOutsideTheWindowUpgradesNothing(t *testing.T) {
	o := with(outdated(3), minorUpgrade, maySetRevision, windowClosed, hookBefore, rehearse)
	o.Schedule.LastMember.Approval = true
	o = show(t, "Tuesday", o)
	for _, i := range []int{2, 1, 0} {
		o = with(o, later(10*time.Minute))
		for range 3 {
			o = show(t, fmt.Sprint("drain asks for etcd-", i), with(o, evict(i)))
			if s := o.Record.Step; s != nil && s.Kind == rollout.StepMove {
				o = with(o, elected(s.ToIndex), later(time.Second))
				continue
			}
			break
		}
		o = with(o, ordinaryEvent, later(2*time.Second), comesBack(i))
		if i == 2 { // only the first pod waits for a node
			o = show(t, "pod has had no node for 0 s", with(o, noNodeYet(i)))
			if o = show(t, "next event", o); o.Set.CurrentRevision != oldRev {
				t.Errorf("a pod without a node has made %s the current revision", o.Set.CurrentRevision)
			}
			if s := o.Record.Step; s.Replaces() {
				o = with(o, comesBack(i))
			}
		}
		version := map[string]string{oldRev: "3.6.16", newRev: "3.7.3"}[o.Pods[i].Revision]
		o = show(t, "pod runs "+version, with(o, later(20*time.Second), starts(i, version), later(time.Minute)))
	}
	if len(o.Outdated()) < 3 {
		t.Errorf("outdated: %v; phase %s; no window, no backup, no rehearsal, no approval", o.Outdated(), o.Status.Phase)
	}
}

// Case SS-47 in test/checks/cases.
func TestTheHeldLastMemberIsNotUpgradedByAHiccup(t *testing.T) {
	held := afterStep(with(holdingLast(rollout.LastMemberHold{Approval: true}), maySetRevision, minorUpgrade, func(o *Observed) {
		o.Members[1].Version, o.Members[2].Version = "3.7.3", "3.7.3"
	}))
	for name, hiccup := range map[string][]func(*Observed){
		"no node for 0 s":               {comesBack(0), noNodeYet(0)},
		"between deletion and creation": {missing(0)},
		"a sidecar crashes, etcd is healthy": {func(o *Observed) {
			o.Pods[0].Ready, o.Pods[0].ReadyChanged, o.Pods[0].Trouble = false, o.Now, snapshot.CrashLoop
		}},
	} {
		o := show(t, name, show(t, name, with(held, hiccup...)))
		if o.Set.CurrentRevision == newRev {
			t.Errorf("%s: the held member gets 3.7 without approval", name)
		}
	}
}

func TestAnUntriedPromotionIsTakenBack(t *testing.T) {
	o := afterStep(with(outdated(3), maySetRevision, windowClosed))
	o = show(t, "etcd-1 has no node", with(o, comesBack(1), noNodeYet(1)))
	o = show(t, "scheduled before the delete", with(o, func(o *Observed) { o.Pods[1].Trouble = snapshot.NoTrouble }))
	o = with(o, starts(1, "3.6.16"), later(time.Hour))
	for range 3 {
		o = show(t, "all Ready on the old template", with(o, later(time.Hour)))
	}
	d := Next(with(o, evict(2)))
	t.Logf("eviction: %s", d)
	if o.Set.CurrentRevision != oldRev {
		t.Errorf("currentRevision %s, which no pod has ever run; phase %s", o.Set.CurrentRevision, o.Status.Phase)
	}
}

func TestATemplateOnWhichTheMemberIsUnhealthyIsTakenBack(t *testing.T) {
	o := with(beingRepaired(), func(o *Observed) { // Ready by a TCP or /livez probe, but etcd has not joined
		o.Pods[0].Ready, o.Pods[0].ReadyChanged, o.Pods[0].Started = true, o.Now, o.Now
		o.Members[0] = snapshot.Member{Problem: snapshot.TimedOut}
	})
	for range 4 {
		o = show(t, "Ready, member does not answer", with(o, later(pastHealthTimeout)))
	}
	if !o.Halted() || o.Set.CurrentRevision != oldRev {
		t.Errorf("halted (%s), currentRevision %s, promotion %v", o.Status.Reason, o.Set.CurrentRevision, o.Record.Promotion)
	}
	o, replaced := watched(with(o, newTemplate(oldRev)), 10*time.Second)
	if o.Set.CurrentRevision != oldRev || !replaced {
		t.Errorf("after the revert: currentRevision %s; message: %s", o.Set.CurrentRevision, o.Status.Message)
	}
}

// Case SS-47 in test/checks/cases.
func TestATemplateThatFailsAfterEachIsTakenBack(t *testing.T) {
	o := with(beingRepaired(), hookAfterEach, recovered(0), later(time.Minute))
	o = with(show(t, "hook", show(t, "not proven yet", o)), jobIs(JobFailed, "fsync too slow"))
	if o.Set.CurrentRevision != oldRev {
		t.Errorf("the current revision is %s while the hook runs", o.Set.CurrentRevision)
	}
	for range 3 {
		o = show(t, "hook has failed", o)
	}
	t.Logf("eviction of etcd-1: %s", Next(with(o, later(time.Minute), evict(1))))
	if !o.Halted() || o.Set.CurrentRevision != oldRev {
		t.Errorf("halted (%s), currentRevision %s", o.Status.Reason, o.Set.CurrentRevision)
	}
}

func TestNoSpaceDoesNotWaitForTheHold(t *testing.T) {
	for name, probe := range map[string]func(*Observed){"probe ignores the alarm": func(*Observed) {}, "probe fails": probeFails(0, 1, 2)} {
		o := with(raisingTheQuota(), updated(1, 2), probe, func(o *Observed) {
			o.Set.Management = snapshot.Parallel
			o.Members[1].Quota, o.Members[2].Quota = 8<<30, 8<<30
		})
		t.Logf("without the hold: %s", Next(o))
		o.Schedule.LastMember.After = 24 * time.Hour
		if o = show(t, name, o); o.Status.Phase == rollout.PhasePending && !strings.Contains(o.Status.Message, "NOSPACE") {
			t.Errorf("%s: etcd refuses writes; phase Pending; the trigger is silent: %v", name, Next(seenByTrigger(o)).NothingToDo())
		}
	}
}

func TestABlockedRolloutStaysBlockedAndTakesOneBackup(t *testing.T) {
	o := with(outdated(3), rehearse, hookBefore, func(o *Observed) { o.Set.Strategy, o.Set.Partition, o.MayDelete = snapshot.OnDelete, 0, snapshot.No })
	jobs, longest, since, first := map[rollout.JobKind]int{}, time.Duration(0), time.Time{}, ""
	for o.Now.Before(noon.Add(24 * time.Hour)) {
		d := admitted(o)
		o = with(o, written(d), later(10*time.Second))
		switch d.Effect.Kind {
		case CreateJob:
			jobs[o.Record.Jobs.Current.Kind]++
			o = with(o, jobIs(JobPassed, ""))
		case DeleteJob:
			o = with(o, jobIs(JobAbsent, ""))
		}
		if !o.Blocked() {
			since = o.Now
		} else if first == "" {
			first = o.Status.Message
		}
		longest = max(longest, o.Now.Sub(since))
	}
	t.Log(first)
	if jobs[rollout.JobBefore] > 1 || longest < 15*time.Minute {
		t.Errorf("in 24 h: Jobs %v, writes %d, longest time in Blocked %s (the alert needs 15m)", jobs, o.Record.Seq, longest)
	}
}

func TestARepairWaitsForNoOtherStatefulSet(t *testing.T) {
	for name, start := range map[string]Observed{"crash loop": with(outdated(3), crashing(1), maySetRevision), "NOSPACE": raisingTheQuota()} {
		o := show(t, name, with(start, triggerSays(rollout.Hold{WaitsFor: "other/etcd", MaxRolling: 1})))
		if o.Status.Phase == rollout.PhasePending {
			t.Errorf("%s: Pending: %s", name, o.Status.Message)
		}
	}
}

func TestAMemberWithoutALeaderMayLeaveOrBeRepaired(t *testing.T) {
	cutOff := func(o *Observed) { // it answers Status, but has lost its peers; /health fails
		o.Pods[2].Ready, o.Pods[2].ReadyChanged = false, noon.Add(-time.Hour)
		o.Members[2].Leader, o.Members[2].Read = 0, snapshot.No
	}
	if d := Next(with(converged(3), cutOff, evict(2))); d.Step != rollout.StepEvict {
		t.Errorf("eviction: %s", d)
	}
	if d := Next(with(outdated(3), cutOff, silentFor(2, time.Minute), maySetRevision)); d.Outcome == Blocked {
		t.Errorf("repair: %s; advice: %s", d, d.Advice(with(outdated(3), cutOff)))
	}
}

func TestASlowBackupDoesNotStarveAShortWindow(t *testing.T) {
	o, backups := with(outdated(3), hookBefore), 0
	for range 5 { // days; the window has 30 minutes, the backup takes 35
		o = with(o, windowOpen)
		for range 3 {
			d := admitted(o)
			if o = with(o, written(d)); d.Effect.Kind == CreateJob {
				backups++
				break
			}
		}
		o = with(o, later(35*time.Minute), func(o *Observed) { o.Schedule.Opens = o.Now.Add(23*time.Hour + 25*time.Minute) }, jobIs(JobPassed, ""))
		o = afterStep(afterStep(afterStep(o, jobIs(JobAbsent, ""))))
		o = with(o, later(23*time.Hour+25*time.Minute))
	}
	if len(o.Record.Pods) == 0 {
		t.Errorf("%d backups, no member replaced; %s: %s", backups, o.Status.Phase, o.Status.Message)
	}
}

func TestTheHoldDoesNotDependOnTheHistory(t *testing.T) {
	o := holdingLast(rollout.LastMemberHold{Approval: true})
	without := Next(o)
	o.Record.History = []rollout.Summary{{Target: newRev}}
	if with := Next(o); with.Step != without.Step {
		t.Errorf("with history: %s; without: %s", with, without)
	}
}

func TestAutoResumeDoesNotFollowACrashLoop(t *testing.T) {
	// At the deadline the container is between two crashes, so observe.Pod reports no Trouble.
	o := show(t, "deadline", with(newPodNotReady(), autoResume, func(o *Observed) {
		o.Pods[2].Started, o.Pods[2].Detail = o.Now.Add(-10*time.Second), "container etcd runs and is not ready; last exit code 137 (OOMKilled)"
	}))
	o = show(t, "Ready for a minute", with(o, recovered(2), later(time.Minute)))
	if !o.Halted() {
		t.Errorf("resumed; next: %s", Next(o))
	}
}

// The template changes again while a step is under way, so the new pod is never outdated in the new rollout.
func TestAfterEachFollowsAPodThatHasGotTheTemplateBeforeTheFirstWrite(t *testing.T) {
	o := afterStep(with(outdated(3), hookAfterEach))
	o.Set.UpdateRevision, o.Set.Partition, o.Set.ObservedGeneration = "etcd-c", 3, o.Set.Generation
	o.Pods[2].UID, o.Pods[2].Revision = "again", "etcd-c"
	if d := Next(o); d.Job == nil || d.Job.Kind != rollout.JobAfterEach || d.Job.Index != 2 {
		t.Errorf("no hook for etcd-2: %s", d)
	}
}

// etcd reads its revision and its applied index without a common lock, so one probe can be wrong.
func TestOnlyASecondProbeProvesDifferentData(t *testing.T) {
	differs := func(o *Observed) { o.Members[1].First.Revision, o.Members[1].Last.Revision = 899, 899 }
	once := with(outdated(3), differs)
	if first, second := Next(once), Next(afterStep(once)); first.Reason != rollout.ReasonGatesFailed || second.Reason != rollout.ReasonDataMismatch {
		t.Errorf("first %s, then %s", first, second)
	}
	inStep := with(afterStep(onePodReplaced()), later(time.Hour), differs)
	if first, second := Next(inStep), Next(with(afterStep(inStep), later(time.Minute))); first.Outcome != Waiting || second.Outcome != Halted || second.Write.Record.PassingHalt {
		t.Errorf("in a step, first %s, then %s", first, second)
	}
}
