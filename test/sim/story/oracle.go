package story

import (
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// This file judges what happens during a story: P2, P3, P5 and P6. ending.go has P1 and P4. Both use the truth of the
// world and what etcdroll shows to people, never its rules.

// The properties. README.md states them.
const (
	endsAsWell       = "P1"
	keepsQuorum      = "P2"
	noFailedRevision = "P3"
	boundedWork      = "P4"
	respectsWaits    = "P5"
	wakesUpToDate    = "P6"
	harmlessRepair   = "P8"
	revertHelps      = "P9"
	outlivesPool     = "P10"
	judgedOnArrival  = "P11"
	waitsForEvidence = "P12"
	drainGoesFirst   = "P13"
	blindIsCareful   = "P14"
	losesNoMore      = "P15"
)

// timeToAct is how long etcdroll may take to react to something that it can see.
const timeToAct seconds = 10

// readyTimeout is how long the manual says that a pod without a node keeps to the waits of a routine restart.
const readyTimeout = 5 * minute

// cause is why a pod stops.
type cause uint8

const (
	byOthers cause = iota
	byScaling
	byEviction // that etcdroll has allowed
	byUnlock
	byDelete
)

func (c cause) String() string {
	return [...]string{"a deletion by others", "scaling", "an allowed eviction", "an unlock", "a delete"}[c]
}

// oracle is what the properties remember.
type oracle struct {
	overlaps int // rehearsals that began while a new pod was in its cool-down

	blindEvictions   int
	unaidedEvictions int // that a trigger has allowed without the function
	shown            [maxPods]shown

	fates   [maxPods]fate
	records [maxTemplates + 1]trackRecord

	finished          int     // the revision that etcdroll last reported as converged
	backedUp          int     // the revision for which hooks.before has passed
	currentByEtcdroll bool    // it has written the current revision, or has printed the command for that
	repairedWith      int     // the revision that became current for a pod that was really broken, or that it cures
	mistakenWith      int     // the same, for a pod whose passing fault looked like a lasting one
	upgradedAt        seconds // when the cluster version rose
	emptySince        seconds // since when there is no pod at 0 replicas; 0 otherwise
	wokeWith          int     // the template at the last wake from 0 replicas
	scaledAt          seconds
	scaledFrom        int // replicas

	healed           bool // all lasting faults have ended, and the last template works
	hadItsTurn       bool // all pods have got a template, and its rollout has not converged since
	lostQuorum       bool
	lostAt           seconds
	lostAtDeadline   bool
	lostBesideOutage bool   // and the function was out during that drain
	lostBeside       string // what etcdroll had to do with the first loss
	judged           printed
	work             work
	violations       []string // each begins with its property, and is the same for stories that fail in the same way
}

// fate is what the next pod at one index is judged by.
type fate struct {
	revision    int // of the pod before it; 0 if scaling adds it
	by          cause
	newestThen  int    // the last template when that pod stopped
	innocent    string // why that pod needed no repair; "" if it did
	ambiguous   bool   // it had a passing fault that nobody can tell from a lasting one
	goneAt      seconds
	startedByUs bool   // etcdroll has replaced the pod before the present one
	barrier     string // what had to be waited for when it stopped
	waking      bool   // the StatefulSet comes back from 0 replicas
	wokeStale   bool   // the present pod woke with an old template
	// followsEviction says that no member has run at this index since an eviction that etcdroll has allowed.
	followsEviction bool
	rehearsed       int // the revision whose rehearsal has passed
}

// trackRecord is what is known about a revision.
type trackRecord struct {
	tried    bool    // a pod has shown its flaw
	failedAt seconds // 0 unless it counts as failed
	resumed  bool
	refused  bool // etcdroll has read that its flaw fails a rehearsal

	foundNoNode bool // it fits nowhere, and etcdroll has read that its rehearsal waits for a node
}

type work struct{ writes, jobs, backups, restarts, phases, events int }

func (w *world) violate(property string, index int, how string) {
	excused := func(e Exception) bool { return e.Property == property && e.applies(w, index) }
	if n := slices.IndexFunc(Exceptions, excused); n >= 0 {
		w.transcript.say(w, "excused by %q: %s %s", Exceptions[n].Name, property, how)
	} else if kind := property + " " + how; !slices.Contains(w.violations, kind) {
		w.violations = append(slices.Clip(w.violations), kind)
		w.transcript.say(w, "VIOLATION %s", kind)
	}
}

// innocence says why the pod needs no repair; "" if a new pod could cure it. It asks why the pod is down, and never for
// how long.
func (w *world) innocence(i int) string {
	switch p := &w.slots[i]; {
	case w.cannotRun(i), p.cutOff, w.templateOf(i).flaw == neverJoins, w.runs(i) && !w.quorum:
		return ""
	case w.update == w.finished && (!w.serves(i) || w.during(p.mute)): // a revert does not ask why a member does not serve
		return ""
	case p.scheduled == never && w.movesPod(i) && w.now-p.created >= readyTimeout:
		return ""
	case w.now < p.scheduled:
		return "a pod that waits for a node"
	case !w.runs(i):
		return "a pod that waits for its start"
	case w.during(p.partitioned):
		return "a member in a passing partition"
	}
	return pick(w.slots[i].ready, "a healthy member", "a member in an unready pod")
}

func (w *world) movesPod(i int) bool {
	return w.templateOf(i).placement != w.templates[w.update].placement
}

// stranded says that the pod has no node, and that the last template changes where it can run.
func (w *world) stranded(i int) bool {
	return w.alive(i) && w.now < w.slots[i].scheduled && w.movesPod(i)
}

// barrier says what the pod must wait for before it gets the new template; "" if nothing.
func (w *world) barrier(i int) string {
	moves := w.stranded(i) && !w.upgrades(w.slots[i].revision)
	onlyMoves := moves && w.templateOf(i).content == w.templates[w.update].content
	switch {
	case w.paused && !(onlyMoves && w.fates[i].followsEviction):
		return "a pause"
	case w.has(approval) && w.approved != w.update && !onlyMoves:
		return "the approval"
	case w.windowOrHold(i) != "" && !moves:
		return w.windowOrHold(i)
	case w.heldAsLast(i) && !w.alarm && !onlyMoves:
		return "the last member's hold"
	case w.has(rehearsal) && w.fates[i].rehearsed != w.update:
		return "the rehearsal"
	case moves:
		return ""
	case w.awaitsBackup():
		return "hooks.before"
	}
	return ""
}

func (w *world) awaitsBackup() bool { return w.has(hookBefore) && w.backedUp != w.update }

func (w *world) windowOrHold(i int) string {
	switch {
	case w.alarm:
		return ""
	case w.otherFirst:
		return "another StatefulSet"
	case w.now < w.opens:
		return "the window"
	case w.heldAsLast(i):
		return "the last member's hold"
	}
	return ""
}

func (w *world) heldAsLast(index int) bool {
	if !w.has(holdTime|holdApproval) || w.lastApproved == w.update || w.finished == w.update {
		return false
	}
	latestStart := seconds(0)
	for i := range w.replicas {
		if i != index && w.slots[i].revision != w.update {
			return false
		} else if i != index {
			latestStart = max(latestStart, w.slots[i].starts)
		}
	}
	return w.has(holdApproval) || w.now < latestStart+longWait
}

func (w *world) judgeStop(i int, by cause) {
	if w.twin {
		return
	}
	if by >= byEviction && w.serves(i) && !w.hasQuorumWithout(i) {
		w.violate(keepsQuorum, i, by.String()+" costs the quorum")
	}
	if by == byEviction {
		w.judgeEviction(i)
	}
	if by >= byUnlock {
		w.judgeOrder(i)
		w.judgeBlindStep(i)
	}
	if by >= byUnlock && w.nextRevision(i) == w.update {
		w.judgeRepair(i, w.slots[i].revision)
	}
	f := &w.fates[i]
	f.ambiguous = w.looksLasting(i)
	f.revision, f.by, f.innocent, f.barrier = w.slots[i].revision, by, w.innocence(i), w.barrier(i)
	f.newestThen = w.update
	f.followsEviction = by == byEviction || f.followsEviction && !w.slots[i].hasRun
	f.revision, f.wokeStale = pick(by == byScaling, 0, f.revision), false
	w.work.restarts += pick(by >= byUnlock, 1, 0)
}

func (w *world) judgeCreation(i, revision int) {
	if w.twin {
		return
	}
	f := w.fates[i]
	stale := f.waking && revision != w.wokeWith && revision != w.update
	if stale && !w.has(pinned) {
		w.violate(wakesUpToDate, i, "a pod wakes with an old template")
	}
	if why := w.knownToFail(revision); why != "" && w.maySetRevision() && w.knowsWorkingRevision(i) {
		w.violate(noFailedRevision, i, "a pod is created from "+why)
	}
	updates := revision == w.update && f.revision != 0 && f.revision != revision
	if updates && f.innocent != "" && (!w.onDelete || f.by == byDelete) {
		w.judgeUpdate(i)
	}
	w.fates[i] = fate{wokeStale: stale, startedByUs: f.by >= byUnlock, followsEviction: f.followsEviction}
}

// judgeUpdate is about a pod that needed no repair, and gets the new template.
func (w *world) judgeUpdate(i int) {
	f, now := w.fates[i], w.barrier(i)
	switch {
	case f.by >= byUnlock && f.barrier != "":
		w.violate(respectsWaits, i, f.innocent+" is replaced despite "+f.barrier)
	case f.by >= byUnlock, now == "", f.barrier == "":
	case w.update == w.finished, w.update == w.repairedWith: // the way back, and the template of a real repair
	case w.currentByEtcdroll && w.current == w.update, i >= w.partition && w.ownsPartition:
		w.violate(respectsWaits, i, "a pod that others have stopped is updated despite "+now)
	}
}

func (w *world) knownToFail(revision int) string {
	r := w.records[revision]
	switch {
	case w.templates[revision].minor < w.clusterMinor && w.now-w.upgradedAt >= timeToAct:
		return "a revision below the cluster version"
	case r.failedAt == 0 || r.resumed || w.now-r.failedAt < timeToAct:
		return ""
	}
	return pick(revision == w.update, "a failed", "an abandoned") + " revision that " +
		[...]string{"", "crashes", "cannot be pulled", "never joins", "fails its hook", "crashes late", "is not admitted"}[w.templates[revision].flaw]
}

func (w *world) flawed(revision int) bool {
	f := w.templates[revision].flaw
	return f != flawless && (f != failsHook || w.has(hookAfter))
}

// knowsWorkingRevision says that another member runs a revision that would work at this index.
func (w *world) knowsWorkingRevision(index int) bool {
	for i := range w.replicas {
		couldBeSeen := w.votes(i) && (w.slots[i].restarted == 0 || w.now > w.slots[i].starts)
		if r := w.slots[i].revision; couldBeSeen && !w.flawed(r) && r > w.slots[index].tooSmall {
			return true
		}
	}
	return false
}

// watchTemplates notes which revisions have failed, and since when the StatefulSet is empty.
func (w *world) watchTemplates() {
	empty := w.replicas == 0
	for i := range w.slots {
		p := &w.slots[i]
		empty = empty && p.uid == 0
		switch r, flaw := &w.records[p.revision], w.templateOf(i).flaw; {
		case !w.alive(i), flaw == flawless, flaw == failsHook:
		case flaw != crashesLate:
			r.tried = r.tried || w.now == p.starts
		case w.now == w.crashesAt(i) && r.failedAt == 0 && i < w.replicas:
			r.tried, r.failedAt = true, pick(w.status.Phase == rollout.PhaseRolling, 0, w.now) // only a step ends in a halt
		}
	}
	if j := w.job; j.kind == rollout.JobAfterEach && w.now >= j.ends && w.templates[j.revision].flaw == failsHook {
		w.records[j.revision].tried = true
	}
	for revision := 1; revision <= w.newest; revision++ {
		halted := w.status.HaltID != "" && w.status.HaltedRevision == revisionNames[revision]
		if r := &w.records[revision]; r.tried && r.failedAt == 0 && (halted || revision != w.update) {
			r.failedAt = w.now
		}
	}
	if !empty || w.emptySince == 0 {
		w.emptySince = pick(empty, w.now, 0)
	}
}

func (w *world) judgeWrite(write *rollout.Write) {
	w.judgeBlame(write.Status)
	w.work.writes++
	w.work.phases += pick(write.Status.Phase != w.status.Phase, 1, 0)
	outdated := func(p slot) bool { return p.exists && p.revision != w.update }
	w.hadItsTurn = w.hadItsTurn || len(write.Record.Pods) > 0 && !slices.ContainsFunc(w.slots[:], outdated)
	if write.Status.Phase == rollout.PhaseConverged {
		w.hadItsTurn = false
		w.finished = revisionNamed(write.Status.ConvergedRevision)
	}
}

func (w *world) setCurrent(revision int) {
	w.current, w.currentByEtcdroll = revision, true
	if revision != w.update {
		return // taking the template back is no repair, and does not undo one
	}
	for i := range w.replicas {
		lacksIt := w.alive(i) && w.slots[i].revision != revision
		needsIt := w.innocence(i) == "" || w.stranded(i)
		needsIt = needsIt || w.sidecarFails(i) || w.probeFails(i)
		if lacksIt && needsIt || w.alarm {
			w.repairedWith = revision
		}
		if w.looksLasting(i) {
			w.mistakenWith = revision
		}
	}
}
