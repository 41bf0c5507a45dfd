package roll

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// newPool is a healthy cluster whose new template selects another node pool. recorded is what etcdroll knows of the old one.
func newPool(recorded string, changes ...func(*Observed)) Observed {
	o := afterStep(with(outdated(3), newTemplate(oldRev), func(o *Observed) { o.Template.Placement = recorded }))
	o = with(o, newTemplate(newRev), rehearse, maySetRevision, func(o *Observed) { o.Template.Placement = "new pool" })
	return with(o, changes...)
}

// strands lets an evicted pod come back with the old template, for which no node is left.
func strands(i int) func(*Observed) { return func(o *Observed) { comesBack(i)(o); noNodeYet(i)(o) } }

// Case SS-51 in test/checks/cases.
func TestAStrandedPodGetsTheNewPoolOnceItsRehearsalHasPassed(t *testing.T) {
	cooling := afterStep(afterStep(jobEnded(newPool("old pool"), JobPassed), updated(2)), later(pastCooldown))
	for name, o := range map[string]Observed{
		"before the first step":          newPool("old pool", strands(1)),
		"the highest pod":                newPool("old pool", strands(2)),
		"during its rehearsal":           with(jobSeen(newPool("old pool")), strands(2)),
		"during that of another":         with(jobSeen(newPool("old pool")), strands(1)),
		"after a step":                   with(cooling, strands(1)),
		"with hooks":                     newPool("old pool", strands(1), hookBefore, hookAfterEach),
		"a hook is owed":                 with(cooling, hookAfterEach, strands(1)),
		"after an upgrade of etcdroll":   newPool("", strands(1)),
		"the hold is for another member": newPool("old pool", strands(1), func(o *Observed) { o.Schedule.LastMember.Approval = true }),
	} {
		if _, early, _ := withJobs(o, 4*time.Minute, allJobs(JobRunning)); early {
			t.Errorf("%s: replaced without a verdict", name)
		}
		o, replaced, jobs := withJobs(o, 20*time.Second, allJobs(JobPassed))
		if !replaced || !o.isStranded(o.Record.Step.Index) || jobs[rollout.JobBefore]+jobs[rollout.JobAfterEach] > 0 {
			t.Errorf("%s: replaced %t after %v; %s", name, replaced, jobs, o.Status.Message)
		}
	}
}

func TestWithoutRehearsalsAStrandedPodWaitsForNoHook(t *testing.T) {
	o := with(jobSeen(newPool("old pool", hookBefore, func(o *Observed) { o.Limits.Rehearse = false })), strands(1))
	if o, replaced, _ := withJobs(o, 5*time.Second, allJobs(JobRunning)); !replaced {
		t.Error(o.Status.Message)
	}
}

// Case SS-51 in test/checks/cases.
func TestAStrandedPodIsNotUpgradedBeforeTheBackup(t *testing.T) {
	o := newPool("old pool", strands(1), minorUpgrade, hookBefore)
	slowBackup := func(kind rollout.JobKind) JobState {
		return map[rollout.JobKind]JobState{rollout.JobRehearsal: JobPassed, rollout.JobBefore: JobRunning}[kind]
	}
	o, replaced, jobs := withJobs(o, 20*time.Minute, slowBackup)
	if replaced || jobs[rollout.JobBefore] != 1 {
		t.Errorf("replaced %t after %v; %s", replaced, jobs, o.Status.Message)
	}
	if o, replaced, _ = withJobs(o, 20*time.Second, allJobs(JobPassed)); !replaced {
		t.Errorf("after the backup: %s", o.Status.Message)
	}
}

func TestTheJobsOfAStrandedPodAreNotRepeatedWhileOnlyAPersonCanReplaceIt(t *testing.T) {
	noRights := func(o *Observed) { o.MayDelete, o.MaySetRevision = snapshot.No, snapshot.No }
	o, _, _ := withJobs(newPool("old pool", strands(1), minorUpgrade, hookBefore, noRights), 30*time.Second, allJobs(JobPassed))
	if o, _, jobs := withJobs(with(o, later(2*time.Hour)), 10*time.Second, allJobs(JobPassed)); len(jobs) > 0 || !o.Blocked() {
		t.Errorf("it runs %v; %+v", jobs, o.Status)
	}
}

func TestAStrandedPodThatMustWaitGetsTheCommandAndItsRiskAtOnce(t *testing.T) {
	noRights := func(o *Observed) { o.MayDelete, o.MaySetRevision, o.Limits.Rehearse = snapshot.No, snapshot.No, false }
	for risk, change := range map[string]func(*Observed){
		"maintenance window": windowClosed,
		"a lower wave":       triggerSays(rollout.Hold{WaitsFor: "staging/etcd"}),
		"its turn":           triggerSays(rollout.Hold{WaitsFor: "staging/etcd", MaxRolling: 1}),
		"etcdroll may not":   noRights,
	} {
		for _, i := range []int{1, 2} {
			o := newPool("", strands(i), change) // nothing shows that the new template would give it a node
			message := afterStep(o).Status.Message
			if !strings.Contains(message, risk) || !strings.HasSuffix(message, promoteCommand+" && kubectl -n db delete pod "+o.Set.PodName(i)) {
				t.Errorf("%s: %s", risk, message)
			}
			if o, replaced, jobs := withJobs(o, 290*time.Second, allJobs(JobPassed)); replaced || len(jobs) > 0 || !o.Blocked() {
				t.Errorf("%s: replaced %t after %v; %+v", risk, replaced, jobs, o.Status)
			}
		}
	}
}

func TestAHoldThatBeginsAfterAStrandedPodHasMovedKeepsTheTemplateFromTheNextEvictedPod(t *testing.T) {
	moved := func(waited time.Duration) Observed {
		o := newPool("old pool", func(o *Observed) { o.Limits.Rehearse = false }, updated(2), strands(1), later(waited))
		o, _, _ = withJobs(o, 5*time.Second, allJobs(JobPassed))
		return with(o, updated(1), recovered(1), later(pastCooldown))
	}
	for name, hold := range map[string]func(*Observed){
		"pause":  func(o *Observed) { o.Paused = true },
		"window": windowClosed,
		"wave":   triggerSays(rollout.Hold{WaitsFor: "staging/etcd"}),
	} {
		if o := afterStep(with(moved(time.Minute), hold)); o.Set.CurrentRevision != oldRev {
			t.Errorf("%s: missing pods get %s", name, o.Set.CurrentRevision)
		}
		if o := afterStep(with(moved(6*time.Minute), hold)); o.Set.CurrentRevision != newRev {
			t.Errorf("%s, after a repair: missing pods get %s", name, o.Set.CurrentRevision)
		}
	}
	if o := afterStep(moved(time.Minute)); o.Set.CurrentRevision != newRev {
		t.Errorf("without a hold: missing pods get %s", o.Set.CurrentRevision)
	}
}

func TestAStrandedPodGetsNoTemplateThatFailsItsRehearsal(t *testing.T) {
	for _, state := range []JobState{JobFailed, JobStuck} {
		o, replaced, _ := withJobs(newPool("old pool", strands(1)), 20*time.Minute, allJobs(state))
		if replaced || !o.Blocked() || !strings.Contains(o.Status.Message, "words of Kubernetes") {
			t.Errorf("state %d: replaced %t; %+v", state, replaced, o.Status)
		}
		if !strings.Contains(o.Record.RehearsalSays, "words of Kubernetes") {
			t.Errorf("state %d: the plugin cannot show the cause: %+v", state, o.Record)
		}
		if _, replaced, _ = withJobs(o, 30*time.Minute, allJobs(JobPassed)); !replaced {
			t.Errorf("state %d: not replaced when the cause is gone", state)
		}
	}
}

func TestTheFirstNodeUpgradeAfterAnUpgradeOfEtcdrollRepairs(t *testing.T) {
	for _, recorded := range []string{"old pool", ""} { // the first is the control; 83a7a94b has recorded none
		if o, replaced, _ := withJobs(newPool(recorded, strands(1)), 6*time.Minute, allJobs(JobRunning)); !replaced {
			t.Errorf("recorded %q: %s", recorded, o.Status.Message)
		}
	}
}

// One deployment changes the node pool and the minor version, and the old pool is drained. hooks.before checks that all
// members are healthy, or saves its snapshot from the evicted one.
func TestAHookThatNeedsAStrandedMemberIsNoDeadEnd(t *testing.T) {
	needsAllMembers := func(kind rollout.JobKind) JobState {
		return map[rollout.JobKind]JobState{rollout.JobRehearsal: JobPassed, rollout.JobBefore: JobFailed}[kind]
	}
	resumed := func(o Observed) Observed { o.ResumeToken = cmp.Or(o.Status.HaltID, "hook-1"); return o }
	o, replaced, _ := withJobs(newPool("old pool", strands(1), minorUpgrade, hookBefore), time.Minute, needsAllMembers)
	if replaced || !o.Halted() || !strings.Contains(o.Status.Message, "etcd-1, which has no node") {
		t.Fatalf("the first failure: replaced %t; %+v", replaced, o.Status)
	}
	o, replaced, jobs := withJobs(resumed(o), 10*time.Minute, needsAllMembers)
	message := o.Status.Message
	if replaced || jobs[rollout.JobBefore] != 1 || !strings.HasSuffix(message, "delete pod etcd-1") || !strings.Contains(message, "ahead of the rehearsal and the hooks") {
		t.Fatalf("the second failure: replaced %t after %v; %s", replaced, jobs, message)
	}
	if insisted := afterStep(with(o, newRevisionIsCurrent)); insisted.Set.CurrentRevision != newRev {
		t.Errorf("the first half of the command is undone: %s", insisted.Status.Message)
	}
	if moved, _, _ := withJobs(with(o, updated(1), starts(1, "3.7.3")), time.Minute, needsAllMembers); strings.Contains(moved.Status.Message, "delete pod") {
		t.Errorf("the command outlives its cause: %s", moved.Status.Message)
	}
	if o, replaced, _ = withJobs(resumed(o), time.Minute, allJobs(JobPassed)); !replaced || o.ResumeToken != "" {
		t.Errorf("after the repair of the hook: %s", o.Status.Message)
	}
}

// schedules hold a healthy pod, and no move.
var schedules = map[string]func(*Observed){
	"a window":             windowClosed,
	"a wave":               triggerSays(rollout.Hold{WaitsFor: "staging/etcd"}),
	"the limit":            triggerSays(rollout.Hold{WaitsFor: "staging/etcd", MaxRolling: 1}),
	"a typo in a setting":  hasTypo,
	"a typo, and no reply": func(o *Observed) { hasTypo(o); blind(o); keepsImage(o) },
}

func keepsImage(o *Observed) {
	o.Successors = slices.Repeat([]snapshot.Successor{{HigherMinor: snapshot.No}}, len(o.Pods))
}

func hasTypo(o *Observed) {
	o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid, Message: "unknown key"}
}

// Case SS-51 in test/checks/cases.
func TestAPodWithoutANodeMovesAtOnceAndNoOtherPodFollows(t *testing.T) {
	for name, hold := range schedules {
		for i := range 3 {
			o, d, _ := drained(afterStep(newPool("old pool", ledBy((i+1)%3), hold)), i, 5*time.Second)
			if d.Step != rollout.StepEvict {
				t.Fatalf("%s: %s", name, d)
			}
			o = with(o, ordinaryEvent, strands(i), hold)
			if _, early, _ := withJobs(o, 4*time.Minute, allJobs(JobRunning)); early {
				t.Errorf("%s: etcd-%d moves without its rehearsal", name, i)
			}
			o, moved, _ := withJobs(o, 20*time.Second, allJobs(JobPassed))
			if !moved || o.Record.Step.Index != i {
				t.Fatalf("%s: etcd-%d: %s", name, i, o.Status.Message)
			}
			o.Pods[i], o.Members = pod(i, newRev), with(outdated(3), ledBy((i+1)%3)).Members
			o.Pods[i].UID, o.Pods[i].ReadyChanged = "moved", o.Now
			o, follows, _ := withJobs(with(o, hold), 3*time.Minute, allJobs(JobPassed))
			if follows || o.Set.CurrentRevision != oldRev || o.Set.Unlocked() {
				t.Errorf("%s: after etcd-%d, another pod stops: %t, or would get %s", name, i, follows, o.Set.CurrentRevision)
			}
		}
	}
}

// Case SS-51 in test/checks/cases.
func TestAPersonAndTheLastMembersHoldStillHoldAMove(t *testing.T) {
	halts := func(o *Observed) {
		o.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltID: "h", HaltedRevision: newRev}
	}
	isLast := func(o *Observed) { updated(0, 2)(o); o.Schedule.LastMember.Approval = true }
	for name, hold := range map[string]func(*Observed){
		"a halt":                  halts,
		"a pause":                 func(o *Observed) { o.Paused = true },
		"a missing approval":      func(o *Observed) { o.Approved = oldRev },
		"the last member":         isLast,
		"an upgrade and a window": func(o *Observed) { minorUpgrade(o); windowClosed(o) },
		"an upgrade and a typo":   func(o *Observed) { minorUpgrade(o); hasTypo(o) },
	} {
		if o, moved, _ := withJobs(newPool("old pool", strands(1), hold), 290*time.Second, allJobs(JobPassed)); moved {
			t.Errorf("%s: %s", name, o.Status.Message)
		}
	}
	if o, moved, _ := withJobs(newPool("old pool", strands(1), isLast), 6*time.Minute, allJobs(JobPassed)); !moved {
		t.Errorf("the last member, after the ready timeout: %s", o.Status.Message)
	}
}
