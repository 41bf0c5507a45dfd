package roll

import (
	"time"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// neverBootstrapped reports a new cluster in which no pod has ever been Ready, if waiting
// will not help.
func neverBootstrapped(v *view) (Decision, bool) {
	if v.o.HasFormed() {
		return Decision{}, false
	}
	onePodFailed := false
	for i := range v.o.Set.PodCount() {
		pod := v.o.Pod(i)
		if pod.Ready || v.o.Member(i).Reached {
			return Decision{}, false
		}
		tooLate := pod.Exists && v.since(pod.Created) >= v.o.Limits.ReadyTimeout
		onePodFailed = onePodFailed || tooLate || v.cannotStart(pod)
	}
	switch {
	case !onePodFailed:
		return Decision{}, false
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	return v.withoutQuorum(v.report(ReasonNeverBootstrapped, noPod, nil, "no pod has become Ready and no member answers")), true
}

// nothingOutdated waits until an unhealthy cluster is healthy again. No pod is outdated, so
// etcdroll has nothing to replace: the cluster is starting for the first time, or has lost a
// pod for another reason.
func nothingOutdated(v *view) (Decision, bool) {
	switch {
	case len(v.o.Outdated()) > 0:
		return Decision{}, false
	case !v.o.Probed:
		return v.readFirst(Members), true
	}
	if d, inTheWay := alarmInTheWay(v); inTheWay {
		return d, true
	}
	verdict := v.judge(guard.HealthOnly).For(guard.ForHealth)
	if v.podsAreStuck() {
		return v.withRepairForAPerson(v.report(ReasonForming, noPod, verdict, explain(verdict))), true
	}
	return v.wait(ReasonForming, noPod, inASecond, explain(verdict)), true
}

// podsAreStuck says that the pods will not become Ready by themselves, so that a person must help: one has a
// lasting problem, or none has changed for ReadyTimeout.
func (v *view) podsAreStuck() bool {
	var lastChange time.Time
	for i := range v.o.Set.PodCount() {
		pod := v.o.Pod(i)
		if !pod.Ready && v.cannotStart(pod) {
			return true
		}
		if up := pod.UpSince(); up.After(lastChange) {
			lastChange = up
		}
	}
	return v.since(lastChange) >= v.o.Limits.ReadyTimeout
}

// cannotStart says that the pod will not start by waiting. While a cluster starts for the
// first time, some problems are normal: members exit because their peers have no DNS
// names yet, and pods wait for their volumes. These problems count only after
// HealthTimeout.
func (v *view) cannotStart(pod guard.Pod) bool {
	switch {
	case !pod.Exists || pod.Trouble == guard.NoTrouble:
		return false
	case v.o.HasFormed() || pod.Trouble == guard.ImageTrouble || pod.Trouble == guard.ConfigTrouble:
		return true
	}
	return v.since(pod.Created) >= v.o.Limits.HealthTimeout
}
