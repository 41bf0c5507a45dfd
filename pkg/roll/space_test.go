package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

const disarmCommand = "run: kubectl etcdroll disarm etcd -n db"

// raisingTheQuota is a full etcd whose new template has room. Member 2 leads.
func raisingTheQuota() Observed {
	o := with(outdated(3), ledBy(2), outOfSpace, databasesFull, maySetRevision)
	o.Successors = []snapshot.Successor{{HigherQuota: 8 << 30}, {HigherQuota: 8 << 30}, {HigherQuota: 8 << 30}}
	return o
}

// probeFails makes pods unready whose members go on answering.
func probeFails(indexes ...int) func(*Observed) {
	return func(o *Observed) {
		o.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "etcd"} // unready pods use it up
		for _, i := range indexes {
			o.Pods[i].Ready = false
		}
	}
}

// Case ET-13 in test/checks/cases.
func TestOnlyAHigherQuotaRollsOutUnderNoSpace(t *testing.T) {
	if d := Next(with(raisingTheQuota(), ledBy(0))); d.Step != rollout.StepReplace {
		t.Errorf("got %s", d)
	}
	for name, change := range map[string]func(*Observed){
		"the quota stays":            func(o *Observed) { o.Successors = nil },
		"the quota is still too low": func(o *Observed) { o.Successors = []snapshot.Successor{{HigherQuota: 2<<30 + 1}} },
		"another alarm":              func(o *Observed) { o.Alarms = append(o.Alarms, snapshot.Alarm{Kind: snapshot.AlarmCorrupt}) },
		"a member does not answer":   silent(1),
	} {
		d := Next(with(raisingTheQuota(), probeFails(0, 1, 2), change))
		if d.Outcome != Blocked || strings.Contains(d.Message, disarmCommand) {
			t.Errorf("%s: %s", name, d)
		}
	}
}

// Under OrderedReady, Kubernetes would not create a higher pod again.
// Case ET-13 in test/checks/cases.
func TestUnreadyPodsGetTheQuotaOnlyWhereKubernetesRecreatesThem(t *testing.T) {
	o := afterStep(with(raisingTheQuota(), probeFails(0, 1, 2)))
	if d := Next(o); o.Set.CurrentRevision != newRev || d.Effect.Kind != DeletePod || d.Pod != 0 {
		t.Fatalf("first: %s", d)
	}
	o = afterStep(o, updated(0), func(o *Observed) { o.Pods[0].Started, o.Limits.Cooldown = o.Now, 0 })
	if d := Next(o); d.Outcome != Waiting {
		t.Errorf("the new pod has not been probed yet: %s", d)
	}
	o = with(o, later(time.Minute))
	if d := Next(o); d.Reason != rollout.ReasonOutOfSpace || !strings.HasSuffix(d.Message, disarmCommand) {
		t.Errorf("the new pod is unready too: %s", d)
	}
	if d := Next(with(o, func(o *Observed) { o.Pods[0].Ready = true })); d.Effect.Kind != DeletePod || d.Pod != 1 {
		t.Errorf("the new pod ignores the alarm: %s", d)
	}
	if d := Next(with(o, func(o *Observed) { o.Set.Management = snapshot.Parallel })); d.Effect.Kind != DeletePod || d.Pod != 1 {
		t.Errorf("under Parallel: %s", d)
	}
}

func TestAPersonMayTakeHoursToDisarmTheAlarm(t *testing.T) {
	o := with(onePodReplaced(), updated(0, 1), newRevisionIsCurrent, outOfSpace, probeFails(0, 1, 2))
	if d := Next(o); d.Outcome != Blocked || !strings.HasSuffix(d.Message, disarmCommand) {
		t.Fatalf("got %s", d)
	}
	o = afterStep(o, later(3*time.Hour), func(o *Observed) { o.Alarms = nil })
	if d := Next(o); d.Outcome == Halted || d.Outcome == Converged || strings.Contains(d.Message, disarmCommand) {
		t.Errorf("disarmed, and the pods are not Ready yet: %s", d)
	}
}

func TestAnAlarmThatHoldsANewPodBackIsNamed(t *testing.T) {
	o := afterStep(outdated(3), missing(2), outOfSpace, probeFails(0, 1))
	if d := Next(o); d.Reason != rollout.ReasonOutOfSpace || !strings.HasSuffix(d.Message, disarmCommand) {
		t.Errorf("got %s", d)
	}
	if d := Next(overdue(o)); d.Step != rollout.StepLock {
		t.Errorf("after the deadline: %s", d)
	}
}

// etcd would raise the alarm again at the next write.
// Case ET-13 in test/checks/cases.
func TestAMissingPodLeadsToDisarmOnlyIfTheDatabasesHaveRoom(t *testing.T) {
	full := afterStep(outdated(3), missing(2), outOfSpace, probeFails(0, 1), databasesFull)
	d := Next(full)
	if d.Outcome != Blocked || strings.Contains(d.Message+d.Advice(full).String(), "etcdroll disarm") ||
		!d.Verdict.Get(guard.DatabaseBelowQuota).Blocks() {
		t.Errorf("without room: %s; %s", d, d.Advice(full))
	}
	defragmented := afterStep(full, func(o *Observed) { o.Members[0].DBSize, o.Members[1].DBSize = 1<<20, 1<<20 })
	if d := Next(defragmented); d.Write == nil || !strings.HasSuffix(d.Message, disarmCommand) {
		t.Errorf("after a defragmentation: %s", d)
	}
	if d := Next(with(full, func(o *Observed) { o.Successors = raisingTheQuota().Successors })); !strings.HasSuffix(d.Message, disarmCommand) {
		t.Errorf("with a higher quota in the template: %s", d)
	}
}
