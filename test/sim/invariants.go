package sim

import (
	"fmt"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// The checks of doc.go, by the names that failed tests print.
const (
	oneMemberDown       = "I1"
	othersWereHealthy   = "I1 at the write"
	leaderStaysUp       = "I2 at the write"
	leaderGetsLocked    = "I2 while unlocked"
	onePodPerUnlock     = "I3"
	unlockedForOnePod   = "I3 at the write"
	noLockDuringReplace = "I3 at the lock"
	rolloutEnds         = "I5"
	reallyConverged     = "I8"
	fewLeaderMoves      = "I9"
	noIdleWrites        = "I10"
	namesWereSettled    = "I11"
	repairsAreSafe      = "I13"
	jobsComeFirst       = "I14"
	noStrayJobs         = "I15"
	restartsWait        = "windows and holds"
	haltsInHistory      = "history"
)

// templateWithoutPolicy is the only exception to I3. etcdroll cannot prevent it.
const templateWithoutPolicy = "I3 exception: without the admission policy, a person changed the template while the StatefulSet was open"

// violation says which rule was violated, how, and at which tick.
type violation struct {
	invariant string
	text      string
	tick      int
}

// invariantState is what the checks need to remember.
type invariantState struct {
	violation      *violation
	announcedMoves int // leader moves that etcdroll has announced by a write to the StatefulSet
	moveCalls      int // leader moves that etcdroll has requested from etcd
	writes         int
	halts          []rollout.Reason // of all rollouts since a tool has last deleted the annotations

	movesFrom []int // for each announced move, the UID of the leader's pod

	waits    waitState
	restarts [maxMembers]restart

	firstLeader int // at the start of the walk
	firstTerm   uint64
}

// violated records a broken invariant. Only the first one counts.
func (w *world) violated(invariant, format string, args ...any) {
	if w.invariants.violation != nil || w.skippedInvariants[invariant] {
		return
	}
	w.invariants.violation = &violation{invariant, fmt.Sprintf(format, args...), w.tick}
	if w.logging() {
		w.logf("BROKEN %s: %s", invariant, w.invariants.violation.text)
	}
}

// countSituation counts a situation that etcdroll cannot prevent. The report of the walks shows how
// often the simulation has reached it.
func (w *world) countSituation(what string) { w.coverage.situations[what]++ }

// causeOf says who is responsible when Kubernetes deletes a pod. It is etcdroll if it has
// unlocked the StatefulSet, unless a person has changed the template since then.
func causeOf(u *unlock) cause {
	if u != nil && u.byEtcdroll && !u.templateChanged {
		return byEtcdroll
	}
	return byOthers
}

// checkReplacement checks, when Kubernetes deletes a pod to update it, that this is the only one since
// etcdroll has unlocked the StatefulSet.
func (w *world) checkReplacement(i int, u *unlock) {
	if u == nil || !u.byEtcdroll {
		return
	}
	u.replaced = append(u.replaced, i)
	if len(u.replaced) > 1 {
		if u.templateChanged && !w.admissionPolicy {
			w.countSituation(templateWithoutPolicy)
		} else {
			w.violated(onePodPerUnlock, "pods %v were replaced while the StatefulSet was unlocked for %d", u.replaced, u.partition)
		}
	}
	if w.leader == i && w.replicas > 1 {
		w.countSituation("I2: the pod to replace became the leader after the write")
	}
}

// checkMoveWasAnnounced checks a request to move the leader. Without the announcement, etcdroll would
// take the election for an unplanned one.
func (w *world) checkMoveWasAnnounced() {
	w.invariants.moveCalls++
	if w.invariants.moveCalls > w.invariants.announcedMoves {
		w.violated(fewLeaderMoves, "%d leader moves were requested, but only %d were announced", w.invariants.moveCalls, w.invariants.announcedMoves)
	}
}

// checkMembersDown checks after every tick that at most one member is down because of etcdroll.
func (w *world) checkMembersDown() {
	downByEtcdroll := 0
	for i := range w.replicas {
		m := &w.members[i]
		switch {
		case w.healthy(i):
			m.downBecause = notDown
		case m.downBecause == notDown:
			m.downBecause = byOthers // deletePod would have set byEtcdroll
		case m.downBecause == byEtcdroll:
			downByEtcdroll++
		}
	}
	if downByEtcdroll > 1 {
		w.violated(oneMemberDown, "%d members are down because of etcdroll: %s", downByEtcdroll, w.state())
	}
}
