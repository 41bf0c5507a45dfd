package story

import "strconv"

// This file has the faults that end by themselves. No template cures one of them, however long it lasts.

// span is the time of a passing fault. The zero value is over.
type span struct{ from, until seconds }

func (w *world) during(s span) bool { return w.now < s.until }

// extend begins a fault, or makes one that lasts longer.
func (w *world) extend(s *span, d seconds) {
	*s = span{pick(w.during(*s), s.from, w.now), max(s.until, w.now+d)}
}

// passing are the faults at one index. A new pod meets them too.
type passing struct {
	nodeAway    span
	partitioned span // the member does not reach its peers
	mute        span // it is healthy, but none of its answers arrives
	sidecarAway span
	loses       loss // at the next check only
}

// loss is the part of a healthy member's answer that does not arrive.
type loss uint8

const (
	losesNothing loss = iota
	losesRead
	losesAll
)

type duration struct {
	name  string
	lasts seconds
}

// durations lie on both sides of each time that etcdroll waits for a pod or a member by default: 8 to 15 seconds,
// 30 seconds to a minute, and five minutes.
var durations = []duration{{"3s", 3}, {"20s", 20}, {"90s", 90}, {"10m", 10 * minute}}

// passingFaults has each fault with each duration, at each index.
func passingFaults() (list []action) {
	add := func(name string, possible func(*world) bool, do func(w *world)) {
		list = append(list, action{name: name, possible: possible, passes: true, do: func(w, _ *world) { do(w) }})
	}
	for i := range maxPods {
		index := "-" + strconv.Itoa(i)
		alive := func(w *world) bool { return w.alive(i) && i < w.replicas }
		runs := func(w *world) bool { return alive(w) && w.votes(i) }
		drains := func(w *world) bool { return alive(w) && !w.isDrained() }
		for _, d := range durations {
			n := "-" + d.name + index
			add("drain"+n, drains, func(w *world) { w.startBriefDrain(i, d.lasts) })
			add("hiccup"+n, runs, func(w *world) { w.restart(i, w.now, d.lasts) })
			add("reboot"+n, runs, func(w *world) { w.reboot(i, d.lasts) })
			add("partition"+n, runs, func(w *world) { w.extend(&w.slots[i].partitioned, d.lasts); w.unwatchedChange() })
			add("sidecar"+n, runs, func(w *world) { w.extend(&w.slots[i].sidecarAway, d.lasts) })
			add("mute"+n, runs, func(w *world) { w.extend(&w.slots[i].mute, d.lasts); w.changed() })
			add("no-pods"+n, alive, func(w *world) { w.extend(&w.noPods, d.lasts); w.stop(i, byOthers) })
		}
		add("lose-read"+index, runs, func(w *world) { w.slots[i].loses = losesRead; w.changed() })
		add("lose-answer"+index, runs, func(w *world) { w.slots[i].loses = losesAll; w.changed() })
	}
	for _, d := range durations {
		add("no-pods-"+d.name, awake, func(w *world) { w.extend(&w.noPods, d.lasts) })
	}
	return list
}

// restart stops etcd now. It is started again at this moment, and then takes some time until it works.
func (w *world) restart(i int, at, takes seconds) {
	if p := &w.slots[i]; w.runs(i) {
		p.restarted, p.starts = at, at+takes
		w.podStatusChanged()
	}
}

func (w *world) reboot(i int, d seconds) {
	if w.runs(i) {
		w.extend(&w.slots[i].nodeAway, d)
		w.restart(i, w.now+d, w.startTakes())
	}
}

// heal ends each lasting fault, and applies a template that works. The owner of the twin deletes the pods that are stuck
// on another one, as the manual of Kubernetes says. With etcdroll, nobody does more than it prints.
func (w *world) heal(ours *world) {
	minor := max(ours.templates[ours.update].minor, ours.clusterMinor)
	w.alarm, w.fullQuota, w.healed = false, nobody, true
	for i := range w.slots {
		p := &w.slots[i]
		minor = max(minor, ours.slots[i].minor, ours.templateOf(i).minor)
		p.cutOff, p.badSidecar, p.badProbe = false, 0, 0
	}
	w.applyNew(func(t *template) { t.minor, t.placement = minor, maxTemplates })
	if w.replicas == 0 {
		w.wake(false, false)
	}
	for i := range w.replicas {
		if w.twin && !w.votes(i) {
			w.stop(i, byOthers)
		}
	}
}
