package roll

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Under the alarm NOSPACE, etcd's /health fails, so all pods may be unready while their members still form a quorum.
// The rollout of a higher quota must get through this state without Kubernetes' help: the controller replaces no pod,
// and under OrderedReady it recreates only a pod whose lower neighbours are Ready.

// heldBackByAlarm says that Kubernetes would not create the pod at index i before the alarm has ended.
func (v *view) heldBackByAlarm(i int) bool {
	return v.o.OutOfSpace() && v.o.heldBack(i) && len(v.o.Serving) > 0 && v.o.Serving[0] < i
}

// room says whether the databases are far enough below their quotas. If not, etcd would raise a disarmed alarm again.
func (v *view) room() guard.Finding {
	return guard.JudgeGate(guard.DatabaseBelowQuota, v.o.Snapshot, snapshot.HealthOnly)
}

// withoutStaleAlarm drops the finding about an alarm NOSPACE that only has to be disarmed. It is no fault of a member.
func (v *view) withoutStaleAlarm(verdict guard.Verdict) guard.Verdict {
	if v.o.OutOfSpace() && v.room().Passed {
		return verdict.Without(guard.NoAlarms)
	}
	return verdict
}

// alarmInTheWay asks a person to disarm the alarm when etcdroll has done what it can, and the databases have room.
func alarmInTheWay(v *view) (Decision, bool) {
	if step := v.rec.Step; !v.o.OutOfSpace() || step.Replaces() && step.IsOldPod(v.o.Pod(step.Index)) {
		return Decision{}, false
	}
	verdict, next := v.judge(snapshot.HealthOnly), v.next.pod
	if !v.room().Passed || !verdict.For(guard.ForHealth).Without(guard.NoAlarms).Allows() {
		return Decision{}, false
	}
	switch alarm := verdict.Get(guard.NoAlarms); {
	case alarm.Blocks(), next < 0 && len(v.o.Serving) > 0:
		d := v.report(rollout.ReasonOutOfSpace, noPod, verdict.Only(guard.NoAlarms), "every database has room, but etcd refuses writes until its alarm NOSPACE is disarmed")
		d.Write.Record.Step = nil // a person may take longer than its deadline
		return v.withCommand(d, disarmPurpose, v.pluginCommand("disarm")), true
	case !v.heldBackByAlarm(next) || v.rec.Step.Replaces():
	case !v.o.OutdatedAt(v.o.Serving[0]) && v.since(v.o.Pod(v.o.Serving[0]).Started) < firstProbeWithin: // its probe may ignore the alarm
		return v.wait(rollout.ReasonNotReady, v.o.Serving[0], inASecond, v.o.Set.PodName(v.o.Serving[0])+" is starting"), true
	default:
		return v.reportHeldBack(next), true
	}
	return Decision{}, false
}

// reportHeldBack says what a person must do so that Kubernetes creates the pod at this index.
func (v *view) reportHeldBack(index int) Decision {
	why := fmt.Sprintf("Kubernetes would not create a new %s while the alarm NOSPACE keeps %s unready",
		v.o.Set.PodName(index), v.o.Set.PodName(v.o.Serving[0]))
	if room := v.room(); !room.Passed {
		return v.block(rollout.ReasonGatesFailed, index, guard.Verdict{room}, why+", and the databases have no room: "+room.Measured)
	}
	why += ". A member with the old quota raises the alarm again at the next write; if you cannot stop the writers, " +
		"add the parameter exclude=NOSPACE to the path of the readiness probe"
	return v.withCommand(v.report(rollout.ReasonOutOfSpace, index, nil, why), disarmPurpose, v.pluginCommand("disarm"))
}

const disarmPurpose = "to disarm the alarm, as etcdctl alarm disarm does, run"
