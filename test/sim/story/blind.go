package story

import (
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file has the fault that only the function is cut off from the members. etcd and the twin notice nothing.

// barred is what keeps the function from the members.
type barred uint8

const (
	byNetwork     barred = iota
	byPermission         // it may not read its credentials, so it asks nobody
	byCredentials        // each member rejects them
)

var barredNames = []string{"blind", "forbidden", "rejected"}

// outlastsDrains is longer than the limit of each drainer.
var outlastsDrains = duration{"30m", 30 * minute}

func blindnessActions() (list []action) {
	for by, name := range barredNames {
		for _, d := range append([]duration{outlastsDrains}, durations...) {
			list = append(list, action{name: name + "-" + d.name, possible: awake, passes: true, do: func(w, _ *world) {
				w.extend(&w.blindness, d.lasts)
				w.barred = barred(by)
				w.unwatchedChange()
			}})
		}
	}
	return list
}

func (w *world) blind() bool { return w.during(w.blindness) }

// askInVain is what a blind function learns about the members.
func (w *world) askInVain(o *roll.Observed) {
	o.Auth = guard.Unknown
	if w.barred == byPermission {
		o.Members = nil
		o.ConfigProblem = &roll.ConfigProblem{Reason: roll.ReasonCredentialsInvalid, Message: "a Secret is forbidden", Forbidden: true}
		return
	}
	allReject := w.barred == byCredentials
	for i := range o.Members {
		rejects := w.barred == byCredentials && w.listens(i)
		o.Members[i].Problem = pick(rejects, guard.Unauthenticated, guard.TimedOut)
		allReject = allReject && (rejects || !w.hasNode(i))
	}
	if allReject {
		o.ConfigProblem = &roll.ConfigProblem{Reason: roll.ReasonCredentialsInvalid, Message: "no member accepts the credentials"}
	}
}
