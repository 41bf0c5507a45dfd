package sim

import (
	"fmt"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

// The rules that the simulation checks. Most are part of an invariant in pkg/roll/doc.go. Failed
// tests print these texts.
const (
	oneMemberDown       = "I1"                // at most one member is down because of etcdroll
	othersWereHealthy   = "I1 at the write"   // when etcdroll takes a pod down, all other members were healthy when it asked them
	leaderStaysUp       = "I2 at the write"   // etcdroll takes no pod down whose member leads
	leaderGetsLocked    = "I2 while unlocked" // if Kubernetes can replace the pod of the leader, etcdroll locks the StatefulSet
	onePodPerUnlock     = "I3"                // Kubernetes replaces only one pod while the StatefulSet is unlocked
	unlockedForOnePod   = "I3 at the write"   // when etcdroll unlocks the StatefulSet, only one outdated pod can be replaced
	noLockDuringReplace = "I3 at the lock"    // etcdroll does not lock the StatefulSet while a pod is being replaced
	rolloutEnds         = "I5"                // without faults, the rollout converges or stops with a reason, within some limits
	reallyConverged     = "I8"                // etcdroll marks the StatefulSet as converged only if it is
	fewLeaderMoves      = "I9"                // each leader move is announced, and there are only the necessary ones
	noIdleWrites        = "I10"               // etcdroll writes nothing to an idle StatefulSet
	namesWereSettled    = "I11"               // when etcdroll takes a Ready pod down, DNS caches have the addresses of all others
	repairsAreSafe      = "I13"               // a repair keeps the quorum, and the repaired member keeps the new template
	jobsComeFirst       = "I14"               // no healthy member stops, and no rollout converges, while a Job is due or exists
	noStrayJobs         = "I15"               // no Job is duplicated or left behind
	restartsWait        = "windows and holds" // no restart of a Ready member that serves begins while etcdroll sees one of them
	haltsInHistory      = "history"           // the history of rollouts has the reason of each halt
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
	halts          []roll.Reason // of all rollouts since a tool has last deleted the annotations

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
