package story

// This file has the faults of etcdroll's own parts. etcd and the twin notice nothing.

// outages are the times in which the function is out.
type outages struct {
	silent   [triggers]span // it answers no event of this trigger
	noWrites span           // it decides, but the API server accepts none of its writes to the StatefulSet
}

// outageDurations lie on both sides of silenceLimit, and of each drainer's limit.
var outageDurations = []duration{{"20s", 20}, {"90s", 90}, {"150s", 150}, {"10m", 10 * minute}, outlastsDrains}

// outageActions are told by walk_drains.go and in replays. Like those of the pool, they ask how long things take.
var outageActions = listOutageActions()

func listOutageActions() (list []action) {
	for _, d := range outageDurations {
		add := func(name string, spans func(w *world) []*span) {
			list = append(list, action{name: name + "-" + d.name, possible: awake, passes: true, do: func(w, _ *world) {
				for _, s := range spans(w) {
					w.extend(s, d.lasts)
				}
			}})
		}
		add("silent", func(w *world) []*span { return []*span{&w.silent[leading], &w.silent[standby]} })
		add("silent-to-standby", func(w *world) []*span { return []*span{&w.silent[standby]} })
		add("no-writes", func(w *world) []*span { return []*span{&w.noWrites} })
	}
	return list
}

// outageEnds is the end of the last outage, which may lie ahead; 0 if there was none.
func (w *world) outageEnds() seconds {
	return max(w.silent[leading].until, w.silent[standby].until, w.noWrites.until)
}

// retryDelay is the trigger's backoff after a failed event. A delay that doubles is as long as all earlier ones together.
func (w *world) retryDelay(outage span) seconds { return min(max(1, w.now-outage.from), minute) }
