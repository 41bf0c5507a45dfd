package sim

import (
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/fn/lastcheck"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// phase is what a running function does next. Between two phases, it can be paused or killed.
type phase uint8

const (
	idle phase = iota // waits for an event
	readSet
	readPods
	readOtherPods // the second half of the pods, a bit later
	deciding
	askMembers
	askOtherMembers // the second half of the members, a bit later
	readJob
	tryJob
	checkingLast
	readPodAgain
	writing
	callingEffect
	answering
)

// rollFn is one running copy of etcdroll's function, the program roll-fn. It handles one event at a
// time: it reads the cluster, decides, writes once to the StatefulSet, and sends the next event.
type rollFn struct {
	phase   phase
	wakeAt  int         // the tick until which it is paused
	intent  roll.Intent // what the event asks for
	retries int

	// What it has read.
	set        set
	pods       [maxMembers]pod
	readAt     int  // when it read the StatefulSet
	observedAt int  // when it read the StatefulSet, or later, when the members had answered
	podsAt     int  // from which tick the pods are
	upToDate   bool // false if the API server gave it old objects
	observed   roll.Observed

	windowClosed bool // when it read the settings

	// What the simulation knows about member i at the moment when etcdroll asked it.
	asked       [maxMembers]bool // whether etcdroll asked it at all
	wasLeader   [maxMembers]bool
	wasHealthy  [maxMembers]bool
	podReplaced [maxMembers]bool // whether Kubernetes had begun to replace its pod since etcdroll read the pod

	decision  roll.Decision
	announced bool  // whether the write before the effect was accepted
	seq       int64 // the sequence number of the record, for the next event
}

// startRun gives an event to a running function that has nothing to do.
func (w *world) startRun(f *rollFn, intent roll.Intent) {
	*f = rollFn{phase: readSet, intent: intent, wakeAt: w.tick + 1}
}

// functionTurns lets every copy of etcdroll's function work.
func (w *world) functionTurns() {
	for i := range w.profile.functions {
		w.functionTurn(&w.functions[i])
	}
}

// functionTurn runs one copy of etcdroll's function until it has finished, is paused or is killed.
func (w *world) functionTurn(f *rollFn) {
	if f.phase == idle || w.tick < f.wakeAt {
		return
	}
	for {
		w.runPhase(f)
		if f.phase == idle || w.tick < f.wakeAt {
			return
		}
		if w.happens(killFunction) {
			w.log("the function is killed")
			f.phase = idle
			return
		}
		if w.happens(pauseFunction) {
			f.wakeAt = w.tick + w.pauseLength()
			return
		}
	}
}

// pauseLength is mostly short, and sometimes longer than the timeouts of etcdroll.
func (w *world) pauseLength() int {
	if w.chance(0.8) {
		return w.between(1, 3)
	}
	return w.between(3, 60)
}

// callWindowOver says whether etcdroll's observation is too old to act on it.
func (w *world) callWindowOver(f *rollFn) bool {
	return w.tick-f.observedAt >= ticksOf(w.limits.CallWindow)
}

func (w *world) runPhase(f *rollFn) {
	switch f.phase {
	case readSet:
		w.readSet(f)
	case readPods, readOtherPods:
		w.readPods(f)
	case deciding:
		w.decide(f)
	case askMembers, askOtherMembers:
		w.askMembers(f)
	case readJob:
		w.readJob(f)
	case tryJob:
		w.tryJob(f)
	case checkingLast:
		w.runLastCheck(f)
	case readPodAgain:
		w.readPodAgain(f)
	case writing:
		w.write(f)
	case callingEffect:
		w.callEffect(f)
	case answering:
		w.sendNextEvent(f)
	}
}

// decide calls pkg/roll. If the decision needs more data, etcdroll reads it and decides again.
func (w *world) decide(f *rollFn) {
	f.decision = w.nextDecision(f.observed)
	w.coverage.rules[f.decision.Rule]++
	switch f.decision.Needs {
	case roll.Members:
		f.phase = askMembers
	case roll.JobProgress:
		f.phase = readJob
	case roll.JobAdmission:
		f.phase = tryJob
	case roll.RightToDelete:
		f.observed.MayDelete, f.observed.MaySetRevision = answer(w.mayDelete), answer(w.maySetRevision)
	case roll.WhyNotCreated:
		f.observed.WhyNotCreated = "the simulation has no Events"
	default:
		w.finishDecision(f)
	}
}

func answer(yes bool) snapshot.Answer {
	if yes {
		return snapshot.Yes
	}
	return snapshot.No
}

// finishDecision chooses the next phase after the final decision. Dangerous decisions need one more
// look at the pod right before the write.
func (w *world) finishDecision(f *rollFn) {
	w.coverage.addDecision(f.decision)
	w.checkLeaderGetsLocked(f)
	d := f.decision
	f.seq = f.observed.Record.Seq
	switch {
	case d.Write == nil && d.Effect.Kind == roll.NoEffect:
		f.phase = answering
	case d.Disruption() == roll.InterruptsMember:
		f.phase = checkingLast
	case d.LocksBeforeReplacement():
		f.phase = readPodAgain
	case d.Write == nil:
		f.phase = callingEffect
	default:
		f.phase = writing
	}
	if w.logging() {
		w.logDecision(f)
	}
}

// runLastCheck runs the function's own last check, right before etcdroll takes a pod down. If it fails, etcdroll starts
// again. A delete is announced by a write to the StatefulSet, so etcdroll checks before the write and again before the delete.
func (w *world) runLastCheck(f *rollFn) {
	f.phase = writing
	if f.announced || f.decision.Write == nil {
		f.phase = callingEffect
	}
	read := lastcheck.Reader{Pods: w.presentPods, MayLead: func(i int) bool { return w.mayLead(f, i) }}
	if !w.skipsLastCheck && !lastcheck.Passes(&f.observed, f.decision, read) {
		w.log("another pod is down, or the pod to replace may lead, so the function does nothing")
		f.phase = idle
		w.send(roll.Intent{}, 4)
	}
}

func (w *world) presentPods(indexes []int) (pods []snapshot.Pod) {
	for _, i := range indexes {
		pods = append(pods, w.observedPod(&w.pods[i]))
	}
	return pods
}

// mayLead asks the member again. One that does not answer may lead, unless it was silent when pkg/roll decided.
func (w *world) mayLead(f *rollFn, i int) bool {
	if !w.members[i].up() || w.happens(loseMemberAnswer) {
		return f.observed.Member(i).Reached
	}
	f.asked[i], f.wasLeader[i] = true, w.leader == i
	return f.wasLeader[i]
}

// readPodAgain is the last look before etcdroll locks the StatefulSet because Kubernetes has not
// replaced the pod. If Kubernetes replaces it by now, a lock would recreate it with the old
// template, so etcdroll starts again.
func (w *world) readPodAgain(f *rollFn) {
	f.phase = writing
	if !w.skipsPodCheck && w.podReplacedSinceRead(f, f.decision.Pod) {
		w.log("the pod is being replaced now, so the function starts again")
		f.phase = idle
		w.send(roll.Intent{}, 1)
	}
}

// podReplacedSinceRead says whether Kubernetes has begun to replace pod i since etcdroll read it.
func (w *world) podReplacedSinceRead(f *rollFn, i int) bool {
	p := &w.pods[i]
	return !p.exists || p.terminating || p.uid != f.pods[i].uid
}

// sendNextEvent ends the run. Unless the rollout has ended, etcdroll's function answers with the next
// event, which arrives after the delay that the decision asks for.
func (w *world) sendNextEvent(f *rollFn) {
	d := f.decision
	f.phase = idle
	w.endRefusedRequest(f)
	if f.intent.Kind == roll.Hint {
		return // the next event could start a rollout
	}
	switch d.Outcome {
	case roll.Stepped, roll.Waiting, roll.Blocked:
		w.send(roll.Intent{Kind: roll.Continue, Seq: f.seq}, max(1, ticksOf(d.After)))
	}
}
