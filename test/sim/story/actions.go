package story

import (
	"cmp"
	"slices"
	"strconv"
)

// action is a fault, or something that a person does. It happens to both worlds at the same moment.
type action struct {
	name     string
	possible func(w *world) bool  // in the world with etcdroll
	do       func(w, ours *world) // ours is the world with etcdroll before the action, so that both get the same fault
	applies  bool                 // it changes the template
	passes   bool                 // it is a fault that ends by itself
}

func always(*world) bool    { return true }
func awake(w *world) bool   { return w.replicas > 0 }
func asleep(w *world) bool  { return w.replicas == 0 }
func hasRoom(w *world) bool { return w.newest < maxTemplates }

var actions = slices.Concat(listActions(), passingFaults(), blindnessActions(), drainerActions())

func listActions() (list []action) {
	add := func(name string, possible func(*world) bool, do func(w *world)) {
		list = append(list, action{name: name, possible: possible, do: func(w, _ *world) { do(w) }})
	}
	fault := func(name string, possible func(*world) bool, do func(w, ours *world)) {
		list = append(list, action{name: name, possible: possible, do: do})
	}
	apply := func(name string, possible func(*world) bool, change func(*template)) {
		add(name, func(w *world) bool { return hasRoom(w) && possible(w) }, func(w *world) { w.applyNew(change) })
	}

	// Each new template cures the faults oom, probe and sidecar.
	apply("apply-good", always, func(*template) {})
	apply("apply-minor", func(w *world) bool { return w.templates[w.update].minor == 0 }, func(t *template) { t.minor++ })
	apply("apply-crashing", always, func(t *template) { t.flaw = crashes })
	apply("apply-unpullable", always, func(t *template) { t.flaw = unpullable })
	apply("apply-never-joins", always, func(t *template) { t.flaw = neverJoins })
	apply("apply-digest", func(w *world) bool { return w.templates[w.update].minor == 0 },
		func(t *template) { t.minor, t.byDigest = 1, true })
	apply("apply-placement", always, func(t *template) { t.placement++ })
	apply("apply-nowhere", always, func(t *template) { t.placement = nowhere })
	apply("apply-not-admitted", always, func(t *template) { t.flaw = notAdmitted })
	for _, d := range durations[1:] {
		apply("apply-crashing-after-"+d.name, always, func(t *template) { t.flaw, t.worksFor = crashesLate, d.lasts })
	}
	fault("heal", hasRoom, (*world).heal)
	apply("apply-fails-hook", func(w *world) bool { return w.has(hookAfter) }, func(t *template) { t.flaw = failsHook })
	apply("apply-quota", func(w *world) bool { return w.fullQuota != nobody }, func(t *template) { t.quota++ })
	add("revert", func(w *world) bool { return w.previous != 0 }, func(w *world) { w.apply(w.previous) })
	for n := range list {
		list[n].applies = true
	}

	for i := range maxPods {
		n := "-" + strconv.Itoa(i)
		alive := func(w *world) bool { return w.alive(i) && i < w.replicas }
		runs := func(w *world) bool { return alive(w) && w.votes(i) }
		drains := func(w *world) bool { return alive(w) && !w.isDrained() }
		add("delete"+n, alive, func(w *world) { w.stop(i, byOthers) })
		add("drain"+n, drains, func(w *world) { w.startBriefDrain(i, 0) })
		fault("node-gone"+n, runs, func(w, ours *world) {
			w.slots[i].fitsFrom = ours.templateOf(i).placement + 1
			w.stop(i, byOthers)
		})
		fault("probe"+n, runs, func(w, ours *world) { w.slots[i].badProbe = ours.slots[i].revision })
		add("cut-off"+n, runs, func(w *world) { w.slots[i].cutOff = w.alive(i) })
		fault("oom"+n, runs, func(w, ours *world) { w.slots[i].tooSmall = ours.slots[i].revision })
		fault("sidecar"+n, runs, func(w, ours *world) { w.breakSidecar(i, ours, false) })
		fault("sidecar-crash"+n, runs, func(w, ours *world) { w.breakSidecar(i, ours, true) })
	}
	serves := func(w *world) bool { return w.quorum && awake(w) }
	hasSpace := func(w *world) bool { return serves(w) && w.fullQuota == nobody }
	fault("sidecars", serves, func(w, ours *world) { w.breakSidecars(ours, false) })
	fault("sidecars-crash", serves, func(w, ours *world) { w.breakSidecars(ours, true) })
	add("nospace", hasSpace, func(w *world) { w.alarm, w.alarmUnready, w.fullQuota = true, false, 0 })
	add("nospace-unready", hasSpace, func(w *world) { w.alarm, w.alarmUnready, w.fullQuota = true, true, 0 })
	add("election", serves, (*world).election)

	add("pause", func(w *world) bool { return !w.paused }, func(w *world) { w.paused = true; w.changed() })
	add("resume", func(w *world) bool { return w.paused || w.status.HaltID != "" }, (*world).resumeRollout)
	add("approve", (*world).awaitsApproval, (*world).approve)
	add("close-window", func(w *world) bool { return w.has(window) && w.now >= w.opens },
		func(w *world) { w.opens = w.now + longWait })
	fault("await-window", func(w *world) bool { return w.now < w.opens }, func(w, ours *world) { w.runUntil(ours.opens) })
	add("other-finishes", func(w *world) bool { return w.otherFirst }, func(w *world) { w.otherFirst = false; w.changed() })
	jobsWork := func(w *world) bool { return w.has(rehearsal|hookBefore|hookAfter) && !w.jobsFail && !w.jobsSlow }
	add("jobs-fail", jobsWork, func(w *world) { w.jobsFail, w.job.fails = true, w.job.fails || w.now < w.job.ends })
	add("jobs-slow", jobsWork, func(w *world) { w.jobsSlow = true })

	empty := func(w *world) bool { return w.emptySince > 0 }
	both := func(a, b func(*world) bool) func(*world) bool { return func(w *world) bool { return a(w) && b(w) } }
	add("scale-0", awake, func(w *world) { w.scale(0) })
	add("scale-3", func(w *world) bool { return w.replicas == 5 }, func(w *world) { w.scale(3) })
	add("scale-5", func(w *world) bool { return w.replicas == 3 }, func(w *world) { w.scale(5) })
	add("wake", asleep, func(w *world) { w.wake(false, false) })
	add("wake-new", both(asleep, hasRoom), func(w *world) { w.wake(true, false) })
	add("restore", empty, func(w *world) { w.wake(false, true) })
	add("restore-new", both(empty, hasRoom), func(w *world) { w.wake(true, true) })
	return list
}

func (w *world) applyNew(change func(*template)) {
	before := w.templates[w.update]
	t := before
	t.flaw = flawless
	change(&t)
	w.newest++
	if before.placement == t.placement || t.placedAt(before.placement) != before {
		t.content = w.newest
	}
	w.templates[w.newest] = t
	w.apply(w.newest)
}

func (w *world) apply(revision int) {
	w.previous, w.update = w.update, revision
	for i := range w.fates {
		w.fates[i].wokeStale = false // the owner has moved on from the template of the wake
	}
	w.records[revision] = trackRecord{} // whoever applies a failed template again wants another try
	w.specChanged()
}

func (w *world) specChanged() {
	if w.has(pinned) && !w.onDelete {
		w.partition, w.manifestOwns = w.replicas, true
	}
	w.generation++
	w.changed()
}

func (w *world) scale(replicas int) {
	hadTime := w.emptySince > 0 && w.now-w.emptySince >= timeToAct
	for i := range w.fates {
		w.fates[i].waking = hadTime && i < replicas
		if i >= min(replicas, w.replicas) { // this pod is added or removed, not replaced
			w.fates[i].revision = 0
		}
	}
	w.scaledFrom = w.replicas
	w.replicas, w.scaledAt, w.wokeWith = replicas, w.now, w.update
	w.specChanged()
}

// wake brings back as many pods as etcd has members.
func (w *world) wake(newTemplate, restore bool) {
	if newTemplate {
		w.applyNew(func(*template) {})
	}
	w.scale(pick(w.slots[3].member || w.slots[4].member, 5, 3))
	if restore {
		w.restore()
	}
}

func (w *world) breakSidecar(i int, ours *world, crashes bool) {
	w.slots[i].badSidecar, w.slots[i].sidecarCrashes = ours.slots[i].revision, crashes
	w.podStatusChanged()
}

func (w *world) breakSidecars(ours *world, crashes bool) {
	for i := range ours.replicas {
		w.breakSidecar(i, ours, crashes)
	}
}

func (w *world) election() {
	for n := 1; n < maxPods && w.quorum; n++ {
		if i := (w.leader + n) % maxPods; w.votes(i) {
			w.elect(i)
			w.unwatchedChange()
			return
		}
	}
}

// resumeRollout is kubectl etcdroll resume. It ends a pause, a halt and a doubt about the members.
func (w *world) resumeRollout() {
	w.paused, w.resume = false, cmp.Or(w.status.HaltID, w.observeMetadata().DoubtID())
	w.records[w.update].resumed = w.records[w.update].resumed || w.status.HaltID != ""
	for i := range w.shown {
		w.shown[i].plain = false
	}
	w.changed()
}
