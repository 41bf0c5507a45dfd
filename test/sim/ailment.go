package sim

import "github.com/etcdroll/etcdroll/internal/snapshot"

// ailment is a fault of revision 0 that every later template cures.
type ailment struct {
	ofPod [maxMembers]behavior // on revision 0

	full          bool // the databases have reached the quota of revision 0
	alarm         bool // NOSPACE
	probeFailsOld bool // under the alarm, on revision 0
	probeFailsNew bool // under the alarm, on later revisions
	writers       bool // clients go on writing, so a member with the old quota raises the alarm again
}

func (w *world) behaviorOf(i, revision int) behavior {
	if revision == 0 && w.ailment.ofPod[i] != works {
		return w.ailment.ofPod[i]
	}
	return w.behaviors[revision]
}

func (w *world) probeFails(revision int) bool {
	a := w.ailment
	return a.alarm && (revision == 0 && a.probeFailsOld || revision != 0 && a.probeFailsNew)
}

func (w *world) alarmTurn() {
	for i := range w.replicas {
		if w.ailment.full && w.ailment.writers && w.members[i].up() && w.pods[i].revision == 0 {
			w.ailment.alarm = true
		}
	}
}

// observeSpace adds the sizes, the quotas and the alarm to what the members have answered.
func (w *world) observeSpace(f *rollFn) {
	if !w.ailment.full {
		return
	}
	const oldQuota, newQuota = 1 << 20, 1 << 30
	o := &f.observed
	o.Successors = make([]snapshot.Successor, len(o.Members))
	for i := range o.Members {
		if f.pods[i].alarmed {
			o.Budget = snapshot.Budget{Read: snapshot.Yes, Found: true, Name: "etcd"} // allows no disruption
		}
		if !o.Members[i].Reached {
			continue
		}
		o.Members[i].DBSize, o.Members[i].Quota = oldQuota, newQuota
		if f.pods[i].revision == 0 {
			o.Members[i].Quota = oldQuota
			if f.set.template != 0 {
				o.Successors[i].HigherQuota = newQuota
			}
		}
	}
	if w.ailment.alarm {
		o.Alarms = []snapshot.Alarm{{Member: memberID(0), Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}}
	}
}

// drawAilment makes a minority of the members unable to run, or fills the databases. A quorum remains.
func (w *world) drawAilment() {
	if w.chance(0.3) {
		a := ailment{full: true, alarm: true, probeFailsOld: w.chance(0.8)}
		a.probeFailsNew = a.probeFailsOld && w.chance(0.5)
		// Under OrderedReady, Kubernetes itself cannot get past a probe that fails on both templates while clients write.
		a.writers = (!a.probeFailsNew || w.management == snapshot.Parallel) && w.chance(0.7)
		w.ailment = a
		return
	}
	for range w.between(1, w.replicas/2) {
		i := w.IntN(w.replicas)
		w.ailment.ofPod[i] = oneOf(w.dice, crashes, crashes, noImage, fitsNoNode, isRefused)
		if w.replicas == 3 && w.chance(0.15) {
			w.ailment.ofPod[i] = neverJoins // of two Ready pods that do not answer, etcdroll must suspect its own network
		}
		w.deletePod(i, byOthers)
	}
}
