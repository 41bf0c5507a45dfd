package roll

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// Under the alarm NOSPACE, etcd's /health fails, so all pods may be unready while their members still form a quorum.
// The rollout of a higher quota must get through this state without Kubernetes' help: the controller replaces no pod,
// and under OrderedReady it recreates only a pod whose lower neighbours are Ready.

// mayBeAlarmed says that the pod runs and is not Ready, for no reason that Kubernetes knows.
func mayBeAlarmed(p guard.Pod) bool {
	return p.Exists && p.Owned && !p.Terminating && !p.Ready && !p.NodeSilent && p.Trouble == guard.NoTrouble && !p.Started.IsZero()
}

// withAlarmedPodsReady lets the gates judge members by their own answers while etcd is out of space. It returns the
// indexes of the pods that are not really Ready. An eviction is no way out of the alarm, so it gets no such help.
func withAlarmedPodsReady(o Observed) (_ Observed, alarmed []int) {
	if !o.OutOfSpace() || o.Intent.Kind == Evict {
		return o, nil
	}
	o.Pods = slices.Clone(o.Pods)
	for i := range o.Pods {
		if m := o.Member(i); mayBeAlarmed(o.Pods[i]) && m.Reached && m.Read == guard.Yes {
			o.Pods[i].Ready, alarmed = true, append(alarmed, i)
			o.Budget.Allowed = max(1, o.Budget.Allowed) // the alarm has used it up, and only the rollout gives it back
		}
	}
	return o, alarmed
}

// ready says that Kubernetes, too, takes the pod for Ready.
func (v *view) ready(i int) bool { return v.o.Pod(i).Usable() && !slices.Contains(v.alarmed, i) }

// heldBackByAlarm says that Kubernetes would not create the pod at index i before the alarm has ended.
func (v *view) heldBackByAlarm(i int) bool {
	return v.o.Set.Management != guard.Parallel && len(v.alarmed) > 0 && v.alarmed[0] < i
}

// room says whether the databases are far enough below their quotas. If not, etcd would raise a disarmed alarm again.
func (v *view) room() guard.Finding {
	return guard.JudgeGate(guard.DatabaseBelowQuota, v.o.Snapshot, guard.HealthOnly)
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
	if !v.o.OutOfSpace() {
		return Decision{}, false
	}
	verdict, next := v.judge(guard.HealthOnly), v.nextPod()
	if !v.room().Passed || !verdict.For(guard.ForHealth).Without(guard.NoAlarms).Allows() {
		return Decision{}, false
	}
	switch alarm := verdict.Get(guard.NoAlarms); {
	case alarm.Blocks(), next < 0 && len(v.alarmed) > 0:
		d := v.report(ReasonOutOfSpace, noPod, verdict.Only(guard.NoAlarms), "every database has room, but etcd refuses writes until its alarm NOSPACE is disarmed")
		d.Write.Record.Step = nil // a person may take longer than its deadline
		return v.withCommand(d, disarmPurpose, v.disarmCommand()), true
	case !v.heldBackByAlarm(next) || v.rec.Step.replaces():
	case !v.o.OutdatedAt(v.alarmed[0]) && v.since(v.o.Pod(v.alarmed[0]).Started) < firstProbeWithin: // its probe may ignore the alarm
		return v.wait(ReasonNotReady, v.alarmed[0], inASecond, v.o.Set.PodName(v.alarmed[0])+" is starting"), true
	default:
		return v.reportHeldBack(next), true
	}
	return Decision{}, false
}

// reportHeldBack says what a person must do so that Kubernetes creates the pod at this index.
func (v *view) reportHeldBack(index int) Decision {
	why := fmt.Sprintf("Kubernetes would not create a new %s while the alarm NOSPACE keeps %s unready",
		v.o.Set.PodName(index), v.o.Set.PodName(v.alarmed[0]))
	if room := v.room(); !room.Passed {
		return v.block(ReasonGatesFailed, index, guard.Verdict{room}, why+", and the databases have no room: "+room.Measured)
	}
	why += ". A member with the old quota raises the alarm again at the next write; if you cannot stop the writers, " +
		"add the parameter exclude=NOSPACE to the path of the readiness probe"
	return v.withCommand(v.report(ReasonOutOfSpace, index, nil, why), disarmPurpose, v.disarmCommand())
}

const disarmPurpose = "to disarm the alarm, as etcdctl alarm disarm does, run"

func (v *view) disarmCommand() string {
	return fmt.Sprintf("kubectl etcdroll disarm %s -n %s", v.o.Set.Name, v.o.Set.Namespace)
}
