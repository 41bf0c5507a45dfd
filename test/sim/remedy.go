package sim

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// followRemedy does what a person does after the rollout has stopped. In half of the walks, the person
// fixes the cause outside of Kubernetes, for example by pushing the missing image. In the others, the
// person applies a template that works, or deletes the pods that are not healthy. If the current
// revision is broken too, only the first way helps, because Kubernetes would recreate deleted pods with
// this revision.
func (w *world) followRemedy(try int) {
	reason := w.set.status.Reason
	if w.logging() {
		w.logf("---- remedy %d for %s ----", try, reason)
	}
	if reason == rollout.ReasonDeleteNeeded {
		w.runShownCommand()
	}
	if reason == rollout.ReasonRehearsalFailed {
		w.answerRehearsal()
		return
	}
	if reason == rollout.ReasonOutOfSpace {
		w.runShownCommand()
		return
	}
	currentIsBroken := w.set.currentRevision != noRevision && w.behaviors[w.set.currentRevision] != works
	if w.seed%2 == 0 || currentIsBroken {
		w.fixCauses()
		w.runTicks(ticksOf(w.limits.HealthTimeout))
		w.resume()
		return
	}
	if w.behaviors[w.set.template] != works {
		w.applyTemplate(w.workingRevision()) // this also ends the halt
		return
	}
	w.deleteUnhealthyPods()
	w.runTicks(ticksOf(w.limits.HealthTimeout))
	w.resume()
}

// workingRevision returns a template that works: an earlier one or a new one.
func (w *world) workingRevision() int {
	if w.chance(0.5) {
		for r := range w.behaviors {
			if w.behaviors[r] == works && r != w.set.template {
				return r
			}
		}
	}
	w.behaviors = append(w.behaviors, works)
	return len(w.behaviors) - 1
}

// fixCauses removes all causes: for example, missing images exist now, and there is a node
// for each pod.
func (w *world) fixCauses() {
	for r := range w.behaviors {
		w.behaviors[r] = works
	}
	for i := range w.replicas {
		if p := &w.pods[i]; p.joinAt == never {
			p.joinAt = w.tick + 2
		}
	}
}

// runShownCommand runs the commands in etcdroll's message, and says whether there were any.
func (w *world) runShownCommand() bool {
	_, command, found := strings.Cut(w.set.status.Message, "run: ")
	if !found {
		return false
	}
	w.log("a person runs: " + command)
	if _, rest, patches := strings.Cut(command, `"currentRevision":"`); patches {
		revision, _, _ := strings.Cut(rest, `"`)
		w.setCurrentRevision(revision)
		w.set.resourceVersion++
	}
	for i := range w.replicas {
		if strings.Contains(command, "delete pod "+podName(i)) {
			w.deletePod(i, byOthers)
		}
	}
	if strings.Contains(command, "etcdroll disarm") {
		w.ailment.alarm = false
	}
	if strings.Contains(command, "etcdroll resume") {
		w.resume()
	}
	return true
}

func (w *world) deleteUnhealthyPods() {
	for i := range w.replicas {
		if p := &w.pods[i]; p.exists && !w.healthy(i) {
			w.log("a person deletes " + podName(i))
			w.deletePod(i, byOthers)
		}
	}
}
