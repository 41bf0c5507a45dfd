package story

import (
	"slices"
	"strconv"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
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
		list = append(list, action{name: name + "-once", possible: awake, passes: true, do: func(w, _ *world) {
			w.losesReading, w.barred = true, barred(by)
		}})
	}
	return list
}

// unseenFaults cut a member off while its pod stays Ready, so that only a reading shows them. walk_drains.go tells them.
func unseenFaults() (list []action) {
	for i := range maxPods {
		list = append(list, action{
			name:     "cut-off-ready-" + strconv.Itoa(i),
			possible: func(w *world) bool { return i < w.replicas && w.votes(i) },
			do:       func(w, _ *world) { w.slots[i].cutOff, w.slots[i].probeMissesIt = w.alive(i), w.alive(i) },
		})
	}
	return list
}

func (w *world) blind() bool { return w.during(w.blindness) }

// shown is what the last reading that could tell has shown about the member of a pod.
type shown struct {
	uid   int  // 0 if the member was healthy
	plain bool // others answered, and the pod had been Ready since before the health timeout

	// onlySilence says that no answer of the member has shown a fault. Then any answer ends the doubt.
	onlySilence bool
}

// reply is what one reading gets from a member.
type reply uint8

const (
	noReply reply = iota
	rejection
	sickReply
	healthyReply
)

// noteReading takes the reply of each member. The function remembers only what it can write.
func (w *world) noteReading(replies []reply) {
	if w.during(w.noWrites) {
		return
	}
	answering := 0
	for _, r := range replies {
		answering += pick(r != noReply, 1, 0)
	}
	// A member could not serve if a silent majority were down.
	silenceIsOurs := answering == 0 || answering <= w.replicas/2 && slices.Contains(replies, healthyReply)
	for i, r := range replies {
		p, before := &w.slots[i], w.wasShown(i)
		if before.onlySilence && r != noReply {
			before = shown{}
		}
		switch {
		case r == healthyReply:
			w.shown[i] = shown{}
		case r == rejection, r == noReply && silenceIsOurs:
			w.shown[i] = before
		default:
			othersAnswer := r == noReply || answering > 1
			isPlain := !w.votes(i) && othersAnswer && p.ready && w.now-max(p.starts, p.readyChanged) >= minute
			w.shown[i] = shown{p.uid, isPlain || before.plain, r == noReply && (before == shown{} || before.onlySilence)}
		}
	}
}

// wasShown is the zero value once the pod is gone.
func (w *world) wasShown(i int) shown {
	return pick(w.slots[i].exists && w.shown[i].uid == w.slots[i].uid, w.shown[i], shown{})
}

// askInVain is what a blind function learns about the members.
func (w *world) askInVain(o *roll.Observed) {
	o.Auth = snapshot.Unknown
	if w.barred == byPermission {
		o.Members = nil
		o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonCredentialsInvalid, Message: "a Secret is forbidden"}
		return
	}
	allReject := w.barred == byCredentials
	var replies [maxPods]reply
	for i := range o.Members {
		rejects := w.barred == byCredentials && w.listens(i)
		o.Members[i].Problem = pick(rejects, snapshot.Unauthenticated, snapshot.TimedOut)
		replies[i] = pick(rejects, rejection, noReply)
		allReject = allReject && (rejects || !w.hasNode(i))
	}
	w.noteReading(replies[:w.replicas])
	if allReject {
		o.ConfigProblem = &rollout.ConfigProblem{Reason: rollout.ReasonCredentialsInvalid, Message: "no member accepts the credentials"}
	}
}
