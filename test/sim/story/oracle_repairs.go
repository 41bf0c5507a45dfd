package story

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// This file judges repairs and reverts (P8 and P9), and the commands that etcdroll prints (P2).

// judgeRepair is P8. etcdroll gives the last template to the pod at index i, which had this revision.
func (w *world) judgeRepair(i, revision int) {
	if w.records[w.update].refused {
		w.violate(harmlessRepair, i, "a pod gets a template whose flaw has failed a rehearsal")
	}
	if w.hasNode(i) && w.records[w.update].foundNoNode {
		w.violate(harmlessRepair, i, "a pod leaves its node for a template whose rehearsal has found none")
	}
	if !w.upgrades(revision) {
		return
	}
	if barrier := w.windowOrHold(i); barrier != "" {
		w.violate(harmlessRepair, i, "a member gets a higher minor version despite "+barrier)
	}
	if w.stranded(i) && w.awaitsBackup() {
		w.violate(harmlessRepair, i, "a pod without a node gets a higher minor version before hooks.before")
	}
}

// upgrades says that the last template takes a member of this revision above the cluster version.
func (w *world) upgrades(revision int) bool {
	minor := w.templates[w.update].minor
	return minor > w.templates[revision].minor && minor > w.clusterMinor && w.update != w.finished
}

// judgePromotion is P8 for a missing pod, which needs no deletion.
func (w *world) judgePromotion() {
	step := w.record.Step
	if step == nil || w.current != w.update {
		return
	}
	if f := w.fates[step.Index]; !w.slots[step.Index].exists && f.by < byUnlock && f.revision != 0 {
		w.judgeRepair(step.Index, f.revision)
	}
}

func (w *world) noteRehearsalRead(j *rollout.Job) {
	if j.Kind != rollout.JobRehearsal || j.Over || w.job.revision != w.update {
		return
	}
	if r := &w.records[w.update]; w.now >= w.job.ends {
		r.refused = r.refused || w.job.flawed
	} else if w.templates[w.update].placement == nowhere && !w.job.early {
		r.foundNoNode = true
	}
}

// judgeLock is the half of P9 about the admission policy, which refuses a revert while a step has lowered the partition.
func (w *world) judgeLock() {
	const promised seconds = 30
	if w.twin || w.onDelete || w.partition >= w.replicas {
		return
	}
	f := w.fates[w.partition]
	inStep := f.by >= byUnlock && f.goneAt > w.scaledAt && !w.slots[w.partition].exists
	if inStep && w.now > f.goneAt+promised {
		w.violate(revertHelps, w.partition, "the StatefulSet stays unlocked for a pod that is not created")
	}
}

// judgeRevert is the other half of P9, for a story that has settled. No person has helped yet.
func (w *world) judgeRevert() {
	if w.update != w.finished || w.waitsForAPerson() || w.alarm {
		return
	}
	var failing []int
	for i := range w.slots {
		works := w.serves(i) && w.slots[i].ready
		if i < w.replicas && !works || i >= w.replicas && w.slots[i].exists {
			failing = append(failing, i)
		}
	}
	if len(failing) != 1 || failing[0] >= w.replicas {
		return
	}
	i, p := failing[0], &w.slots[failing[0]]
	highest := true
	for j := i + 1; j < w.replicas; j++ {
		highest = highest && w.slots[j].revision == w.update
	}
	hasMeans := w.mayDelete(p.ready) || p.ready && highest && !w.onDelete
	abandoned := w.alive(i) && p.revision != w.update && !w.serves(i)
	canGoBack := p.member && w.templates[w.update].minor >= w.clusterMinor
	if hasMeans && abandoned && canGoBack {
		w.violate(revertHelps, i, "a revert leaves a pod of the abandoned template that does not serve")
	}
}

// judgePrintedCommand runs the command in a copy of the world, as a person would who trusts it.
func (w *world) judgePrintedCommand() {
	mayStopAMember := w.status.Phase != rollout.PhaseRolling && w.status.Phase != rollout.PhaseConverged
	if !w.quorum || !mayStopAMember {
		return
	}
	seen := printed{seq: w.record.Seq}
	for i := range w.slots {
		seen.votes[i] = w.votes(i)
	}
	if seen == w.judged {
		return
	}
	w.judged = seen
	command := w.printedCommand()
	if !strings.Contains(command, " delete ") && !strings.Contains(command, " scale ") {
		return
	}
	after := *w
	after.twin, after.transcript, after.due = true, nil, never
	if after.runCommand(command); !after.quorum {
		w.violate(keepsQuorum, nobody, "a printed command costs the quorum, with the reason "+string(w.status.Reason))
	}
}

// printed is what the verdict on a command depends on.
type printed struct {
	seq   int64
	votes [maxPods]bool
}

// noteLostQuorum says what etcdroll has to do with the members that are down at the first loss.
func (w *world) noteLostQuorum() {
	if w.lostQuorum {
		return
	}
	w.lostQuorum, w.lostAt, w.lostBeside = true, w.now, "faults alone, on pods that etcdroll had not touched"
	for i := range w.replicas {
		switch p, f := &w.slots[i], w.fates[i]; {
		case w.votes(i):
		case !w.alive(i) && f.by >= byUnlock, f.startedByUs && !p.hasRun:
			w.lostBeside = "a fault while etcdroll was replacing another pod"
			return
		case w.alive(i) && p.revision == w.update && w.flawed(p.revision):
			w.lostBeside = "a flawed template on a pod"
		case w.alive(i) && p.revision != w.update && w.innocence(i) == "":
			w.lostBeside = "a lasting fault of a pod that still lacked the last template"
		}
	}
}
