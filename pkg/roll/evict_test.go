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

// evict asks for the eviction of pod i.
func evict(i int) func(*Observed) {
	return func(o *Observed) { o.Intent = Intent{Kind: Evict, PodUID: o.Pods[i].UID, Request: "request-1"} }
}

// ordinaryEvent is an event that asks for no eviction. The trigger may send one at any time.
func ordinaryEvent(o *Observed) { o.Intent = Intent{} }

// recreated replaces pod i by a new one, as Kubernetes does after an eviction. The new pod has
// been Ready for this long.
func recreated(i int, ready time.Duration) func(*Observed) {
	return func(o *Observed) {
		o.Pods[i].UID += "-again"
		o.Pods[i].Terminating = false
		o.Pods[i].ReadyChanged = o.Now.Add(-ready)
	}
}

// A paused rollout asks no member, so its last step is still in the record.
func TestAPauseDuringAStepDoesNotRefuseEvictions(t *testing.T) {
	o := with(afterStep(with(onePodReplaced(), func(o *Observed) { o.Paused = true })), later(time.Hour), evict(1))
	unprobed := with(o, func(o *Observed) { o.Probed, o.Members = false, nil })
	if first, then := Next(unprobed), Next(o); o.Record.Step == nil || first.Needs != Members || then.Step != rollout.StepEvict {
		t.Errorf("first %s, then %s", first, then)
	}
}

// Each line has a state of the cluster, and what happens when a node drain asks for the
// eviction of one pod.
func TestAnEvictionIsAllowedOnlyIfTheOthersCanDoWithoutTheMember(t *testing.T) {
	allowDowntime := func(o *Observed) { o.Limits.AllowDowntime = true }
	withoutQuorum := func(o *Observed) { // what the members say when one of two is down
		for i := range o.Members {
			o.Members[i].Leader, o.Members[i].Read = 0, snapshot.No
		}
		o.Commit, o.AlarmsRead = 0, snapshot.Unknown
	}
	onDelete := func(o *Observed) { o.Set.Strategy, o.Set.Partition = snapshot.OnDelete, 0 }
	cutOff := func(i int) func(*Observed) {
		return func(o *Observed) { o.Members[i].Leader, o.Members[i].Read = 0, snapshot.No }
	}
	learner := func(o *Observed) { o.Members[4].Learner, o.Members[4].Read = true, snapshot.No }
	cases := []struct {
		name string
		o    Observed
		pod  int              // to evict
		step rollout.StepKind // NoStep: refused
	}{
		{"a follower may go at once", converged(3), 2, rollout.StepEvict},
		{"a leader hands over first", converged(3), 0, rollout.StepMove},
		{"while another member is down, no pod may be evicted", with(converged(3), down(1)), 2, rollout.NoStep},
		{"while another member is behind, no pod may be evicted", with(converged(3), func(o *Observed) { o.Members[1].Last.Applied = 990 }), 2, rollout.NoStep},
		{"the next one waits for the cool-down of the last one", with(converged(3), recreated(1, 10*time.Second)), 2, rollout.NoStep},
		{"a member that is down may go, because the others have a quorum", with(converged(3), down(2)), 2, rollout.StepEvict},
		{"a member that is down must stay if the quorum needs it", with(converged(3), down(1), down(2)), 2, rollout.NoStep},
		{"one of two members that are down may go if three are left", with(converged(5), down(3), down(4)), 4, rollout.StepEvict},
		{"one of two members that are cut off may go if three are left", with(converged(5), cutOff(3), cutOff(4)), 4, rollout.StepEvict},
		{"a member that is cut off does not wait for a cool-down", with(converged(3), recreated(1, 10*time.Second), cutOff(2)), 2, rollout.StepEvict},
		{"a learner may go", with(converged(5), learner), 4, rollout.StepEvict},
		{"one lost answer does not show that a member is no voter", with(converged(5), down(3), silent(4)), 4, rollout.NoStep},
		{"nor does it in a pod whose sidecar fails", with(converged(5), down(3), down(4), func(o *Observed) { o.Pods[4].SidecarFails = true }), 4, rollout.NoStep},
		{"a member that is down stays while the quorum is behind", with(converged(3), down(2), func(o *Observed) { o.Members[1].Last.Applied = 990 }), 2, rollout.NoStep},
		{"a voter stays while one of five is down", with(converged(5), down(3)), 4, rollout.NoStep},
		{"a member that is down stays while the others name it as their leader", with(converged(3), down(0)), 0, rollout.NoStep},
		{"a budget that allows none is respected before the leadership moves", with(converged(3), func(o *Observed) {
			o.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "strict"}
		}), 0, rollout.NoStep},
		{"one of two members stays", converged(2), 1, rollout.NoStep},
		{"one of two members may go with allowDowntime", with(converged(2), allowDowntime), 1, rollout.StepEvict},
		{"one of two members stays if the other is down", with(converged(2), down(1), withoutQuorum), 1, rollout.NoStep},
		{"a member that is down may go with allowDowntime, although the other one has no quorum", with(converged(2), allowDowntime, down(1), withoutQuorum), 1, rollout.StepEvict},
		{"the healthy one of two members stays while the other is down", with(converged(2), allowDowntime, down(1), withoutQuorum), 0, rollout.NoStep},
		{"the only member may go with allowDowntime when it is down", with(converged(1), allowDowntime, down(0)), 0, rollout.StepEvict},
		{"the only member stays", converged(1), 0, rollout.NoStep},
		{"the only member may go with allowDowntime", with(converged(1), allowDowntime), 0, rollout.StepEvict},

		{"before a rollout has begun, a drain comes first", outdated(3), 1, rollout.StepEvict},
		{"a halted rollout does not stop a drain", with(outdated(3), func(o *Observed) {
			o.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltedRevision: newRev, HaltID: "h"}
		}), 1, rollout.StepEvict},
		{"a paused rollout does not stop a drain", with(outdated(3), func(o *Observed) { o.Paused = true }), 1, rollout.StepEvict},
		{"an updated pod may go, and gets the old version again, as long as other members run it", with(outdated(3), updated(1, 2)), 2, rollout.StepEvict},
		{"with OnDelete, Kubernetes always creates pods on the new revision", with(outdated(3), updated(2), onDelete), 2, rollout.StepEvict},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			o := with(c.o, evict(c.pod))
			d := Next(o)
			if d.Step == rollout.StepNote && d.Write.Record.Doubt != nil && d.Write.Record.Eviction == nil && d.Write.Status == o.Status {
				d = Next(with(o, written(d))) // the first refusal notes a sick member
			}
			if d.Step != c.step || !golden.Matches(t, "", d.Message) || d.Pod != c.pod {
				t.Fatalf("step %q for pod %d (rule %q): %s", d.Step, d.Pod, d.Rule, d)
			}
			if c.step == rollout.NoStep {
				if d.Write != nil || d.Outcome != Blocked {
					t.Errorf("a refusal must write nothing: %s", d)
				}
				return
			}
			if d.Write.SetPartition || d.Effect.Kind == DeletePod || d.Write.Status != o.Status {
				t.Errorf("an eviction must change neither the partition nor the status, and delete nothing: %s, %+v", d, d.Write.Status)
			}
		})
	}
}

// etcd-0 leads, and is to be evicted. If the node of etcd-2 is drained too, etcd-2 will be
// evicted next. So the leadership moves to etcd-1.
func TestTheLeadershipMovesToAMemberWhoseNodeIsNotDrained(t *testing.T) {
	o := with(converged(3), evict(0))
	if d := Next(o); d.Effect.To != o.Members[2].ID {
		t.Fatalf("without a drain of other nodes: %s", d)
	}
	o.Pods[2].NodeDrained = true
	if d := Next(o); d.Effect.To != o.Members[1].ID {
		t.Errorf("while the node of etcd-2 is drained: %s", d)
	}
	o.Pods[1].NodeDrained = true
	if d := Next(o); d.Effect.Kind != MoveLeader {
		t.Errorf("while all nodes are drained: %s", d)
	}
}

// A whole eviction of the leader: the leadership moves, the pod
// may go, and the StatefulSet is idle again.
func TestAnEvictionOfTheLeaderFromTheRequestToTheEnd(t *testing.T) {
	idle := converged(3)
	o := afterStep(with(idle, evict(0)), later(time.Second))
	if d := Next(o); d.Write != nil || d.Reason != rollout.ReasonMovingLeader || d.Eviction != Postpones {
		t.Fatalf("before the leader has moved: %s", d)
	}
	o = with(o, elected(2))
	allowed := Next(o)
	if allowed.Step != rollout.StepEvict || allowed.Write.Record.Eviction.AllowedRequest != "request-1" || allowed.Write.Record.LeaderMoves != 1 || allowed.Write.Record.UnplannedElections != 0 {
		t.Fatalf("after the leader has moved: %s", allowed)
	}
	o = with(o, written(allowed), ordinaryEvent, later(time.Second), terminating(0))
	if d := Next(o); d.Outcome != Waiting || d.Write != nil {
		t.Fatalf("while the pod is terminating: %s", d)
	}
	o = with(o, later(time.Minute), recreated(0, pastCooldown))
	end := Next(o)
	if end.Outcome != Converged || end.Write.Status != idle.Status || len(end.Write.Record.History) != len(idle.Record.History) {
		t.Errorf("when the new pod is healthy: %s, status %+v, %d rollouts", end, end.Write.Status, len(end.Write.Record.History))
	}
	if d := Next(with(o, written(end))); !d.NothingToDo() {
		t.Errorf("afterwards: %s", d)
	}
}

// Three nodes are drained at once. As soon as one pod may go, the others must wait.
func TestOnlyOnePodMayBeEvictedAtATime(t *testing.T) {
	o := afterStep(with(converged(3), evict(2)))
	if d := Next(with(o, evict(1))); d.Outcome != Blocked || !golden.Matches(t, "being evicted", d.Message) {
		t.Errorf("another request: %s", d)
	}
	if d := Next(with(o, ordinaryEvent, newTemplate("etcd-c"))); d.Step != rollout.StepNote || d.Reason != rollout.ReasonEvicting {
		t.Errorf("a new template: %s", d)
	}
	if d := Next(with(o, ordinaryEvent, partitionSet(0))); d.Step != rollout.StepLock || d.Write.Record.Eviction == nil {
		t.Errorf("another tool unlocks the StatefulSet: %s", d)
	}
	if d := Next(with(o, evict(1), missing(2))); d.Outcome != Blocked || !golden.Matches(t, "gone", d.Message) {
		t.Errorf("another request when the pod is gone: %s", d)
	}
}

// A person resumes a halted rollout by an event, which comes only once.
func TestAResumeIsNotLostDuringAnEviction(t *testing.T) {
	o := with(outdated(3), evict(1))
	o.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltedRevision: newRev, HaltID: "h"}
	o = afterStep(o) // allows the eviction
	o.Intent = Intent{Kind: Resume, HaltID: "h"}
	resumed := Next(o)
	if resumed.Step != rollout.StepResume {
		t.Fatalf("the resume: %s", resumed)
	}
	if d := Next(with(o, written(resumed), ordinaryEvent)); d.Write != nil || d.Reason != rollout.ReasonEvicting {
		t.Errorf("afterwards: %s", d)
	}
}

// After a drain, the new pod runs, but an alarm stays for a long time. The rollout before the
// drain is still finished, and tools that wait for it must see that.
func TestAfterADrainTheLastRolloutStaysFinished(t *testing.T) {
	for name, evicted := range map[string]func(*Observed){"a healthy pod": func(*Observed) {}, "a pod that was down": down(2)} {
		t.Run(name, func(t *testing.T) {
			o := with(converged(3), evicted, evict(2))
			member := converged(3).Members[2]
			o = afterStep(o, ordinaryEvent, later(2*time.Hour), recreated(2, time.Hour))
			o.Pods[2].Ready, o.Members[2] = true, member
			o.AlarmsRead, o.Alarms = snapshot.Yes, []snapshot.Alarm{{Member: member.ID, Kind: snapshot.AlarmCorrupt, Text: "CORRUPT"}}
			d := Next(o)
			if d.Outcome != Blocked || d.Write == nil || d.Write.Status.ConvergedRevision != newRev {
				t.Errorf("an alarm after the drain: %s", d)
			}
		})
	}
}

// etcdroll has allowed kubectl drain to evict etcd-2, but the pod stays. The drain was cancelled, or
// a PodDisruptionBudget did not allow the eviction. After 15 seconds the request has certainly
// ended, and etcdroll goes on.
func TestAPermissionToEvictEndsAfter15Seconds(t *testing.T) {
	idle := converged(3)
	o := afterStep(with(idle, evict(2)), ordinaryEvent, later(14*time.Second))
	if d := Next(o); d.Outcome != Waiting || d.Write != nil {
		t.Fatalf("while the pod may still be evicted: %s", d)
	}
	o = with(o, later(time.Second))
	d := Next(o)
	if d.Outcome != Converged || d.Write.Record.Eviction != nil || d.Write.Status != idle.Status {
		t.Fatalf("after 15 s: %s", d)
	}
	if d := Next(with(o, written(d), evict(2))); d.Step != rollout.StepEvict {
		t.Errorf("the next drain: %s", d)
	}
}

// kubectl drain repeats its request every few seconds. Another member may have failed since the last
// one, so etcdroll must check the cluster again for each request.
func TestEachRequestGetsItsOwnPermission(t *testing.T) {
	o := afterStep(with(converged(3), evict(2)), later(5*time.Second))
	o.Intent.Request = "request-2"
	if d := Next(o); d.Step != rollout.StepEvict || d.Write.Record.Eviction.AllowedRequest != "request-2" {
		t.Errorf("the second request: %s", d)
	}
	if d := Next(with(o, down(1))); d.Outcome != Blocked || d.Write.Record.Eviction.AllowedRequest != "request-1" {
		t.Errorf("the second request, while another member is down: %s", d)
	}
}

// All pods are updated, but etcd-0 does not start, because its node is broken. Kubernetes would create the evicted
// pod from the old template, with a version of etcd that may no longer fit. So etcdroll unlocks the StatefulSet for
// this pod, as in a rollout.
func TestTheLastPodOfARolloutMayLeaveABrokenNode(t *testing.T) {
	o := with(outdated(3), updated(0, 1, 2), down(0), ledBy(2), evict(0))
	allowed := Next(o)
	if w := allowed.Write; w == nil || !w.SetPartition || w.Partition != 0 || w.Record.Eviction == nil || allowed.Effect.Kind == DeletePod {
		t.Fatalf("the request: %s", allowed)
	}
	o = with(o, written(allowed), ordinaryEvent, later(time.Second))
	if d := Next(o); d.Write != nil {
		t.Errorf("before the pod is evicted: %s", d)
	}
	if d := Next(with(o, terminating(0))); d.Write != nil {
		t.Errorf("while the pod is terminating: %s", d)
	}
	o = with(o, recreated(0, 0), func(o *Observed) { o.Pods[0].Ready = false })
	o.Status = rollout.Status{Phase: rollout.PhaseHalted, HaltedRevision: newRev, HaltID: "h"}
	lock := Next(o)
	if lock.Step != rollout.StepLock || lock.Write.Status.HaltID != "h" {
		t.Fatalf("when the new pod exists, a halted rollout stays halted: %s, status %+v", lock, lock.Write.Status)
	}
	healthy := converged(3)
	o = with(o, written(lock), newRevisionIsCurrent, later(time.Minute), func(o *Observed) { o.Members[0] = healthy.Members[0] }, ledBy(2), recreated(0, time.Minute))
	o.Pods[0].Ready = true
	if d := Next(o); d.Outcome != Converged {
		t.Errorf("when the new pod is healthy: %s", d)
	}
}

// The rollout to etcd-new had almost finished when the template changed again. Kubernetes would still create an evicted
// pod from the first template.
func TestAnEvictedPodGetsNoTemplateThatNoPodRuns(t *testing.T) {
	o := with(outdated(3), updated(0, 1, 2), newTemplate("etcd-c"), evict(1))
	if d := Next(o); d.Outcome != Blocked || !golden.Matches(t, "", d.Message) {
		t.Errorf("%s", d)
	}
}

// With allowDowntime, the only member may leave, and it must also get the new template.
func TestTheOnlyMemberMayLeaveAtTheEndOfARollout(t *testing.T) {
	o := with(outdated(1), updated(0), down(0), evict(0))
	o.Limits.AllowDowntime, o.AlarmsRead = true, snapshot.Unknown
	allowed := Next(o)
	if w := allowed.Write; w == nil || !w.SetPartition || w.Partition != 0 {
		t.Fatalf("the request: %s", allowed)
	}
	if d := Next(with(o, written(allowed), ordinaryEvent, later(time.Second))); d.Write != nil {
		t.Errorf("before the pod is evicted: %s", d)
	}
}

// The rollout has replaced etcd-2, but the new pod does not start on its node.
func TestANewPodThatDoesNotStartMayLeaveItsNode(t *testing.T) {
	o := with(newPodNotReady(), evict(2))
	if d := Next(o); d.Step != rollout.StepEvict {
		t.Errorf("while the new pod is not Ready: %s", d)
	}
	o.Pods[2].Ready = true
	if d := Next(o); d.Outcome != Blocked {
		t.Errorf("while the new pod cools down: %s", d)
	}
}

// Several node drains can move the same pod during one rollout. Each time, Kubernetes creates it from the old template.
func TestADrainIsNoFailedAttempt(t *testing.T) {
	o := with(outdated(3), updated(2), evict(2))
	o.Record = Next(o).Write.Record
	o.Record.Attempts[2] = o.Limits.Attempts
	o = with(o, ordinaryEvent, later(time.Minute), recreated(2, time.Minute))
	o.Pods[2].Revision = oldRev
	if d := Next(o); d.Step != rollout.StepReplace || d.Pod != 2 {
		t.Errorf("after the drain: %s", d)
	}
}

// The volume of etcd-2 exists only on the drained node, so the new pod stays Pending.
func TestAVolumeThatCannotLeaveItsNodeStopsFurtherEvictions(t *testing.T) {
	o := afterStep(with(converged(3), evict(2)), later(time.Minute), recreated(2, 0), down(2))
	o.Pods[2].Trouble, o.Pods[2].Detail = snapshot.Unschedulable, "Unschedulable: node(s) didn't match PersistentVolume's node affinity"
	for name, event := range map[string]func(*Observed){"the next drain": evict(1), "an ordinary event": ordinaryEvent} {
		d := Next(with(o, event))
		if d.Outcome != Blocked || !strings.Contains(d.Message, "PersistentVolume's node affinity") {
			t.Errorf("%s: %s", name, d)
		}
		if d.Write != nil && d.Write.Status.ConvergedRevision != newRev {
			t.Errorf("%s: the status no longer says that the last rollout has finished: %+v", name, d.Write.Status)
		}
	}
}

// The node dies during the eviction, so the pod terminates for ever.
func TestANodeThatDiesDuringAnEvictionStopsFurtherEvictions(t *testing.T) {
	for _, elapsed := range []time.Duration{time.Second, time.Minute, pastReadyTimeout} {
		o := afterStep(with(converged(3), evict(2)), terminating(2), silent(2), later(elapsed))
		if d := Next(with(o, evict(1))); d.Outcome != Blocked || d.Write != nil || !strings.Contains(d.Message, "etcd-2") {
			t.Errorf("the next drain after %s: %s", elapsed, d)
		}
		if d := Next(with(o, ordinaryEvent, newTemplate("another"))); d.Disruption() != InterruptsNothing {
			t.Errorf("a new template after %s: %s", elapsed, d)
		}
	}
}

// The user has approved a template and then reverted it. So the approval is old, but nothing needs one.
func TestAnOldApprovalDoesNotHideAnEvictedPodThatIsDown(t *testing.T) {
	o := afterStep(with(converged(3), evict(2)), later(pastReadyTimeout), recreated(2, 0), down(2), ordinaryEvent)
	o.Approved, o.Pods[2].Trouble = oldRev, snapshot.Unschedulable
	if d := Next(o); d.Outcome != Blocked || d.Write.Status.ConvergedRevision != newRev {
		t.Errorf("want a report about the pod, and a rollout that stays finished: %s", d)
	}
}

// A member reports a new term only after it has applied the first entry of that term.
// Case ET-20 in test/checks/cases.
func TestALaggingMemberHidesNoElectionFromItsRestart(t *testing.T) {
	lags := func(o *Observed) { o.Members[1].Term-- }
	watched := outdated(3)
	watched.Record = rollout.Record{UID: watched.Set.UID, Seq: 1, Target: newRev, Term: watched.Members[0].Term}
	if d := Next(with(watched, lags, restart(1))); d.Step != rollout.StepEvict {
		t.Errorf("without an election, a member that lags may restart: %s", d)
	}
	if d := Next(with(watched, elected(2), lags, restart(1))); d.Outcome != Blocked || !strings.Contains(d.Message, string(guard.NoRecentElection)) {
		t.Errorf("right after an election: %s", d)
	}
}
