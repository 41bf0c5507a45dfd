package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// memberReplaced gives member 2 a new id in all member lists, as when a person removes the
// member with etcdctl and adds a new one.
func memberReplaced(o *Observed) {
	o.Members[2].ID = 999
	for i := range o.Members {
		o.Members[i].Peers[2].ID = 999
	}
}

// During a rollout a person replaces a member with etcdctl after a lost disk. The rollout
// must accept the new member id after a resume.
func TestARolloutContinuesAfterAMemberWasReplacedByHand(t *testing.T) {
	refusesNewID := func(d Decision) bool { // the gate that compares the member ids
		return d.Outcome == Blocked && !d.Verdict.Get(guard.MembershipMatches).Passed
	}
	halt := Next(newPodNotReady())
	if halt.Outcome != Halted {
		t.Fatalf("setup: %s", halt)
	}
	repaired := with(outdated(3), updated(2), memberReplaced, later(time.Hour))
	repaired.Set.Generation, repaired.Set.ObservedGeneration = 6, 6 // etcdroll has changed the partition twice
	repaired.Record, repaired.Status = halt.Write.Record, halt.Write.Status
	repaired.ResumeToken = halt.Write.Status.HaltID
	resume := Next(repaired)
	if resume.Reason != rollout.ReasonResumed {
		t.Fatalf("setup: %s", resume)
	}
	after := with(repaired, written(resume), later(24*time.Hour))
	if d := Next(after); refusesNewID(d) {
		t.Errorf("after a resume: %s", d)
	}
	if d := Next(with(after, newTemplate("etcd-c"))); refusesNewID(d) {
		t.Errorf("after a new template: %s", d)
	}
	if d := Next(with(after, updated(0, 1), newRevisionIsCurrent)); d.Outcome != Converged {
		t.Errorf("every pod is updated and healthy: %s", d)
	}
}

// A rollout has replaced one pod, and waits for the PodDisruptionBudget. Meanwhile a person replaces a
// member. Only without its record does the rollout accept the new member. docs/runbooks.md has the
// command that removes the record.
func TestABlockedRolloutAcceptsANewMemberWithoutItsRecord(t *testing.T) {
	strictBudget := func(o *Observed) {
		o.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Forbids: "maxUnavailable: 0"}
	}
	noBudget := func(o *Observed) { o.Budget = snapshot.Budget{Read: snapshot.Yes} }
	blocked := afterStep(onePodReplaced(), later(time.Hour), strictBudget)
	o := afterStep(blocked, memberReplaced, noBudget)
	if d := Next(o); d.Outcome != Blocked || !golden.Matches(t, "", d.Message) {
		t.Fatalf("setup: %s", d)
	}
	o.Record = rollout.Record{}
	if d := Next(o); d.Step != rollout.StepReplace || d.Pod != 1 {
		t.Errorf("without the record: %s", d)
	}
}

// A member that is replaced during a rollout blocks it. But here the rollout is blocked before its
// first step, by a dangerous preStop hook, and a person replaces a member meanwhile.
func TestMembersMayBeReplacedBeforeTheFirstStep(t *testing.T) {
	o := outdated(3)
	o.Template.Risks = []snapshot.Risk{{What: "preStop removes the member"}}
	blocked := Next(o)
	if blocked.Outcome != Blocked {
		t.Fatalf("setup: %s", blocked)
	}
	o = with(o, written(blocked), later(time.Hour), memberReplaced)
	o.Template.Risks = nil
	if d := Next(o); d.Outcome != Stepped {
		t.Errorf("%s", d)
	}
}

// While a pod is missing, etcdroll normally does not lock the StatefulSet, because this pod would get
// its old revision again. But with maxUnavailable 2, Kubernetes could replace etcd-2 as well.
// Case SS-10 in test/checks/cases.
func TestMaxUnavailable2IsLockedEvenWhileAPodIsMissing(t *testing.T) {
	o := with(outdated(3), partitionSet(1), missing(1))
	o.Set.MaxUnavailable = 2
	if d := Next(o); d.Write == nil || !d.Write.SetPartition {
		t.Errorf("got %s", d)
	}
}

// etcdroll rolls out at most nine replicas. It locks a larger StatefulSet all the same, so that Kubernetes does
// not replace its pods without checks.
// Case SS-10 in test/checks/cases.
func TestAStatefulSetThatIsScaledToTenIsLocked(t *testing.T) {
	o := with(outdated(9), partitionSet(0))
	o.Set.Replicas, o.Set.StatusReplicas = 10, 10
	if d := Next(o); d.Write == nil || !d.Write.SetPartition {
		t.Errorf("got %s", d)
	}
}

// The function reaches no member, which can have a simple reason such as a NetworkPolicy. So etcd may also run
// in pod 2, although it is not Ready. The message must not advise to delete this pod.
func TestNoAdviceToDeleteAPodThatMayBeAlive(t *testing.T) {
	o := with(outdated(3), silent(0), silent(1), down(2), later(pastHealthTimeout))
	o.Set.CurrentRevision = "etcd-older" // a delete could help, because the new pod would get another revision
	if d := Next(o); strings.Contains(d.Message, "delete pod") {
		t.Errorf("got %s", d)
	}
}

// All pods are Ready, but the function reaches no member. The cluster may well have a
// quorum.
func TestNoAnswerFromReadyPodsIsNotReportedAsNoQuorum(t *testing.T) {
	o := with(outdated(3), silent(0), silent(1), silent(2))
	if d := Next(o); d.Reason == rollout.ReasonNoQuorum {
		t.Errorf("every pod is Ready: %s; remedy: %s", d, Explain(d.Reason).Remedy)
	}
}

// A service mesh lets the function reach only one member.
func TestAMemberThatServesShowsThatTheQuorumIsNotLost(t *testing.T) {
	o := with(outdated(3), silent(1), silent(2))
	if d := Next(o); d.Reason != rollout.ReasonMemberUnreachable || d.Outcome != Blocked {
		t.Errorf("etcd-0 has given a linearizable read: %s", d)
	}
	o.Members[0].Read = snapshot.No
	if d := Next(o); d.Reason != rollout.ReasonNoQuorum {
		t.Errorf("no member has: %s", d)
	}
}

// The clock of the node is two minutes behind the API server. So a pod that was created
// five seconds ago seems to have been Ready for two minutes.
// Case CG-09 in test/checks/cases.
func TestASlowClockDoesNotShortenTheCooldown(t *testing.T) {
	o := with(outdated(3), updated(2))
	o.Pods[2].Created = noon.Add(-5 * time.Second) // by the clock of the API server
	o.Pods[2].Started, o.Pods[2].ReadyChanged = noon.Add(-122*time.Second), noon.Add(-121*time.Second)
	if f := guard.JudgeGate(guard.ReadyLongEnough, o.Snapshot, snapshot.HealthOnly); f.Passed {
		t.Errorf("created 5 s ago: %s", f.Measured)
	}
}

// A tool changes only the annotation etcdroll.dev/release, and not the template. etcdroll confirms the
// new name without a rollout, so the summary of the last rollout must stay.
func TestANewReleaseNameKeepsTheSummary(t *testing.T) {
	o := onePodReplaced()
	o = afterStep(with(o, later(time.Hour), updated(0, 1), newRevisionIsCurrent))
	if len(o.Record.History) != 1 || len(o.Record.Last().Pods) == 0 {
		t.Fatalf("setup: %+v", o.Record.History)
	}
	before := *o.Record.Last()
	o = with(o, later(30*24*time.Hour))
	o.Release = "v43"
	d := Next(o)
	if d.Outcome != Converged {
		t.Fatalf("setup: %s", d)
	}
	if after := d.Write.Record.Last(); len(after.Pods) == 0 || !after.Ended.Equal(before.Ended) {
		t.Errorf("the summary of the rollout is overwritten: finished %s -> %s, pods %d -> %d, steps %d -> %d",
			before.Ended, after.Ended, len(before.Pods), len(after.Pods), before.Steps, after.Steps)
	}
}
