package story

import "github.com/etcdroll/etcdroll/internal/rollout"

// This file judges P11.

func (w *world) waitsForAPerson() bool {
	return w.paused || w.templateAwaitsApproval() || w.status.HaltID != ""
}

func (w *world) judgeJobStart(j *rollout.Job) {
	switch {
	case j.Kind == rollout.JobRehearsal && j.Early && w.waitsForAPerson():
		w.violate(judgedOnArrival, nobody, "a trial starts while the rollout waits for a person")
	case j.Kind == rollout.JobBefore && w.now < w.opens && !w.alarm:
		w.violate(judgedOnArrival, nobody, "hooks.before starts outside the window")
	}
}

// judgeArrival is for a story that has settled, and after which a day has passed.
func (w *world) judgeArrival() {
	const eventsInADay = 30
	switch {
	case !w.owesARefusal():
	case w.record.Refused == "":
		w.violate(judgedOnArrival, nobody, "the window hides a template that crashes")
	case w.work.events > eventsInADay:
		w.violate(judgedOnArrival, nobody, "a refused template keeps the function awake before its window")
	}
}

// judgeRest is for the moment in which the trigger sees nothing to do. The one event that it may still send can be lost,
// and that of the next hour would bring the verdict too late.
func (w *world) judgeRest() {
	if w.record.Refused == "" && w.owesARefusal() {
		w.violate(judgedOnArrival, nobody, "the trigger rests before a template that crashes is refused")
	}
}

// owesARefusal says that a template that crashes waits for its window, and that nothing keeps a trial from showing this.
func (w *world) owesARefusal() bool {
	jobsWork := w.has(rehearsal) && !w.jobsFail && !w.jobsSlow
	onlyTheWindow := w.now < w.opens && !w.waitsForAPerson()
	wouldCrash := w.templates[w.update].flaw == crashes && w.healthyWithoutUpdate()
	return jobsWork && onlyTheWindow && wouldCrash
}

// healthyWithoutUpdate says that all members work, and that none has the last template.
func (w *world) healthyWithoutUpdate() bool {
	for i := range w.slots {
		p := &w.slots[i]
		works := w.alive(i) && p.ready && w.serves(i) && p.revision != w.update
		if i < w.replicas && !works || i >= w.replicas && (p.exists || p.member) {
			return false
		}
	}
	return w.replicas > 0 && !w.alarm
}
