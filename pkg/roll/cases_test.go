package roll

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// Pod 0 already runs the new revision although the pods above it do not. Only the others
// are replaced.
// Case SS-08 in test/checks/cases.
func TestAPodThatIsAlreadyUpdatedIsNotReplaced(t *testing.T) {
	o := with(outdated(3), ledBy(1), updated(0))
	var replaced []int
	for range 8 { // more than enough decisions
		d := Next(o)
		o = with(o, written(d))
		if d.Step == rollout.StepReplace {
			replaced = append(replaced, d.Pod)
			o = with(o, updated(d.Pod))
		}
		if d.Step == rollout.StepMove {
			o = with(o, elected(memberIndex(d.Effect.To)), later(time.Second))
		}
	}
	if len(replaced) != 2 || replaced[0] != 2 || replaced[1] != 1 {
		t.Errorf("pods %v, want 2 and 1, each once", replaced)
	}
}

// Pod 2 has been replaced. During the cool-down, the member of pod 1 fails. For HealthTimeout,
// etcdroll only waits. A problem that is seen after that halts the rollout if it lasts for ten
// more seconds.
// Case ET-29 in test/checks/cases.
func TestAnotherMemberThatStaysDownHaltsTheRollout(t *testing.T) {
	o := with(onePodReplaced(), silent(1))
	if d := Next(with(o, later(20*time.Second))); d.Outcome != Waiting {
		t.Errorf("within HealthTimeout: %s", d)
	}
	o = with(o, later(pastHealthTimeout))
	first := Next(o)
	if first.Outcome != Waiting || first.Write == nil {
		t.Fatalf("halted at the first failed check: %s", first)
	}
	o = with(o, written(first), later(11*time.Second))
	if d := Next(o); d.Outcome != Halted || d.Reason != rollout.ReasonNotHealthy || !strings.Contains(d.Message, "etcd-1") {
		t.Errorf("still down ten seconds later: %s", d)
	}
}

// After HealthTimeout an unhealthy member halts the rollout. But one answer can be lost on
// the network.
func TestOneLostAnswerAfterHealthTimeoutDoesNotHalt(t *testing.T) {
	o := afterStep(with(onePodReplaced(), later(pastHealthTimeout), silent(1)), later(time.Second))
	o.Members[1] = member(1, 3)
	if d := Next(o); d.Outcome == Halted || d.Outcome == Blocked {
		t.Errorf("the member answers again: %s", d)
	}
}

// etcdroll has lowered the partition to replace pod 2. If member 2 becomes the leader now,
// etcdroll must lock the StatefulSet. The election also makes the gate NoRecentElection fail.
// But a user can override this gate, so the lock must not depend on it.
// Case ET-21 in test/checks/cases.
func TestAPodThatBecomesTheLeaderLocksDespiteAnOverride(t *testing.T) {
	o := outdated(3)
	o.Overrides = []snapshot.Override{{Gate: guard.NoRecentElection, Revision: newRev, Until: noon.Add(time.Hour), Reason: "a shaky network"}}
	o = afterStep(o)
	if d := Next(with(o, elected(1))); d.Step == rollout.StepLock {
		t.Fatalf("another follower became the leader: %s", d)
	}
	d := Next(with(o, elected(2)))
	if d.Step != rollout.StepLock || d.Reason != rollout.ReasonNotReplaced || d.Write.Partition != 3 || !golden.Matches(t, "", d.Message) {
		t.Errorf("the member to replace became the leader: %s", d)
	}
}

// etcdroll records the latest templates, to halt if there are too many within an hour. A tool may
// go on to rewrite the template after that, and the record must not grow each time.
// Case SS-30 in test/checks/cases.
func TestTheRecordDoesNotGrowWithEveryTemplate(t *testing.T) {
	o := outdated(3)
	limit := o.Limits.RevisionsPerHour + 1
	for n := range 500 {
		o = with(o, later(time.Second), newTemplate("etcd-"+strconv.Itoa(n)))
		o.Record = forRolloutOf(o.Record, o)
		if got := len(o.Record.RecentRevisions); got != min(n+1, limit) || o.Record.RecentRevisions[got-1].Target != o.Set.UpdateRevision {
			t.Fatalf("after %d templates, the record has %d: %v", n+1, got, o.Record.RecentRevisions)
		}
		if halts := Next(o).Reason == rollout.ReasonRevisionFlapping; halts != (n+1 >= limit) {
			t.Fatalf("template %d: %s", n+1, Next(o))
		}
	}
}

// Case ET-13 in test/checks/cases.
func TestAnAlarmAfterHealthTimeoutHaltsAtOnce(t *testing.T) {
	o := with(onePodReplaced(), later(pastHealthTimeout), outOfSpace, databasesFull)
	if d := Next(o); d.Outcome != Halted || !strings.Contains(d.Message, "NOSPACE") {
		t.Errorf("got %s", d)
	}
}

// Case ET-14 in test/checks/cases.
func TestTheRolloutContinuesWhenTheAlarmIsGone(t *testing.T) {
	blocked := Next(with(outdated(3), outOfSpace, databasesFull))
	if blocked.Outcome != Blocked || !golden.Matches(t, "", blocked.Message) { // 101 in hex
		t.Fatalf("got %s", blocked)
	}
	if d := Next(with(outdated(3), written(blocked))); d.Step != rollout.StepReplace {
		t.Errorf("the alarm is gone: %s", d)
	}
}

// Member 2 leads, and its pod is replaced next. So the leadership moves to member 0 first.
// Case ET-38 in test/checks/cases.
func TestTheOldLeaderStopsAsSoonAsEachFollowerFollowsTheNewOne(t *testing.T) {
	before := afterStep(with(outdated(3), ledBy(2)), later(time.Second))
	o := with(before, elected(0))
	if d := Next(with(o, func(o *Observed) { o.Members[1] = before.Members[1] })); d.Outcome != Waiting || d.Reason != rollout.ReasonMovingLeader {
		t.Errorf("member 1 still follows the old leader: %s", d)
	}
	if d := Next(o); d.Step != rollout.StepReplace {
		t.Errorf("one second after the move: %s", d)
	}
}

// During maintenance another tool moves the leader, or a member does not answer while it
// defragments. etcdroll waits until that is over, and then goes on.
// Case ET-39 in test/checks/cases.
func TestMaintenanceDelaysTheNextStep(t *testing.T) {
	moved := with(onePodReplaced(), later(time.Minute), elected(1)) // pod 1 is next
	d := Next(moved)
	if d.Write == nil || d.Write.Record.UnplannedElections != 1 || d.Disruption() != InterruptsNothing {
		t.Fatalf("after an unplanned election, the next step waits for a minute: %s", d)
	}
	moved = with(moved, written(d), later(time.Minute))
	if d := Next(moved); d.Step != rollout.StepMove || d.Effect.To != memberID(2) {
		t.Errorf("a minute later, the leadership moves to the updated pod: %s", d)
	}
	busy := outdated(3)
	busy.Members[1] = snapshot.Member{Problem: snapshot.TimedOut, Detail: "Status: deadline exceeded"}
	if d := Next(busy); d.Outcome != Blocked || !strings.Contains(d.Message, "deadline exceeded") {
		t.Errorf("a member that does not answer: %s", d)
	}
}

// Events can arrive in the wrong order. A resume may only end a halt. Here there is none yet, so the resume must
// neither start the next step nor be stored for later.
// Case KN-08 in test/checks/cases.
func TestAResumeThatArrivesBeforeItsHaltChangesNothing(t *testing.T) {
	o := outdated(3)
	o.Intent = Intent{Kind: Resume, HaltID: "etcd-new-7"}
	if d := Next(o); d.Outcome != Done || d.Write != nil {
		t.Errorf("got %s", d)
	}
}

// A function dies right after its write. The next function must continue its step, and not
// interrupt another member.
// Cases KN-11 and KN-12 in test/checks/cases.
func TestTheNextFunctionContinuesTheStep(t *testing.T) {
	unlocked := afterStep(outdated(3))
	if d := Next(unlocked); d.Disruption() != InterruptsNothing {
		t.Errorf("after the partition was lowered: %s", d)
	}
	moving := afterStep(with(outdated(3), ledBy(2)))
	if d := Next(moving); d.Disruption() != InterruptsNothing || d.Write != nil {
		t.Errorf("while the leader may still be moving: %s", d)
	}
	again := Next(with(moving, later(pastCallWindow)))
	if again.Effect.Kind != MoveLeader || again.Write.Record.LeaderMoves != 0 {
		t.Errorf("the leader did not move; want the same move again, and none counted: %s", again)
	}
}

// Another tool raises the partition again before Kubernetes has replaced the pod. etcdroll
// tries again, and counts how often this happens.
// Cases GO-01 and SS-05 in test/checks/cases.
func TestAChangeOfPartitionDuringAStepIsCounted(t *testing.T) {
	o := afterStep(outdated(3), later(time.Second), partitionSet(3))
	d := Next(o)
	if d.Step != rollout.StepReplace || d.Write.Record.Contention != 1 || d.Write.Record.Attempts[2] != 2 {
		t.Errorf("got %s, contention %d, attempts %v", d, d.Write.Record.Contention, d.Write.Record.Attempts)
	}
}

// Another tool lowered the partition of an idle StatefulSet.
// Case PU-06 in test/checks/cases.
func TestAnIdleStatefulSetFoundUnlockedIsLocked(t *testing.T) {
	d := Next(with(converged(3), partitionSet(0)))
	if d.Step != rollout.StepLock || d.Write.Partition != 3 {
		t.Errorf("got %s", d)
	}
}

// Case SS-25 in test/checks/cases.
func TestAnUnschedulablePodHaltsWithTheMessageOfTheScheduler(t *testing.T) {
	o := newPodNotReady()
	o.Pods[2].Trouble, o.Pods[2].Detail = snapshot.Unschedulable, "0/3 nodes are available: volume node affinity conflict"
	d := Next(o)
	if d.Outcome != Halted || d.Reason != rollout.ReasonUnschedulable || !strings.Contains(d.Message, "volume node affinity") {
		t.Errorf("got %s", d)
	}
}
