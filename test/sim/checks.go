package sim

import (
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// checkLeaderGetsLocked checks each decision while the StatefulSet is unlocked. If etcdroll has asked
// the leader, and Kubernetes can replace the leader's pod, the decision must lock the StatefulSet.
func (w *world) checkLeaderGetsLocked(f *rollFn) {
	d := f.decision
	if !f.set.currentUnlock.knownTo(f) || w.replicas == 1 || d.Reason == rollout.ReasonStaleEvent || d.Reason == rollout.ReasonNotManaged {
		return
	}
	for i := f.set.partition; i < w.replicas && w.management == snapshot.OrderedReady; i++ {
		if p := &f.pods[i]; !p.exists || p.terminating {
			return // Kubernetes replaces no other pod while this one is down
		}
	}
	locks := d.Write != nil && d.Write.SetPartition && d.Write.Partition >= w.replicas
	for i := f.set.partition; i < w.replicas; i++ {
		p := &f.pods[i]
		replaceable := p.exists && !p.terminating && p.revision != f.set.template
		sawLeader := f.asked[i] && f.wasLeader[i]
		if replaceable && sawLeader && !locks {
			w.violated(leaderGetsLocked, "etcdroll saw that %s is the leader and can be replaced, but did not lock the StatefulSet (rule %q)", podName(i), d.Rule)
		}
	}
}

// knownTo says whether etcdroll itself has unlocked the StatefulSet, and has read current objects. Only
// then can it know which pods Kubernetes may replace.
func (u *unlock) knownTo(f *rollFn) bool {
	return u != nil && u.byEtcdroll && f.upToDate
}

// checkWrite checks a write of etcdroll that the API server has accepted. before is the StatefulSet
// before the write.
func (w *world) checkWrite(f *rollFn, before *set) {
	write := f.decision.Write
	switch {
	case w.set.unlocked() && write.SetPartition:
		w.checkUnlock(f, before.unlocked())
	case before.unlocked() && !w.set.unlocked():
		w.checkLock(f, before)
	}
	if f.decision.Step == rollout.StepEvict {
		w.checkOthersWereHealthy(f, f.decision.Pod)
	}
	status := &write.Status
	if status.Phase == rollout.PhaseConverged && status.ConvergedRevision != before.status.ConvergedRevision {
		w.checkConverged(f)
	}
	isNewHalt := status.Phase == rollout.PhaseHalted && status.HaltID != before.status.HaltID
	if isNewHalt && (status.Reason == "" || status.HaltID == "" || w.set.unlocked()) {
		w.violated(rolloutEnds, "halted, but a reason or an id is missing, or the StatefulSet is unlocked")
	}
	w.checkNotIdle(f, before)
	w.checkWaits(f, before)
	w.checkJobs(f, before)
}

// checkUnlock checks a write that unlocks the StatefulSet: Kubernetes can then replace exactly one
// pod by itself. When all pods are updated, it can replace none, and one may be evicted.
func (w *world) checkUnlock(f *rollFn, wasUnlocked bool) {
	pod := w.set.partition // Kubernetes may replace this pod and those with a higher index
	if wasUnlocked {
		w.violated(unlockedForOnePod, "unlocked with partition %d although it was unlocked already", pod)
	}
	replaceable := 0
	for i := pod; i < w.replicas; i++ {
		if p := &f.pods[i]; p.exists && p.revision != w.set.template {
			replaceable++
		}
	}
	wanted := 1
	if f.decision.Reason == rollout.ReasonEvicting {
		wanted = 0
	}
	if replaceable != wanted {
		w.violated(unlockedForOnePod, "unlocked with partition %d for %d outdated pods", pod, replaceable)
	}
	w.checkOthersWereHealthy(f, pod)
}

// checkOthersWereHealthy checks the moment when etcdroll takes a pod down, or lets Kubernetes do it.
// When etcdroll asked the members, this one was not the leader, and all others were healthy. etcdroll
// cannot notice later changes, so they are only counted.
func (w *world) checkOthersWereHealthy(f *rollFn, pod int) {
	if f.evictsNoMember(pod) {
		w.countSituation(neverStartedEvicted)
		w.drains[pod].ofNoVoter = true
		return
	}
	if f.evictsBlindly() {
		w.checkOthersWereReady(f, pod)
		return
	}
	hasTriedToMove := f.intent.Kind == roll.Evict && w.movesAwayFrom(f.pods[pod].uid) >= movesBeforeEviction
	if w.replicas > 1 && (!f.observed.Probed || f.wasLeader[pod] && !hasTriedToMove) {
		w.violated(leaderStaysUp, "%s is taken down, but its member was the leader or was not asked", podName(pod))
	}
	// Nobody can tell a healthy member from one that is down if its pod is not Ready and it serves no read.
	seemsDown := !f.pods[pod].usable() && f.observed.Probed && f.observed.Member(pod).Read != snapshot.Yes
	evictsNoVoter := f.intent.Kind == roll.Evict && (!f.wasHealthy[pod] || seemsDown)
	w.drains[pod].ofNoVoter = evictsNoVoter
	if !evictsNoVoter {
		w.checkNamesWereSettled(f, pod)
	}
	if w.replicas > 1 && w.leader == pod {
		w.countSituation("I2: the pod to replace became the leader between the read and the write")
	}
	healthy, costsNoVoter := 0, !f.wasHealthy[pod] && f.sawDown(pod)
	for i := range w.replicas {
		if i != pod && f.asked[i] && f.wasHealthy[i] && !f.pods[i].terminating { // a member votes before its pod is Ready
			healthy++
		}
	}
	for i := range w.replicas {
		if w.members[i].corrupt {
			w.countSituation("a corrupt member was not noticed, because the members had applied different entries")
		}
		switch {
		case i == pod, evictsNoVoter && healthy > w.replicas/2:
		case costsNoVoter && f.sawDown(i) && healthy > w.replicas/2: // neither pod is Ready, and a quorum of members is healthy
		case w.sawServeUnready(f, i):
			w.countSituation(evictedBesideUnready)
			w.members[i].downBecause = notDown // it votes again, and only its probe is late
		case !f.asked[i] || !f.wasHealthy[i] || !f.pods[i].usable():
			w.violated(othersWereHealthy, "%s is taken down although %s was not healthy", podName(pod), podName(i))
		case !w.healthy(i):
			w.countSituation("I1: another member failed between the read and the write")
		}
	}
}

// These situations are so rare that a test has walks of its own for them.
const (
	evictedBesideUnready  = "a pod was evicted beside a member that serves in an unready pod"
	unreadyEvictedBlindly = "an unready pod was evicted although no member had answered"
	neverStartedEvicted   = "a pod was evicted in which etcd had never started"
)

// sawServeUnready says that a drain has found a healthy member in a pod that is unready for a lasting cause: the alarm
// NOSPACE can fail the probe, or the health timeout has passed. Then only the member's answer counts.
func (w *world) sawServeUnready(f *rollFn, i int) bool {
	p := &f.pods[i]
	runsUnready := p.running && !p.terminating && !p.usable()
	hasAlarm := slices.ContainsFunc(f.observed.Alarms, func(a snapshot.Alarm) bool { return a.Kind == snapshot.AlarmNoSpace })
	hasLasted := time.Duration(w.tick-p.readyChange)*tickLength >= w.limits.HealthTimeout-tolerance
	servesUnready := runsUnready && f.wasHealthy[i]
	return f.intent.Kind == roll.Evict && servesUnready && (hasAlarm || hasLasted)
}

// tolerance is for rounded times, and clocks that differ.
const tolerance = 2 * time.Second

func (w *world) movesAwayFrom(uid int) (moves int) {
	for _, from := range w.invariants.movesFrom {
		if from == uid {
			moves++
		}
	}
	return moves
}

// evictsNoMember says that the function allows the eviction of a pod that was Pending, and from which it has got no answer.
// That takes nothing from the others, whatever their state.
func (f *rollFn) evictsNoMember(pod int) bool {
	askedInVain := f.observed.Probed && !f.observed.Member(pod).Reached
	return f.intent.Kind == roll.Evict && f.pods[pod].neverStarted() && askedInVain
}

// evictsBlindly says that the function allows an eviction, although a pod is Ready and every answer was lost.
func (f *rollFn) evictsBlindly() bool {
	answered := slices.ContainsFunc(f.observed.Members, func(m snapshot.Member) bool { return m.Reached })
	askedInVain := f.observed.Probed && !answered
	hasReadyPod := slices.ContainsFunc(f.pods[:], func(p pod) bool { return p.usable() })
	return f.intent.Kind == roll.Evict && askedInVain && hasReadyPod
}

// checkOthersWereReady is all that can be demanded of a blind eviction: each other pod was Ready, or a quorum of them if
// the evicted one was not.
func (w *world) checkOthersWereReady(f *rollFn, pod int) {
	w.countSituation("a pod was evicted although no member had answered")
	needed := w.replicas - 1
	wasUnready := !f.pods[pod].usable()
	w.drains[pod].ofNoVoter = wasUnready
	if wasUnready {
		w.countSituation(unreadyEvictedBlindly)
		needed = w.replicas/2 + 1
	}
	w.checkNamesWereSettled(f, pod)
	ready := 0
	for i := range w.replicas {
		if i != pod && f.pods[i].usable() {
			ready++
		}
	}
	if ready < needed {
		w.violated(othersWereHealthy, "%s is evicted blindly although only %d other pods were Ready", podName(pod), ready)
	}
}

// checkNamesWereSettled checks that all other pods had been Ready for as long as names are cached. A drain that
// sees the members needs that only of a quorum.
func (w *world) checkNamesWereSettled(f *rollFn, pod int) {
	if w.overridesGates || f.sawDown(pod) || w.ailment.full { // under the alarm, readiness says nothing about names
		return
	}
	spare := 0
	if f.intent.Kind == roll.Evict && !f.evictsBlindly() {
		spare = w.replicas - 1 - (w.replicas/2 + 1)
	}
	for i := range w.replicas {
		if ready := time.Duration(w.tick-f.pods[i].readyChange) * tickLength; i != pod && !f.pods[i].onlySidecarFails && ready < w.limits.DNSCache-tolerance {
			if spare--; spare < 0 {
				w.violated(namesWereSettled, "%s is taken down although %s has been Ready for only %s", podName(pod), podName(i), ready)
			}
		}
	}
}

// checkLock checks that etcdroll does not lock the StatefulSet while a pod is being replaced, because
// Kubernetes would then recreate the pod with the old template. The cases that return early allow
// the lock.
func (w *world) checkLock(f *rollFn, before *set) {
	u := before.currentUnlock
	if !u.knownTo(f) {
		return
	}
	if p := &f.pods[u.partition]; p.exists && !p.terminating && !f.podReplaced[u.partition] {
		return // the pod is not being replaced
	}
	if before.observedGeneration == before.generation && before.currentRevision == before.updateRevision {
		return // there is no old template any more
	}
	tolerance := 2 * time.Second // for rounded times, and for the time between the read and the write
	if w.clocksDiffer {
		tolerance += 2 * time.Second
	}
	if time.Duration(f.observedAt-u.at)*tickLength >= w.limits.ReadyTimeout-tolerance {
		return // the timeout is over
	}
	if !f.pods[u.partition].exists && time.Duration(f.observedAt-u.at)*tickLength >= 15*time.Second-tolerance {
		return // Kubernetes does not create the pod, and the lock policy must let a revert pass
	}
	for i := 0; i < u.partition && w.management == snapshot.OrderedReady && !f.pods[u.partition].exists; i++ {
		if p := &f.pods[i]; p.exists && !p.ready && p.revision != before.updateRevision {
			return // Kubernetes creates no pod before this one is repaired
		}
	}
	if w.management == snapshot.Parallel || before.maxUnavailable != 1 {
		for i := before.partition; i < w.replicas; i++ {
			if p := &f.pods[i]; p.exists && !p.terminating && p.revision != before.updateRevision {
				return // Kubernetes could replace this pod too
			}
		}
	}
	w.violated(noLockDuringReplace, "locked while %s was being replaced (rule %q)", podName(u.partition), f.decision.Rule)
}

// checkConverged checks a write that marks the StatefulSet as converged: every pod must be up and have
// the current template.
func (w *world) checkConverged(f *rollFn) {
	s := &w.set
	if s.unlocked() || f.decision.Write.Status.ConvergedRevision != revisionName(s.template) {
		w.violated(reallyConverged, "marked as converged with revision %s: %s", f.decision.Write.Status.ConvergedRevision, w.state())
	}
	wasConverged, isConverged := true, true
	for i := range w.replicas {
		seen, now := &f.pods[i], &w.pods[i]
		if now.exists && now.revision != s.template {
			w.violated(reallyConverged, "marked as converged although %s runs %s", podName(i), revisionName(now.revision))
		}
		wasConverged = wasConverged && seen.usable() && seen.revision == s.template
		isConverged = isConverged && now.usable()
	}
	switch {
	case !wasConverged:
		w.violated(reallyConverged, "marked as converged although etcdroll saw that it is not: %s", w.state())
	case !isConverged:
		w.countSituation("I8: a pod went down between the read and the write")
	}
}

// checkNotIdle checks that there was a reason for a write: the StatefulSet was not idle, or another
// program wants to evict a pod.
func (w *world) checkNotIdle(f *rollFn, before *set) {
	if f.intent.Kind == roll.Evict || !before.isIdle() {
		return
	}
	for i := range w.replicas {
		if p := &f.pods[i]; !p.exists || p.terminating || p.revision != before.template {
			return
		}
	}
	w.violated(noIdleWrites, "wrote to an idle StatefulSet (rule %q)", f.decision.Rule)
}

// isIdle says whether etcdroll has marked the StatefulSet as converged, and nothing has changed since
// then. It does not look at the pods.
func (s *set) isIdle() bool {
	if s.record == nil || !s.record.Done || s.claimsPartition || s.unlocked() || s.maxUnavailable != 1 {
		return false
	}
	if s.observedGeneration != s.generation || s.currentRevision != s.template {
		return false
	}
	return s.status.Phase == rollout.PhaseConverged && s.status.ConvergedRevision == revisionName(s.template) && s.status.ConvergedRelease == s.release
}
